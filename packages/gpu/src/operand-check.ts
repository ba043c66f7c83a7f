import { checkArgument } from './argument-check.js';
import type { DType, Shape } from './contract.js';
import { GpuError } from './errors.js';
import {
  broadcasts, broadcastShape, checkShape, elementCount, formatShape, sameShape,
} from './shape.js';
import type { Tensor } from './tensor.js';
import type { View } from './view.js';

/** How operations refuse what a tape, or a program, gives them. */

export function mismatch(message: string): never {
  throw new GpuError('GPU_SHAPE_MISMATCH', message);
}

/** Options that are true or false: backends would not agree on what another value means. */
const FLAGS = ['causal', 'centered', 'columns', 'log', 'sum', 'transposeA', 'transposeB'];

/** @throws GpuError GPU_OPTION_INVALID, GPU_ARGUMENT_INVALID */
export function checkOptions(what: string, options: object, known: readonly string[]): void {
  checkArgument(`${what}: options`, options, 'an object');
  for (const [key, value] of Object.entries(options)) {
    if (value === undefined || !FLAGS.includes(key)) continue;
    checkArgument(`${what}: ${key}`, value, 'a boolean');
  }
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown === undefined) return;
  const message = `${what} has no option ${unknown}; its options are ${known.join(', ')}`;
  throw new GpuError('GPU_OPTION_INVALID', message);
}

export function checkCount(what: string, { sizes }: View, shape: Shape): void {
  checkShape(shape, what);
  if (elementCount(sizes) === elementCount(shape)) return;
  mismatch(`${what}: a view of ${formatShape(sizes)} elements in ${formatShape(shape)}`);
}

export function checkDtype(what: string, found: DType, needed: DType): void {
  if (found === needed) return;
  const message = `${what} is ${found}, needed is ${needed}, which cast(…, '${needed}') gives`;
  throw new GpuError('GPU_DTYPE_MISMATCH', message);
}

/** For an operation that is made of others, whose names would say nothing to its caller. */
export function checkF32(what: string, { shape, dtype }: Pick<Tensor, 'shape' | 'dtype'>): void {
  if (dtype !== 'f32') checkDtype(`${what}: the tensor ${formatShape(shape)}`, dtype, 'f32');
}

/** What all factors of a product must be, by its first: bf16 where that is, else f32. */
export function factorDtype({ dtype }: { readonly dtype: DType }): DType {
  return dtype === 'bf16' ? 'bf16' : 'f32';
}

/** Of a tensor with rows: one, or rows and columns of a factor. */
export function checkRank(what: string, shape: Shape, least: 1 | 2): void {
  if (shape.length >= least) return;
  const dimensions = least === 1 ? 'one dimension' : 'two dimensions';
  mismatch(`${what} is ${formatShape(shape)}, it has ${dimensions} or more`);
}

/** Of what `reduce` gives. The first axis, which may be the batch, is no part of a column. */
export function reducedShape(what: string, shape: Shape, columns = false): Shape {
  if (!columns) return shape.slice(0, -1);
  if (shape.length >= 3) return shape.toSpliced(-2, 1);
  return mismatch(`${what} is ${formatShape(shape)}, with columns it has three dimensions or more`);
}

/** The axes before the last two of what `batchMatmul` gives. */
export function leadingAxes(what: string, a: Shape, b: Shape): Shape {
  return broadcastShape([a.slice(0, -2), b.slice(0, -2)]) ??
    mismatch(`${what}: ${formatShape(a)} and ${formatShape(b)}, all axes but the last two are ` +
      'equal or 1, aligned at the last');
}

/** The shape of `concat`. */
export function joinedShape(what: string, a: Shape, b: Shape, axis: number): Shape {
  const [size, more] = [a[axis], b[axis]];
  if (size === undefined) return mismatch(`${what} of ${formatShape(a)}: it has no axis ${axis}`);
  if (more !== undefined && sameShape(a.with(axis, more), b)) return a.with(axis, size + more);
  return mismatch(`${what}: ${formatShape(a)} and ${formatShape(b)} along axis ${axis}, all ` +
    'other axes are the same');
}

/** Numbers of a head of `attention`. */
export function headSize(where: string, qkv: Shape, heads: number): number {
  const size = (qkv.at(-1) ?? 0) / 3 / heads;
  if (qkv.length === 3 && [size, heads].every(Number.isSafeInteger) && heads >= 1) return size;
  return mismatch(`${where}: qkv is ${formatShape(qkv)} and heads ${heads}, needed is (batch, ` +
    'tokens, 3 · heads · n) and one whole head or more');
}

/** Of what is added to the scores (batch, heads, tokens, tokens) of `attention`. */
export function checkMask(where: string, mask: Shape, scores: Shape): void {
  if (broadcasts(mask, scores)) return;
  mismatch(`${where}: the mask is ${formatShape(mask)}, that does not fit the scores ` +
    `${formatShape(scores)}: aligned at the last axis, a size is equal or 1`);
}

/** Of a `softmaxCrossEntropy`: the label that it passes over. */
export function checkLabel(where: string, label: number | undefined): void {
  if (label === undefined || label === (label | 0)) return;
  throw new GpuError('GPU_PROGRAM_INVALID', `${where}: ignoreLabel ${label} is no i32`);
}

/** Of a `uniform`. */
export function checkStream(where: string, seed: number, stream: number): void {
  const refuse = (message: string): never => {
    throw new GpuError('GPU_PROGRAM_INVALID', `${where}: ${message}`);
  };
  if (!Number.isSafeInteger(seed) || seed < 0) refuse(`seed ${seed} is no integer from 0`);
  if (Number.isInteger(stream) && stream >= 0 && stream < 2 ** 32) return;
  refuse(`stream ${stream} is no integer from 0 to 2^32 - 1`);
}
