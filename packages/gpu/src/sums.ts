import { checkArgument, checkOperands } from './argument-check.js';
import type { Shape } from './contract.js';
import { GpuError } from './errors.js';
import { element, expression } from './expression.js';
import { COPY } from './named-expressions.js';
import { checkF32 } from './operand-check.js';
import { elementCount, formatShape, sameShape } from './shape.js';
import type { Tape, Tensor } from './tensor.js';

/** Sums along any axes: of a tensor, and on the way back of what was broadcast. */

/**
 * The sum along `axes`, which the result does not have.
 * @param axes from 0, each once. @default all of them: one number
 * @throws GpuError GPU_SHAPE_MISMATCH for axes that the tensor does not have.
 */
export function sum(tape: Tape, a: Tensor, axes?: readonly number[]): Tensor {
  checkOperands('sum', tape, { a });
  checkF32('sum', a);
  return tape.map(COPY, [sumsOf(tape, a, axes)])[0] as Tensor; // a part could not be an output
}

/** `sum`, divided by how many elements were added. */
export function mean(tape: Tape, a: Tensor, axes?: readonly number[]): Tensor {
  checkOperands('mean', tape, { a });
  checkF32('mean', a);
  const sums = sumsOf(tape, a, axes);
  const count = elementCount(axes?.map((axis) => a.shape[axis] ?? 1) ?? a.shape);
  const share = expression((x) => element.divide(x, count));
  return tape.map(share, [sums])[0] as Tensor; // one result
}

function sumsOf(tape: Tape, a: Tensor, axes: readonly number[] = [...a.shape.keys()]): Tensor {
  checkArgument('a sum: axes', axes, 'a list');
  for (const axis of axes) checkArgument('a sum: an axis', axis, 'a number');
  const { shape } = a;
  if (new Set(axes).size < axes.length || axes.some((axis) => shape[axis] === undefined)) {
    const message = `a sum of ${formatShape(shape)} along axes ${formatShape(axes)}: each is ` +
      'named once, from 0';
    throw new GpuError('GPU_SHAPE_MISMATCH', message);
  }
  const to = shape.map((size, axis) => (axes.includes(axis) ? 1 : size));
  const first = axes.includes(0) ? 0 : 1; // what may be the batch stays apart where it can
  const sizes = { from: shape.slice(first), to: to.slice(first) };
  const sums = sumRuns(tape, a, elementCount(shape.slice(0, first)), sizes);
  return tape.part(sums, 0, shape.filter((_, axis) => !axes.includes(axis)));
}

/** `shape` with axes of size 1 before it, as broadcasting aligns it. */
export function aligned(shape: Shape, rank: number): Shape {
  return [...Array.from({ length: rank - shape.length }, () => 1), ...shape];
}

/** Two shapes of one rank. */
export interface Broadcast {
  readonly from: Shape;
  readonly to: Shape;
}

/**
 * (rows, …to) of a gradient of the shape (rows, …from), where `to` was broadcast to `from`, of the
 * same rank. Axes beside each other are summed at once, the last ones first, so that the bits of a
 * row do not depend on the others.
 */
export function sumBroadcast(
  tape: Tape,
  gradient: Tensor,
  rows: number,
  sizes: Broadcast,
): Tensor {
  if (sameShape(sizes.from, sizes.to)) return gradient;
  return tape.part(sumRuns(tape, gradient, rows, sizes), 0, [rows, ...sizes.to]);
}

/** The elements of `sumBroadcast`, in any shape. */
function sumRuns(tape: Tape, gradient: Tensor, rows: number, { from, to }: Broadcast): Tensor {
  let found = gradient;
  let inner = 1;
  let axis = from.length;
  while (axis > 0) {
    const end = axis;
    while (axis > 0 && to[axis - 1] === 1) axis -= 1;
    const count = elementCount(from.slice(axis, end));
    if (count !== 1) {
      found = sumAxis(tape, found, [rows * elementCount(from.slice(0, axis)), count, inner]);
    }
    if (axis > 0) inner *= from[--axis] ?? 1;
  }
  return found;
}

/** The sum over the middle axis. */
function sumAxis(
  tape: Tape,
  a: Tensor,
  [outer, count, inner]: readonly [number, number, number],
): Tensor {
  if (inner === 1) return tape.reduce(tape.part(a, 0, [outer, count]), 'sum');
  return tape.reduce(tape.part(a, 0, [outer, count, inner]), 'sum', { columns: true });
}
