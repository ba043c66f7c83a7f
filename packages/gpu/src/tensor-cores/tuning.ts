import type { AttentionOp, Op, ValueId } from '../contract.js';
import type { StepBuilder, Tuning } from '../contract/tuning.js';
import { addShards, eachShard } from '../lowering/shards.js';
import type { Groups } from '../lowering/step.js';
import { ELEMENT_BYTES, rowsOf } from '../shape.js';
import { ATTENTION_KERNELS, HEAD_SIZE, SPAN } from './attention-kernels.js';
import { MMA_LOOP } from './mma-loop.js';
import type { MainLoop } from './product-kernel.js';
import { productGroups, productKernel } from './product-kernel.js';
import { WGMMA_LOOP } from './wgmma-loop.js';

/** Which operations run on NVIDIA's tensor cores, and their launches. */

/** What asynchronous copies move at once, and are aligned to. */
const CHUNK_BYTES = 16;
/** Along an axis (KERNELS-K5). */
const GROUPS_MAX = 65_535;

/**
 * @param architecture such as `sm_90`. It is part of the profile: PTX leaves the order and rounding
 *   of a tensor core's sums open.
 * @returns nothing where the architecture has no tensor cores for bf16.
 */
export function tensorCoreTuning(architecture: string): Tuning | undefined {
  const version = Number(/^sm_(\d+)/.exec(architecture)?.[1] ?? 0);
  if (version < 80) return undefined;
  const loop = version === 90 ? WGMMA_LOOP : MMA_LOOP; // later ones have no wgmma
  return {
    profile: `sm_${version}-bf16`,
    lower: (to, op) => {
      if (op.kind === 'matmul') return lowerMatmul(to, op, loop);
      if (op.kind === 'shardMatmul') return lowerShardMatmul(to, op, loop);
      return (op.kind === 'attention' || op.kind === 'attentionGradient') && lowerAttention(to, op);
    },
  };
}

function lowerMatmul(to: StepBuilder, op: Op & { kind: 'matmul' }, loop: MainLoop): boolean {
  const { a, b, out, bias } = op;
  const groups = productGroups(loop, ...rowsOf(to.shapeOf(out)), 1);
  if (op.packed === true || !isFactor(to, a) || !isFactor(to, b) || !fits(groups)) return false;
  const [[aRows, aColumns], [bRows, bColumns]] = [rowsOf(to.shapeOf(a)), rowsOf(to.shapeOf(b))];
  // A bias that is not read must still be some buffer.
  to.run(productKernel(loop, op), groups, { a, b, bias: bias ?? b, out }, {
    aRows, aColumns, bRows, bColumns, from: 0, depth: op.transposeA ? aRows : aColumns, shard: 0,
    hasBias: Number(bias !== undefined), hasRelu: Number(op.activation === 'relu'),
  });
  return true;
}

function lowerShardMatmul(
  to: StepBuilder,
  op: Op & { kind: 'shardMatmul' },
  loop: MainLoop,
): boolean {
  const { a, b, edges } = op;
  const [[rows, m], [, n]] = [rowsOf(to.shapeOf(a)), rowsOf(to.shapeOf(b))];
  const shards = edges.length - 1;
  if (!isFactor(to, a) || !isFactor(to, b) || !fits(productGroups(loop, m, n, shards))) {
    return false;
  }
  const kernel = productKernel(loop, { transposeA: true, transposeB: false });
  const out = op.sum && shards > 1 ? to.scratch(shards * m * n) : op.out;
  const run = (shard: number, from: number, end: number, layers: number): void => {
    // The matrices end with the shard, so that zeros follow it; but a tensor map has a row.
    const height = Math.max(end, 1);
    to.run(kernel, productGroups(loop, m, n, layers), { a, b, bias: b, out }, {
      aRows: height, aColumns: m, bRows: height, bColumns: n,
      from, depth: (end - from) / layers, shard, hasBias: 0, hasRelu: 0,
    });
  };
  // One weight's gradient has too few tiles to fill a GPU: equal shards of whole steps go together.
  const depth = rows / shards;
  const areEven = depth % loop.tile.k === 0 && edges.every((edge, at) => edge === at * depth);
  if (areEven) run(0, 0, rows, shards);
  else eachShard(edges, (shard, from, end) => run(shard, from, end, 1));
  if (out !== op.out) addShards(to, out, op.out, shards, m * n);
  return true;
}

function lowerAttention(to: StepBuilder, op: AttentionOp): boolean {
  const { kind, heads, causal, factor, mask, ...values } = op;
  const [samples = 0, length = 0, columns] = to.shapeOf(op.qkv);
  const groups: Groups = [Math.ceil(length / SPAN), heads, samples];
  const factors = kind === 'attention' ? [op.qkv] : [op.qkv, op.gradient];
  if (mask !== undefined || columns !== 3 * heads * HEAD_SIZE || !fits(groups)) return false;
  if (!factors.every((id) => isFactor(to, id)) || !isAligned(to, op.out)) return false;
  const buffers =
    kind === 'attention' ? values : { ...values, means: to.scratch(samples * heads * length) };
  const uniforms = { length, heads, causal: Number(causal), factor };
  for (const kernel of ATTENTION_KERNELS[kind]) to.run(kernel, groups, buffers, uniforms);
  return true;
}

function isFactor(to: StepBuilder, id: ValueId): boolean {
  return to.dtypeOf(id) === 'bf16' && to.countOf(id) > 0 && isAligned(to, id);
}

/** Whether each row begins with a chunk. Values that are no parts begin with one. */
function isAligned(to: StepBuilder, id: ValueId): boolean {
  const perChunk = CHUNK_BYTES / ELEMENT_BYTES[to.dtypeOf(id)];
  const [, columns] = rowsOf(to.shapeOf(id));
  return columns % perChunk === 0 && (to.program.values[id]?.part?.offset ?? 0) % perChunk === 0;
}

function fits(groups: Groups): boolean {
  return groups.every((count) => count <= GROUPS_MAX);
}
