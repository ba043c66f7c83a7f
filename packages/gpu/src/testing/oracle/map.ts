import type {
  ElementFunction, ElementStep, Expression, Op, Program, RowFunction, ValueId,
} from '../../contract.js';
import type { Read } from './values.js';
import { at, countOf, shapeOf } from './values.js';

/** Maps in f64, one index after the other. */

const FUNCTIONS: Readonly<Record<ElementFunction, (...of: number[]) => number>> = {
  add: (x = 0, y = 0) => x + y,
  subtract: (x = 0, y = 0) => x - y,
  multiply: (x = 0, y = 0) => x * y,
  divide: (x = 0, y = 0) => x / y,
  squareRoot: (x = 0) => Math.sqrt(x),
  exp: (x = 0) => Math.exp(x),
  log: (x = 0) => Math.log(x),
  tanh: (x = 0) => Math.tanh(x),
  erf: (x = 0) => errorFunction(x),
  sin: (x = 0) => (Math.abs(x) > 51_470 ? Number.NaN : Math.sin(x)),
  cos: (x = 0) => (Math.abs(x) > 51_470 ? Number.NaN : Math.cos(x)),
  relu: (x = 0) => (x < 0 ? 0 : x),
  pick: (x = 0, y = 0, a = 0, b = 0) => (x > y ? a : b),
  maximum: (x = 0, y = 0) => (x === y ? y : Math.max(x, y)),
  minimum: (x = 0, y = 0) => (x === y ? y : Math.min(x, y)),
};

/** Maclaurin's series below 3, the continued fraction of the complement above. */
export function errorFunction(x: number): number {
  const size = Math.abs(x);
  if (size < 3) {
    let [term, sum] = [x, x];
    for (let n = 1; n < 100; n += 1) {
      term *= (-x * x) / n;
      sum += term / (2 * n + 1);
    }
    return (2 / Math.sqrt(Math.PI)) * sum;
  }
  if (!(size < 7)) return Number.isNaN(x) ? x : Math.sign(x);
  let fraction = size;
  for (let n = 60; n > 0; n -= 1) fraction = size + n / 2 / fraction;
  return Math.sign(x) * (1 - Math.exp(-x * x) / fraction / Math.sqrt(Math.PI));
}

const ROW_FUNCTIONS: Readonly<Record<RowFunction, (row: Float64Array) => number>> = {
  rowSum: (row) => row.reduce((sum, x) => sum + x, 0),
  rowMax: (row) => row.reduce((most, x) => Math.max(most, x), -Infinity) + 0,
};

/** A number of an expression for one row: one for all of it, or one for each element. */
type RowNumber = number | Float64Array;

/** One row after the other, and of each row one step after the other. */
export function map(
  program: Program,
  op: Op & { kind: 'map' },
  read: Read,
): [ValueId, Float64Array][] {
  const { expression, inputs, outs } = op;
  const shape = wholeShape([...inputs, ...outs].map((id) => shapeOf(program, id)));
  const length = shape.at(-1) ?? 1;
  const rows = shape.slice(0, -1).reduce((product, size) => product * size, 1);
  const elements = inputs.map(read);
  const found = outs.map((id) => new Float64Array(countOf(program, id)));
  for (let row = 0; row < rows; row += 1) {
    const given = inputs.map((id, input) => Float64Array.from({ length }, (_, column) => {
      const index = broadcastIndex(row * length + column, shape, shapeOf(program, id));
      return at(elements[input] ?? new Float64Array(0), index);
    }));
    const numbers = numbersOf(expression, given, length);
    expression.results.forEach((number, out) => {
      const size = (shapeOf(program, outs[out] ?? -1).at(-1) ?? 1) === length ? length : 1;
      const values = found[out] ?? new Float64Array(0);
      for (let i = 0; i < size; i += 1) values[row * size + i] = numberAt(numbers[number], i);
    });
  }
  return outs.map((id, out) => [id, found[out] ?? new Float64Array(0)]);
}

function numbersOf(
  { steps }: Expression,
  given: readonly Float64Array[],
  length: number,
): readonly RowNumber[] {
  const numbers: RowNumber[] = [];
  for (const step of steps) numbers.push(numberOf(step, given, numbers, length));
  return numbers;
}

function numberOf(
  step: ElementStep,
  given: readonly Float64Array[],
  numbers: readonly RowNumber[],
  length: number,
): RowNumber {
  if (step.kind === 'input') return given[step.index] ?? Number.NaN;
  if (step.kind === 'constant') return step.value;
  const { kind } = step;
  const of = step.of.map((read) => numbers[read] ?? Number.NaN);
  if (kind === 'rowSum' || kind === 'rowMax') {
    return ROW_FUNCTIONS[kind](Float64Array.from({ length }, (_, i) => numberAt(of[0], i)));
  }
  const each = (i: number): number => FUNCTIONS[kind](...of.map((number) => numberAt(number, i)));
  if (of.every((number) => typeof number === 'number')) return each(0);
  return Float64Array.from({ length }, (_, i) => each(i));
}

function numberAt(number: RowNumber | undefined, index: number): number {
  return typeof number === 'object' ? at(number, index) : number ?? Number.NaN;
}

/** Aligned at the last axis, the size of each axis that is not 1, if any is. */
function wholeShape(shapes: readonly (readonly number[])[]): readonly number[] {
  const rank = Math.max(...shapes.map((shape) => shape.length));
  return Array.from({ length: rank }, (_, axis) => {
    const sizes = shapes.map((shape) => shape.at(axis - rank) ?? 1);
    return sizes.find((size) => size !== 1) ?? 1;
  });
}

/** The element of `from` that stands at flat index `index` of `shape`, aligned at the last axis. */
function broadcastIndex(index: number, shape: readonly number[], from: readonly number[]): number {
  let [left, found, step] = [index, 0, 1];
  for (let back = 1; back <= from.length; back += 1) {
    const size = shape.at(-back) ?? 1;
    const own = from.at(-back) ?? 1;
    if (own !== 1) found += (left % size) * step;
    left = Math.floor(left / size);
    step *= own;
  }
  return found;
}
