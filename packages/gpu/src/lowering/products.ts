import type { Op, Shape, ValueId } from '../contract.js';
import type { KernelBuilder, MemoryOf, Value } from '../kernel/builder.js';
import { broadcastStrides, lastTwo, PANEL_COLUMNS, packedShape, rowsOf } from '../shape.js';
import { rowStride, valueStrides } from '../strided-value.js';
import { mergedAxes } from './axes.js';
import type { Elements } from './elements.js';
import { elementsOf, readBits } from './elements.js';
import { runCopy } from './maps.js';
import type { ProductStep, Side } from './product-step.js';
import { ALONE, flushed } from './product-step.js';
import { addShards, eachShard } from './shards.js';
import type { Sizes } from './sizes.js';
import { at } from './sizes.js';
import type { Lowering, StepValue } from './step.js';
import { runTiles } from './tile-product.js';
import { runVectors, usesVectors } from './vector-product.js';

/** Products of matrices. */

type Word = Value<'u32'>;

export function lowerMatmul(to: Lowering, op: Op & { kind: 'matmul' }): void {
  const { a, out, bias, activation, transposeA } = op;
  const [aRows, aColumns] = rowsOf(to.shapeOf(a));
  const [m, n] = rowsOf(to.shapeOf(out));
  const k = transposeA ? aRows : aColumns;
  const isBf16 = to.dtypeOf(a) === 'bf16';
  const { b, transposeB, bWide } = rightFactor(to, op, { m, n, k });
  const wide = { a: rowStride(to.program, a), b: bWide };
  const sides = isBf16
    ? {
        a: bf16Side('a', a, elementsOf(to, a), wide.a, !transposeA),
        b: op.packed === true
          ? packedSide(b, elementsOf(to, b), packedShape(k, n)[1] ?? 0)
          : bf16Side('b', b, elementsOf(to, b), wide.b, transposeB),
      }
    : { a: realSide('a', a, wide.a, !transposeA), b: realSide('b', b, wide.b, transposeB) };
  runProduct(to, {
    name: 'matmul', ...sides, out, outFirst: 0, outWide: n, bias, activation, m, n, k,
    batch: ALONE, isBf16, kernels: new Map(),
  });
}

export function lowerBatchMatmul(to: Lowering, op: Op & { kind: 'batchMatmul' }): void {
  const { a, out, transposeA } = op;
  const [m, k] = lastTwo(to.shapeOf(a), transposeA);
  const [, n] = lastTwo(to.shapeOf(op.b), op.transposeB);
  const { b, transposeB, bWide, bStrides } = rightFactor(to, op, { m, n, k });
  const leading = to.shapeOf(out).slice(0, -2);
  const stridesOf = (id: ValueId): Shape => valueStrides(to.program, id, leading.length + 2);
  const strides = [stridesOf(a), bStrides, stridesOf(out)].map((all) => all.slice(0, -2));
  runProduct(to, {
    name: 'batchMatmul',
    a: realSide('a', a, rowStride(to.program, a), !transposeA),
    b: realSide('b', b, bWide, transposeB),
    out, outFirst: 0, outWide: n, bias: undefined, activation: 'none', m, n, k,
    batch: mergedAxes({ sizes: leading, strides }),
    isBf16: false,
    kernels: new Map(),
  });
}

export function lowerShardMatmul(to: Lowering, op: Op & { kind: 'shardMatmul' }): void {
  const { a, b, edges } = op;
  const [, m] = rowsOf(to.shapeOf(a));
  const [, n] = rowsOf(to.shapeOf(b));
  runShards(to, op, { m, n }, (from) => ({
    a: realSide('a', a, m, false, from * m), b: realSide('b', b, n, false, from * n),
  }), edges);
}

/** Rows from which on a product is worth another copy of its right factor. */
const ROWS_WORTH = 16;

interface RightFactor {
  readonly b: StepValue;
  readonly transposeB: boolean;
  readonly bWide: number;
  /** Along the axes of the output. */
  readonly bStrides: Shape;
}

/** With its columns side by side, where vectors need them so. */
function rightFactor(
  to: Lowering,
  { b, out, transposeB }: Op & { kind: 'matmul' | 'batchMatmul' },
  { m, n, k }: { readonly m: number; readonly n: number; readonly k: number },
): RightFactor {
  const [bWide, rank] = [rowStride(to.program, b), to.shapeOf(out).length];
  const isWorth = transposeB && to.dtypeOf(b) === 'f32' && m >= ROWS_WORTH && usesVectors(to, n);
  if (!isWorth) return { b, transposeB, bWide, bStrides: valueStrides(to.program, b, rank) };
  const copy = to.scratch(to.countOf(b));
  const shape = [...to.shapeOf(b).slice(0, -2), k, n];
  const leading = valueStrides(to.program, b, shape.length).slice(0, -2);
  runCopy(to, { value: b, strides: [...leading, 1, bWide] }, shape, copy);
  return { b: copy, transposeB: false, bWide: n, bStrides: broadcastStrides(shape, rank) };
}

