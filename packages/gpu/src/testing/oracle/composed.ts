import { errorFunction } from './map.js';
import { drawn } from './uniform.js';
import { at } from './values.js';

/**
 * What operations mean that a tape records as several others. `runOracle` would follow the same
 * recording as a backend; these loops do not know it.
 */

export const sigmoid = (x: number): number => (1 + Math.tanh(x / 2)) / 2;
export const silu = (x: number): number => x * sigmoid(x);
/** x times the chance that a normal number is below it. */
export const gelu = (x: number): number => (x + x * errorFunction(x / Math.sqrt(2))) / 2;

export const total = (xs: readonly number[]): number => xs.reduce((sum, x) => sum + x, 0);
export const largest = (xs: readonly number[]): number => Math.max(...xs);

export function rowsOf(elements: Float64Array, length: number): readonly number[][] {
  return Array.from({ length: elements.length / length }, (_, row) =>
    [...elements.subarray(row * length, (row + 1) * length)]);
}

/** Over the rows whose label is not the ignored one. */
export function meanLoss(
  logits: readonly number[][],
  labels: Float64Array,
  ignored: number,
): number {
  const losses = logits.flatMap((row, index) => {
    const label = at(labels, index);
    return label === ignored ? [] : [Math.log(total(row.map(Math.exp))) - (row[label] ?? NaN)];
  });
  return total(losses) / losses.length;
}

/** Of each window and channel of square images, the image's own elements. */
export function windowsOf(
  images: Float64Array,
  { side, channels }: Readonly<Record<'side' | 'channels', number>>,
  { size, stride, padding }: Readonly<Record<'size' | 'stride' | 'padding', number>>,
): readonly number[][] {
  const spans: number[][] = [];
  for (let first = -padding; first + size <= side + padding; first += stride) {
    spans.push([...Array(side).keys()].filter((index) => index >= first && index < first + size));
  }
  return rowsOf(images, side * side * channels).flatMap((image) =>
    spans.flatMap((ys) => spans.flatMap((xs) => Array.from({ length: channels }, (_, channel) =>
      ys.flatMap((y) => xs.map((x) => image[(y * side + x) * channels + channel] ?? NaN))))));
}

export function scattered(
  rows: readonly number[][],
  indices: Float64Array,
  count: number,
): readonly number[] {
  const [first = []] = rows;
  return [...Array(count).keys()].flatMap((target) => {
    const own = rows.filter((_, from) => at(indices, from) === target);
    return first.map((_, column) => total(own.map((row) => row[column] ?? NaN)));
  });
}

export function dropped(
  rows: readonly number[][],
  draws: Float64Array,
  { rate, ...stream }: Readonly<Record<'rate' | 'seed' | 'stream', number>>,
): readonly number[] {
  return rows.flatMap((row, sample) =>
    row.map((x, index) => (drawn(stream, draws, sample, index) < rate ? 0 : x / (1 - rate))));
}
