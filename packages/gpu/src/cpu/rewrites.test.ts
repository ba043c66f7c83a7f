import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, test } from 'vitest';
import type { Backend } from '../contract.js';
import { createEager } from '../eager.js';
import { element, expression } from '../expression.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { DTYPES, elementCount } from '../shape.js';
import { createTape } from '../tape.js';
import type { Tape, Tensor } from '../tensor.js';
import { runOnce, runOracle } from '../testing/index.js';
import { broadcastTo, reshape, slice, transpose } from '../views.js';
import { cpu } from './cpu.js';
import type { CpuOptions } from './options.js';

type Build = (tape: Tape) => Tensor;
/** With the kinds of the operations that are left. */
type Case = [name: string, kinds: string, build: Build];

const arena = createHostArena({ id: 41, sizeBytes: 2 ** 23 });
const allocator = createAllocator({ arena });
const found = await nativeKernels();
const native = typeof found === 'string' ? undefined : { kernels: found };

const open = (options: CpuOptions): Backend => cpu(options)({ arenas: [arena], allocator });
const rows = (t: Tape, a: Tensor, from: number, to: number): Tensor =>
  slice(t, a, { axis: 0, from, to });
const turned = (t: Tape, m: number, n: number): Tensor => transpose(t, t.input([n, m]), [1, 0]);
const product = (t: Tape, m = 7, k = 3, n = 5): Tensor =>
  t.matmul(t.input([m, k]), t.input([k, n]), { bias: t.input([n]), activation: 'relu' });

/** The kinds that run, after results were held to the oracle's, exact on small whole numbers. */
function kindsRun(options: CpuOptions, build: Build): string {
  const tape = createTape();
  const out = tape.output(build(tape));
  const program = tape.program();
  const given = new Map<number, number[]>();
  for (const [id, { role, part, shape, dtype }] of program.values.entries()) {
    if (role !== 'input' || part !== undefined) continue;
    const drawn = Array.from({ length: elementCount(shape) }, (_, i) => (i * i + i * id) % 13);
    given.set(id, drawn.map((x) => (dtype === 'f32' ? x - 6 : x % 2)));
  }
  const backend = open(options);
  const left = backend.compile(program).program.ops.map(({ kind }) => kind);
  const results = runOnce(backend, program, given);
  backend.close();
  expect([...results.get(out.id) ?? []]).toEqual([...runOracle(program, given).get(out.id) ?? [0]]);
  return left.join(' ');
}

describe.each([
  ['TypeScript', { wasm: false }], ['the fastest kernels', native ?? {}],
  ['WebAssembly', { wasm: 'always' as const }],
])('INPLACE-1, INPLACE-2, INPLACE-3, INPLACE-4: views on %s', (_kernels, options) => {
  test.each<Case>([
    ['rows of a reshape of rows', 'map map', (t) =>
      t.relu(rows(t, reshape(t, rows(t, t.relu(t.input([5, 6])), 1, 5), [8, 3], 'all'), 2, 7))],
    ['columns', 'map', (t) =>
      t.relu(slice(t, t.input([3, 4]), { axis: 1, from: 1, to: 3 }))],
    ['a map of a transpose reads a copy', 'view map', (t) => t.relu(turned(t, 3, 4))],
    ['views of views are one copy', 'view', (t) => rows(t, turned(t, 4, 3), 1, 3)],
    ['a broadcast', 'map', (t) => t.relu(broadcastTo(t, t.input([3, 1]), [2, 3, 4]))],
    ['a map waits for all of a product that it reads in another order', 'matmul map', (t) => {
      const whole = reshape(t, product(t, 40, 300, 4), [2, 20, 4], 'all');
      return t.relu(transpose(t, whole, [1, 0, 2]));
    }],
    ['an output is copied', 'view', (t) => reshape(t, t.input([2, 6]), [2, 3])],
    ['both factors', 'matmul', (t) => t.matmul(turned(t, 4, 3), turned(t, 3, 5))],
    ['a factor that is transposed again', 'matmul', (t) =>
      t.matmul(t.input([4, 3]), turned(t, 5, 3), { transposeB: true })],
    ['columns of bf16 are copied', 'view matmul', (t) => t.matmul(
      slice(t, t.input([4, 5], 'bf16'), { axis: 1, from: 1, to: 4 }), t.input([3, 2], 'bf16'))],
    ['a transposed factor of bf16', 'matmul', (t) =>
      t.matmul(transpose(t, t.input([3, 4], 'bf16'), [1, 0]), t.input([3, 2], 'bf16'))],
    ['rows of that are copied', 'view matmul', (t) => t.matmul(
      rows(t, transpose(t, t.input([3, 4], 'bf16'), [1, 0]), 1, 3), t.input([3, 2], 'bf16'))],
    ['a transposed batch of one', 'batchMatmul', (t) =>
      t.batchMatmul(transpose(t, t.input([2, 1, 3]), [1, 2, 0]), t.input([1, 2, 5]))],
    ['factors of a batch', 'batchMatmul', (t) =>
      t.batchMatmul(t.input([2, 4, 3]), transpose(t, t.input([2, 5, 3]), [2, 1]))],
    ['other axes', 'batchMatmul', (t) =>
      t.batchMatmul(t.input([3, 3, 3]), transpose(t, t.input([3, 3, 3]), [1, 0, 2]))],
    ['rows of several matrices are copied', 'view matmul', (t) =>
      t.matmul(transpose(t, t.input([2, 3, 4]), [2, 1]), t.input([3, 5]))],
    ['a factor of which a part is read too', 'matmul', (t) => {
      const b = turned(t, 3, 3);
      return t.matmul(rows(t, b, 1, 3), b);
    }],
  ])('%s', (_name, kinds, build) => expect(kindsRun(options, build)).toBe(kinds));

  test('rows of every dtype, from an odd element on', () => {
    for (const dtype of DTYPES) {
      const kinds = kindsRun(options, (t) =>
        t.cast(rows(t, t.input([5, 3], dtype), 1, 4), dtype === 'f32' ? 'i32' : 'f32'));
      expect(kinds).toBe('cast');
    }
  });
});

