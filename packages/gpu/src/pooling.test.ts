import { describe, expect, test } from 'vitest';
import { averagePool2d, maxPool2d } from './convolution.js';
import { eagerBackends } from './fixtures/eager-backends.js';
import { MULTIPLY } from './named-expressions.js';
import { OpCheck } from './op-check.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { input, output, single } from './testing/operations.js';
import { pad, reshape } from './views.js';

const WHOLE = { size: [2, 2], stride: [1, 1], padding: [0, 0] } as const;
const IMAGE = [1, 2, 2, 1] as const;

function ofSquare(tape: Tape, y: Tensor, x: Tensor): Tensor {
  return tape.gradients({ losses: tape.map(MULTIPLY, [y, y]), of: [x] })[0] as Tensor;
}

const second = (pool: typeof maxPool2d) => (tape: Tape, x: Tensor): Tensor =>
  ofSquare(tape, ofSquare(tape, pool(tape, x, WHOLE), x), x);

describe.each(await eagerBackends())('%s', (_name, eager) => {
  const run = (numbers: readonly number[], record: (tape: Tape, x: Tensor) => Tensor): number[] =>
    eager.scope(() => [...eager.read(eager.run([eager.tensor(IMAGE, numbers)], record))]);

  test('the largest of −0 is +0', () => {
    expect(run([-0, -1, -0, -0], (tape, x) => maxPool2d(tape, x, WHOLE))).toEqual([0]);
  });

  test('padding takes no share of the gradient of −∞', () => {
    const windows = { size: [4, 4], padding: [1, 1] } as const;
    expect(run(Array<number>(4).fill(-Infinity), (tape, x) =>
      tape.gradients({ losses: maxPool2d(tape, x, windows), of: [x] })[0] as Tensor,
    )).toEqual([0.25, 0.25, 0.25, 0.25]);
  });

  test('NUMERICS-N2: the zeros of padding have their lanes', () => {
    const numbers = [2 ** 24, 1, 1, -(2 ** 24)];
    const windows = { size: [3, 3], stride: [2, 2], padding: [1, 1] } as const;
    const margins = [1, 2].map((axis) => ({ axis, before: 1, after: 0 }));
    const sums = run(numbers, (tape, x) =>
      tape.reduce(reshape(tape, pad(tape, x, margins), [9]), 'sum'));
    expect(run(numbers, (tape, x) => averagePool2d(tape, x, windows)))
      .toEqual(sums.map((sum) => Math.fround(sum / 9)));
  });

  test('NUMERICS-N2: windows at all borders have the bits of an image that was padded', () => {
    const numbers = Array.from({ length: 6 * 7 * 5 }, (_, at) => Math.sin(at) * 3 ** (at % 9));
    const margins = [1, 2].map((axis) => ({ axis, before: 2, after: 2 }));
    for (const size of [[3, 3], [5, 7]] as const) {
      const [found, padded] = eager.scope(() =>
        eager.run([eager.tensor([1, 6, 7, 5], numbers)], (tape, x) => [
          averagePool2d(tape, x, { size, padding: [2, 2] }),
          averagePool2d(tape, pad(tape, x, margins), { size }),
        ]).map((tensor) => eager.read(tensor)));
      expect(found).toEqual(padded);
    }
  });

  test('an average has a second gradient, the largest says that it has none', () => {
    const numbers = [1, 2, 3, 4];
    expect(run(numbers, second(averagePool2d))).toEqual([1.25, 1.25, 1.25, 1.25]);
    expect(() => run(numbers, second(maxPool2d))).toThrow('for gradients of gradients');
  });
});

test.for([[2, 0], [0, 2]] as const)('padding (%i, %i) of windows of 2 is refused', (padding) => {
  const tape = createTape();
  expect(() => maxPool2d(tape, tape.input(IMAGE), { ...WHOLE, padding })).toThrow('is not below');
});

test.for([{ how: 'max' }, { how: 'average', image: 2 }] as const)('%o is refused', (fields) => {
  const op = { kind: 'pool2dGradient', gradient: 0, out: 1, ...WHOLE, ...fields } as const;
  const program = single(op, input(1, 1, 1, 1), output(...IMAGE), input(...IMAGE));
  expect(() => new OpCheck(program, 'it').check(op)).toThrow('the gradient of max has an image');
});
