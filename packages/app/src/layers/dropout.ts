import type { SegmentBuilder, Tensor } from '@ganglion/gpu';

import type { Layer } from '../definition/layers.js';
import { AppError } from '../errors.js';

/**
 * In training each number becomes 0 with the chance `rate`, else is divided by 1 − rate; when the
 * model is evaluated it does nothing. What becomes 0 is a function of the definition's seed, the
 * step, the sample, the layer and the place (NUMERICS-N5), so it is the same for any workers.
 * @throws AppError APP_OPTION_INVALID unless 0 ≤ rate < 1
 */
export function dropout(rate: number): Layer {
  if (!(typeof rate === 'number' && rate >= 0 && rate < 1)) {
    const message = `rate of dropout is ${rate}, it must be a number from 0, below 1`;
    throw new AppError('APP_OPTION_INVALID', message);
  }
  return Object.freeze({
    kind: 'dropout',
    description: { rate },
    parameters: [],
    build: (builder: SegmentBuilder, input: Tensor): Tensor => builder.dropout(input, rate),
  });
}
