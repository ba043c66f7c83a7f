import type { Op, Shape, ValueId, ValueSpec } from './contract.js';
import type { Defined } from './defined-gradient.js';
import { undoDefined } from './defined-gradient.js';
import { GpuError } from './errors.js';
import { Rule } from './gradient-rule.js';
import type { Slice } from './gradient-sums.js';
import { amongZeros, GradientSums, inShape } from './gradient-sums.js';
import type { Checkpoint, Group } from './groups.js';
import { definedAt, definedIn, spanAt } from './groups.js';
import { COPY, ONE } from './named-expressions.js';
import { checkDtype } from './operand-check.js';
import { operandsOf } from './operands.js';
import type { TreeNode } from './reduction-tree.js';
import { additionsWithin, checkShards, nodeKey } from './reduction-tree.js';
import type { Flow, RuleContext } from './rule-operands.js';
import { notSupported } from './rule-operands.js';
import { areSamplesApart, checkEdges } from './samples.js';
import { elementCount, formatShape } from './shape.js';
import type { GradientRequest, Tape, Tensor } from './tensor.js';

/**
 * Goes back over what a tape has recorded, one operation after the other (ARCHITECTURE G5).
 *
 * GRADIENTS-1: a sum over the batch appears only in gradients of values without the batch, and only
 *   as an operation with shard edges (NUMERICS-N3).
 * GRADIENTS-2: where a value is read more than once, its gradients are added in the order in which
 *   the reading operations are undone, the last recorded first. Four or more slices along one axis
 *   that come in a row count as one reader, until together they are as large as the value: theirs
 *   are added first, by halves in the order of their beginnings.
 * GRADIENTS-3: the first axis of a value is the batch if it is computed of an input that is not
 *   asked for and has an axis. Its gradient has its shape. Every other value depends on parameters
 *   alone, and has a gradient for each shard, (S, …shape).
 * GRADIENTS-4: those go back through the operations on parameters for each shard apart, and are
 *   added last of all, in the order of the reduction tree (NUMERICS-N4). To add them before would
 *   cost less, but a worker that has a part of the shards could not, and f(a) + f(b) has other bits
 *   than f(a + b): so gradients are the same whoever owns which shard.
 * GRADIENTS-5: over one shard operations may mix the samples of the batch as they like. Over
 *   several a sample's gradient belongs to its shard, and what mixes samples is refused.
 */

/** What a tape has recorded, and goes on to record. */
export interface Recorded {
  /** Grows while gradients are appended. */
  readonly ops: readonly Op[];
  tensorOf(id: ValueId): Tensor;
  /** What `id` is a part of, or undefined. */
  partOf(id: ValueId): ValueSpec['part'];
  /** Whether numbers are given for `id` at launch, other than those of a parameter. */
  isInput(id: ValueId): boolean;
  /** Whether `id` counts as a number given: no gradient goes through it. */
  isConstant(id: ValueId): boolean;
  /** Groups that are within no other, in the order in which they were recorded. */
  readonly groups: readonly Group[];
}

/** @returns one tensor for each parameter of the request, in its order. */
export function appendGradients(
  tape: Tape,
  recorded: Recorded,
  request: GradientRequest,
): readonly Tensor[] {
  const { losses, of, edges = [0, 1], sum = request.edges === undefined } = request;
  if (sum) checkShards(edges.length - 1);
  checkEdges(edges);
  const starts = 'id' in losses ? [losses] : losses;
  const parameters = new Set(of.map(({ id }) => id));
  const summed = sum ? factorsOnly(recorded, parameters, starts) : new Set<ValueId>();
  const walk = walkOf({ tape, edges, summed }, recorded, parameters);
  const end = recorded.ops.length;
  spread(walk, 0, end);
  for (const value of starts) start(walk, value, parameters.has(value.id));
  undoBetween(walk, 0, end);
  return of.map((parameter) => deliver(walk, parameter, sum));
}

