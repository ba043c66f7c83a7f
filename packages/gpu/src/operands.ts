import type { Op, Program, ValueId } from './contract.js';

/**
 * Which values an operation reads and writes: the one place that knows the fields of every kind.
 */
export interface Operands {
  readonly reads: readonly ValueId[];
  readonly writes: readonly ValueId[];
}

/** As native kernels have it: `residual`, of the shape of out, is added after the activation. */
export type ResidualProduct = Extract<Op, { kind: 'matmul' }> & { readonly residual?: ValueId };

/** Every kind of operation, in the order of the contract. */
export const OP_KINDS: readonly Op['kind'][] = Object.freeze([
  'matmul',
  'pack',
  'batchMatmul',
  'shardMatmul',
  'shardColumnSum',
  'map',
  'softmaxCrossEntropy',
  'argmax',
  'reduce',
  'softmax',
  'softmaxGradient',
  'normalize',
  'normalizeGradient',
  'gather',
  'shardScatter',
  'attention',
  'attentionGradient',
  'conv2d',
  'conv2dGradient',
  'shardConv2d',
  'pool2d',
  'pool2dGradient',
  'view',
  'viewGradient',
  'concat',
  'uniform',
  'cast',
  'sgd',
  'adamw',
] as const);

/** How many operations and parts read each value that is read. */
export function readerCounts({ values, ops }: Program): Map<ValueId, number> {
  const counts = new Map<ValueId, number>();
  const reads = ops.flatMap((op) => [...new Set(operandsOf(op).reads)]);
  const wholes = values.flatMap(({ part }) => part?.of ?? []);
  for (const id of [...reads, ...wholes]) counts.set(id, (counts.get(id) ?? 0) + 1);
  return counts;
}

/** Operands in the order in which the operation's fields name them. */
export function operandsOf(op: Op): Operands {
  switch (op.kind) {
    case 'matmul': {
      const { a, b, bias, residual }: ResidualProduct = op;
      return { reads: [a, b, bias, residual].filter((id) => id !== undefined), writes: [op.out] };
    }
    case 'pack':
      return { reads: [op.b], writes: [op.out] };
    case 'batchMatmul':
    case 'shardMatmul':
    case 'concat':
      return { reads: [op.a, op.b], writes: [op.out] };
    case 'shardColumnSum':
    case 'argmax':
    case 'reduce':
    case 'softmax':
    case 'view':
    case 'cast':
      return { reads: [op.a], writes: [op.out] };
    case 'map':
      return { reads: op.inputs, writes: op.outs };
    case 'softmaxCrossEntropy':
      return { reads: [op.logits, op.labels], writes: [op.losses, op.gradient] };
    case 'softmaxGradient':
      return { reads: [op.gradient, op.output], writes: [op.out] };
    case 'normalize':
      return { reads: [op.a], writes: [op.out, op.scale] };
    case 'normalizeGradient':
      return { reads: [op.gradient, op.output, op.scale], writes: [op.out] };
    case 'gather':
      return { reads: [op.table, op.indices], writes: [op.out] };
    case 'shardScatter':
      return { reads: [op.gradient, op.indices], writes: [op.out] };
    case 'attention': {
      const reads = op.mask === undefined ? [op.qkv] : [op.qkv, op.mask];
      return { reads, writes: [op.out, op.logSum] };
    }
    case 'attentionGradient': {
      const reads = [op.gradient, op.qkv, op.output, op.logSum];
      return { reads: op.mask === undefined ? reads : [...reads, op.mask], writes: [op.out] };
    }
    case 'conv2d': {
      const reads = [op.image, op.filter, ...(op.bias === undefined ? [] : [op.bias])];
      return { reads, writes: [op.out] };
    }
    case 'conv2dGradient':
      return { reads: [op.gradient, op.filter], writes: [op.out] };
    case 'shardConv2d':
      return { reads: [op.image, op.gradient], writes: [op.out] };
    case 'pool2d':
      return { reads: [op.image], writes: [op.out] };
    case 'pool2dGradient':
      return { reads: [op.gradient, op.image].filter((id) => id !== undefined), writes: [op.out] };
    case 'uniform':
      return { reads: [op.draws], writes: [op.out] };
    case 'viewGradient':
      return { reads: [op.gradient], writes: [op.out] };
    case 'sgd':
      return {
        reads: [op.parameter, op.gradient, op.velocity, op.hyper],
        writes: [op.nextParameter, op.nextVelocity],
      };
    case 'adamw':
      return {
        reads: [op.parameter, op.gradient, op.first, op.second, op.hyper],
        writes: [op.nextParameter, op.nextFirst, op.nextSecond],
      };
  }
}
