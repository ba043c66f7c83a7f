import type { Program, Shape, ValueId, ValueSpec } from './contract.js';
import { elementCount } from './shape.js';
import { stridesOf } from './view.js';

/** Values as this package's kernels have them, after views-in-place.ts. */

export interface StridedValue extends ValueSpec {
  /**
   * Of a part of f32 that has elements and does not lie row-major: one for each axis, from 0. Only
   * `map`, `matmul` and `batchMatmul` read it.
   */
  readonly strides?: Shape;
}

export function isStrided(value: StridedValue | undefined): boolean {
  return value?.strides !== undefined;
}

/** Elements from the first of a value to behind its last. */
export function extentOf({ shape, strides }: StridedValue): number {
  return strides?.reduce((sum, stride, axis) => sum + stride * ((shape[axis] ?? 1) - 1), 1) ??
    elementCount(shape);
}

/** `broadcastStrides` of a value as it lies. */
export function valueStrides({ values }: Program, id: ValueId, rank: number): Shape {
  const { shape, strides = stridesOf(shape) } = values[id] as StridedValue; // a valid program
  return Array.from({ length: rank }, (_, axis) =>
    (shape.at(axis - rank) === 1 ? 0 : strides.at(axis - rank) ?? 0));
}

/** Elements from row to row of a factor. */
export function rowStride({ values }: Program, id: ValueId): number {
  const { shape, strides } = values[id] as StridedValue; // a valid program
  return strides?.at(-2) ?? shape.at(-1) ?? 1;
}