/** What is known on the way back. */
interface Walk extends RuleContext {
  readonly recorded: Recorded;
  /** Computed values whose first axis is the batch. */
  readonly ofBatch: Set<ValueId>;
  readonly active: Set<ValueId>;
  readonly found: GradientSums;
  /** Index of the operation that writes a value. */
  readonly writers: Map<ValueId, number>;
}

function walkOf(
  given: Pick<RuleContext, 'tape' | 'edges' | 'summed'>,
  recorded: Recorded,
  parameters: ReadonlySet<ValueId>,
): Walk {
  const { tensorOf, partOf, isInput } = recorded;
  const shards = given.edges.length - 1;
  const ofBatch = new Set<ValueId>();
  const isOfBatch = (id: ValueId): boolean => {
    const whole = partOf(id)?.of ?? id;
    const isGiven = isInput(whole) && !parameters.has(whole) && tensorOf(whole).shape.length > 0;
    return isGiven || ofBatch.has(whole);
  };
  const found = new GradientSums(given.tape, (id): Shape => {
    const { shape } = tensorOf(id);
    return isOfBatch(id) || given.summed.has(id) ? shape : [shards, ...shape];
  });
  const context = { ...given, tensorOf, isOfBatch, active: new Set(parameters), shards };
  const flow: Flow = (id, gradient, slice) => { flowInto(walk, id, gradient, slice); };
  const walk: Walk = { ...context, flow, recorded, ofBatch, found, writers: new Map() };
  return walk;
}

/** The gradient of what gradients start at: ones. */
function start(walk: Walk, value: Tensor, isAsked: boolean): void {
  const { tape, recorded, active, writers, shards, isOfBatch, flow } = walk;
  const { ops, groups, partOf, tensorOf, isConstant } = recorded;
  const { id, dtype } = value;
  checkDtype('gradients: losses', dtype, 'f32');
  const whole = partOf(id)?.of ?? id;
  if (!active.has(whole) || (id !== whole && isConstant(id))) return;
  if (!isOfBatch(id) && shards > 1) {
    const message = 'gradients over several shards start at values of the batch; value ' +
      `${id} depends on parameters alone: add it to one of the batch`;
    throw new GpuError('GPU_NOT_SUPPORTED', message);
  }
  const at = writers.get(whole) ?? -1;
  const around = spanAt(groups, at);
  if (around !== undefined && around.result.id !== whole) {
    notSupported(around.name, 'losses inside it');
  }
  const op = ops[at];
  // Times ones they are themselves.
  const isWhole = around === undefined && op?.kind === 'softmaxCrossEntropy' && op.losses === id;
  if (isWhole && !isAsked && (shards === 1 || isOfBatch(op.logits))) {
    flow(op.logits, tensorOf(op.gradient));
  } else flow(id, tape.map(ONE, [value])[0] as Tensor); // one result
}

/** Adds what flows to a value, or to what it is a part of, to what was found for it. */
function flowInto(walk: Walk, id: ValueId, gradient: Tensor, slice?: Slice): void {
  const { tape, recorded, found, edges, shards, isOfBatch } = walk;
  const { partOf, tensorOf } = recorded;
  const { shape } = tensorOf(id);
  const part = partOf(id);
  if (part === undefined) return found.add(id, gradient, slice);
  const { shape: whole } = tensorOf(part.of);
  const [count, all] = [elementCount(shape), elementCount(whole)];
  const isApart = count === all && areSamplesApart(whole, shape, edges);
  if (isOfBatch(id) && shards > 1 && !isApart) {
    const what = `${formatShape(shape)} of a batch ${formatShape(whole)}`;
    notSupported('part', `${what} over several shards`);
  }
  if (count === all) return found.add(part.of, gradient, slice);
  // The others have the gradient 0.
  if (count === 0) {
    const rows = tape.part(gradient, 0, [isOfBatch(id) ? 1 : shards, 0]);
    const nothing = { offset: 0, sizes: [0], strides: [1] };
    return found.add(part.of, tape.viewGradient(rows, nothing, [all]));
  }
  const own = slice === undefined ? gradient : amongZeros(tape, { ...slice, gradient });
  found.add(part.of, own, { rows: 1, line: all, from: part.offset, to: part.offset + count });
}

