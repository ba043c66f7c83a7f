import type { Expression, Op, Program, Shape, ValueId } from './contract.js';
import type { Term } from './expression.js';
import {
  inputTerm, isOfRow, MAX_EXPRESSION_STEPS, MAX_EXPRESSION_VALUES, MAX_ROW_FUNCTIONS, readsRows,
  termsOf, traceTerms,
} from './expression.js';
import { shapeOfMap } from './map-shape.js';
import { readerCounts } from './operands.js';
import { sameShape } from './shape.js';

/**
 * Fuses maps that follow each other (KERNELS-K1): what one map alone reads of another is computed
 * inside it and never reaches memory. Every step rounds as before, so no bits change.
 *
 * FUSE-1: a map goes into its only reader, another map over the same shape and so the same rows, as
 *   long as the limits of expressions hold.
 * FUSE-2: values keep their numbers; those that became steps are no operation's any more.
 * FUSE-3: a device computes again for each function of rows what that reads, so a map stays apart
 *   where this would make more long functions than an expression without rows can have.
 */

type MapOp = Extract<Op, { kind: 'map' }>;

/** Functions of about a hundred instructions in a kernel; the others have a few. */
const LONG: ReadonlySet<string> = new Set(['exp', 'log', 'tanh', 'erf', 'sin', 'cos']);

/** @param program valid; its values are those of the result. */
export function fuseMaps(program: Program): Program {
  const fusing = new Fusing(program);
  return { values: program.values, ops: fusing.ops() };
}

class Fusing {
  readonly #program: Program;
  /** Operations and parts that read a value. */
  readonly #readers: Map<ValueId, number>;
  /** Maps so far by their only result. */
  readonly #maps = new Map<ValueId, MapOp>();

  constructor(program: Program) {
    this.#program = program;
    this.#readers = readerCounts(program);
  }

  ops(): readonly Op[] {
    const kept = new Set<Op>();
    for (const op of this.#program.ops) {
      if (op.kind !== 'map') {
        kept.add(op);
        continue;
      }
      const fused = this.#fuse(op, kept);
      kept.add(fused);
      const [out] = fused.outs;
      if (fused.outs.length === 1 && out !== undefined) this.#maps.set(out, fused);
    }
    return [...kept];
  }

  /** The map with every map in it that fits, which then leave `kept`. */
  #fuse(op: MapOp, kept: Set<Op>): MapOp {
    for (const id of op.inputs) {
      const before = this.#maps.get(id);
      if (before === undefined || !this.#isOnlyReader(id, op, before)) continue;
      const joined = join(op, before, id);
      // What is left of the inputs may say less of the rows.
      if (joined === undefined || !sameShape(this.#shapeOf(joined), this.#shapeOf(op))) continue;
      // Tracing drops unused functions of rows, and without any no out has one number for each.
      if (readsRows(op.expression) && !readsRows(joined.expression)) continue;
      kept.delete(before);
      for (const read of new Set(op.inputs)) {
        if (before.inputs.includes(read)) this.#dropReader(read);
      }
      return this.#fuse(joined, kept);
    }
    return op;
  }

  #isOnlyReader(id: ValueId, by: MapOp, of: MapOp): boolean {
    return this.#specOf(id).role === 'temporary' && this.#readers.get(id) === 1 &&
      sameShape(this.#shapeOf(of), this.#shapeOf(by));
  }

  #shapeOf(op: MapOp): Shape {
    return shapeOfMap(this.#program, op);
  }

  #specOf(id: ValueId): Program['values'][number] {
    return this.#program.values[id] as Program['values'][number]; // the program is valid
  }

  #dropReader(id: ValueId): void {
    this.#readers.set(id, (this.#readers.get(id) ?? 0) - 1);
  }
}

/** `map` with what `inner` computes in the place of its input `id`; undefined over the limits. */
function join(map: MapOp, inner: MapOp, id: ValueId): MapOp | undefined {
  const inputs = [...new Set([...map.inputs.filter((input) => input !== id), ...inner.inputs])];
  if (inputs.length + map.outs.length > MAX_EXPRESSION_VALUES) return undefined;
  const steps = [...map.expression.steps, ...inner.expression.steps];
  const ofRows = steps.filter(isOfRow).length;
  if (steps.length > MAX_EXPRESSION_STEPS || ofRows > MAX_ROW_FUNCTIONS) return undefined;
  const long = steps.filter(({ kind }) => LONG.has(kind)).length;
  if ((ofRows + 1) * long > MAX_EXPRESSION_STEPS) return undefined;
  const term = (input: ValueId): Term => inputTerm(inputs.indexOf(input));
  const [result] = results(inner.expression, inner.inputs.map(term));
  const terms = results(map.expression, map.inputs.map((input) =>
    input === id && result !== undefined ? result : term(input)));
  return { ...map, expression: traceTerms(inputs.length, terms), inputs };
}

function results(expression: Expression, inputs: readonly Term[]): readonly Term[] {
  const terms = termsOf(expression, inputs);
  return expression.results.map((number) => terms[number] as Term); // checked expression
}
