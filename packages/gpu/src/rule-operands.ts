import type { Op, Shape, ValueId } from './contract.js';
import { GpuError } from './errors.js';
import type { Slice } from './gradient-sums.js';
import { COPY, MULTIPLY } from './named-expressions.js';
import { operandsOf } from './operands.js';
import { areSamplesApart, isOfSamples, rowEdges } from './samples.js';
import { sameShape } from './shape.js';
import type { Tape, Tensor } from './tensor.js';

/**
 * What the gradient rule of an operation knows of its operands and results, and where their
 * gradients go.
 *
 * RULE-1: an operation on values without the batch is undone as one on S samples that read the same
 *   numbers, one for each shard; so one rule does for both.
 */

/** Gradients of one operation's operands by id, or of slices of them; what is absent needs none. */
export type Flow = (id: ValueId, gradient: Tensor, slice?: Slice) => void;

/** Operations on each row of the last axis, to which a vector is one row. */
const OF_ROWS: ReadonlySet<Op['kind']> = new Set<Op['kind']>([
  'softmaxCrossEntropy', 'normalize', 'reduce', 'softmax',
]);

export interface RuleContext {
  readonly tape: Tape;
  readonly tensorOf: (id: ValueId) => Tensor;
  /** Whether the first axis of a value is the batch (GRADIENTS-3). */
  readonly isOfBatch: (id: ValueId) => boolean;
  readonly active: ReadonlySet<ValueId>;
  /** Shard edges over the rows of the batch. */
  readonly edges: readonly number[];
  readonly shards: number;
  /** Parameters whose gradients are summed over the shards at once. */
  readonly summed: ReadonlySet<ValueId>;
  readonly flow: Flow;
}

/** The operands of one operation that is undone. */
export class RuleOperands {
  readonly #context: RuleContext;
  readonly #op: Op;
  readonly out: Tensor;
  /** Whether the first axis of the result is the batch. */
  readonly isOfBatch: boolean;

  constructor(context: RuleContext, op: Op) {
    this.#context = context;
    this.#op = op;
    this.out = context.tensorOf(operandsOf(op).writes[0] ?? -1);
    this.isOfBatch = context.isOfBatch(this.out.id);
  }

  /** Whether each of several shards has a gradient by the result (RULE-1). */
  get isRepeated(): boolean {
    return !this.isOfBatch && this.#context.shards > 1;
  }

  /** The shape of a value as rows beside those of the gradient. */
  rowsShape(shape: Shape): Shape {
    const { shards } = this.#context;
    const [rows = 1, ...inner] = shape;
    return OF_ROWS.has(this.#op.kind) ? [shards, ...shape] : [shards * rows, ...inner];
  }

  asRows(gradient: Tensor): Tensor {
    const { shape } = this.out;
    const needed = this.isRepeated ? this.rowsShape(shape) : shape;
    return sameShape(gradient.shape, needed) ? gradient : this.part(gradient, needed);
  }

  /** What the operation has read or written, as f32 and as rows beside those of the gradient. */
  rows(id: ValueId): Tensor {
    const { tape } = this.#context;
    const tensor = this.f32(id);
    if (!this.isRepeated) return tensor;
    const { shape } = tensor;
    const [copies] = tape.map(COPY, [tensor], [this.#context.shards, ...shape]) as [Tensor];
    return this.part(copies, this.rowsShape(shape));
  }

  /** A value as f32. */
  f32(id: ValueId): Tensor {
    const { tape, tensorOf } = this.#context;
    const tensor = tensorOf(id);
    return tensor.dtype === 'f32' ? tensor : tape.cast(tensor, 'f32');
  }

  multiply(a: Tensor, b: Tensor): Tensor {
    return this.#context.tape.map(MULTIPLY, [a, b])[0] as Tensor; // one result
  }

  part(whole: Tensor, shape: Shape): Tensor {
    return this.#context.tape.part(whole, 0, shape);
  }

  /** Edges of the shards over rows of the gradient by the result. */
  rowEdges(rows: number): readonly number[] {
    const { edges } = this.#context;
    if (!this.isOfBatch) return rowEdges([...edges.keys()], rows);
    if (!isOfSamples(this.out.shape, edges)) this.refuseShards('rows that are no samples');
    return rowEdges(edges, rows);
  }

  /** Flows to an operand that every row of the result reads: for each shard a gradient. */
  toParameter(id: ValueId, gradient: () => Tensor): void {
    const { active, isOfBatch, flow } = this.#context;
    if (!active.has(id)) return;
    if (isOfBatch(id)) this.refuseShards('a value of the batch in the place of a parameter');
    flow(id, gradient());
  }

  /** Flows to an operand whose rows are those of the result. */
  toRows(id: ValueId, gradient: () => Tensor, slice?: Slice): void {
    const { active, isOfBatch, flow } = this.#context;
    if (!active.has(id)) return;
    if (!isOfBatch(id) && this.isOfBatch) {
      this.refuseShards('a parameter in the place of a batch');
    }
    flow(id, gradient(), slice);
  }

  /** Where what was read as `from` is samples again in the result. */
  refuseSamplesOf(from: Shape): void {
    if (!this.isOfBatch || areSamplesApart(from, this.out.shape, this.#context.edges)) return;
    this.refuseShards('elements of all samples');
  }

  /** For what mixes the samples of a batch: GRADIENTS-5. */
  refuseShards(what: string): void {
    if (this.#context.shards > 1) notSupported(this.#op.kind, `${what} over several shards`);
  }
}

export function notSupported(kind: string, what: string): never {
  throw new GpuError('GPU_NOT_SUPPORTED', `${kind} has no gradient rule for ${what}`);
}
