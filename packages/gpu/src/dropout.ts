import { checkOperands } from './argument-check.js';
import { GpuError } from './errors.js';
import { element, expression } from './expression.js';
import { checkDtype, checkF32, checkOptions, mismatch } from './operand-check.js';
import { formatShape, sameShape } from './shape.js';
import type { Tape, Tensor, UniformOptions } from './tensor.js';
import { reshape } from './views.js';

export interface DropoutOptions extends UniformOptions {
  /** The share of elements that become 0; from 0, below 1. */
  readonly rate: number;
}

/**
 * Each element of `a` (B,…) is 0 with the chance `rate`, else divided by 1 − rate (Srivastava and
 * others 2014). What becomes 0 is a function of `draws` (NUMERICS-N5), as `uniform` of a tape says.
 * Rank 0 is one sample. What is dropped is 0 even where it was NaN or infinite, as is its gradient.
 */
export function dropout(tape: Tape, a: Tensor, draws: Tensor, options: DropoutOptions): Tensor {
  checkOperands('dropout', tape, { a, draws });
  checkOptions('dropout', options, ['rate', 'seed', 'stream']);
  checkF32('dropout', a);
  const rate = dropoutRate(options.rate);
  const given = `dropout: a is ${formatShape(a.shape)} and draws is ${formatShape(draws.shape)}`;
  if (!sameShape(draws.shape, [a.shape[0] ?? 1, 2])) {
    mismatch(`${given}: draws has a row of two numbers for each index of the first axis`);
  }
  checkDtype(`${given}: a number of draws`, draws.dtype, 'i32');
  const { seed, stream } = options;
  const drawn = tape.uniform(draws, a.shape.slice(1), { seed, stream });
  const chances = a.shape.length === 0 ? reshape(tape, drawn, [], 'all') : drawn;
  const scale = 1 / (1 - rate);
  const kept = expression((x, u) => element.pick(rate, u, 0, element.multiply(x, scale)));
  return tape.map(kept, [a, chances])[0] as Tensor; // one result
}

/** @throws GpuError GPU_OPTION_INVALID */
export function dropoutRate(rate: number): number {
  if (rate >= 0 && rate < 1) return rate;
  throw new GpuError('GPU_OPTION_INVALID', `dropout: rate ${rate} is no number from 0, below 1`);
}
