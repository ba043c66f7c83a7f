import type { ElementFunction, Op, Program, ValueId } from '../contract.js';
import { erfF32, expF32, logF32, tanhF32 } from '../elementary.js';
import { shapeOfMap } from '../map-shape.js';
import { cosF32, sinF32 } from '../trigonometry.js';
import type { MapLoop } from './map-loop.js';
import { loopOfMap } from './map-loop.js';
import type { StripStep } from './map-schedule.js';
import { scheduleMap } from './map-schedule.js';
import { larger } from './plain-rows.js';
import type { RowFunctionRun } from './row-functions.js';
import { rowFunctions } from './row-functions.js';

/**
 * Maps in plain TypeScript: the strip executor of KERNELS-K7, which keeps a strip of every
 * intermediate number in the first cache. Trusts the program (VALIDATE-1); `as` stands where an
 * index is in range for that reason.
 */

/** Elements of one strip: 1 KiB of each register; whole groups of the lanes of a sum. */
const STRIP = 256;

/** Where a strip of a place begins. Both change from strip to strip. */
interface Place {
  data: Float32Array;
  at: number;
}

type Run = (target: Place, of: readonly Place[], count: number) => void;

/** Runs one map on the views of its values. */
export function mapStep(
  program: Program,
  op: Op & { kind: 'map' },
): (views: readonly Float32Array[]) => void {
  const map = new StripMap(program, op);
  return (views) => map.run(views);
}

/** A step that is bound to its places. */
interface BoundStep extends StripStep {
  readonly run: (count: number) => void;
  /** Of a function of a row what it has of the row so far. */
  readonly row: RowFunctionRun | undefined;
  readonly to: Place;
}

class StripMap {
  readonly #inputs: readonly ValueId[];
  readonly #outs: readonly ValueId[];
  readonly #loop: MapLoop;
  readonly #places: readonly Place[];
  readonly #steps: readonly BoundStep[];
  readonly #passes: readonly (readonly BoundStep[])[];
  /** Strips of the inputs that a row broadcasts, and of the outs that are one number for each. */
  readonly #spread: readonly (Float32Array | undefined)[];
  readonly #rowOuts: readonly (Float32Array | undefined)[];

  constructor(program: Program, op: Op & { kind: 'map' }) {
    const { expression, inputs, outs } = op;
    const { constants, registers, steps, passes } = scheduleMap(expression, rowOutsOf(program, op));
    this.#inputs = inputs;
    this.#outs = outs;
    this.#loop = loopOfMap(program, op);
    this.#spread = this.#loop.inputs.map(({ step }) =>
      (step === 0 ? new Float32Array(STRIP) : undefined));
    this.#rowOuts = rowOutsOf(program, op).map((ofRow) =>
      (ofRow ? new Float32Array(STRIP) : undefined));
    const values = [...inputs.map(() => undefined), ...this.#rowOuts].map((data): Place =>
      ({ data: data ?? new Float32Array(0), at: 0 }));
    const held = Array.from({ length: registers }, (_, register): Place =>
      ({ data: new Float32Array(STRIP).fill(constants[register] ?? 0), at: 0 }));
    this.#places = [...values, ...held];
    this.#steps = steps.map((step) => bindStep(step, this.#places));
    this.#passes = Array.from({ length: passes }, (_, pass) => {
      const taken = this.#steps.filter((step) => ((step.passes >> pass) & 1) === 1);
      return [...taken.filter(({ ofRows }) => ofRows), ...taken.filter(({ ofRows }) => !ofRows)];
    });
  }

  run(views: readonly Float32Array[]): void {
    const { length } = this.#loop;
    eachRow(this.#loop, (firsts, row) => {
      if (length <= STRIP) this.#whole(views, firsts);
      else for (const steps of this.#passes) this.#pass(steps, views, firsts);
      this.#outs.forEach((id, out) => {
        const held = this.#rowOuts[out];
        if (held !== undefined) (views[id] as Float32Array)[row] = held[0] as number;
      });
    });
  }

  /** SCHEDULE-4 of a row that is one strip. */
  #whole(views: readonly Float32Array[], firsts: Int32Array): void {
    const { length } = this.#loop;
    this.#strip(views, firsts, 0, length);
    for (const step of this.#steps) {
      if (step.ofRows) runOfRow(step);
      else if (step.row === undefined) step.run(length);
      else {
        step.row.begin();
        step.run(length);
        step.to.data.fill(step.row.end(), 0, STRIP);
      }
    }
  }

  /** SCHEDULE-4 of one pass over a longer row. */
  #pass(steps: readonly BoundStep[], views: readonly Float32Array[], firsts: Int32Array): void {
    const { length } = this.#loop;
    for (const step of steps) {
      if (step.ofRows) runOfRow(step);
      step.row?.begin();
    }
    const each = steps.filter(({ ofRows }) => !ofRows);
    for (let from = 0; from < length && each.length > 0; from += STRIP) {
      const to = Math.min(from + STRIP, length);
      this.#strip(views, firsts, from, to);
      for (const step of each) step.run(to - from);
    }
    for (const { row, to } of steps) if (row !== undefined) to.data.fill(row.end(), 0, STRIP);
  }

  /** Moves the places of inputs and outs to a strip of a row. */
  #strip(views: readonly Float32Array[], firsts: Int32Array, from: number, to: number): void {
    const inputs = this.#inputs;
    inputs.forEach((id, input) => {
      const place = this.#places[input] as Place;
      const held = this.#spread[input];
      const first = firsts[input] as number;
      place.data = held ?? (views[id] as Float32Array);
      place.at = held === undefined ? first + from : 0;
      held?.fill((views[id] as Float32Array)[first] as number, 0, to - from);
    });
    this.#outs.forEach((id, out) => {
      if (this.#rowOuts[out] !== undefined) return;
      const place = this.#places[inputs.length + out] as Place;
      place.data = views[id] as Float32Array;
      place.at = (firsts[inputs.length] as number) + from;
    });
  }
}

