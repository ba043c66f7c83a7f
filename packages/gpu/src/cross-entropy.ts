import { checkOperands } from './argument-check.js';
import type { Expression } from './contract.js';
import { element, expression } from './expression.js';
import { checkOptions } from './operand-check.js';
import { sum } from './sums.js';
import type { Tape, Tensor } from './tensor.js';

/** The loss of classes as one number. */

export interface CrossEntropyOptions {
  /** Rows with this label count nowhere; an i32 up to ±2^24. @default undefined: all count */
  readonly ignoreLabel?: number;
}

/** 1 where a label is another one. */
function isOther(ignored: number): Expression {
  const { pick, subtract } = element;
  return expression((label) => {
    const apart = subtract(label, ignored);
    return pick(apart, 0, 1, pick(0, apart, 1, 0));
  });
}

const SHARE = expression((total, count) => element.divide(total, element.maximum(count, 1)));

/**
 * The mean of −log softmax(logits(…,N))[label] over the rows that count, and 0, with gradients of
 * 0, where none does.
 * @param labels i32 (…), in [0, N) or ignored.
 * @throws GpuError GPU_SHAPE_MISMATCH, GPU_DTYPE_MISMATCH
 */
export function crossEntropy(
  tape: Tape,
  logits: Tensor,
  labels: Tensor,
  options: CrossEntropyOptions = {},
): Tensor {
  checkOperands('crossEntropy', tape, { logits, labels });
  checkOptions('crossEntropy', options, ['ignoreLabel']);
  const { ignoreLabel } = options;
  const { losses } = tape.softmaxCrossEntropy(logits, labels, { scale: 1, ignoreLabel });
  const count = countOthers(tape, labels, ignoreLabel ?? -1);
  return tape.map(SHARE, [sum(tape, losses), count])[0] as Tensor; // one result
}

/** How many labels are not the ignored one, as one f32. */
export function countOthers(tape: Tape, labels: Tensor, ignored: number): Tensor {
  return sum(tape, tape.map(isOther(ignored), [tape.cast(labels, 'f32')])[0] as Tensor);
}
