import { checkOperands } from './argument-check.js';
import type { Pooling, Windows } from './contract.js';
import { checkF32, checkOptions } from './operand-check.js';
import type { Tape, Tensor, WindowProductOptions } from './tensor.js';
import { pooledShape } from './windows.js';

/** Convolution and pooling in two dimensions of images (B,H,W,C). */

/** What these record with: a tape or the builder of a segment. */
export type ImageTape = Pick<Tape, 'conv2d' | 'pool2d'>;

/** Which windows of an image there are. */
export interface WindowOptions {
  /** Rows and columns of a window. */
  readonly size: readonly [number, number];
  /** From one window to the next, in rows and columns. @default [1, 1] */
  readonly stride?: readonly [number, number];
  /**
   * Zeros around the image: at the top and bottom, and at both sides. What is pooled has less than
   * the window's size. @default [0, 0]
   */
  readonly padding?: readonly [number, number];
}

const WINDOW_OPTIONS = ['size', 'stride', 'padding'];

export type ConvolutionOptions = WindowOptions & Pick<WindowProductOptions, 'bias' | 'activation'>;

/**
 * (B,H,W,C) as (B,H',W',N): each window, row by row with its channels together, times
 * filter(rows · columns · C, N). H' = ⌊(H + 2 · padding − rows) / stride⌋ + 1.
 * @throws GpuError GPU_SHAPE_MISMATCH where no window fits, or the filter does not.
 */
export function conv2d(
  tape: ImageTape,
  image: Tensor,
  filter: Tensor,
  options: ConvolutionOptions,
): Tensor {
  checkOperands('conv2d', tape);
  checkOptions('conv2d', options, [...WINDOW_OPTIONS, 'bias', 'activation']);
  const { bias, activation = 'none' } = options;
  return tape.conv2d(image, filter, { ...windowsOf(options), bias, activation });
}

/**
 * The largest element of each window and channel, as (B,H',W',C). Of padding there is none among
 * them: only the image's own elements count. Equal ones share the gradient; a window with a NaN
 * has NaN for all its elements.
 */
export function maxPool2d(tape: ImageTape, image: Tensor, options: WindowOptions): Tensor {
  return pooled('max', tape, image, options);
}

/** The mean of each window and channel, as (B,H',W',C), the zeros of its padding among them. */
export function averagePool2d(tape: ImageTape, image: Tensor, options: WindowOptions): Tensor {
  return pooled('average', tape, image, options);
}

function pooled(
  how: Pooling['how'],
  tape: ImageTape,
  image: Tensor,
  options: WindowOptions,
): Tensor {
  const what = `${how}Pool2d`;
  checkOperands(what, tape, { image });
  checkOptions(what, options, WINDOW_OPTIONS);
  checkF32(what, image);
  const pooling = { ...windowsOf(options), how };
  pooledShape(what, pooling, image.shape); // refuses under the name that was called
  return tape.pool2d(image, pooling);
}

function windowsOf({ size, stride = [1, 1], padding = [0, 0] }: WindowOptions): Windows {
  return { size, stride, padding };
}
