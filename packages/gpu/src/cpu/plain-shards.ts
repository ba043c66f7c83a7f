import type { PlainKernels, Product } from './plain-kernels.js';
import type { ProductSize } from './plain-product.js';
import { matrixOf } from './plain-product.js';

/** Products per shard, and their sum in the order of the reduction tree. */

/** a(rows,m) and b(rows,n), cut at `edges`. */
export interface ShardFactors {
  readonly a: Float32Array;
  readonly b: Float32Array;
}

export interface ShardSize {
  readonly edges: readonly number[];
  readonly m: number;
  readonly n: number;
}

/** A function for out[shard](m,n) = a(rows of the shard, m)ᵀ · b(rows of the shard, n). */
export function shardProducts(
  kernels: PlainKernels,
  size: ShardSize,
): (factors: ShardFactors, out: Float32Array) => void {
  const product = kernels.product(largestOf(size));
  const { edges, m, n } = size;
  return (factors, out) => {
    for (let shard = 0; shard < edges.length - 1; shard += 1) {
      shardProduct(product, factors, size, shard, out, shard * m * n);
    }
  };
}

/** A function for out(m,n) = the sum over the shards. */
export function shardSum(
  kernels: PlainKernels,
  size: ShardSize,
): (factors: ShardFactors, out: Float32Array) => void {
  const shards = size.edges.length - 1;
  const largest = largestOf(size);
  const product = kernels.product(largest);
  const sums = new Array<number>(Math.log2(shards)).fill(size.m * size.n);
  const entries = kernels.memory(sums, largest);
  const add = kernels.addition(size.m * size.n);
  return (factors, out) => {
    addOfShards(shards, [out, ...entries()], add, (shard, entry) =>
      shardProduct(product, factors, size, shard, entry, 0));
  };
}

/**
 * The sum of what `make` writes for each shard, in the bottom of a stack of 1 + log2(shards). Sums
 * that wait are in it: what is made of shard s is made in entry popcount(s), which is then added to
 * as many entries below as s has trailing ones, each the left operand.
 */
export function addOfShards(
  shards: number,
  stack: readonly Float32Array[],
  add: (sum: Float32Array, x: Float32Array) => void,
  make: (shard: number, entry: Float32Array) => void,
): void {
  for (let shard = 0; shard < shards; shard += 1) {
    let at = bitCount(shard);
    make(shard, stack[at] as Float32Array); // popcount(s) ≤ log2(shards)
    for (let left = shard; left % 2 === 1; left = (left - 1) / 2, at -= 1) {
      add(stack[at - 1] as Float32Array, stack[at] as Float32Array); // as above
    }
  }
}

function largestOf({ edges, m, n }: ShardSize): ProductSize {
  const rows = edges.slice(1).map((edge, shard) => edge - (edges[shard] ?? 0));
  return { m, n, k: Math.max(...rows) };
}

function shardProduct(
  product: Product,
  { a, b }: ShardFactors,
  { edges, m, n }: ShardSize,
  shard: number,
  out: Float32Array,
  outOffset: number,
): void {
  const from = edges[shard] ?? 0;
  const to = edges[shard + 1] ?? 0;
  const left = matrixOf(a, from * m, m, true);
  const right = matrixOf(b, from * n, n, false);
  product(left, right, out, outOffset, { m, n, k: to - from });
}

export function bitCount(x: number): number {
  let bits = 0;
  for (let left = x; left > 0; left = Math.floor(left / 2)) bits += left % 2;
  return bits;
}
