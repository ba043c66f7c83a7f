import { checkArgument, checkOperands } from './argument-check.js';
import type { Shape } from './contract.js';
import { GpuError } from './errors.js';
import { checkF32, checkOptions, joinedShape } from './operand-check.js';
import { broadcasts, broadcastStrides, checkShape, elementCount, formatShape } from './shape.js';
import type { Tape, Tensor, ViewOf } from './tensor.js';
import { stridesOf } from './view.js';

/**
 * The usual views of tensors. views-in-place.ts says which are read in place; `pad` and `concat`
 * copy. In a segment axis 0 is the batch, and stays where it is.
 */

/** What these record with: a tape or the builder of a segment. */
export type ViewTape = Pick<Tape, 'view' | 'viewGradient' | 'concat'>;

/**
 * (B,…) as (B, …shape), or all of it as `shape`, of as many elements in the same order. Rank 0 has
 * no samples: always all of it.
 */
export function reshape(
  tape: Pick<Tape, 'view'>,
  a: Tensor,
  shape: Shape,
  of: ViewOf = 'samples',
): Tensor {
  checkOperands('reshape', tape, { a });
  checkShape(shape, 'reshape');
  checkArgument('reshape: of', of, "'samples' or 'all'");
  if (a.shape.length === 0 && of === 'samples') return reshape(tape, a, shape, 'all');
  const count = elementCount(of === 'all' ? a.shape : a.shape.slice(1));
  if (count !== elementCount(shape)) {
    const rule = of === 'all'
      ? 'both have as many elements'
      : "that is the shape of one sample, without axis 0, unless 'all' is given";
    fail(`reshape of ${formatShape(a.shape)} to ${formatShape(shape)}: ${rule}`);
  }
  return tape.view(a, { offset: 0, sizes: [count], strides: [1] }, shape, of);
}

/**
 * Axes in another order: `order` names each once, as they come in the result. Axis 0 may be left
 * out, and stays the first then.
 * @throws GpuError GPU_SHAPE_MISMATCH for another order.
 */
export function transpose(
  tape: Pick<Tape, 'view'>,
  a: Tensor,
  order: readonly number[],
): Tensor {
  checkOperands('transpose', tape, { a });
  checkArgument('transpose: order', order, 'a list');
  const first = order.includes(0) || a.shape.length === 0 ? 0 : 1;
  const named = order.toSorted((x, y) => x - y);
  if (order.length !== a.shape.length - first ||
    named.some((axis, index) => axis !== index + first)) {
    fail(`transpose of ${formatShape(a.shape)}: order ${formatShape(order)} is not each axis ` +
      `from ${first} once`);
  }
  const strides = stridesOf(a.shape);
  const view = {
    offset: 0,
    sizes: order.map((axis) => a.shape[axis] ?? 0),
    strides: order.map((axis) => strides[axis] ?? 0),
  };
  return tape.view(a, view, view.sizes, first === 0 ? 'all' : 'samples');
}

/** `a` repeated along the axes of `shape` that it lacks or has of size 1. */
export function broadcastTo(tape: Pick<Tape, 'view'>, a: Tensor, shape: Shape): Tensor {
  checkOperands('broadcastTo', tape, { a });
  checkShape(shape, 'broadcastTo');
  if (!broadcasts(a.shape, shape)) {
    fail(`broadcastTo: ${formatShape(a.shape)} does not fit ${formatShape(shape)}: aligned at ` +
      'the last axis, a size is equal or 1');
  }
  const keepsBatch = shape.length > 0 && a.shape.at(-shape.length) === shape[0];
  const sizes = shape.slice(keepsBatch ? 1 : 0);
  const strides = broadcastStrides(a.shape, shape.length).slice(keepsBatch ? 1 : 0);
  return tape.view(a, { offset: 0, sizes, strides }, sizes, keepsBatch ? 'samples' : 'all');
}

/** Which indices of an axis. */
export interface SliceOptions {
  readonly axis: number;
  readonly from: number;
  /** The first index that is left out. */
  readonly to: number;
  /** @default 1 */
  readonly step?: number;
}

