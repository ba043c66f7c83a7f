import { expect, test } from 'vitest';
import { cpuTemporaryBytes } from './cpu/cpu.js';
import { element, expression } from './expression.js';
import { mean, sum } from './sums.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { runOracle } from './testing/index.js';

type Build = (tape: Tape, a: Tensor) => Tensor;

interface Found {
  readonly shape: readonly number[];
  readonly elements: readonly number[];
}

/** Of the numbers 0, 1, 2 and so on. */
function run(of: readonly number[], build: Build): Found {
  const tape = createTape();
  const a = tape.input(of);
  const out = tape.output(build(tape, a));
  const count = of.reduce((product, size) => product * size, 1);
  const elements = Array.from({ length: count }, (_, i) => i);
  const values = runOracle(tape.program(), new Map([[a.id, elements]]));
  return { shape: out.shape, elements: [...(values.get(out.id) ?? [])] };
}

test.each<[string, readonly number[], Build, readonly number[], readonly number[]]>([
  ['a number', [], (tape, a) => sum(tape, a), [], [0]],
  ['a vector', [5], (tape, a) => sum(tape, a), [], [10]],
  ['all elements', [2, 2, 3], (tape, a) => sum(tape, a), [], [66]],
  ['along axis 0', [2, 3], (tape, a) => sum(tape, a, [0]), [3], [3, 5, 7]],
  ['along axis 1', [2, 2, 3], (tape, a) => sum(tape, a, [1]), [2, 3], [3, 5, 7, 15, 17, 19]],
  ['along the outer axes', [2, 2, 3], (tape, a) => sum(tape, a, [2, 0]), [2], [24, 42]],
  ['along none', [2, 1], (tape, a) => sum(tape, a, []), [2, 1], [0, 1]],
  ['of no elements', [2, 0], (tape, a) => sum(tape, a, [1]), [2], [0, 0]],
  ['the mean', [2, 3], (tape, a) => mean(tape, a), [], [2.5]],
  ['the mean along axis 1', [2, 3], (tape, a) => mean(tape, a, [1]), [2], [1, 4]],
])('the sum: %s', (_, of, build, shape, elements) => {
  expect(run(of, build)).toEqual({ shape, elements });
});

test('axes that a tensor has not, or that are named twice, are refused', () => {
  const tape = createTape();
  const a = tape.input([2, 3]);
  for (const axes of [[2], [-1], [1, 1], [0.5]]) {
    expect(() => sum(tape, a, axes)).toThrow(expect.objectContaining({
      code: 'GPU_SHAPE_MISMATCH',
      message: `a sum of (2, 3) along axes (${axes.join(', ')}): each is named once, from 0`,
    }));
  }
});

function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, i) => Math.sin(i * i));
}

test('batch normalisation of sums has the gradient of finite differences', () => {
  const square = expression((x) => element.multiply(x, x));
  const apart = expression((x, m) => element.subtract(x, m));
  const scaled = expression((d, v, t) =>
    element.multiply(element.divide(d, element.squareRoot(element.add(v, 0.25))), t));
  const tape = createTape();
  const [x, w, target] = [tape.input([5, 3]), tape.parameter([3, 2]), tape.input([5, 2])];
  const hidden = tape.matmul(x, w);
  const [centred] = tape.map(apart, [hidden, mean(tape, hidden, [0])]) as [Tensor];
  const variance = mean(tape, tape.map(square, [centred])[0] as Tensor, [0]);
  const loss = sum(tape, tape.map(scaled, [centred, variance, target])[0] as Tensor);
  const [gradient] = tape.gradients({ losses: loss, of: [w] }) as [Tensor];
  tape.output(loss);
  tape.output(gradient);
  const at = (weight: readonly number[]): ReturnType<typeof runOracle> => runOracle(tape.program(),
    new Map([[x.id, numbers(15)], [w.id, weight], [target.id, numbers(10)]]));
  const middle = numbers(6);
  const found = at(middle).get(gradient.id) ?? [];
  middle.forEach((value, i) => {
    const [above, below] = [1e-5, -1e-5].map((step) =>
      at(middle.with(i, value + step)).get(loss.id)?.[0] ?? Number.NaN);
    expect(found[i]).toBeCloseTo(((above ?? 0) - (below ?? 0)) / 2e-5, 7);
  });
});

test('a sum along an inner axis makes no copy', () => {
  const tape = createTape();
  tape.output(sum(tape, tape.input([4, 1_000, 64]), [1]));
  expect(cpuTemporaryBytes(tape.program())).toBe(4 * 64 * 4);
});

test('a matrix that a batch of products shares has no gradient for each of them', () => {
  const tape = createTape();
  const weight = tape.parameter([512, 512]);
  const losses = tape.batchMatmul(tape.input([256, 4, 512]), weight);
  for (const gradient of tape.gradients({ losses, of: [weight] })) tape.output(gradient);
  expect(cpuTemporaryBytes(tape.program())).toBeLessThan(2 ** 23);
});

test('a matrix that transposed samples share has a gradient for each shard', () => {
  const tape = createTape();
  const weight = tape.parameter([8, 8]);
  const losses = tape.batchMatmul(tape.input([4, 8, 2]), weight, { transposeA: true });
  expect(tape.gradients({ losses, of: [weight], edges: [0, 1, 4] })[0]?.shape).toEqual([2, 8, 8]);
});

test.each([[[]], [[3]], [[2, 3]]])('columns of %j would hold the batch, and are refused', (of) => {
  const tape = createTape();
  expect(() => tape.reduce(tape.input(of), 'max', { columns: true }))
    .toThrow(`reduce: a is (${of.join(', ')}), with columns it has three dimensions or more`);
});
