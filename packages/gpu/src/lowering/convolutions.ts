import type { Op, ValueId, Windows } from '../contract.js';
import type { KernelBuilder, MemoryOf, Value } from '../kernel/builder.js';
import { rowsOf } from '../shape.js';
import { countWindows } from '../windows.js';
import { runCopy } from './maps.js';
import type { AnySide, Pieces } from './product-step.js';
import { ALONE } from './product-step.js';
import { realSide, runProduct, runShards } from './products.js';
import { fillZeros } from './shards.js';
import type { Sizes } from './sizes.js';
import { at } from './sizes.js';
import type { Lowering, StepValue } from './step.js';

/** Convolution and its gradients: windows are read from their images, never copied. */

type Word = Value<'u32'>;

interface WindowSizes {
  /** What windows are read from: of images without elements, whose windows are zeros, any. */
  readonly value: StepValue;
  /** Windows of all images, and of one. */
  readonly count: number;
  readonly perImage: number;
  /** Numbers of a window. */
  readonly depth: number;
  readonly numbers: Readonly<Record<string, number>>;
}

function windowSizes(to: Lowering, images: ValueId, op: Windows): WindowSizes {
  const shape = to.shapeOf(images);
  const [, height = 0, width = 0, channels = 0] = shape;
  const counts = countWindows(op, shape, (message) => {
    throw new Error(`validated before: ${message}`);
  });
  const { shape: [batch = 0, rows = 0, columns = 0], depth } = counts;
  const [[, sizeAcross], [down, across], [above, beside]] = [op.size, op.stride, op.padding];
  return {
    value: to.countOf(images) === 0 ? to.scratch(1) : images,
    count: batch * rows * columns,
    perImage: rows * columns,
    depth,
    numbers: {
      height, width, channels, rows, columns, down, across, above, beside,
      windowWide: sizeAcross * channels,
    },
  };
}

/** Where a window begins: its image, and its first row and column, which may be in the padding. */
interface Corner {
  readonly image: Word;
  readonly top: Word;
  readonly left: Word;
}

/** A number of a window. */
interface Tap {
  readonly down: Word;
  readonly across: Word;
  readonly channel: Word;
}

/** A tap in the windows of one row, and what brings it from the first to another. */
interface TapRow {
  readonly first: Word;
  readonly left: Word;
  readonly isInside: Value<'bool'>;
}
interface WindowStep {
  readonly across: Word;
  readonly place: Word;
}

function cornerOf(k: KernelBuilder, sizes: Sizes, window: Word): Corner {
  const row = k.divide(window, at(sizes, 'columns'));
  const column = k.remainder(window, at(sizes, 'columns'));
  const downOf = k.multiply(k.remainder(row, at(sizes, 'rows')), at(sizes, 'down'));
  return {
    image: k.divide(row, at(sizes, 'rows')),
    // Above the image it wraps, and is then beyond the last row.
    top: k.subtract(downOf, at(sizes, 'above')),
    left: k.subtract(k.multiply(column, at(sizes, 'across')), at(sizes, 'beside')),
  };
}

function tapOf(k: KernelBuilder, sizes: Sizes, index: Word): Tap {
  const rest = k.remainder(index, at(sizes, 'windowWide'));
  return {
    down: k.divide(index, at(sizes, 'windowWide')),
    across: k.divide(rest, at(sizes, 'channels')),
    channel: k.remainder(rest, at(sizes, 'channels')),
  };
}

/** A row of windows by its number among those of all images. */
function tapRowOf(
  k: KernelBuilder,
  sizes: Sizes,
  { down, across, channel }: Tap,
  windows: Word,
): TapRow {
  const { image, top } = cornerOf(k, sizes, k.multiply(windows, at(sizes, 'columns')));
  const left = k.subtract(across, at(sizes, 'beside'));
  const { first } = pixelAt(k, sizes, image, k.add(top, down), left);
  const isInside = k.less(k.add(top, down), at(sizes, 'height'));
  return { first: k.add(first, channel), left, isInside };
}