/** @throws GpuError GPU_SHAPE_MISMATCH for indices that the axis does not have. */
export function slice(tape: Pick<Tape, 'view'>, a: Tensor, options: SliceOptions): Tensor {
  checkOperands('slice', tape, { a });
  checkOptions('slice', options, ['axis', 'from', 'to', 'step']);
  const { axis, from, to, step = 1 } = options;
  const size = sizeOf('slice', a, axis);
  const isRange = [from, to, step].every(Number.isSafeInteger) &&
    from >= 0 && to >= from && to <= size && step >= 1;
  if (!isRange) {
    fail(`slice of ${formatShape(a.shape)}: indices from ${from} to ${to} by ${step} of axis ` +
      `${axis}; they are integers, 0 ≤ from ≤ to ≤ ${size}, and the step is 1 or more`);
  }
  const first = axis === 0 ? 0 : 1;
  const strides = stridesOf(a.shape);
  const stride = strides[axis] ?? 0;
  const view = {
    offset: from * stride,
    sizes: a.shape.with(axis, Math.ceil((to - from) / step)).slice(first),
    strides: strides.with(axis, step * stride).slice(first),
  };
  return tape.view(a, view, view.sizes, first === 0 ? 'all' : 'samples');
}

/** How many zeros come before and after an axis. */
export interface PadOptions {
  readonly axis: number;
  readonly before: number;
  readonly after: number;
}

/**
 * Zeros around the elements of some axes, which are added to zeros: −0 becomes 0.
 * @throws GpuError GPU_SHAPE_MISMATCH
 */
export function pad(
  tape: Pick<Tape, 'view' | 'viewGradient'>,
  a: Tensor,
  margins: readonly PadOptions[],
): Tensor {
  checkOperands('pad', tape, { a });
  checkArgument('pad: margins', margins, 'a list');
  for (const margin of margins) checkOptions('pad', margin, ['axis', 'before', 'after']);
  checkF32('pad', a);
  for (const { axis, before, after } of margins) {
    sizeOf('pad', a, axis);
    if (![before, after].every((count) => Number.isSafeInteger(count) && count >= 0)) {
      fail(`pad of ${formatShape(a.shape)}: ${before} before and ${after} after axis ${axis}; ` +
        'they are integers from 0');
    }
  }
  if (new Set(margins.map(({ axis }) => axis)).size < margins.length) {
    fail(`pad of ${formatShape(a.shape)}: an axis has two margins`);
  }
  if (a.shape.length === 0 || margins.some(({ axis }) => axis === 0)) {
    const sample = reshape(tape, a, [1, ...a.shape], 'all');
    const inside = margins.map((margin) => ({ ...margin, axis: margin.axis + 1 }));
    const padded = pad(tape, sample, inside);
    return reshape(tape, padded, padded.shape.slice(1), 'all');
  }
  const [, ...sizes] = a.shape;
  const starts = sizes.map(() => 0);
  const padded = [...sizes];
  for (const { axis, before, after } of margins) {
    const size = a.shape[axis] ?? 0;
    starts[axis - 1] = before;
    padded[axis - 1] = before + size + after;
  }
  const strides = stridesOf(padded);
  const offset = starts.reduce((sum, start, axis) => sum + start * (strides[axis] ?? 0), 0);
  return tape.viewGradient(a, { offset, sizes, strides }, padded);
}

/**
 * Tensors one after the other along an axis; one alone is returned as it is.
 * @throws GpuError GPU_SHAPE_MISMATCH unless the other axes are alike.
 */
export function concat(
  tape: Pick<Tape, 'view' | 'concat'>,
  tensors: readonly Tensor[],
  axis: number,
): Tensor {
  checkOperands('concat', tape);
  checkArgument('concat: tensors', tensors, 'a list');
  for (const tensor of tensors) checkArgument('concat: one of the tensors', tensor, 'a tensor');
  const [first = fail('concat of no tensors'), ...others] = tensors;
  for (const { shape } of others) joinedShape('concat', first.shape, shape, axis);
  sizeOf('concat', first, axis);
  return inHalves(tape, tensors, axis);
}

/** So that no element is copied more than log₂ times. */
function inHalves(tape: Pick<Tape, 'concat'>, tensors: readonly Tensor[], axis: number): Tensor {
  if (tensors.length === 1) return tensors[0] as Tensor; // it has one
  const half = Math.ceil(tensors.length / 2);
  const [a, b] = [tensors.slice(0, half), tensors.slice(half)];
  return tape.concat(inHalves(tape, a, axis), inHalves(tape, b, axis), axis);
}

function sizeOf(what: string, a: Tensor, axis: number): number {
  checkArgument(`${what}: axis`, axis, 'a number');
  return a.shape[axis] ?? fail(`${what} of ${formatShape(a.shape)}: it has no axis ${axis}`);
}

function fail(message: string): never {
  throw new GpuError('GPU_SHAPE_MISMATCH', message);
}
