import { describe, expect, test } from 'vitest';
import { conv2d } from './convolution.js';
import { crossEntropy } from './cross-entropy.js';
import { dropout } from './dropout.js';
import { eagerBackends } from './fixtures/eager-backends.js';
import { elementCount } from './shape.js';
import type { Tape, Tensor } from './tensor.js';

/** Rank 0 and sizes of 0 in the operations that have operands of i32. */

type Build = (tape: Tape, a: Tensor, whole: Tensor) => Tensor;

const dropped = (seed: number): Build => (t, a, draws) => dropout(t, a, draws, { rate: 0.5, seed });
const loss = (of: 'losses' | 'gradient'): Build => (t, a, labels) =>
  t.softmaxCrossEntropy(a, labels, { scale: 1 })[of];
const argmax: Build = (t, a) => t.argmax(a);
const gradientOf = (build: Build): Build => (t, a, whole) =>
  t.gradients({ losses: build(t, a, whole), of: [a] })[0] as Tensor;

describe.each(await eagerBackends())('%s', (_, eager) => {
  /** Of `x` in each place of `shape`, and zeros of i32. */
  function run(build: Build, shape: number[], wholeShape: number[], x = 3) {
    const a = eager.tensor(shape, new Float32Array(elementCount(shape)).fill(x));
    const whole = eager.tensor(wholeShape, new Int32Array(elementCount(wholeShape)), 'i32');
    const out = eager.run([a, whole], build);
    return { shape: out.shape, elements: [...eager.read(out)] };
  }

  test('dropout takes rank 0 as one sample', () => {
    const builds = [0, 1, 2, 3, 4, 5].map(dropped);
    const ofSample = builds.map((build) => run(build, [1], [1, 2]).elements);
    expect(new Set(ofSample.flat())).toEqual(new Set([0, 6]));
    expect(builds.map((build) => run(build, [], [1, 2])))
      .toEqual(ofSample.map((elements) => ({ shape: [], elements })));
    expect(builds.map((build) => run(gradientOf(build), [], [1, 2])))
      .toEqual(ofSample.map(([kept = NaN]) => ({ shape: [], elements: [kept / 3] })));
  });

  test.each([[0, 3], [2, 0], [0, 0]])('dropout of (%i, %i) is empty', (rows, columns) => {
    const shape = [rows, columns];
    for (const build of [dropped(1), gradientOf(dropped(1))]) {
      expect(run(build, shape, [rows, 2])).toEqual({ shape, elements: [] });
    }
  });

  test.each([[3, 0], [NaN, NaN]])('a logit %d of rank 0 is the only class', (x, expected) => {
    for (const build of [loss('losses'), loss('gradient'), gradientOf(loss('losses'))]) {
      expect(run(build, [], [], x)).toEqual({ shape: [], elements: [expected] });
    }
  });

  test.each([[[0, 5]], [[0, 0]], [[2, 0, 5]], [[2, 0, 0]]])('logits %j have no losses', (shape) => {
    const rows = shape.slice(0, -1);
    expect(run(loss('losses'), shape, rows)).toEqual({ shape: rows, elements: [] });
    expect(run(crossEntropy, shape, rows)).toEqual({ shape: [], elements: [0] });
    for (const build of [loss('gradient'), gradientOf(loss('losses')), gradientOf(crossEntropy)]) {
      expect(run(build, shape, rows)).toEqual({ shape, elements: [] });
    }
  });

  test('a label needs a class', () => {
    expect(() => run(loss('losses'), [2, 0], [2])).toThrow('logits is (2, 0): a class is needed');
  });

  test('a convolution of no channels is its bias, however many places a window has', () => {
    const windows = { size: [2 ** 17, 2 ** 17], padding: [2 ** 16, 2 ** 16] } as const;
    const out = eager.run(
      [eager.tensor([1, 0, 0, 0], []), eager.tensor([0, 2], []), eager.tensor([2], [1, 2])],
      (t, image, filter, bias) => conv2d(t, image, filter, { ...windows, bias }));
    expect([...eager.read(out)]).toEqual([1, 2]);
  });

  test('argmax of no rows is empty, and of empty rows refused', () => {
    expect(run(argmax, [0, 5], [])).toEqual({ shape: [0], elements: [] });
    expect(() => run(argmax, [5, 0], [])).toThrow('a row of no elements has no largest one');
  });
});
