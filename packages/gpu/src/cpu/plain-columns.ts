import { LANES } from '../lanes.js';

/**
 * Reductions of the columns of a matrix in plain TypeScript. Shapes were validated; `as number`
 * stands where an index is in range.
 */

/** out[outOffset + j] of column j in the rows [from, to) of a(…, n). */
type ColumnReduction = (
  a: Float32Array,
  rows: { readonly from: number; readonly to: number },
  n: number,
  out: Float32Array,
  outOffset: number,
) => void;

/** Columns that are summed at a time: lanes for all of a row would be 16 times as large as it. */
const COLUMNS = 256;
const lanes = new Float32Array(LANES * COLUMNS);

function addToLanes(at: number, a: Float32Array, first: number, count: number): void {
  for (let j = 0; j < count; j += 1) {
    lanes[at + j] = (lanes[at + j] as number) + (a[first + j] as number);
  }
}

/** NUMERICS-N2. Lanes that no row reaches are +0, which changes no other: none is −0. */
export const columnSums: ColumnReduction = (a, { from, to }, n, out, outOffset) => {
  const used = Math.min(LANES, Math.max(to - from, 1));
  for (let first = 0; first < n; first += COLUMNS) {
    const count = Math.min(COLUMNS, n - first);
    lanes.fill(0, 0, used * count);
    for (let row = from; row < to; row += 1) {
      addToLanes(((row - from) % LANES) * count, a, row * n + first, count);
    }
    for (let width = LANES / 2; width >= 1; width >>= 1) {
      addToLanes(0, lanes, width * count, Math.min(width, used - width) * count);
    }
    for (let j = 0; j < count; j += 1) out[outOffset + first + j] = lanes[j] as number;
  }
};

export const columnMaxima: ColumnReduction = (a, { from, to }, n, out, outOffset) => {
  out.fill(-Infinity, outOffset, outOffset + n);
  for (let row = from; row < to; row += 1) {
    for (let j = 0; j < n; j += 1) {
      const most = Math.max(a[row * n + j] as number, out[outOffset + j] as number);
      out[outOffset + j] = most + 0; // of zeros +0
    }
  }
};
