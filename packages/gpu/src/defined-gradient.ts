import { checkArgument } from './argument-check.js';
import { GpuError } from './errors.js';
import { checkF32 } from './operand-check.js';
import type { OperationDefinition } from './operation.js';
import type { RuleContext } from './rule-operands.js';
import { rowEdges } from './samples.js';
import { elementCount, formatShape, sameShape } from './shape.js';
import type { Tensor } from './tensor.js';

/** The way back through operations of users. */

/** Operations [from, to) of a tape, of which others read `result` alone. */
export interface Span {
  readonly name: string;
  readonly result: Tensor;
  readonly from: number;
  readonly to: number;
}

/** An operation of users. */
export interface Defined extends Span {
  readonly definition: OperationDefinition;
  readonly inputs: readonly Tensor[];
}

/** What `backward` records flows to the inputs; without the batch, what it does for each shard. */
export function undoDefined(group: Defined, context: RuleContext, upstream: Tensor): void {
  const { inputs, result } = group;
  const { tape, active, edges, shards, isOfBatch, flow } = context;
  if (isOfBatch(result.id)) {
    const gradients = backwardOf(group, context, upstream, edges);
    inputs.forEach(({ id }, index) => {
      const gradient = gradients[index];
      if (gradient !== undefined && active.has(id)) flow(id, gradient);
    });
    return;
  }
  for (let shard = 0; shard < shards; shard += 1) {
    const own = tape.part(upstream, shard * elementCount(result.shape), result.shape);
    const gradients = backwardOf(group, context, own, [0, 1]);
    inputs.forEach(({ id, shape }, index) => {
      const gradient = gradients[index];
      if (gradient === undefined || !active.has(id)) return;
      // In its place among those of the other shards, which are 0.
      const count = elementCount(shape);
      const view = { offset: shard * count, sizes: [count], strides: [1] };
      flow(id, tape.viewGradient(tape.part(gradient, 0, [1, count]), view, [shards * count]));
    });
  }
}

/** @returns gradients of the shapes that `OperationDefinition` asks for. */
function backwardOf(
  { name, definition, inputs, result }: Defined,
  { tape, active, isOfBatch }: RuleContext,
  upstream: Tensor,
  edges: readonly number[],
): readonly (Tensor | undefined)[] {
  const edgesOver = (rows: number): readonly number[] => rowEdges(edges, rows);
  const gradients = definition.backward(tape, { upstream, result, edges: edgesOver }, ...inputs);
  checkArgument(`${name}: what backward returns`, gradients, 'a list');
  if (gradients.length !== inputs.length) {
    const message = `${name}: ${gradients.length} gradients of ${inputs.length} inputs`;
    throw new GpuError('GPU_PROGRAM_INVALID', message);
  }
  inputs.forEach(({ id, shape }, index) => {
    const gradient = gradients[index];
    if (gradient === undefined || !active.has(id)) return;
    checkArgument(`${name}: the gradient by input ${index}`, gradient, 'a tensor');
    checkF32(`${name}: the gradient by input ${index}`, gradient);
    const perShard = [edges.length - 1, ...shape];
    const needed = isOfBatch(id) ? shape : perShard;
    const isOneShard = edges.length === 2 && [shape, perShard].some((either) =>
      sameShape(gradient.shape, either));
    if (isOneShard || sameShape(gradient.shape, needed)) return;
    const message = `${name}: the gradient by input ${index} is ` +
      `${formatShape(gradient.shape)}, needed is ${formatShape(needed)}`;
    throw new GpuError('GPU_SHAPE_MISMATCH', message);
  });
  return gradients;
}
