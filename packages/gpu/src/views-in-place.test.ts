import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, test } from 'vitest';
import type { BackendFactory, Program, Shape } from './contract.js';
import { cpu } from './cpu/cpu.js';
import { deviceBackend } from './device/device-backend.js';
import { createEager } from './eager.js';
import { nativeKernels } from './fixtures/native-kernels.js';
import { randomReader, randomShape, randomView } from './fixtures/random-views.js';
import { sharedDevice } from './fixtures/shared-device.js';
import { referenceDevice } from './kernel/reference.js';
import { DTYPES, elementCount } from './shape.js';
import { isStrided } from './strided-value.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { Draws } from './testing/draws.js';
import { runOnce, runOracle } from './testing/index.js';
import { broadcastTo, slice, transpose } from './views.js';

const arena = createHostArena({ id: 41, sizeBytes: 2 ** 24 });
const allocator = createAllocator({ arena });
const components = { arenas: [arena], allocator };
const kernels = await nativeKernels();

const deviceWith = (vectorWidth: number): BackendFactory => deviceBackend('reference', () => {
  const device = sharedDevice(referenceDevice())();
  return { ...device, limits: { ...device.limits, vectorWidth } };
});

const numbers = (shape: Shape, draws: Draws): number[] =>
  Array.from({ length: elementCount(shape) }, () => draws.below(7));

function viewed(tape: Tape, a: Tensor, draws: Draws): Tensor {
  const view = randomView(tape, a, draws);
  return draws.below(2) === 0 ? view : viewed(tape, view, draws);
}

function randomProgram(draws: Draws, sizes: Shape): Program {
  const tape = createTape();
  const a = tape.input(randomShape(draws, sizes));
  const source = draws.below(2) === 0 ? a : tape.add(a, a);
  const losses = tape.output(randomReader(tape, viewed(tape, source, draws), draws));
  const gradients = draws.below(3) === 0 ? tape.gradients({ losses, of: [a] }) : [];
  for (const gradient of gradients) tape.output(tape.add(gradient, a));
  return tape.program();
}

test.for<[string, BackendFactory | string, number, Shape]>([
  ['TypeScript', cpu({ wasm: false }), 100, [1, 4, 6]],
  ['WebAssembly', cpu({ wasm: 'always' }), 40, [1, 6, 24]],
  ['native kernels', typeof kernels === 'string' ? kernels : cpu({ kernels }), 100, [1, 6, 24]],
  ['a device', deviceWith(1), 15, [1, 4, 6]],
  ['a device with vectors', deviceWith(4), 15, [1, 6, 8]],
])('INPLACE-2, INPLACE-3: random views have the oracle\'s results and gradients on %s', (
  [name, factory, seeds, sizes],
  { skip },
) => {
  if (typeof factory === 'string') return skip(factory);
  const backend = factory(components);
  let inPlace = 0;
  for (let seed = 1; seed <= seeds; seed += 1) {
    const draws = new Draws(seed + 1_000 * name.length);
    const program = randomProgram(draws, sizes);
    const given = new Map(program.values.flatMap(({ role, part, shape }, id) =>
      (role === 'input' && part === undefined ? [[id, numbers(shape, draws)] as const] : [])));
    const wanted = runOracle(program, given);
    for (const [id, found] of runOnce(backend, program, given)) {
      expect(found.join(), `seed ${seed}`).toBe(wanted.get(id)?.join());
    }
    const compiled = backend.compile(program);
    inPlace += Number(compiled.program.values.some(isStrided));
    compiled.release();
  }
  backend.close();
  expect(inPlace).toBeGreaterThan(seeds / 10);
});

describe('EAGER-3', () => {
  test('random views of views, of every dtype, outlive their sources and leak nothing', () => {
    const eager = createEager(cpu({ wasm: false })(components));
    const empty = allocator.allocatedBytes;
    for (let seed = 1; seed <= 60; seed += 1) {
      const draws = new Draws(seed);
      const [shape, dtype] = [randomShape(draws, [1, 4, 6]), draws.of(DTYPES)];
      const tape = createTape();
      let symbol = tape.input(shape);
      let tensor = eager.tensor(shape, numbers(shape, draws), dtype);
      const given = new Map([[symbol.id, eager.read(tensor)]]);
      for (let step = 4 * seed; step < 4 * seed + 4; step += 1) {
        const source = tensor;
        symbol = randomView(tape, symbol, new Draws(step));
        tensor = eager.run([source], (t, a) => randomView(t, a, new Draws(step)));
        eager.free(source);
      }
      tape.output(symbol);
      const wanted = runOracle(tape.program(), given).get(symbol.id);
      expect(eager.read(tensor).join(), `seed ${seed}`).toBe(wanted?.join());
    }
    eager.close();
    expect(allocator.allocatedBytes).toBe(empty);
  });

  test('a view takes no memory, has a gradient, and is refused once it is freed', () => {
    const eager = createEager(cpu({ wasm: false })(components));
    const source = eager.tensor([2, 3], [1, 2, 3, 4, 5, 6]);
    const taken = allocator.allocatedBytes;
    const view = eager.scope(() => {
      const wide = eager.run([source], (t, a) => broadcastTo(t, a, [2 ** 26, 2, 3]));
      const turned = eager.run([wide], (t, a) => transpose(t, a, [2, 0, 1]));
      return eager.run([turned], (t, a) => slice(t, a, { axis: 1, from: 5, to: 6 }));
    });
    eager.free(source);
    expect([eager.live, allocator.allocatedBytes]).toEqual([1, taken]);
    const results = eager.run([view], (t, a) => [
      slice(t, a, { axis: 2, from: 1, to: 2 }),
      ...t.gradients({ losses: t.batchMatmul(a, a, { transposeB: true }), of: [a] }),
    ]);
    eager.free(view);
    expect(results.map((result) => eager.read(result).join())).toEqual(['4,5,6', '2,8,4,10,6,12']);
    expect(() => eager.read(view)).toThrow(expect.objectContaining({ code: 'GPU_STALE_SLOT' }));
    eager.close();
  });

  test('there is no view of an input that is freed while the run records', () => {
    const eager = createEager(cpu()(components));
    const source = eager.tensor([1, 2], [1, 2]);
    expect(() => eager.run([source], (t, a) => {
      eager.free(source);
      return transpose(t, a, [1, 0]);
    })).toThrow('was freed');
  });
});
