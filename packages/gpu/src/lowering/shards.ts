import type { Op } from '../contract.js';
import type { StepBuilder } from '../contract/tuning.js';
import type { Value } from '../kernel/builder.js';
import { LANES } from '../lanes.js';
import { elementCount } from '../shape.js';
import { columnKernel } from './column-kernel.js';
import { runElementKernel } from './element-kernel.js';
import { laneSum } from './lane-sum.js';
import type { Lowering, StepValue } from './step.js';

/** Sums over the rows of shards, and what other operations on shards need. */

/** Calls each(shard, from, end) for the rows [from, end) of each. */
export function eachShard(
  edges: readonly number[],
  each: (shard: number, from: number, end: number) => void,
): void {
  edges.slice(1).forEach((end, shard) => each(shard, edges[shard] ?? 0, end));
}

export function fillZeros(to: Lowering, out: StepValue, count: number): void {
  runElementKernel(to, {
    name: 'fillZeros', buffers: { out: { type: 'f32', access: 'write' } },
    uniforms: { count: 'u32' }, values: { out }, numbers: { count },
  }, (k, { buffers }, index) => k.store(buffers.out, index, 0));
}

/** Each is a load in the text of a kernel, and 1,024 take compilers many seconds. */
const SHARDS_AT_ONCE = 32;

/** out(count) = the sum of sums(shards, count) in the order of the reduction tree (NUMERICS-N4). */
export function addShards(
  to: StepBuilder,
  sums: StepValue,
  out: StepValue,
  shards: number,
  count: number,
): void {
  const [joined, trees] = [Math.min(shards, SHARDS_AT_ONCE), Math.ceil(shards / SHARDS_AT_ONCE)];
  const roots = trees === 1 ? out : to.scratch(trees * count);
  runElementKernel(to, {
    name: 'addShards',
    buffers: { sums: { type: 'f32' }, out: { type: 'f32', access: 'write' } },
    uniforms: { count: 'u32', each: 'u32' },
    values: { sums, out: roots }, numbers: { count: trees * count, each: count },
  }, (k, { buffers, uniforms: { each } }, index) => {
    const start = trees === 1
      ? index
      : k.add(k.multiply(k.divide(index, each), k.multiply(each, joined - 1)), index);
    const sum = (first: number, of: number): Value<'f32'> =>
      of === 1
        ? k.load(buffers.sums, k.add(k.multiply(each, first), start))
        : k.add(sum(first, of / 2), sum(first + of / 2, of / 2));
    k.store(buffers.out, index, sum(0, joined));
  });
  if (trees > 1) addShards(to, roots, out, trees, count);
}

export function lowerColumnSum(
  to: Lowering,
  { a, out, edges }: Op & { kind: 'shardColumnSum' },
): void {
  const n = elementCount(to.shapeOf(a).slice(1));
  const run = columnKernel(to, {
    name: 'columnSum',
    buffers: { a: { type: 'f32' }, out: { type: 'f32', access: 'write' } },
    uniforms: { n: 'u32', from: 'u32', end: 'u32', first: 'u32' },
    values: { a, out }, columns: n, parts: 1,
  }, (k, { buffers, uniforms: sizes }, columns) => {
    const lanes = Array.from({ length: LANES }, () => k.variable(columns.zero));
    k.loop({ from: sizes.from, to: sizes.end, step: LANES }, (row) => lanes.forEach((lane, i) => {
      const at = k.add(row, i);
      k.when(k.less(at, sizes.end), () => {
        const place = k.add(k.multiply(at, sizes.n), columns.first);
        k.set(lane, k.add(k.get(lane), columns.load(buffers.a, place)));
      });
    }));
    const sum = laneSum(k, lanes.map((lane) => k.get(lane)));
    columns.store(buffers.out, k.add(sizes.first, columns.first), sum);
  });
  eachShard(edges, (shard, from, end) => run({ n, from, end, first: shard * n }));
}
