import assert from 'node:assert/strict';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { counterUniform } from '../counter-random.js';
import { element, expression } from '../expression.js';
import { arenaScratch } from '../fixtures/arena-scratch.js';
import { elementCount } from '../shape.js';
import { createTape } from '../tape.js';
import type { Tape, Tensor } from '../tensor.js';
import { runOnce } from '../testing/index.js';
import { LinkedModule } from '../wasm/linked-module.js';
import { SCRATCH_BYTES } from '../wasm/product-functions.js';
import { cpu } from './cpu.js';
import { plainKernels } from './plain-kernels.js';
import { matrixOf } from './plain-product.js';
import { shardSum } from './plain-shards.js';
import { canRunWasm, WasmKernels } from './wasm-kernels.js';

/**
 * WASM-1: whatever runs in WebAssembly, the numbers are those of plain TypeScript. KERNELS-M1: it
 * works on the bytes of the arenas, without a copy.
 */

const arena = createHostArena({ id: 26, sizeBytes: 2 ** 24 });
const other = createHostArena({ id: 27, sizeBytes: 2 ** 20 });
const SCRATCH_AT = 2 ** 23;

const createScratch = (): ReturnType<typeof arenaScratch> => arenaScratch(arena, SCRATCH_AT);

function createKernels(): WasmKernels {
  const { scratch } = createScratch();
  return new WasmKernels({ arenas: [arena, other], scratch, always: true });
}

/** Random numbers in the arena from element `first` on. */
function numbers(first: number, count: number, where = arena): Float32Array {
  const view = new Float32Array(where.memory.buffer, 4 * first, count);
  for (let i = 0; i < count; i += 1) view[i] = counterUniform(first, i) - 0.5;
  return view;
}

describe('products in WebAssembly', () => {
  const size = { m: 37, n: 21, k: 64 };
  const { m, n, k } = size;

  it.each([
    ['nothing', false, false], ['bias', true, false], ['relu', false, true],
    ['bias and relu', true, true],
  ])('end with %s as in TypeScript, whichever arena a factor lies in', (_name, biased, relu) => {
    const multiply = createKernels().product(size);
    for (const where of [arena, other]) {
      const a = matrixOf(numbers(0, m * k, where), 0, k, false);
      const b = matrixOf(numbers(8_192, k * n), 0, n, false);
      const bias = biased ? numbers(16_384, n) : undefined;
      const [out, wanted] = [numbers(32_768, m * n + 8), numbers(65_536, m * n + 8)];
      wanted.set(out);
      multiply(a, b, out, 8, size, { bias, relu });
      plainKernels.product(size)(a, b, wanted, 8, size, { bias, relu });
      expect(out).toEqual(wanted);
      expect(new Set(out).size).toBeGreaterThan(m * n / 4);
    }
  });

  it('of no depth are zeros, and small ones take no scratch', () => {
    const { scratch } = createScratch();
    const kernels = new WasmKernels({ arenas: [arena], scratch });
    kernels.product({ m: 2, n: 2, k: 2 });
    expect(scratch.memory).toBeUndefined();
    const out = numbers(0, m * n);
    const factor = matrixOf(numbers(8_192, 1), 0, 0, false);
    kernels.product(size)(factor, factor, out, 0, { m, n, k: 0 });
    expect(scratch.memory?.sizeBytes).toBe(SCRATCH_BYTES);
    expect(out.every((x) => x === 0)).toBe(true);
  });

  it('of shards are summed as in TypeScript, also after scratch has moved', () => {
    const sizes = { edges: [0, 64, 130, 190, 256], m: 33, n: 17 };
    const { scratch, returned } = createScratch();
    const kernels = new WasmKernels({ arenas: [arena], scratch, always: true });
    const [wasm, plain] = [shardSum(kernels, sizes), shardSum(plainKernels, sizes)];
    const factors = { a: numbers(0, 256 * 33), b: numbers(16_384, 256 * 17) };
    const [out, wanted] = [numbers(32_768, 33 * 17), numbers(65_536, 33 * 17)];
    plain(factors, wanted);
    for (const grown of [0, 2 ** 19, 2 ** 20]) {
      scratch.reserve(grown);
      wasm(factors, out.fill(Number.NaN));
      expect(out).toEqual(wanted);
    }
    expect(returned.length).toBe(3);
  });
});

it('WASM-1: a map whose passes are too much code for one function is computed all the same', () => {
  const long = expression((x) => {
    let y = x;
    for (let n = 0; n < 240; n += 1) y = element.sin(y);
    let sum = element.rowSum(y);
    for (let n = 0; n < 3; n += 1) sum = element.rowSum(element.add(y, sum));
    return sum;
  });
  const tape = createTape();
  tape.map(long, [tape.input([2, 7])]);
  const program = tape.program();
  const [op] = program.ops;
  assert(op?.kind === 'map');
  const [x, out, wanted] = [numbers(0, 14), numbers(16, 2), numbers(32, 2)];
  createKernels().map(program, op)([x, out]);
  plainKernels.map(program, op)([x, wanted]);
  expect(out).toEqual(wanted);
});

