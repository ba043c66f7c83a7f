import type { Kernel } from '../contract/kernel.js';
import type { KernelBuilder, MemoryOf, Value, Variable } from '../kernel/builder.js';
import { defineKernel } from '../kernel/define.js';
import { indicesAt } from './axes.js';
import type { ChainStep, ChainTile } from './product-chains.js';
import { eachStep } from './product-chains.js';
import type { ProductStep } from './product-step.js';
import { flushed, productBuffers, runTiled, upTo, within } from './product-step.js';
import type { Sizes } from './sizes.js';
import { at, ofU32 } from './sizes.js';
import type { Lowering } from './step.js';
import { inGroups } from './step.js';

/**
 * Products of any columns: a work-item has a tile of the output in variables, each element of it
 * one chain in ascending k (NUMERICS-N1).
 */

type Word = Value<'u32'>;
type Real = Value<'f32'>;

/** How a workgroup divides its part of the output. */
interface Tile {
  /** Work-items along columns and rows. */
  readonly across: number;
  readonly down: number;
  /** Of a work-item; its columns lie `across` apart, so that neighbours read neighbours. */
  readonly columns: number;
  readonly rows: number;
}

const SHARED: Tile = Object.freeze({ across: 16, down: 4, columns: 4, rows: 4 });
/** For so few columns that most of such a tile would lie beyond them. */
const NARROW: readonly Tile[] =
  Object.freeze([1, 2].map((columns) => ({ ...SHARED, columns })));
/** Where work-items are no lanes of one processor: for the few columns that vectors have left. */
const ALONE: Tile = Object.freeze({ across: 1, down: 1, columns: 4, rows: 4 });

/** The columns from `firstColumn` on. */
export function runTiles(to: Lowering, product: ProductStep, firstColumn: number): void {
  const left = product.n - firstColumn;
  const tile = to.schedule.vectorWidth > 1
    ? ALONE
    : NARROW.find(({ across, columns }) => left <= across * columns) ?? SHARED;
  const tilesDown = Math.ceil(product.m / (tile.down * tile.rows));
  const tilesAcross = Math.ceil(left / (tile.across * tile.columns));
  runTiled(to, product, tile, { tilesDown, tilesAcross, firstColumn }, tileKernel);
}

function tileKernel(
  product: ProductStep,
  numbers: Readonly<Record<string, number>>,
  { across, down, columns: columnCount, rows: rowCount }: Tile,
): Kernel {
  const { name, a, b, batch, isResumed } = product;
  const buffers = productBuffers(product);
  const options = { name, workgroup: [across, down], buffers, uniforms: ofU32(numbers) } as const;
  return defineKernel(options, (k, { buffers: of, uniforms: sizes }) =>
    inGroups(k, at(sizes, 'tiles'), (group) => {
      const tileDown = k.divide(group, at(sizes, 'tilesAcross'));
      const sample = k.divide(tileDown, at(sizes, 'tilesDown'));
      const samples = indicesAt(k, batch, sizes, sample);
      const [aSample, bSample, outSample] = samples as [Word, Word, Word]; // of the three
      const top = k.add(
        k.multiply(k.remainder(tileDown, at(sizes, 'tilesDown')), down * rowCount),
        k.multiply(k.item(1), rowCount),
      );
      const tile = k.multiply(k.remainder(group, at(sizes, 'tilesAcross')), across * columnCount);
      const left = k.add(k.add(at(sizes, 'firstColumn'), tile), k.item(0));
      const rows = upTo(rowCount).map((r) => k.add(top, r));
      const columns = upTo(columnCount).map((c) => k.add(left, c * across));
      // What lies beyond the output computes as the last of it does, and is not stored.
      const inRows = rows.map((row) => within(k, row, at(sizes, 'm')));
      const inColumns = columns.map((column) => within(k, column, at(sizes, 'n')));
      const out = of['out'] as MemoryOf<'f32'>; // named above
      const first = k.add(at(sizes, 'outFirst'), outSample);
      const outLines = inRows.map((row) => k.add(first, k.multiply(row, at(sizes, 'outWide'))));
      const zero = k.constant('f32', 0);
      const sums = rows.map(() => columns.map(() => k.variable(zero)));
      const eachInside = (body: (sum: Variable<'f32'>, line: Word, column: Word) => void): void => {
        const isWithin = columns.map((column) => k.less(column, at(sizes, 'n')));
        rows.forEach((row, r) => k.when(k.less(row, at(sizes, 'm')), () => {
          columns.forEach((column, c) => k.when(isWithin[c] as Value<'bool'>, () => // as many
            body(sums[r]?.[c] as Variable<'f32'>, outLines[r] ?? first, column))); // as many
        }));
      };
      // What lies beyond must not read the last of the output, which another work-item writes.
      if (isResumed === true) {
        eachInside((sum, line, column) => k.set(sum, k.load(out, k.add(line, column))));
      }
      writeChains(k, product, {
        memories: [of['a'], of['b']] as [MemoryOf, MemoryOf], // as above
        sizes, rows: inRows, left, sums, zero,
        lines: inRows.map((row) => a.line(k, sizes, row, aSample)),
        bLines: inColumns.map((column) => b.line(k, sizes, column, bSample)),
      });
      eachInside((sum, line, column) => {
        const result = finished(k, product, k.get(sum), of['bias'] as MemoryOf<'f32'>, column);
        k.store(out, k.add(line, column), result);
      });
    }));
}

