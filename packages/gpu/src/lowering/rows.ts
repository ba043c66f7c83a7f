import { elementCount, lastTwo, onePerRow } from '../shape.js';
import { rowMapOf } from '../row-maps.js';
import type { RowOp } from '../row-maps.js';
import { broadcastInput } from './map-step.js';
import { runMap } from './maps.js';
import type { Lowering } from './step.js';

/** Operations on rows are maps, and columns are rows with other strides. */
export function lowerRows(to: Lowering, op: RowOp): void {
  const map = rowMapOf(op, (id) => to.shapeOf(id));
  if (op.kind === 'reduce' && op.columns === true) {
    const [rows, n] = lastTwo(map.shape, false);
    const shape = [elementCount(map.shape.slice(0, -2)), n, rows];
    return runMap(to, { ...map, shape, inputs: [{ value: op.a, strides: [rows * n, 1, n] }] });
  }
  const inputs = map.inputs.map(({ value, isOfRow }) =>
    broadcastInput(value, isOfRow ? onePerRow(map.shape) : map.shape, map.shape));
  runMap(to, { ...map, inputs });
}