/** The number, or 0 where the window is beyond its image. */
function loadTap(
  k: KernelBuilder,
  from: MemoryOf,
  sizes: Sizes,
  tap: TapRow,
  { across, place }: WindowStep,
): Value<'f32'> {
  const isInside = k.and(tap.isInside, k.less(k.add(tap.left, across), at(sizes, 'width')));
  const index = k.select(isInside, k.add(tap.first, place), 0);
  return k.select<'f32'>(isInside, k.load(from as MemoryOf<'f32'>, index), 0); // of the side's type
}

/** Numbers of all channels at one place, or none: there they count as 0. */
interface Pixel {
  readonly first: Word;
  readonly isInside: Value<'bool'>;
}

/** Place number `tap` of a window. */
function placeOf(k: KernelBuilder, sizes: Sizes, tap: Word): readonly [down: Word, across: Word] {
  return [k.divide(tap, at(sizes, 'sizeAcross')), k.remainder(tap, at(sizes, 'sizeAcross'))];
}

function loadPixel(
  k: KernelBuilder,
  from: MemoryOf,
  _sizes: Sizes,
  { first, isInside }: Pixel,
  channel: Word,
): Value<'f32'> {
  const place = k.select(isInside, k.add(first, channel), 0);
  return k.select<'f32'>(isInside, k.load(from as MemoryOf<'f32'>, place), 0); // of the side's type
}

export function lowerConvolution(to: Lowering, op: Op & { kind: 'conv2d' }): void {
  const { image, filter, out, bias, activation, size: [sizeDown, sizeAcross] } = op;
  const { value, count, depth, numbers } = windowSizes(to, image, op);
  const n = to.shapeOf(out).at(-1) ?? 0;
  const windows: AnySide = {
    value, type: 'f32', numbers: { ...numbers, sizeAcross }, line: cornerOf,
    step: (_k, _sizes, channel) => channel, load: loadPixel,
  };
  runProduct(to, {
    name: 'conv2d', a: windows, b: realSide('b', filter, n, false), out, outFirst: 0, outWide: n,
    pieces: {
      count: depth === 0 ? 0 : sizeDown * sizeAcross, // without channels nothing limits a window
      line: (k, sizes, corner, tap): Pixel => {
        const { image: of, top, left } = corner as Corner; // of `cornerOf`
        const [down, across] = placeOf(k, sizes, tap);
        return pixelAt(k, sizes, of, k.add(top, down), k.add(left, across));
      },
    },
    bias, activation, m: count, n, k: numbers['channels'] ?? 0, batch: ALONE, isBf16: false,
    kernels: new Map(),
  });
}

function pixelAt(k: KernelBuilder, sizes: Sizes, image: Word, row: Word, column: Word): Pixel {
  const line = k.add(k.multiply(image, at(sizes, 'height')), row);
  const pixel = k.add(k.multiply(line, at(sizes, 'width')), column);
  return {
    first: k.multiply(pixel, at(sizes, 'channels')),
    isInside: k.and(k.less(row, at(sizes, 'height')), k.less(column, at(sizes, 'width'))),
  };
}

export function lowerFilterGradient(to: Lowering, op: Op & { kind: 'shardConv2d' }): void {
  const { image, gradient, edges } = op;
  const { value, perImage, depth, numbers } = windowSizes(to, image, op);
  const n = to.shapeOf(gradient).at(-1) ?? 0;
  const columns = numbers['columns'] ?? 0;
  runShards(to, op, { m: depth, n }, (from, end) => {
    const [first, last] = [from, end].map((window) => window / Math.max(columns, 1)) as
      [number, number]; // of two
    const windows: AnySide = {
      value, type: 'f32', numbers: { ...numbers, aFirst: first }, line: tapOf, load: loadTap,
      step: (k, sizes, column): WindowStep => {
        const across = k.multiply(column, at(sizes, 'across'));
        return { across, place: k.multiply(across, at(sizes, 'channels')) };
      },
    };
    const pieces: Pieces = {
      count: last - first,
      line: (k, sizes, tap, row) =>
        tapRowOf(k, sizes, tap as Tap, k.add(at(sizes, 'aFirst'), row)), // of `tapOf`
    };
    return { a: windows, b: realSide('b', gradient, n, false, from * n), pieces, k: columns };
  }, edges.map((edge) => edge * perImage));
}