/** What was found for a parameter, as it was asked for. */
function deliver(walk: Walk, { id, shape }: Tensor, sum: boolean): Tensor {
  const { tape, recorded, found, shards, summed, isOfBatch } = walk;
  if (recorded.partOf(id) !== undefined) {
    const message = `gradients: value ${id} is of detach or part; use its copy, which ` +
      "cast(…, 'f32') gives";
    throw new GpuError('GPU_NOT_SUPPORTED', message);
  }
  const gradient = found.get(id);
  if (gradient === undefined) {
    const around = spanAt(recorded.groups, walk.writers.get(id) ?? -1);
    if (around !== undefined && around.result.id !== id) {
      notSupported(around.name, `value ${id}, which is inside it`);
    }
    throw new GpuError('GPU_PROGRAM_INVALID', `the losses do not depend on parameter ${id}`);
  }
  if (summed.has(id)) return gradient;
  if (isOfBatch(id) && shards > 1) {
    notSupported('gradients', 'a value of the batch over several shards');
  }
  const each = inShape(tape, gradient, [shards, ...shape]);
  const delivered = sum ? sumShards(tape, each, { first: 0, count: shards }) : each;
  // A part could not be an output.
  if (recorded.partOf(delivered.id) === undefined) return delivered;
  return tape.map(COPY, [delivered])[0] as Tensor; // one result
}

/** Undoes the operations [from, to), the last one first. */
function undoBetween(walk: Walk, from: number, to: number): void {
  const { recorded, found, active } = walk;
  for (let index = to - 1; index >= from; index -= 1) {
    const group = spanAt(recorded.groups, index);
    if (group !== undefined) {
      checkInside(group, recorded.ops, found);
      const upstream = found.get(group.result.id);
      if (upstream !== undefined && active.has(group.result.id)) {
        if ('again' in group) undoCheckpoint(group, walk, upstream);
        else undoDefined(withoutCaptures(group, walk), walk, upstream);
      }
      index = group.from; // and on with what was recorded before it
      continue;
    }
    const op = recorded.ops[index] as Op; // in range
    for (const single of resultsApart(op)) {
      const [out = -1, ...others] = operandsOf(single).writes;
      if (others.some((id) => found.has(id))) notSupported(op.kind, 'a result beside its first');
      const upstream = found.get(out);
      // A result of noGrad is active where it is asked for.
      if (recorded.isConstant(out)) continue;
      if (upstream !== undefined && active.has(out)) new Rule(walk, single).undo(upstream);
    }
  }
}

/** A map of several results is undone as one of each. */
function resultsApart(op: Op): readonly Op[] {
  if (op.kind !== 'map' || op.outs.length === 1) return [op];
  const { expression, outs } = op;
  return outs.map((out, index) => {
    const results = expression.results.slice(index, index + 1);
    return { ...op, expression: { ...expression, results }, outs: [out] };
  });
}

/** Undoes what is recorded again: its values are needed from here on only. */
function undoCheckpoint({ again }: Checkpoint, walk: Walk, upstream: Tensor): void {
  const { ops } = walk.recorded;
  const first = ops.length;
  const { id } = again();
  const end = ops.length;
  spread(walk, first, end);
  walk.flow(id, upstream);
  undoBetween(walk, first, end);
}

