import type { Windows } from '../contract.js';
import type { Filling, OperationCase } from './operation-cases.js';
import { input, output, single } from './operations.js';

/** Pooling and its gradient. Whole numbers are often equal, and share a gradient then. */

type Pair = readonly [number, number];
type PoolCase = readonly [images: readonly [...Pair, ...Pair], size: Pair, stride: Pair, pad: Pair];

const OVERLAPPING: PoolCase = [[2, 7, 6, 21], [3, 3], [2, 1], [1, 1]];
/** More places than a sum has lanes, and channels for vectors of all widths. */
const LARGE: PoolCase = [[1, 6, 7, 95], [5, 7], [2, 3], [2, 3]];

const CASES: readonly PoolCase[] = [
  [[1, 1, 1, 1], [1, 1], [1, 1], [0, 0]],
  [[0, 4, 4, 2], [2, 2], [2, 2], [0, 0]],
  [[2, 4, 4, 0], [2, 2], [2, 2], [0, 0]],
  [[3, 5, 7, 32], [2, 2], [2, 2], [0, 0]],
  [[2, 9, 8, 2], [2, 1], [3, 4], [0, 0]], // elements of no window
  [[2, 2, 3, 3], [4, 5], [1, 2], [3, 4]], // windows that are larger than the image
  [[3, 7, 7, 9], [7, 7], [1, 1], [0, 0]],
  OVERLAPPING,
  LARGE,
];

function casesOf([images, size, stride, padding]: PoolCase, filling: Filling): OperationCase[] {
  const windows: Windows = { size, stride, padding };
  const [batch, height, width, channels] = images;
  const along = (length: number, axis: 0 | 1): number =>
    Math.floor((length + 2 * padding[axis] - size[axis]) / stride[axis]) + 1;
  const pooled = [batch, along(height, 0), along(width, 1), channels];
  return (['max', 'average'] as const).flatMap((how) => {
    const name = `${how} of ${filling} (${images.join(', ')}), windows ${size.join('×')} by ` +
      `${stride.join('×')} in ${padding.join('×')}`;
    const forward = { kind: 'pool2d', image: 0, out: 1, how, ...windows } as const;
    const back = { kind: 'pool2dGradient', gradient: 0, out: 1, how, ...windows } as const;
    return [
      {
        name: `pool2d, ${name}`,
        program: single(forward, input(...images), output(...pooled)),
        filling,
        tolerance: how === 'max' ? 0 : 2 ** -21,
      },
      {
        name: `pool2dGradient, ${name}`,
        program: how === 'max'
          ? single({ ...back, image: 2 }, input(...pooled), output(...images), input(...images))
          : single(back, input(...pooled), output(...images)),
        filling,
        tolerance: 2 ** -20,
      },
    ];
  });
}

export const poolCases: readonly OperationCase[] = [
  ...[OVERLAPPING, LARGE].flatMap((of) => casesOf(of, 'real')),
  ...CASES.flatMap((of) => casesOf(of, 'whole')),
  ...casesOf(OVERLAPPING, 'broken'),
  ...casesOf([[2, 0, 3, 2], [2, 2], [1, 1], [1, 0]], 'broken'), // the largest of nothing is −∞
];
