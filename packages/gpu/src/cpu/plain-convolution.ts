import type { ConvolutionOp, Program } from '../contract.js';
import type { PlainKernels } from './plain-kernels.js';
import { matrixOf } from './plain-product.js';
import { addOfShards } from './plain-shards.js';
import { addWindows, gatherWindows, windowSize } from './plain-windows.js';

/**
 * Convolution and its gradients as products of windows, of which a block is in memory at a time.
 * Blocks do not show in the bits: where one goes through a chain, the next goes on with it.
 */

/** Numbers of a block, 256 KiB; one window may have more. */
const BLOCK_NUMBERS = 2 ** 16;

type Step = (f32: readonly Float32Array[]) => void;

/** Runs the operation on views by value id. @throws as `PlainKernels` */
export function convolutionStep(program: Program, op: ConvolutionOp, kernels: PlainKernels): Step {
  switch (op.kind) {
    case 'conv2d':
      return convolve(program, op, kernels);
    case 'conv2dGradient':
      return convolveGradient(program, op, kernels);
    case 'shardConv2d':
      return filterGradient(program, op, kernels);
  }
}

function convolve(
  program: Program,
  op: ConvolutionOp & { kind: 'conv2d' },
  kernels: PlainKernels,
): Step {
  const size = windowSize(program, op.image, op);
  const count = size.batch * size.rows * size.columns;
  const n = columnsOf(program, op.out);
  const k = size.depth;
  const block = blockOf(count, k);
  const product = kernels.product({ m: block, n, k });
  const memory = kernels.memory([block * k], { m: block, n, k });
  const relu = op.activation === 'relu';
  return (f32) => {
    const [windows] = memory() as [Float32Array];
    const [a, b] = [matrixOf(windows, 0, k, false), matrixOf(at(f32, op.filter), 0, n, false)];
    const bias = op.bias === undefined ? undefined : at(f32, op.bias);
    for (let first = 0; first < count; first += block) {
      const m = Math.min(block, count - first);
      gatherWindows(at(f32, op.image), size, first, m, windows);
      product(a, b, at(f32, op.out), first * n, { m, n, k }, { bias, relu });
    }
  };
}

function convolveGradient(
  program: Program,
  op: ConvolutionOp & { kind: 'conv2dGradient' },
  kernels: PlainKernels,
): Step {
  const size = windowSize(program, op.out, op);
  const count = size.batch * size.rows * size.columns;
  const k = columnsOf(program, op.gradient);
  const n = size.depth;
  const elements = size.batch * size.height * size.width * size.channels;
  // Without filters no operand is as large as a window, which may have 4 GiB.
  if (k === 0) return (f32) => at(f32, op.out).fill(0, 0, elements);
  const block = blockOf(count, n);
  const product = kernels.product({ m: block, n, k });
  const memory = kernels.memory([block * n], { m: block, n, k });
  return (f32) => {
    const [windows] = memory() as [Float32Array];
    const out = at(f32, op.out).fill(0, 0, elements);
    const b = matrixOf(at(f32, op.filter), 0, k, true);
    for (let first = 0; first < count; first += block) {
      const m = Math.min(block, count - first);
      const a = matrixOf(at(f32, op.gradient), first * k, k, false);
      product(a, b, windows, 0, { m, n, k });
      addWindows(windows, size, first, m, out);
    }
  };
}

function filterGradient(
  program: Program,
  op: ConvolutionOp & { kind: 'shardConv2d' },
  kernels: PlainKernels,
): Step {
  const size = windowSize(program, op.image, op);
  const perImage = size.rows * size.columns;
  const n = columnsOf(program, op.gradient);
  const m = size.depth;
  const block = blockOf(size.batch * perImage, m);
  const shards = op.edges.length - 1;
  const sums = op.sum ? new Array<number>(Math.log2(shards)).fill(m * n) : [];
  const product = kernels.product({ m, n, k: block });
  const memory = kernels.memory([block * m, ...sums], { m, n, k: block });
  const add = kernels.addition(m * n);
  return (f32) => {
    const [windows, ...entries] = memory() as [Float32Array, ...Float32Array[]];
    const a = matrixOf(windows, 0, m, true);
    const make = (shard: number, out: Float32Array, outOffset: number): void => {
      const from = (op.edges[shard] ?? 0) * perImage;
      const to = (op.edges[shard + 1] ?? 0) * perImage;
      let first = from;
      do { // an empty shard has a product too, of zeros
        const k = Math.min(block, to - first);
        gatherWindows(at(f32, op.image), size, first, k, windows);
        const b = matrixOf(at(f32, op.gradient), first * n, n, false);
        product(a, b, out, outOffset, { m, n, k }, undefined, first > from);
        first += block;
      } while (first < to);
    };
    const out = at(f32, op.out);
    if (op.sum) {
      addOfShards(shards, [out, ...entries], add, (shard, entry) => make(shard, entry, 0));
      return;
    }
    for (let shard = 0; shard < shards; shard += 1) make(shard, out, shard * m * n);
  };
}

/** Windows of a block, of `count` windows of `depth` numbers. */
function blockOf(count: number, depth: number): number {
  return Math.max(1, Math.min(count, Math.floor(BLOCK_NUMBERS / Math.max(depth, 1))));
}

function columnsOf(program: Program, id: number): number {
  return program.values[id]?.shape.at(-1) ?? 0;
}

function at(f32: readonly Float32Array[], id: number): Float32Array {
  return f32[id] as Float32Array; // VALIDATE-1: the id is one of the program's
}