/** For each out whether it is one number for each row. */
export function rowOutsOf(program: Program, op: Op & { kind: 'map' }): readonly boolean[] {
  const length = shapeOfMap(program, op).at(-1);
  return op.outs.map((id) => program.values[id]?.shape.at(-1) !== length);
}

function bindStep(step: StripStep, places: readonly Place[]): BoundStep {
  const to = places[step.target] as Place;
  const from = step.of.map((place) => places[place] as Place);
  if (step.function === 'rowSum' || step.function === 'rowMax') {
    const row = rowFunctions[step.function]();
    return { ...step, to, row, run: (count) => row.add(from[0] as Place, count) };
  }
  const run = RUNS[step.function];
  return { ...step, to, row: undefined, run: (count) => run(to, from, count) };
}

/** Computes a number of a row, and spreads it over its place. */
function runOfRow({ run, to }: BoundStep): void {
  run(1);
  to.data.fill(to.data[to.at] as number, 0, STRIP);
}

/** Calls `row` with the first element of every input, and of the outs, in each row. */
function eachRow(
  { sizes, inputs, length }: MapLoop,
  row: (firsts: Int32Array, index: number) => void,
): void {
  const rows = sizes.reduce((product, size) => product * size, 1);
  const index = new Int32Array(sizes.length);
  const firsts = new Int32Array(inputs.length + 1);
  for (let done = 0; done < rows; done += 1) {
    firsts[inputs.length] = done * length;
    row(firsts, done);
    for (let axis = sizes.length - 1; axis >= 0; axis -= 1) {
      const size = sizes[axis] as number;
      const wraps = (index[axis] as number) + 1 === size;
      index[axis] = wraps ? 0 : (index[axis] as number) + 1;
      inputs.forEach(({ strides }, input) => {
        const stride = strides[axis] as number;
        firsts[input] = (firsts[input] as number) + (wraps ? stride * (1 - size) : stride);
      });
      if (!wraps) break;
    }
  }
}

function one(each: (x: number) => number): Run {
  return (target, [x], count) => {
    const { data, at } = target;
    const { data: xs, at: xAt } = x as Place;
    for (let i = 0; i < count; i += 1) data[at + i] = each(xs[xAt + i] as number);
  };
}

function two(each: (x: number, y: number) => number): Run {
  return (target, [x, y], count) => {
    const { data, at } = target;
    const { data: xs, at: xAt } = x as Place;
    const { data: ys, at: yAt } = y as Place;
    for (let i = 0; i < count; i += 1) {
      data[at + i] = each(xs[xAt + i] as number, ys[yAt + i] as number);
    }
  };
}

const pick: Run = (target, [x, y, a, b], count) => {
  const [{ data: xs, at: xAt }, { data: ys, at: yAt }] = [x as Place, y as Place];
  for (let i = 0; i < count; i += 1) {
    const from = ((xs[xAt + i] as number) > (ys[yAt + i] as number) ? a : b) as Place;
    target.data[target.at + i] = from.data[from.at + i] as number;
  }
};

const RUNS: Readonly<Record<ElementFunction | 'copy', Run>> = {
  copy: one((x) => x),
  add: two((x, y) => x + y),
  subtract: two((x, y) => x - y),
  multiply: two((x, y) => x * y),
  divide: two((x, y) => x / y),
  squareRoot: one(Math.sqrt),
  exp: one(expF32),
  log: one(logF32),
  tanh: one(tanhF32),
  erf: one(erfF32),
  sin: one(sinF32),
  cos: one(cosF32),
  relu: one((x) => (x < 0 ? 0 : x)),
  pick,
  maximum: two(larger),
  minimum: two((x, y) => (x < y || Number.isNaN(x) ? x : y)),
};
