import { checkOperands } from './argument-check.js';
import type { Expression, Windows } from './contract.js';
import { element, expression } from './expression.js';
import { ONE } from './named-expressions.js';
import { checkF32, checkOptions, mismatch } from './operand-check.js';
import { formatShape } from './shape.js';
import type { Tape, Tensor, WindowProductOptions } from './tensor.js';
import { stridesOf } from './view.js';
import type { PadOptions } from './views.js';
import { pad, slice } from './views.js';
import { countWindows } from './windows.js';

/**
 * Convolution and pooling in two dimensions of images (B,H,W,C): an operation of its own, and
 * reductions of views of windows.
 */

/** What these record with: a tape or the builder of a segment. */
export type ImageTape = Pick<Tape, 'conv2d' | 'view' | 'viewGradient' | 'reduce' | 'map'>;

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
/** So many channels and more stay together, to be copied and reduced as vectors. */
const VECTOR_CHANNELS_MIN = 4;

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
 * them: only the image's own elements count. Where all of those are −∞, the padding takes its
 * share of the gradient. Equal ones share it; a window with a NaN has NaN for all its elements.
 */
export function maxPool2d(tape: ImageTape, image: Tensor, options: WindowOptions): Tensor {
  checkOperands('maxPool2d', tape, { image });
  const fill = (padded: Tensor, margins: readonly PadOptions[]): Tensor => {
    const pixels = slice(tape, image, { axis: 3, from: 0, to: Math.min(image.shape[3] ?? 0, 1) });
    const isInside = pad(tape, tape.map(ONE, [pixels])[0] as Tensor, margins); // one result
    return tape.map(OR_LOWEST, [padded, isInside])[0] as Tensor;
  };
  return pooled('max', tape, image, options, fill);
}

/** The mean of each window and channel, as (B,H',W',C), the zeros of its padding among them. */
export function averagePool2d(tape: ImageTape, image: Tensor, options: WindowOptions): Tensor {
  checkOperands('averagePool2d', tape, { image });
  const sum = pooled('sum', tape, image, options);
  const [height, width] = options.size;
  return tape.map(divideBy(height * width), [sum])[0] as Tensor; // one result
}

function divideBy(count: number): Expression {
  return expression((x) => element.divide(x, count));
}

/** The element where the second number is 1, and −∞, which is no constant, where that is 0. */
const OR_LOWEST = expression((x, isInside) => element.pick(isInside, 0, x, element.divide(-1, 0)));

/**
 * (B,H',W',C).
 * @param fill puts other numbers in the place of the zeros around an image.
 */
function pooled(
  how: 'sum' | 'max',
  tape: ImageTape,
  image: Tensor,
  options: WindowOptions,
  fill = (padded: Tensor, _margins: readonly PadOptions[]): Tensor => padded,
): Tensor {
  const what = how === 'max' ? 'maxPool2d' : 'averagePool2d';
  checkOptions(what, options, WINDOW_OPTIONS);
  checkF32(what, image);
  const windows = windowsOf(options);
  const { size, padding } = windows;
  const { shape } = countWindows(windows, image.shape, (message) =>
    mismatch(`${what}: ${message}`));
  if (padding.some((margin, axis) => margin >= (size[axis] ?? 0))) {
    mismatch(`${what}: padding ${formatShape(padding)} is not below the window's size ` +
      formatShape(size));
  }
  const margins = padding.map((margin, axis) =>
    ({ axis: axis + 1, before: margin, after: margin }));
  const whole = padding.every((margin) => margin === 0)
    ? image
    : fill(pad(tape, image, margins), margins);
  const [, rows = 0, columns = 0] = shape;
  const [, ...sample] = whole.shape;
  const [row = 0, column = 0] = stridesOf(sample);
  const [down, across] = windows.stride;
  const channels = sample[2] ?? 0;
  const [height, width] = size;
  const areLast = channels >= VECTOR_CHANNELS_MIN;
  const ordered = (window: readonly number[], channel: number): readonly number[] =>
    (areLast ? [...window, channel] : [channel, ...window]);
  const all = tape.view(whole, {
    offset: 0,
    sizes: [rows, columns, ...ordered(size, channels)],
    strides: [down * row, across * column, ...ordered([row, column], 1)],
  }, [rows, columns, ...ordered([height * width], channels)]);
  return tape.reduce(all, how, { columns: areLast });
}

function windowsOf({ size, stride = [1, 1], padding = [0, 0] }: WindowOptions): Windows {
  return { size, stride, padding };
}
