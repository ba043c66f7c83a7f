import { LANES } from '../lanes.js';
import type { Held } from './plain-cast.js';
import { copyRun } from './plain-view.js';

/**
 * Operations over the rows of a matrix in plain TypeScript, with the 16-lane order of NUMERICS-N2
 * for every sum. Every function trusts shapes that were validated; `as number` stands where an
 * index is in range for that reason.
 */

/** The larger of two numbers, NaN where either is; of equal ones y. */
export function larger(x: number, y: number): number {
  return x > y || Number.isNaN(x) ? x : y;
}

/** Adds the upper half of the lanes to the lower until one is left. */
export function foldLanes(lanes: Float32Array): number {
  for (let width = LANES / 2; width >= 1; width /= 2) {
    for (let lane = 0; lane < width; lane += 1) {
      lanes[lane] = (lanes[lane] as number) + (lanes[lane + width] as number);
    }
  }
  return lanes[0] as number;
}

const sumLanes = new Float32Array(LANES);

/** The sum of each(0) to each(n − 1), f32 numbers. */
export function laneSum(n: number, each: (i: number) => number): number {
  sumLanes.fill(0);
  for (let i = 0; i < n; i += 1) {
    sumLanes[i % LANES] = (sumLanes[i % LANES] as number) + each(i);
  }
  return foldLanes(sumLanes);
}

/** Index of the first label outside [0, n) that is not `ignored`, or −1. */
export function badLabel(
  labels: Int32Array,
  m: number,
  n: number,
  ignored: number | undefined,
): number {
  for (let i = 0; i < m; i += 1) {
    const label = labels[i] as number;
    if ((label < 0 || label >= n) && label !== ignored) return i;
  }
  return -1;
}

/** out(m) = index of the first largest element of each row of a(m,n), or of its first NaN. */
export function argmaxRows(a: Float32Array, out: Int32Array, m: number, n: number): void {
  for (let i = 0; i < m; i += 1) {
    let best = 0;
    let held = a[i * n] as number;
    for (let j = 1; j < n && !Number.isNaN(held); j += 1) {
      const x = a[i * n + j] as number;
      if (x <= held) continue;
      best = j;
      held = x;
    }
    out[i] = best;
  }
}

/** out(rows, n) = the rows of table that `indices` name. */
export function gatherRows(
  table: Held,
  indices: Int32Array,
  out: Held,
  size: { readonly rows: number; readonly n: number },
): void {
  const { rows, n } = size;
  for (let row = 0; row < rows; row += 1) {
    copyRun(table, (indices[row] as number) * n, n, out, row * n);
  }
}

/** out[at …](V, n) = rows [from, to) of gradient, each added to the row that its index names. */
export function scatterRows(
  gradient: Float32Array,
  indices: Int32Array,
  out: Float32Array,
  at: number,
  rows: { readonly from: number; readonly to: number; readonly n: number },
): void {
  const { from, to, n } = rows;
  for (let row = from; row < to; row += 1) {
    const target = at + (indices[row] as number) * n;
    for (let j = 0; j < n; j += 1) {
      out[target + j] = (out[target + j] as number) + (gradient[row * n + j] as number);
    }
  }
}
