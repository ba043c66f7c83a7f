import { joinAxes } from '../layout.js';
import type { View } from '../view.js';
import type { Held } from './plain-cast.js';

/**
 * Views and their gradients in plain TypeScript. Shapes were validated; `as number` stands where an
 * index is in range.
 */

/** Elements of a sample of the whole and of the view. */
export interface ViewSizes {
  readonly batch: number;
  readonly whole: number;
  readonly viewed: number;
}

/** Elements from which `set` is faster than a loop. */
const LONG_RUN = 64;

/** out[at …] = `length` elements of `a` from `first` on. */
export function copyRun(a: Held, first: number, length: number, out: Held, at: number): void {
  if (length >= LONG_RUN) out.set(a.subarray(first, first + length), at);
  else for (let i = 0; i < length; i += 1) out[at + i] = a[first + i] as number;
}

/** `length` elements of the whole, `step` apart from `first` on; in the view from `at` on. */
type Run = (first: number, step: number, length: number, at: number) => void;

/** Calls `each` for runs along the last axis of all samples, in row-major order. */
function eachRun(view: View, { batch, whole, viewed }: ViewSizes, each: Run): void {
  if (viewed === 0) return; // it may still have 2^30 rows for each sample
  const { sizes, strides } =
    joinAxes({ ...view, sizes: [batch, ...view.sizes], strides: [whole, ...view.strides] });
  const [length, step] = [sizes.at(-1) ?? 1, strides.at(-1) ?? 1];
  let runs = 0;
  const visit = (axis: number, first: number): void => {
    if (axis >= sizes.length - 1) return each(first, step, length, length * runs++);
    const [size, stride] = [sizes[axis] as number, strides[axis] as number];
    for (let i = 0; i < size; i += 1) visit(axis + 1, first + i * stride);
  };
  visit(0, view.offset);
}

/** out(batch, viewed) of a(batch, whole). */
export function viewRows(a: Held, out: Held, view: View, sizes: ViewSizes): void {
  eachRun(view, sizes, (first, step, length, at) => {
    if (step === 1) copyRun(a, first, length, out, at);
    else for (let i = 0; i < length; i += 1) out[at + i] = a[first + i * step] as number;
  });
}

/** out(rows, n + m) of a(rows, n) and b(rows, m). */
export function concatRows(
  a: Held,
  b: Held,
  out: Held,
  { rows, n, m }: { readonly rows: number; readonly n: number; readonly m: number },
): void {
  for (let row = 0; row < rows; row += 1) {
    copyRun(a, row * n, n, out, row * (n + m));
    copyRun(b, row * m, m, out, row * (n + m) + n);
  }
}

/** out(batch, whole) of gradient(batch, viewed). */
export function viewGradientRows(
  gradient: Float32Array,
  out: Float32Array,
  view: View,
  sizes: ViewSizes,
): void {
  out.fill(0, 0, sizes.batch * sizes.whole);
  eachRun(view, sizes, (first, step, length, at) => {
    for (let i = 0, to = first; i < length; i += 1, to += step) {
      out[to] = (out[to] as number) + (gradient[at + i] as number);
    }
  });
}