interface Chains extends ChainTile<'f32'> {
  readonly memories: readonly [MemoryOf, MemoryOf];
  readonly sizes: Sizes;
  /** What `b` has made of the columns. */
  readonly bLines: readonly unknown[];
}

type Join = (x: Real, y: Real, sum: Real) => Real;

function writeChains(k: KernelBuilder, of: ProductStep, chains: Chains): void {
  const { a, b, isBf16 } = of;
  const { memories: [ofA, ofB], sizes, rows, lines: aLines, bLines, sums } = chains;
  const extend = ({ lines, counts, ...step }: ChainStep, join: Join): void => {
    const [aStep, bStep] = [a.step(k, sizes, step.a), b.step(k, sizes, step.b)];
    const xs = lines.map((line) => a.load(k, ofA, sizes, line, aStep));
    const ys = bLines.map((line) => b.load(k, ofB, sizes, line, bStep));
    sums.forEach((ofRow, r) => {
      const set = (): void => ofRow.forEach((sum, c) =>
        k.set(sum, join(xs[r] as Real, ys[c] as Real, k.get(sum)))); // as many
      if (counts === undefined) set();
      else k.when(counts(rows[r] ?? step.a), set); // as many
    });
  };
  const depth = at(sizes, 'k');
  if (!isBf16) {
    eachStep(k, of, sizes, chains, (step) => extend(step, (x, y, sum) => k.fma(x, y, sum)));
    return;
  }
  k.loop({ to: depth, step: 2 }, (step) => {
    const later = k.add(step, 1);
    const hasLater = k.less(later, depth);
    const second = k.select(hasLater, later, step);
    extend({ a: second, b: second, lines: aLines }, (x, y, sum) => {
      const product = k.select<'f32'>(hasLater, x, 0);
      return flushed(k, k.fma(product, k.select<'f32'>(hasLater, y, 0), sum));
    });
    extend({ a: step, b: step, lines: aLines }, (x, y, sum) => flushed(k, k.fma(x, y, sum)));
  });
}

function finished(
  k: KernelBuilder,
  { bias, activation, isBf16 }: ProductStep,
  sum: Real,
  biases: MemoryOf<'f32'>,
  column: Word,
): Real {
  let result = sum;
  if (bias !== undefined) {
    const x = k.load(biases, column);
    result = isBf16 ? flushed(k, k.add(sum, flushed(k, x))) : k.add(sum, x);
  }
  return activation === 'relu' ? k.select<'f32'>(k.less(result, 0), 0, result) : result;
}
