import type { Op, Program, Shape } from '../contract.js';
import { readsRows } from '../expression.js';
import { shapeOfMap } from '../map-shape.js';
import { broadcastStrides } from '../shape.js';
import { valueStrides } from '../strided-value.js';

/**
 * The loop of a map over its out's indices: rows of neighbouring elements, with as many axes joined
 * into a row as all inputs allow. native/core/cpu/map_loop.cc does the same.
 */
export interface MapLoop {
  /** Elements of a row. */
  readonly length: number;
  /** Sizes of the axes over rows, outermost first. */
  readonly sizes: readonly number[];
  readonly inputs: readonly {
    /** Elements from row to row, along each of `sizes`. */
    readonly strides: readonly number[];
    /** Elements from one index of a row to the next: 1, or 0 where it is broadcast. */
    readonly step: 0 | 1;
  }[];
}

/** Of an operation of a valid program. */
export function loopOfMap(program: Program, op: Op & { kind: 'map' }): MapLoop {
  const shape = shapeOfMap(program, op);
  const strides = op.inputs.map((id) => valueStrides(program, id, shape.length));
  return loopOver(shape, strides, readsRows(op.expression));
}

/** Of an elementwise chain. @param shapes of contiguous inputs, each broadcast to `out`. */
export function mapLoop(out: Shape, shapes: readonly Shape[]): MapLoop {
  return loopOver(out, shapes.map((shape) => broadcastStrides(shape, out.length)), false);
}

/** @param keepsRows whether a row is the last axis alone. */
function loopOver(out: Shape, inputStrides: readonly Shape[], keepsRows: boolean): MapLoop {
  const last = out.length - 1;
  const kept = out.flatMap((size, axis) =>
    (size !== 1 || (keepsRows && axis === last) ? [axis] : []));
  let sizes = kept.map((axis) => out[axis] ?? 1);
  let strides = inputStrides.map((all) => kept.map((axis) => all[axis] ?? 0));
  for (let axis = sizes.length - (keepsRows ? 3 : 2); axis >= 0; axis -= 1) {
    const inner = sizes[axis + 1] ?? 1;
    const joins = strides.every((of) => of[axis] === (of[axis + 1] ?? 0) * inner);
    if (!joins) continue;
    sizes = sizes.with(axis, (sizes[axis] ?? 1) * inner).toSpliced(axis + 1, 1);
    strides = strides.map((of) => of.with(axis, of[axis + 1] ?? 0).toSpliced(axis + 1, 1));
  }
  return {
    length: sizes.at(-1) ?? 1,
    sizes: sizes.slice(0, -1),
    inputs: strides.map((of) => ({
      strides: of.slice(0, -1),
      step: of.at(-1) === 1 ? 1 : 0,
    })),
  };
}
