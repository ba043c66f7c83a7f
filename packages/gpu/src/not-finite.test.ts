import { describe, expect, test } from 'vitest';
import { conv2d, maxPool2d } from './convolution.js';
import { dropout } from './dropout.js';
import { element, expression } from './expression.js';
import { eagerBackends } from './fixtures/eager-backends.js';
import type { Tape, Tensor } from './tensor.js';
import { pad, reshape } from './views.js';

/** What doc comments say of NaN, infinities and zeros where libraries differ. */

type Build = (tape: Tape, a: Tensor) => Tensor;

const gradientOf = (build: Build): Build => (t, a) =>
  t.gradients({ losses: build(t, a), of: [a] })[0] as Tensor;
const mapOf = (build: Parameters<typeof expression>[0]): Build => (t, a) =>
  t.map(expression(build), [a])[0] as Tensor;
const filled = (t: Tape, a: Tensor, shape: number[], x: number): Tensor =>
  t.map(expression((_x) => x), [t.detach(t.part(a, 0, []))], shape)[0] as Tensor;
const zeros = (t: Tape, a: Tensor, shape: number[]): Tensor =>
  t.cast(filled(t, a, shape, 0), 'i32');

const CASES: [name: string, build: Build, elements: number[], expected: number[]][] = [
  ['the gradient of relu', gradientOf((t, a) => t.relu(a)), [NaN, 0, Infinity], [0, 0, 1]],
  ['that of maximum by x', gradientOf(mapOf((x) => element.maximum(x, 1))), [NaN, 1], [0, 0]],
  ['that of maximum by y', gradientOf(mapOf((y) => element.maximum(1, y))), [NaN, 1], [1, 1]],
  ['that of minimum by y', gradientOf(mapOf((y) => element.minimum(1, y))), [NaN, 1], [1, 1]],
  ['silu', mapOf((x) => element.silu(x)), [-Infinity], [NaN]],
  ['the gradient of silu', gradientOf(mapOf((x) => element.silu(x))), [-Infinity], [0]],
  [
    'dropout', (t, a) => dropout(t, a, zeros(t, a, [2, 2]), { rate: 0.999, seed: 1 }),
    [NaN, Infinity], [0, 0],
  ],
  [
    'the gradient of an ignored row',
    gradientOf((t, a) =>
      t.softmaxCrossEntropy(a, zeros(t, a, []), { scale: 1, ignoreLabel: 0 }).losses),
    [NaN, 1], [0, 0],
  ],
  [
    'the gradient of maxPool2d',
    gradientOf((t, a) =>
      maxPool2d(t, reshape(t, a, [2, 1, 2, 1], 'all'), { size: [1, 2] })),
    [NaN, 1, 2, 2], [NaN, NaN, 0.5, 0.5],
  ],
  [
    'the padding of conv2d',
    (t, a) =>
      conv2d(t, filled(t, a, [1, 1, 1, 1], 1), t.part(a, 0, [1, 1]), {
        size: [1, 1], padding: [0, 1],
      }),
    [Infinity], [NaN, Infinity, NaN],
  ],
  ['pad', (t, a) => pad(t, a, [{ axis: 0, before: 1, after: 0 }]), [-0, NaN], [0, 0, NaN]],
];

describe.each(await eagerBackends())('%s', (_, eager) => {
  test.each(CASES)('%s', (_name, build, elements, expected) => {
    const out = eager.run([eager.tensor([elements.length], elements)], build);
    expect([...eager.read(out)]).toEqual(expected);
  });
});