describe('the cpu backend without native kernels', () => {
  it('runs WebAssembly where the processor has it', () => {
    expect(canRunWasm()).toBe(true);
    const components = { arenas: [arena], allocator: createAllocator({ arena }) };
    expect(cpu()(components).info.name).toBe('WebAssembly SIMD');
    expect(cpu({ wasm: false })(components).info.name).toBe('plain TypeScript');
  });

  it.for([
    { wasm: true, rows: 300, calls: [0, 0, 1, 2] },
    { wasm: true, rows: 700, calls: [1, 2] },
    { wasm: 'always', rows: 1, calls: [1, 2] },
  ] as const)('compiles a map when that pays, to the same numbers: %j', ({ wasm, rows, calls }) => {
    const called = vi.spyOn(LinkedModule.prototype, 'functionOn');
    onTestFinished(() => called.mockRestore());
    const tape = createTape();
    const [x, row] = [tape.input([rows, 100]), tape.input([100])];
    const chain = expression((a, b) => [element.gelu(element.add(a, b)), element.exp(b)]);
    for (const result of tape.map(chain, [x, row])) tape.output(result);
    const inputs = new Map([[0, numbers(0, rows * 100).slice()], [1, numbers(1, 100).slice()]]);
    const allocator = createAllocator({ arena });
    const components = { arenas: [arena], allocator };
    const wanted = runOnce(cpu({ wasm: false })(components), tape.program(), inputs);
    const backend = cpu({ wasm })(components);
    for (const soFar of calls) {
      assert.deepEqual(runOnce(backend, tape.program(), inputs), wanted);
      expect(called).toHaveBeenCalledTimes(soFar);
    }
    backend.close();
    expect(allocator.allocatedBytes).toBe(0);
  });

  it('takes scratch when a product is compiled, or says that it cannot, and gives it back', () => {
    const tape = createTape();
    tape.output(tape.matmul(tape.input([64, 64]), tape.input([64, 64])));
    const allocator = createAllocator({ arena, sizeBytes: 2 * SCRATCH_BYTES });
    const backend = cpu()({ arenas: [arena], allocator });
    const slot = backend.allocate(1.5 * SCRATCH_BYTES);
    expect(() => backend.compile(tape.program())).toThrow(
      expect.objectContaining({ code: 'GPU_OUT_OF_MEMORY' }),
    );
    backend.free(slot);
    backend.compile(tape.program());
    expect(allocator.allocatedBytes).toBe(SCRATCH_BYTES);
    backend.close();
    expect(allocator.allocatedBytes).toBe(0);
  });

  it('gives scratch back with the last program, unless a direct product needs it', () => {
    const tape = createTape();
    tape.output(tape.matmul(tape.input([64, 64]), tape.input([64, 64])));
    const allocator = createAllocator({ arena, sizeBytes: 2 * SCRATCH_BYTES });
    const backend = cpu()({ arenas: [arena], allocator });
    const programs = [backend.compile(tape.program()), backend.compile(tape.program())];
    const left = programs.map((program) => {
      program.release();
      return allocator.allocatedBytes;
    });
    expect(left).toEqual([SCRATCH_BYTES, 0]);
    const [a, out] = [backend.allocate(4 * 64 * 64), backend.allocate(4 * 64 * 64)];
    const call = { a, b: a, out, m: 64, n: 64, k: 64, transposeA: false, transposeB: false };
    backend.matmul(call);
    backend.compile(tape.program()).release();
    expect(() => backend.matmul(call)).not.toThrow();
    backend.close();
  });
});

const products = (count: number, m: number, k: number) => (tape: Tape): Tensor =>
  tape.batchMatmul(tape.input([count, m, k]), tape.input([count, k, m]));
const head = (tokens: number, size: number) => (tape: Tape): Tensor =>
  tape.attention(tape.input([1, tokens, 3 * size]), { heads: 1 }).out;

it.for<[string, boolean, (tape: Tape) => Tensor]>([
  ['one small product', false, products(1, 16, 16)],
  ['a batch of them', true, products(4, 16, 16)],
  ['many tiny products', false, products(1_000, 3, 3)],
  ['a batch of dots', false, products(16, 1, 1_024)],
  ['a small head', false, head(4, 4)],
  ['the largest head', true, head(8, 1_024)],
  ['a softmax of one row', false, (tape) => tape.softmax(tape.input([8_192]))],
  ['as much in short rows', true, (tape) => tape.softmax(tape.input([4_096, 2]))],
])('%s is WebAssembly when forced, and by itself: %s', ([, pays, record]) => {
  const called = vi.spyOn(LinkedModule.prototype, 'functionOn');
  onTestFinished(() => called.mockRestore());
  const tape = createTape();
  tape.output(record(tape));
  const program = tape.program();
  const inputs = new Map(program.values.flatMap(({ role, shape }, id) =>
    (role === 'input' ? [[id, new Float32Array(elementCount(shape))] as const] : [])));
  const emitted = (['always', true] as const).map((wasm) => {
    called.mockClear();
    const backend = cpu({ wasm })({ arenas: [arena], allocator: createAllocator({ arena }) });
    runOnce(backend, program, inputs);
    return called.mock.calls.length > 0;
  });
  expect(emitted).toEqual([true, pays]);
});

it('a gradient that is written as a copy of its operation does not read that one\'s `a`', () => {
  const forward = { kind: 'softmax', a: 0, out: 1, log: false } as const;
  const backward = { ...forward, kind: 'softmaxGradient', gradient: 2, output: 1, out: 3 } as const;
  const values = (['input', 'temporary', 'input', 'output'] as const)
    .map((role) => ({ role, shape: [2], dtype: 'f32' as const }));
  const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
  const inputs = new Map([[0, [0, 0]], [2, [4, 0]]]);
  const found = runOnce(backend, { values, ops: [forward, backward] }, inputs);
  expect([...found.get(3) ?? []]).toEqual([1, -1]);
});