/** @throws GpuError GPU_NOT_SUPPORTED if a gradient would go back to what is not an input. */
function withoutCaptures(group: Defined, { recorded, active }: Walk): Defined {
  const wholeOf = (id: ValueId): ValueId => recorded.partOf(id)?.of ?? id;
  const flows = (id: ValueId): boolean =>
    active.has(id) && ['f32', 'bf16', 'f16'].includes(recorded.tensorOf(id).dtype);
  /** What the gradient of the result reaches, and no operation of the group has written yet. */
  const reached = new Set([group.result.id]);
  for (const op of recorded.ops.slice(group.from, group.to).toReversed()) {
    const { reads, writes } = operandsOf(op);
    if (writes.filter((id) => reached.delete(id) && flows(id)).length === 0) continue;
    for (const id of reads) if (flows(id)) reached.add(wholeOf(id));
  }
  for (const { id } of group.inputs) if (flows(id)) reached.delete(wholeOf(id));
  const [captured] = reached;
  if (captured === undefined) return group;
  return notSupported(group.name, `value ${captured}, which forward reads: make that an input`);
}

/** What is read outside a group is its result alone. */
function checkInside(
  { name, result, from, to }: Group,
  ops: readonly Op[],
  found: GradientSums,
): void {
  const inside = ops.slice(from, to).flatMap((op) => operandsOf(op).writes);
  if (!inside.some((id) => id !== result.id && found.has(id))) return;
  notSupported(name, 'a value inside it that is read outside');
}

/** Adds to `active` what the operations [from, to) compute of it, and to `ofBatch` likewise. */
function spread(walk: Walk, from: number, to: number): void {
  const { recorded, active, ofBatch, writers, isOfBatch } = walk;
  const { ops, partOf, isConstant, groups } = recorded;
  const add = (id: ValueId): void => {
    if (!isConstant(id)) active.add(id);
  };
  const readsActive = (reads: readonly ValueId[]): boolean => {
    for (const id of reads) if (active.has(partOf(id)?.of ?? id)) add(id);
    return reads.some((id) => active.has(id));
  };
  for (let index = from; index < to; index += 1) {
    const op = ops[index] as Op; // in range
    const { reads, writes } = operandsOf(op);
    for (const id of writes) writers.set(id, index);
    if (readsActive(reads)) writes.forEach(add);
    if (reads.some(isOfBatch)) for (const id of writes) ofBatch.add(id);
    // What an operation of users detaches is its own matter.
    const group = definedAt(groups, index);
    if (group?.to !== index + 1) continue;
    if (readsActive(group.inputs.map(({ id }) => id))) active.add(group.result.id);
  }
}

/** Parameters whose whole gradient is that of the right factor of one product. */
function factorsOnly(
  { ops: all, groups, partOf }: Recorded,
  parameters: ReadonlySet<ValueId>,
  starts: readonly Tensor[],
): ReadonlySet<ValueId> {
  const defined = definedIn(groups);
  const ops = all.filter((_, index) => spanAt(defined, index) === undefined);
  const reads = [
    ...ops.flatMap((op) => operandsOf(op).reads),
    ...defined.flatMap(({ inputs }) => inputs.map(({ id }) => id)),
    ...starts.map(({ id }) => id),
  ].map((id) => partOf(id)?.of ?? id);
  const factors = ops.flatMap((op) => {
    if (op.kind === 'conv2d') return [op.filter];
    return op.kind === 'matmul' && !op.transposeA ? [op.b] : [];
  });
  const readers = new Map<ValueId, number>();
  for (const id of reads) readers.set(id, (readers.get(id) ?? 0) + 1);
  // What is computed passes its gradient on, for each shard apart.
  const computed = new Set(all.flatMap((op) => operandsOf(op).writes));
  return new Set(factors.filter((id) =>
    parameters.has(id) && readers.get(id) === 1 && !computed.has(id)));
}

/** The sum of a gradient (S, …shape) over the shards of `node`. */
export function sumShards(tape: Tape, gradient: Tensor, node: TreeNode): Tensor {
  const shape = gradient.shape.slice(1);
  const sums = new Map<string, Tensor>();
  const take = (part: TreeNode): Tensor =>
    sums.get(nodeKey(part)) ?? tape.part(gradient, part.first * elementCount(shape), shape);
  for (const { left, right, sum } of additionsWithin(node)) {
    sums.set(nodeKey(sum), tape.add(take(left), take(right)));
  }
  return take(node);
}
