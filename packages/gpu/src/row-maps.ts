import type { Expression, Op, Shape, ValueId } from './contract.js';
import type { Term } from './expression.js';
import { element, expression } from './expression.js';
import { ROW_SUM } from './named-expressions.js';
import { rowsOf } from './shape.js';

/** Operations on rows that are expressions, in the order of steps that the contract states. */

const { add, divide, exp, log, multiply, rowMax, rowSum, squareRoot, subtract } = element;

export const LARGEST: Expression = expression((x) => rowMax(x));
const SOFTMAX = expression((x) => {
  const e = exp(subtract(x, rowMax(x)));
  return divide(e, rowSum(e));
});
const LOG_SOFTMAX = expression((x) => {
  const d = add(subtract(x, rowMax(x)), 0); // of −0 and the row's +0 it would be −0
  return subtract(d, log(rowSum(exp(d))));
});
const SOFTMAX_GRADIENT = expression((g, y) =>
  multiply(subtract(g, rowSum(multiply(g, y))), y));
const LOG_SOFTMAX_GRADIENT = expression((g, y) => subtract(g, multiply(exp(y), rowSum(g))));

export type RowOp = Op & {
  readonly kind: 'reduce' | 'softmax' | 'softmaxGradient' | 'normalize' | 'normalizeGradient';
};

/** A value with a number for each element, or for each row. */
export interface RowOperand {
  readonly value: ValueId;
  readonly isOfRow: boolean;
}

export interface RowMap {
  readonly expression: Expression;
  /** (…,N). */
  readonly shape: Shape;
  readonly inputs: readonly RowOperand[];
  readonly outs: readonly RowOperand[];
}

export const elements = (value: ValueId): RowOperand => ({ value, isOfRow: false });
export const perRow = (value: ValueId): RowOperand => ({ value, isOfRow: true });

/** A `reduce` is taken as one of rows. */
export function rowMapOf(op: RowOp, shapeOf: (id: ValueId) => Shape): RowMap {
  const isGradient = op.kind === 'softmaxGradient' || op.kind === 'normalizeGradient';
  const first = isGradient ? op.gradient : op.a;
  const shape = shapeOf(first);
  const [, n] = rowsOf(shape);
  const inputs = (isGradient ? [first, op.output] : [first]).map(elements);
  const map = { shape, inputs, outs: [elements(op.out)] };
  switch (op.kind) {
    case 'reduce':
      return { ...map, expression: op.how === 'sum' ? ROW_SUM : LARGEST, outs: [perRow(op.out)] };
    case 'softmax':
      return { ...map, expression: op.log ? LOG_SOFTMAX : SOFTMAX };
    case 'softmaxGradient':
      return { ...map, expression: op.log ? LOG_SOFTMAX_GRADIENT : SOFTMAX_GRADIENT };
    case 'normalize':
      return { ...map, expression: normalization(op, n), outs: [...map.outs, perRow(op.scale)] };
    case 'normalizeGradient': {
      const all = [...inputs, perRow(op.scale)];
      return { ...map, expression: normalizationGradient(op.centered, n), inputs: all };
    }
  }
}

/** The mean of a row of n elements. */
function mean(x: Term, n: number): Term {
  return divide(rowSum(x), n);
}

function normalization(
  { centered, epsilon }: { readonly centered: boolean; readonly epsilon: number },
  n: number,
): Expression {
  return expression((x) => {
    const d = centered ? subtract(x, mean(x, n)) : x;
    const scale = divide(1, squareRoot(add(mean(multiply(d, d), n), epsilon)));
    return [multiply(d, scale), scale];
  });
}

function normalizationGradient(centered: boolean, n: number): Expression {
  return expression((g, y, scale) => {
    const c = centered ? subtract(g, mean(g, n)) : g;
    return multiply(subtract(c, multiply(y, mean(multiply(g, y), n))), scale);
  });
}
