import { checkArgument, checkOperands } from './argument-check.js';
import { COPY } from './named-expressions.js';
import { checkDtype, checkF32, checkOptions, mismatch } from './operand-check.js';
import { elementCount, formatShape, sameShape } from './shape.js';
import type { Tape, Tensor } from './tensor.js';

export interface ScatterOptions {
  /** Rows of the result. */
  readonly count: number;
}

/**
 * The reverse of `gather`: row v of the result (count, N) is the sum of those `rows` (…,N) whose
 * index is v, added in their order to +0. It mixes samples, so it has a gradient over one shard.
 * @param indices i32 (…), from 0 and below `count`; a launch refuses others, as for `gather`.
 * @throws GpuError GPU_SHAPE_MISMATCH, GPU_DTYPE_MISMATCH
 */
export function scatter(
  tape: Tape,
  rows: Tensor,
  indices: Tensor,
  options: ScatterOptions,
): Tensor {
  checkOperands('scatter', tape, { rows, indices });
  checkOptions('scatter', options, ['count']);
  const { count } = options;
  checkArgument('scatter: count', count, 'a number');
  const given = `scatter of ${formatShape(rows.shape)} by ${formatShape(indices.shape)}`;
  if (rows.shape.length === 0 || !sameShape(rows.shape.slice(0, -1), indices.shape)) {
    mismatch(`${given}: each row, along the last axis, has one index`);
  }
  if (!Number.isSafeInteger(count) || count < 0) {
    mismatch(`${given}: count ${count} is no integer from 0`);
  }
  checkF32(given, rows);
  checkDtype(`${given}: an index`, indices.dtype, 'i32');
  const sums = tape.shardScatter(rows, indices, { count, edges: [0, elementCount(indices.shape)] });
  // A part could not be an output.
  return tape.map(COPY, [tape.part(sums, 0, sums.shape.slice(1))])[0] as Tensor;
}
