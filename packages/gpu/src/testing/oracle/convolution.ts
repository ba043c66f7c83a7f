import type { ConvolutionOp, Program, ValueId, Windows } from '../../contract.js';
import type { Read } from './values.js';
import { at, countOf, shapeOf, shardOf } from './values.js';

/** Convolution in f64: every pair of an element of an image and a number of a window is visited. */

/** A number of a window, and the element of an image that it is. */
interface Met {
  readonly image: number;
  /** Index of the element among those of all images; undefined in the padding. */
  readonly element: number | undefined;
  /** Index of the window among those of all images. */
  readonly window: number;
  /** Index of the number in its window. */
  readonly number: number;
}

export function eachMet(
  program: Program,
  { size, stride, padding }: Windows,
  [images, products]: readonly [ValueId, ValueId],
  visit: (met: Met) => void,
): void {
  const [batch = 0, height = 0, width = 0, channels = 0] = shapeOf(program, images);
  const [, rows = 0, columns = 0] = shapeOf(program, products);
  const windows = batch * rows * columns;
  for (let window = 0; window < windows; window += 1) {
    const image = Math.floor(window / (rows * columns));
    const top = (Math.floor(window / columns) % rows) * stride[0] - padding[0];
    const left = (window % columns) * stride[1] - padding[1];
    for (let number = 0; number < size[0] * size[1] * channels; number += 1) {
      const channel = number % channels;
      const place = Math.floor(number / channels);
      const y = top + Math.floor(place / size[1]);
      const x = left + (place % size[1]);
      const isInside = y >= 0 && y < height && x >= 0 && x < width;
      const element = ((image * height + y) * width + x) * channels + channel;
      visit({ image, element: isInside ? element : undefined, window, number });
    }
  }
}

/** A 0 of the padding is a factor too: times ∞ it is NaN. */
function padded(image: Float64Array, element: number | undefined): number {
  return element === undefined ? 0 : at(image, element);
}

export function conv2d(
  program: Program,
  op: ConvolutionOp & { kind: 'conv2d' },
  read: Read,
): Float64Array {
  const [image, filter] = [read(op.image), read(op.filter)];
  const n = shapeOf(program, op.out).at(-1) ?? 0;
  const sums = new Float64Array(countOf(program, op.out));
  eachMet(program, op, [op.image, op.out], ({ element, window, number }) => {
    for (let j = 0; j < n; j += 1) {
      const to = window * n + j;
      sums[to] = at(sums, to) + padded(image, element) * at(filter, number * n + j);
    }
  });
  return sums.map((sum, index) => {
    const x = op.bias === undefined ? sum : sum + at(read(op.bias), index % n);
    return op.activation === 'relu' && x < 0 ? 0 : x;
  });
}

export function conv2dGradient(
  program: Program,
  op: ConvolutionOp & { kind: 'conv2dGradient' },
  read: Read,
): Float64Array {
  const [gradient, filter] = [read(op.gradient), read(op.filter)];
  const n = shapeOf(program, op.gradient).at(-1) ?? 0;
  const out = new Float64Array(countOf(program, op.out));
  eachMet(program, op, [op.out, op.gradient], ({ element, window, number }) => {
    if (element === undefined) return;
    for (let j = 0; j < n; j += 1) {
      out[element] = at(out, element) + at(gradient, window * n + j) * at(filter, number * n + j);
    }
  });
  return out;
}

export function shardConv2d(
  program: Program,
  op: ConvolutionOp & { kind: 'shardConv2d' },
  read: Read,
): Float64Array {
  const [image, gradient] = [read(op.image), read(op.gradient)];
  const [k = 0, n = 0] = shapeOf(program, op.out).slice(-2);
  const out = new Float64Array(countOf(program, op.out));
  eachMet(program, op, [op.image, op.gradient], (met) => {
    const shard = op.sum ? 0 : shardOf(op.edges, met.image);
    for (let j = 0; j < n; j += 1) {
      const to = (shard * k + met.number) * n + j;
      out[to] = at(out, to) + padded(image, met.element) * at(gradient, met.window * n + j);
    }
  });
  return out;
}
