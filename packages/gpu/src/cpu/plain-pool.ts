import type { PoolOp, Program } from '../contract.js';
import { LANES, laneAdditions } from '../lanes.js';
import type { PoolSize } from '../pool-size.js';
import { poolSize } from '../pool-size.js';

/**
 * Pooling and its gradient in plain TypeScript, window by window. Shapes were validated; `as
 * number` stands where an index is in range.
 */

/** `out` stands for what the operation has not. */
export type PoolValues = Readonly<Record<'image' | 'gradient' | 'out', Float32Array>>;

/**
 * For all channels of one window, of which the image has `rows` by `columns` places from element
 * `first` on. The window's own numbers begin at element `result`. Places count from the first in
 * the image: the padding before would only rotate the lanes of a sum, which its tree does not see.
 */
export type WindowFunction = (first: number, rows: number, columns: number, result: number) => void;

export function poolValues(op: PoolOp, views: readonly Float32Array[]): PoolValues {
  const of = (id = op.out): Float32Array => views[id] as Float32Array;
  return { image: of(op.image), gradient: of('gradient' in op ? op.gradient : op.out), out: of() };
}

export function poolStep(program: Program, op: PoolOp): (views: readonly Float32Array[]) => void {
  const size = poolSize(program, op);
  return (views) => {
    const values = poolValues(op, views);
    const window = new Window(size, values);
    poolWindows(size, values.out, (...where) => window.run(...where));
  };
}

/** Clears the `out` of a gradient, and calls `each` for window after window. */
export function poolWindows(of: PoolSize, out: Float32Array, each: WindowFunction): void {
  const { batch, height, width, channels, size, stride, padding } = of;
  let result = 0;
  for (let image = 0; image < batch; image += 1) {
    const count = height * width * channels;
    if (of.isGradient) out.fill(0, image * count, (image + 1) * count);
    for (let row = 0; row < of.rows; row += 1) {
      const top = row * stride[0] - padding[0];
      const y = Math.max(top, 0);
      const rows = Math.min(top + size[0], height) - y;
      for (let column = 0; column < of.columns; column += 1, result += channels) {
        const left = column * stride[1] - padding[1];
        const x = Math.max(left, 0);
        const columns = Math.min(left + size[1], width) - x;
        const first = image * count + (y * width + x) * channels;
        each(first, rows, columns, result);
      }
    }
  }
}

const f = Math.fround;

/** One window after another. */
class Window {
  readonly #size: PoolSize;
  readonly #values: PoolValues;
  readonly #additions: ReturnType<typeof laneAdditions>;
  /** +0 between two sums. */
  readonly #lanes = new Float32Array(LANES);
  #rows = 0;
  #columns = 0;

  constructor(size: PoolSize, values: PoolValues) {
    this.#size = size;
    this.#values = values;
    this.#additions = laneAdditions(size.area);
  }

  run(first: number, rows: number, columns: number, result: number): void {
    const { channels, how, isGradient, area } = this.#size;
    const { gradient, out } = this.#values;
    this.#rows = rows;
    this.#columns = columns;
    for (let at = first, own = result; at < first + channels; at += 1, own += 1) {
      if (isGradient && how === 'max') this.#shareAmongLargest(at, gradient[own] as number);
      else if (isGradient) this.#addToAll(at, f((gradient[own] as number) / f(area)));
      else out[own] = how === 'max' ? this.#largest(at) : this.#sum(at) / f(area);
    }
  }

  #element(first: number, i: number, j: number): number {
    return first + (i * this.#size.width + j) * this.#size.channels;
  }

  #read(first: number, i: number, j: number): number {
    return this.#values.image[this.#element(first, i, j)] as number;
  }

  #largest(first: number): number {
    let most = -Infinity;
    for (let i = 0; i < this.#rows; i += 1) {
      for (let j = 0; j < this.#columns; j += 1) most = Math.max(most, this.#read(first, i, j));
    }
    return most + 0; // of zeros +0
  }

  #sum(first: number): number {
    const lanes = this.#lanes;
    for (let i = 0, place = 0; i < this.#rows; i += 1, place += this.#size.size[1]) {
      for (let j = 0; j < this.#columns; j += 1) {
        add(lanes, (place + j) & (LANES - 1), this.#read(first, i, j));
      }
    }
    for (const { to, from } of this.#additions) add(lanes, to, take(lanes, from));
    return take(lanes, 0);
  }

  #addToAll(first: number, share: number): void {
    const { out } = this.#values;
    for (let i = 0; i < this.#rows; i += 1) {
      for (let j = 0; j < this.#columns; j += 1) add(out, this.#element(first, i, j), share);
    }
  }

  #shareAmongLargest(first: number, gradient: number): void {
    const most = this.#largest(first);
    let equals = 0;
    for (let i = 0; i < this.#rows; i += 1) {
      for (let j = 0; j < this.#columns; j += 1) {
        equals = f(equals + Number(this.#read(first, i, j) === most));
      }
    }
    const share = f(gradient / equals);
    for (let i = 0; i < this.#rows; i += 1) {
      for (let j = 0; j < this.#columns; j += 1) {
        const own = Number(this.#read(first, i, j) === most) * share;
        add(this.#values.out, this.#element(first, i, j), own);
      }
    }
  }
}

function add(sums: Float32Array, at: number, x: number): void {
  sums[at] = (sums[at] as number) + x;
}

function take(sums: Float32Array, at: number): number {
  const sum = sums[at] as number;
  sums[at] = 0;
  return sum;
}
