import type { Op, Shape, ValueSpec } from '../contract.js';
import { expF32, logF32 } from '../elementary.js';
import { element, expression } from '../expression.js';
import { elements, LARGEST, perRow } from '../row-maps.js';
import type { RowMap } from '../row-maps.js';
import { rowsOf } from '../shape.js';
import type { PlainKernels } from './plain-kernels.js';

/**
 * Operations on rows by the kernels of maps. Shapes were validated; `as` stands where an index is
 * in range.
 */

const f = Math.fround;
const { divide, exp, multiply, rowMax, rowSum, subtract } = element;

/** By value id. */
type Views = readonly Float32Array[];

export function rowMapStep(kernels: PlainKernels, map: RowMap): (views: Views) => void {
  const [rows, n] = rowsOf(map.shape);
  const operands = [...map.inputs, ...map.outs];
  const values = operands.map(({ isOfRow }): ValueSpec =>
    ({ shape: [rows, isOfRow ? 1 : n], dtype: 'f32', role: 'temporary' }));
  const inputs = [...map.inputs.keys()];
  const outs = [...operands.keys()].slice(inputs.length);
  const op = { kind: 'map', expression: map.expression, inputs, outs } as const;
  const run = kernels.map({ values, ops: [op] }, op);
  return (views) => run(operands.map(({ value }) => views[value] as Float32Array));
}

/** A map computes all but what a row's label changes. @param shape of the logits. */
export function crossEntropyStep(
  kernels: PlainKernels,
  op: Op & { kind: 'softmaxCrossEntropy' },
  shape: Shape,
): (views: Views, labels: Int32Array) => void {
  const [rows, n] = rowsOf(shape);
  const scale = f(op.scale);
  const shares = rowMapStep(kernels, {
    shape,
    inputs: [elements(op.logits)],
    outs: [elements(op.gradient), perRow(op.losses)],
    expression: expression((x) => {
      const e = exp(subtract(x, rowMax(x)));
      const sum = rowSum(e);
      return [multiply(divide(e, sum), scale), sum];
    }),
  });
  // A pass of its own: of the operands only `losses` has room for a number of each row.
  const maxima = rowMapStep(kernels, {
    shape, inputs: [elements(op.logits)], outs: [perRow(op.losses)], expression: LARGEST,
  });
  return (views, labels) => {
    const [logits, losses, gradient] = [views[op.logits], views[op.losses], views[op.gradient]];
    maxima(views);
    const largest = losses.slice(0, rows);
    shares(views);
    for (let row = 0; row < rows; row += 1) {
      if (labels[row] === op.ignoreLabel) {
        losses[row] = 0;
        gradient.fill(0, row * n, (row + 1) * n);
        continue;
      }
      const at = row * n + (labels[row] as number);
      const below = f((logits[at] as number) - (largest[row] as number));
      const sum = losses[row] as number;
      gradient[at] = f(f(expF32(below) / sum) - 1) * scale;
      losses[row] = logF32(sum) - below;
    }
  };
}
