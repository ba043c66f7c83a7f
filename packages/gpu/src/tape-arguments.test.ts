import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { conv2d, maxPool2d } from './convolution.js';
import { cpu } from './cpu/cpu.js';
import { crossEntropy } from './cross-entropy.js';
import { dropout } from './dropout.js';
import { createEager } from './eager.js';
import { element, expression } from './expression.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { runOracle } from './testing/index.js';
import { reshape, slice, transpose } from './views.js';

type Build = (tape: Tape, a: Tensor) => Tensor;

const arena = createHostArena({ id: 23, sizeBytes: 2 ** 20 });
const eager = createEager(cpu()({ arenas: [arena], allocator: createAllocator({ arena }) }));

function run(shape: number[], elements: number[], build: Build): [readonly number[], number[]] {
  const out = eager.run([eager.tensor(shape, elements)], build);
  return [out.shape, [...eager.read(out)]];
}

const gradientOf = (build: Build): Build => (t, a) =>
  t.gradients({ losses: build(t, a), of: [a] })[0] as Tensor;
const mapOf = (name: 'gelu' | 'silu' | 'sigmoid' | 'tanh' | 'rowSum' | 'rowMax'): Build => (t, a) =>
  t.map(expression((x) => element[name](x)), [a])[0] as Tensor;

test.each(['gelu', 'silu', 'tanh'] as const)('a product with %s and a residual', (activation) => {
  const of = (build: Build): unknown => run([2, 2], [0.5, -1, 0.25, 1], build);
  const whole: Build = (t, a) => t.matmul(a, a, { activation, residual: a });
  const apart: Build = (t, a) => t.add(mapOf(activation)(t, t.matmul(a, a)), a);
  expect([whole, gradientOf(whole)].map(of)).toEqual([apart, gradientOf(apart)].map(of));
});

test.each(['sigmoid', 'silu'] as const)('%s has a gradient where e^−x overflows', (name) => {
  const far = [-88.722_83, -88.722_84, -89, -200, -3e38];
  const [, slopes] = run([far.length], far, gradientOf(mapOf(name)));
  for (const slope of slopes) expect(Math.abs(slope)).toBeLessThan(1e-30);
});

test('maps alone have a gradient of their gradient', () => {
  const cube = expression((x) => element.multiply(x, element.multiply(x, x)));
  const slope = gradientOf((t, a) => t.map(cube, [a])[0] as Tensor);
  expect(run([2], [2, -3], gradientOf(slope))).toEqual([[2], [12, -18]]);
});

test('silu is −0 far to the left, in f64 too', () => {
  const tape = createTape();
  const x = tape.input([1]);
  const { id } = tape.output(mapOf('silu')(tape, x));
  expect(runOracle(tape.program(), new Map([[x.id, [-1e38]]])).get(id)?.[0]).toBe(-0);
  expect(run([1], [-1e38], mapOf('silu'))[1]).toEqual([-0]);
});

test.each(['sigmoid', 'silu'] as const)('the gradient of %s at NaN is NaN', (name) => {
  expect(run([1], [NaN], gradientOf(mapOf(name)))[1]).toEqual([NaN]);
});

test.each<[string, number, Build]>([
  ['reduce', 3, (t, a) => t.reduce(a, 'max')],
  ['the gradient of reduce', 1, gradientOf((t, a) => t.reduce(a, 'sum'))],
  ['rowSum', 3, mapOf('rowSum')],
  ['the gradient of rowSum', 1, gradientOf(mapOf('rowSum'))],
  ['the gradient of rowMax', 1, gradientOf(mapOf('rowMax'))],
  ['argmax', 0, (t, a) => t.argmax(a)],
  ['softmax', 1, (t, a) => t.softmax(a)],
  ['the gradient of softmax', 0, gradientOf((t, a) => t.softmax(a))],
  ['normalize', 0, (t, a) => t.normalize(a).out],
  ['reshape', 3, (t, a) => t.reduce(reshape(t, a, [1]), 'sum')],
  ['crossEntropy', 0, (t, a) => crossEntropy(t, a, t.argmax(a))],
  ['the gradient of crossEntropy', 0, gradientOf((t, a) => crossEntropy(t, a, t.argmax(a)))],
  ['transpose', 3, (t, a) => transpose(t, a, [])],
])('%s of rank 0', (_name, result, build) => {
  expect(run([], [3], build)).toEqual([[], [result]]);
});

const unknown = { dim: 0 } as never;

test.each<[string, Build]>([
  ['matmul', (t, a) => t.matmul(a, a, unknown)],
  ['batchMatmul', (t, a) => t.batchMatmul(a, a, unknown)],
  ['softmax', (t, a) => t.softmax(a, unknown)],
  ['normalize', (t, a) => t.normalize(a, unknown).out],
  ['attention', (t, a) => t.attention(a, unknown).out],
  ['conv2d', (t, a) => conv2d(t, a, a, unknown)],
  ['maxPool2d', (t, a) => maxPool2d(t, a, unknown)],
  ['crossEntropy', (t, a) => crossEntropy(t, a, a, unknown)],
  ['slice', (t, a) => slice(t, a, unknown)],
  ['conv2d', (t, a) => t.conv2d(a, a, unknown)],
  ['shardConv2d', (t, a) => t.shardConv2d(a, a, unknown, unknown)],
  ['softmaxCrossEntropy', (t, a) => t.softmaxCrossEntropy(a, a, unknown).losses],
  ['uniform', (t, a) => t.uniform(a, [1], unknown)],
  ['dropout', (t, a) => dropout(t, a, a, unknown)],
  ['gradients', (t) => t.gradients(unknown)[0] as Tensor],
])('%s refuses an option that it does not have', (name, build) => {
  expect(() => run([1, 1], [1], build)).toThrow(`${name} has no option dim`);
});

test.each([[[0]], [[0, 1, 2, 4]]])('gradients are not summed over the edges %j', (edges) => {
  const tape = createTape();
  const bias = tape.parameter([2]);
  const losses = tape.add(tape.input([4, 2]), bias);
  expect(() => tape.gradients({ losses, of: [bias], edges, sum: true })).toThrow(
    expect.objectContaining({
      code: 'GPU_OPTION_INVALID',
      message: `shards ${edges.length - 1} is no power of two from 1 to 1024`,
    }),
  );
});
