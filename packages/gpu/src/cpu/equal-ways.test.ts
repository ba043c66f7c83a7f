import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, test } from 'vitest';
import type { Shape } from '../contract.js';
import { averagePool2d, maxPool2d } from '../convolution.js';
import { createEager } from '../eager.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { MULTIPLY } from '../named-expressions.js';
import { elementCount } from '../shape.js';
import type { Tape, Tensor } from '../tensor.js';
import { broadcastTo, pad, slice, transpose } from '../views.js';
import { cpu } from './cpu.js';

/** Ways that only some sizes take, each beside another way to the same numbers. */

type Way = (tape: Tape, a: Tensor) => Tensor;

const WINDOWS = { size: [3, 2], stride: [2, 1], padding: [1, 1] } as const;
const arena = createHostArena({ id: 45, sizeBytes: 2 ** 26 });
const kernels = await nativeKernels();

/** Small whole numbers, so that sums are exact and the largest have equals. */
const numbers = (shape: Shape): Float32Array =>
  Float32Array.from({ length: elementCount(shape) }, (_, i) => ((i * i) % 1_009) % 7 - 4);

const channelsApart = (pool: typeof maxPool2d): Way => (tape, a) =>
  [0, 1, 2, 3, 4]
    .map((from) => pool(tape, slice(tape, a, { axis: 3, from, to: from + 1 }), WINDOWS))
    .reduce((left, right) => tape.concat(left, right, 3));

const byWeight = (batches: Shape, transposeA = false): Way => (tape, a) => {
  const weight = broadcastTo(tape, tape.part(a, 0, [8, 8]), [...batches, 8, 8]);
  return tape.batchMatmul(a, weight, { transposeA, transposeB: true });
};

const smallProducts = (zeros: number, transposeA: boolean): Way => (tape, a) => {
  const longer = (factor: Tensor, axis: number): Tensor =>
    pad(tape, factor, [{ axis, before: 0, after: zeros }]);
  const b = longer(tape.part(a, 5, [301, 1, 2, 3]), 3);
  return tape.batchMatmul(longer(a, transposeA ? 3 : 4), b, { transposeA, transposeB: true });
};

const overlapping = (tape: Tape, a: Tensor, sizes: Shape, strides: Shape): Tensor =>
  tape.view(a, { offset: 3, sizes: [2, ...sizes], strides: [7, ...strides] });

describe.each([
  ['WebAssembly', cpu({ wasm: 'always' })],
  ['native kernels', typeof kernels === 'string' ? kernels : cpu({ kernels })],
])('results and gradients on %s', (_backend, factory) => {
  test.for<[string, Shape, Way, Way]>([
    ['maxPool2d', [2, 5, 4, 5], (t, a) => maxPool2d(t, a, WINDOWS), channelsApart(maxPool2d)],
    ['averagePool2d', [2, 5, 4, 5], (t, a) => averagePool2d(t, a, WINDOWS),
      channelsApart(averagePool2d)],
    ...(['sum', 'max'] as const).map((how): [string, Shape, Way, Way] => [
      `${how} of columns, and of the rows of a transpose`, [2, 2_051, 256],
      (t, a) => t.reduce(a, how, { columns: true }),
      (t, a) => t.reduce(transpose(t, a, [0, 2, 1]), how),
    ]),
    ['a shared factor', [5, 2, 8], byWeight([]), byWeight([5])],
    ['a shared factor of transposes', [5, 8, 2], byWeight([], true), byWeight([5], true)],
    ...[false, true].map((transposeA): [string, Shape, Way, Way] => [
      `small products, and the same with zeros, transposeA ${transposeA}`, [7, 301, 1, 3, 3],
      smallProducts(0, transposeA), smallProducts(32, transposeA),
    ]),
    ['columns that are read twice', [2, 131, 256],
      (t, a) => overlapping(t, a, [35, 131], [1, 256]),
      (t, a) => transpose(t, overlapping(t, a, [131, 35], [256, 1]), [0, 1, 3, 2])],
  ])('%s', ([, shape, ...ways], { skip }) => {
    if (typeof factory === 'string') return skip(factory);
    const eager = createEager(factory({ arenas: [arena], allocator: createAllocator({ arena }) }));
    const a = eager.tensor(shape, numbers(shape));
    const [one, other] = ways.map((way) => eager.run([a], (tape, x) => {
      const y = way(tape, x);
      return [y, ...tape.gradients({ losses: tape.map(MULTIPLY, [y, y]), of: [x] })];
    }).map((tensor) => eager.read(tensor)));
    const firstUnequal = one?.map((found, at) => found.findIndex((x, i) => x !== other?.[at]?.[i]));
    expect(firstUnequal).toEqual([-1, -1]);
    expect(one?.map((found) => found.some((x) => x !== 0))).toEqual([true, true]);
  });

  test.for(['sum', 'max'] as const)('the %s of a column of −0 is +0', (how, { skip }) => {
    if (typeof factory === 'string') return skip(factory);
    const eager = createEager(factory({ arenas: [arena], allocator: createAllocator({ arena }) }));
    const zeros = eager.tensor([1, 3, 2], new Float32Array(6).fill(-0));
    const found = eager.run([zeros], (tape, a) => tape.reduce(a, how, { columns: true }));
    expect([...eager.read(found)]).toEqual([0, 0]);
  });
});