/**
 * A product whose rows are pixels: each window that has one gives it a chain, and what it has of
 * the filter is further back the later the window comes.
 */
export function lowerImageGradient(to: Lowering, op: Op & { kind: 'conv2dGradient' }): void {
  const { gradient, filter, out, size: [sizeDown, sizeAcross] } = op;
  if (to.countOf(gradient) === 0) return fillZeros(to, out, to.countOf(out));
  const { numbers } = windowSizes(to, out, op);
  const n = to.shapeOf(gradient).at(-1) ?? 0;
  const [m, channels] = rowsOf(to.shapeOf(out));
  const count = sizeDown * sizeAcross;
  const turned = to.scratch(to.countOf(filter)); // (taps from the last, N, channels)
  const first = (count - 1) * channels * n;
  const strides = [-channels * n, 1, n];
  runCopy(to, { value: filter, first, strides }, [count, n, channels], turned);
  const pixels: AnySide = {
    value: gradient, type: 'f32',
    numbers: { ...numbers, sizeAcross, taps: count, filters: n },
    line: pixelOf,
    step: (_k, _sizes, step) => step,
    load: loadPixel,
  };
  runProduct(to, {
    name: 'conv2dGradient', a: pixels, b: realSide('b', turned, channels, false), out, outFirst: 0,
    outWide: channels,
    pieces: {
      count,
      line: (k, sizes, pixel, piece) =>
        windowWith(k, sizes, pixel as Corner, piece), // of `pixelOf`
      has: (window) => (window as Pixel).isInside, // as above
    },
    bias: undefined, activation: 'none', m, n: channels, k: n,
    batch: ALONE, isBf16: false, kernels: new Map(),
  });
}

/** A pixel by its place in the padded image. */
function pixelOf(k: KernelBuilder, sizes: Sizes, index: Word): Corner {
  const line = k.divide(index, at(sizes, 'width'));
  return {
    image: k.divide(line, at(sizes, 'height')),
    top: k.add(k.remainder(line, at(sizes, 'height')), at(sizes, 'above')),
    left: k.add(k.remainder(index, at(sizes, 'width')), at(sizes, 'beside')),
  };
}

/** The window that has a pixel at a place, counted from its last. */
function windowWith(
  k: KernelBuilder,
  sizes: Sizes,
  { image, top, left }: Corner,
  piece: Word,
): Pixel {
  const [down, across] = placeOf(k, sizes, k.subtract(k.subtract(at(sizes, 'taps'), 1), piece));
  const [row, isRow] = windowAlong(k, k.subtract(top, down), at(sizes, 'down'), at(sizes, 'rows'));
  const [column, isColumn] =
    windowAlong(k, k.subtract(left, across), at(sizes, 'across'), at(sizes, 'columns'));
  const line = k.add(k.multiply(image, at(sizes, 'rows')), row);
  const window = k.add(k.multiply(line, at(sizes, 'columns')), column);
  return { first: k.multiply(window, at(sizes, 'filters')), isInside: k.and(isRow, isColumn) };
}

/** The window that begins at a place, if one does; a place before the first has wrapped. */
function windowAlong(
  k: KernelBuilder,
  place: Word,
  stride: Word,
  count: Word,
): readonly [Word, Value<'bool'>] {
  const window = k.divide(place, stride);
  const isThere = k.and(k.equal(k.remainder(place, stride), 0), k.less(window, count));
  return [window, isThere];
}
