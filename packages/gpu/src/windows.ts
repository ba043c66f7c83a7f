import { checkArgument } from './argument-check.js';
import type { Pooling, Shape, Windows } from './contract.js';
import { GpuError } from './errors.js';
import { mismatch } from './operand-check.js';
import { formatShape, MAX_ELEMENTS } from './shape.js';

/** The windows of images (B,H,W,C). */
export interface WindowCounts {
  /** (B,H',W'). */
  readonly shape: Shape;
  /** Numbers of a window. */
  readonly depth: number;
}

/** Calls `fail`, which throws, where the windows are malformed or do not fit the images. */
export function countWindows(
  { size, stride, padding }: Windows,
  images: Shape,
  fail: (message: string) => never,
): WindowCounts {
  const [batch = 0, height = 0, width = 0, channels = 0] = images;
  if (images.length !== 4) {
    fail(`the image is ${formatShape(images)}, it is (batch, rows, columns, channels)`);
  }
  for (const [name, pair] of Object.entries({ size, stride, padding })) {
    checkArgument(`windows: ${name}`, pair, 'a list');
    if (pair.length !== 2) fail(`${name} is ${formatShape(pair)}, it is (rows, columns)`);
  }
  const [[above, beside], [down, across]] = [padding, stride];
  if (!areFrom(1, [...size, ...stride]) || !areFrom(0, padding)) {
    fail(`size ${formatShape(size)} and stride ${formatShape(stride)} are integers from 1, ` +
      `padding ${formatShape(padding)} is from 0, all up to ${MAX_ELEMENTS}`);
  }
  const rows = Math.floor((height + 2 * above - size[0]) / down) + 1;
  const columns = Math.floor((width + 2 * beside - size[1]) / across) + 1;
  if (rows < 1 || columns < 1) {
    fail(`windows of ${formatShape(size)} do not fit ${formatShape(images)} with padding ` +
      formatShape(padding));
  }
  const [count, depth] = [batch * rows * columns, size[0] * size[1] * channels];
  if (Math.max(count, depth) > MAX_ELEMENTS) {
    fail(`${count} windows of ${depth} numbers, the limit of both is ${MAX_ELEMENTS}`);
  }
  return { shape: [batch, rows, columns], depth };
}

/** (B,H',W',C). @throws GpuError GPU_SHAPE_MISMATCH, GPU_PROGRAM_INVALID, which name `what`. */
export function pooledShape(what: string, pooling: Pooling, images: Shape): Shape {
  const { how, size, padding } = pooling;
  if (how !== 'max' && how !== 'average') {
    const message = `${what}: how is ${String(how)}, known are max and average`;
    throw new GpuError('GPU_PROGRAM_INVALID', message);
  }
  const { shape } = countWindows(pooling, images, (message) => mismatch(`${what}: ${message}`));
  if (padding[0] >= size[0] || padding[1] >= size[1]) {
    mismatch(`${what}: padding ${formatShape(padding)} is not below the window's size ` +
      formatShape(size));
  }
  return [...shape, ...images.slice(3)];
}

/** A copy without fields of others. */
export function windowFields({ size, stride, padding }: Windows): Windows {
  return { size: [...size], stride: [...stride], padding: [...padding] };
}

function areFrom(least: number, counts: readonly number[]): boolean {
  return counts.every((count) =>
    Number.isSafeInteger(count) && count >= least && count <= MAX_ELEMENTS);
}
