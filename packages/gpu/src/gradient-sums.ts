import type { Shape, ValueId } from './contract.js';
import { joinAxes } from './layout.js';
import { elementCount, sameShape } from './shape.js';
import type { Tape, Tensor } from './tensor.js';
import type { View } from './view.js';

/**
 * What has flowed back to each value (GRADIENTS-2). Were the gradient of each of T slices filled
 * up with zeros and added, that would cost T times the value's size; joined by halves, log₂ T.
 */

/** Fewer slices are faster one by one. */
const JOINED_MIN = 4;

/** Of elements that are taken as rows of `line`, the columns [from, to): some, but not all. */
export interface Slice {
  /** Of one sample. */
  readonly rows: number;
  readonly line: number;
  readonly from: number;
  readonly to: number;
}

interface SliceGradient extends Slice {
  readonly gradient: Tensor;
}

interface Waiting {
  readonly line: number;
  readonly slices: SliceGradient[];
  /** Of all slices; below `line`, so that they take less memory than their sum will. */
  columns: number;
}

/** What a view of samples of `count` elements takes, where that is a slice. */
export function sliceOf(view: View, count: number): Slice | undefined {
  const { offset, sizes, strides } = joinAxes(view);
  const outer = strides.at(-1) === 1 ? sizes.length - 1 : sizes.length;
  const length = sizes[outer] ?? 1;
  const [rows = 1, line = count] = outer === 1 ? [sizes[0], strides[0]] : [];
  const isSlice = outer <= 1 && rows * line === count && rows * length > 0 && length < line;
  return isSlice ? { rows, line, from: offset, to: offset + length } : undefined;
}

export class GradientSums {
  readonly #tape: Tape;
  readonly #shapeOf: (id: ValueId) => Shape;
  readonly #sums = new Map<ValueId, Tensor>();
  readonly #waiting = new Map<ValueId, Waiting>();

  /** @param shapeOf of the gradient by a value. */
  constructor(tape: Tape, shapeOf: (id: ValueId) => Shape) {
    this.#tape = tape;
    this.#shapeOf = shapeOf;
  }

  has(id: ValueId): boolean {
    return this.#sums.has(id) || this.#waiting.has(id);
  }

  /** May record operations. */
  get(id: ValueId): Tensor | undefined {
    this.#settle(id);
    return this.#sums.get(id);
  }

  /** @param gradient of any shape, by all of the value or by its `slice`. */
  add(id: ValueId, gradient: Tensor, slice?: Slice): void {
    if (this.#waiting.get(id)?.line !== slice?.line) this.#settle(id);
    if (slice === undefined) {
      const [earlier, own] = [this.#sums.get(id), inShape(this.#tape, gradient, this.#shapeOf(id))];
      this.#sums.set(id, earlier === undefined ? own : this.#tape.add(earlier, own));
      return;
    }
    const waiting = this.#waiting.get(id) ?? { line: slice.line, slices: [], columns: 0 };
    this.#waiting.set(id, waiting);
    waiting.slices.push({ ...slice, gradient });
    waiting.columns += slice.to - slice.from;
    if (waiting.columns >= slice.line) this.#settle(id);
  }

  #settle(id: ValueId): void {
    const slices = this.#waiting.get(id)?.slices;
    if (slices === undefined) return;
    this.#waiting.delete(id);
    const terms = slices.length < JOINED_MIN
      ? slices
      : [joined(this.#tape, slices.toSorted((a, b) => a.from - b.from))];
    for (const term of terms) this.add(id, amongZeros(this.#tape, term));
  }
}

export function inShape(tape: Tape, a: Tensor, shape: Shape): Tensor {
  return sameShape(a.shape, shape) ? a : tape.part(a, 0, shape);
}

/** The gradient by the columns [from, to), which have the slice among them. */
export function amongZeros(tape: Tape, of: SliceGradient, from = 0, to: number = of.line): Tensor {
  const sizes = [of.rows, of.to - of.from];
  const view = { offset: of.from - from, sizes, strides: [to - from, 1] };
  return tape.viewGradient(asSamples(tape, of), view, [of.rows, to - from]);
}

function asSamples(tape: Tape, { gradient, rows, from, to }: SliceGradient): Tensor {
  const samples = elementCount(gradient.shape) / rows / (to - from);
  return inShape(tape, gradient, [samples, rows, to - from]);
}

/** @param slices one or more, in ascending order of `from`. */
function joined(tape: Tape, slices: readonly SliceGradient[]): SliceGradient {
  if (slices.length === 1) return slices[0] as SliceGradient; // it has one
  const half = Math.ceil(slices.length / 2);
  const left = joined(tape, slices.slice(0, half));
  const right = { ...joined(tape, slices.slice(half)), rows: left.rows };
  const [from, to] = [left.from, Math.max(left.to, right.to)];
  const upTo = (end: number, of: SliceGradient): Tensor =>
    (of.from === from && of.to === end ? asSamples(tape, of) : amongZeros(tape, of, from, end));
  const gradient = left.to <= right.from
    ? tape.concat(upTo(right.from, left), asSamples(tape, right), 2)
    : tape.add(upTo(to, left), upTo(to, right));
  return { ...left, to, gradient };
}