test.each<Case>([
  ['after bias and relu', 'matmul', (t) => t.add(t.input([7, 5]), product(t))],
  ['of one row', 'matmul', (t) => t.add(product(t, 1, 3, 1_030), t.input([1, 1_030]))],
  ['of two blocks of k', 'matmul', (t) => t.add(product(t, 9, 520, 50), t.input([9, 50]))],
  ['of no k', 'matmul', (t) => t.add(product(t, 7, 0), t.input([7, 5]))],
  ['that is computed later', 'map matmul', (t) => t.add(product(t), t.relu(t.input([7, 5])))],
  ['that is a product', 'matmul matmul', (t) => t.add(product(t), product(t))],
  ['that is broadcast', 'matmul map', (t) => t.add(product(t), t.input([5]))],
  ['that is the product itself', 'matmul map', (t) => {
    const y = product(t);
    return t.add(y, y);
  }],
  ['of factors of bf16', 'matmul map', (t) =>
    t.add(t.matmul(t.input([7, 3], 'bf16'), t.input([3, 5], 'bf16')), t.input([7, 5]))],
  ['of an output', 'matmul map', (t) => t.add(t.output(product(t)), t.input([7, 5]))],
  ['of a product that is read twice', 'matmul map map', (t) => {
    const y = product(t);
    return t.add(y, t.relu(y));
  }],
])('a residual %s', (_name, kinds, build) => {
  expect(kindsRun(native ?? {}, build)).toBe(native === undefined ? unfused(build) : kinds);
});

test.for<[string, Build]>([
  ['a residual', (t) => t.add(product(t), t.input([7, 5]))],
  ['strides', (t) => t.relu(slice(t, t.input([3, 4]), { axis: 1, from: 1, to: 3 }))],
])('VALIDATE-1: a program that a backend has given %s is refused', ([what, build], { skip }) => {
  if (what === 'a residual' && native === undefined) return skip('there are no native kernels');
  const tape = createTape();
  tape.output(build(tape));
  const [first, second] = [open(native ?? {}), open({})];
  const { program } = first.compile(tape.program());
  expect(() => second.compile(program)).toThrow(expect.objectContaining({
    code: 'GPU_PROGRAM_INVALID', message: expect.stringContaining(`has ${what}`),
  }));
  first.close();
  second.close();
});

function unfused(build: Build): string {
  const tape = createTape();
  build(tape);
  return tape.program().ops.map(({ kind }) => kind).join(' ');
}

test('a residual with strides stays a map, on either side', () => {
  for (const side of [0, 1]) {
    expect(kindsRun(native ?? {}, (t) => {
      const [x, y] = [slice(t, t.input([7, 6]), { axis: 1, from: 1, to: 6 }), product(t)];
      return side === 0 ? t.add(x, y) : t.add(y, x);
    })).toBe('matmul map');
  }
});

/** Native kernels have another loop for a run so long. */
const LONG = 70_001;

test.each<Case>([
  ['forwards', 'view', (t) =>
    t.view(t.input([2, LONG + 9]), { offset: 2, sizes: [2, LONG], strides: [5, 1] })],
  ['backwards', 'view', (t) =>
    t.view(t.input([2, LONG], 'u8'), { offset: LONG - 1, sizes: [LONG], strides: [-1] })],
  ['of zeros', 'viewGradient', (t) =>
    t.viewGradient(t.input([2, 0]), { offset: 0, sizes: [0], strides: [1] }, [LONG])],
])('long runs %s', (_name, kinds, build) => expect(kindsRun(native ?? {}, build)).toBe(kinds));

test('FUSE-1: a map of two results stays, though one has a single reader', () => {
  const both = expression((x) => [element.relu(x), element.add(x, x)]);
  expect(kindsRun({}, (t) => {
    const [first, second] = t.map(both, [t.input([3, 3])]) as [Tensor, Tensor];
    return t.matmul(t.relu(first), second);
  })).toBe('map map matmul');
});

test('EAGER-3: a reshape takes no memory, and outlives its source', () => {
  const eager = createEager(open({}));
  const empty = allocator.allocatedBytes;
  const a = eager.tensor([2, 2], [1, 2, 3, 4]);
  const taken = allocator.allocatedBytes;
  const b = eager.run([a], (t, x) => reshape(t, x, [4], 'all'));
  expect(allocator.allocatedBytes).toBe(taken);
  eager.free(a);
  expect(() => eager.read(a)).toThrow('was freed');
  expect([b.shape, [...eager.read(b)]]).toEqual([[4], [1, 2, 3, 4]]);
  eager.free(b);
  expect(allocator.allocatedBytes).toBe(empty);
});