/** By vectors as far as the device has them and they are full. */
export function runProduct(to: Lowering, product: ProductStep): void {
  const vectors = runVectors(to, product);
  if (vectors < product.n) runTiles(to, product, vectors);
}

/** A product of its own for each shard, and their sum where the operation wants it. */
export function runShards(
  to: Lowering,
  op: { readonly kind: string; readonly out: ValueId; readonly sum: boolean },
  { m, n }: { readonly m: number; readonly n: number },
  factorsOf: (from: number, end: number) => Pick<ProductStep, 'a' | 'b'> & Partial<ProductStep>,
  edges: readonly number[],
): void {
  const shards = edges.length - 1;
  const out = op.sum && shards > 1 ? to.scratch(shards * m * n) : op.out;
  const kernels: ProductStep['kernels'] = new Map();
  eachShard(edges, (shard, from, end) => runProduct(to, {
    name: op.kind, out, outFirst: shard * m * n, outWide: n, bias: undefined,
    activation: 'none', m, n, k: end - from, batch: ALONE, isBf16: false,
    kernels, ...factorsOf(from, end),
  }));
  if (out !== op.out) addShards(to, out, op.out, shards, m * n);
}

/** A matrix of f32 whose rows are `wide`; `isByRow` where a line is a row of it, else a column. */
export function realSide(
  name: 'a' | 'b',
  value: StepValue,
  wide: number,
  isByRow: boolean,
  first: number = 0,
): Side<Word, Word> {
  const places = matrixPlaces(name, isByRow);
  return {
    value,
    type: 'f32',
    numbers: { [`${name}Wide`]: wide, [`${name}First`]: first },
    ...places,
    load: (k, from, _sizes, line, step) =>
      k.load(from as MemoryOf<'f32'>, k.add(line, step)), // of the side's type
    ...(isByRow ? {} : { place: (k: KernelBuilder, line: Word, step: Word) => k.add(line, step) }),
  };
}

function bf16Side(
  name: 'a' | 'b',
  value: ValueId,
  elements: Elements,
  wide: number,
  isByRow: boolean,
): Side<Word, Word> {
  return {
    value,
    type: 'u32',
    numbers: { [`${name}Wide`]: wide, [`${name}First`]: 0 },
    ...matrixPlaces(name, isByRow),
    load: (k, from, _sizes, line, step) => readBf16(k, from, elements, k.add(line, step)),
  };
}

/** What `pack` has made of the right factor; lines are columns. */
function packedSide(value: ValueId, elements: Elements, pairs: number): Side<Word, Word> {
  return {
    value,
    type: 'u32',
    numbers: { bPairs: pairs },
    line: (k, sizes, index) => {
      const panel = k.multiply(k.divide(index, PANEL_COLUMNS), at(sizes, 'bPairs'));
      const column = k.remainder(index, PANEL_COLUMNS);
      return k.multiply(k.add(k.multiply(panel, PANEL_COLUMNS), column), 2);
    },
    step: (k, _sizes, index) =>
      k.add(k.multiply(k.divide(index, 2), 2 * PANEL_COLUMNS), k.remainder(index, 2)),
    load: (k, from, _sizes, line, step) => readBf16(k, from, elements, k.add(line, step)),
  };
}

function readBf16(
  k: KernelBuilder,
  from: MemoryOf,
  elements: Elements,
  index: Word,
): Value<'f32'> {
  const bits = readBits(k, from as MemoryOf<'u32'>, elements, index); // of the side's type
  return flushed(k, k.bits('f32', k.shiftLeft(bits, 16)));
}

function matrixPlaces(
  name: 'a' | 'b',
  isByRow: boolean,
): Pick<Side<Word, Word>, 'line' | 'step'> {
  const down = (k: KernelBuilder, sizes: Sizes, index: Word): Word =>
    k.multiply(index, at(sizes, `${name}Wide`));
  return {
    line: (k, sizes, index, sample) => {
      const first = k.add(at(sizes, `${name}First`), sample);
      return k.add(first, isByRow ? down(k, sizes, index) : index);
    },
    step: (k, sizes, index) => isByRow ? index : down(k, sizes, index),
  };
}
