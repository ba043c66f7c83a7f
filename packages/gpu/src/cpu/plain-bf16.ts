import { elementCount, packedShape, PANEL_COLUMNS } from '../shape.js';
import type { PlainKernels } from './plain-kernels.js';
import type { Epilogue, ProductSize } from './plain-product.js';
import { matrixOf, NO_EPILOGUE } from './plain-product.js';

/**
 * The product of bf16 factors without native code, with the bits of every other backend. Blocks of
 * them are widened, the later of two k first. Shapes were validated; `as number` stands where an
 * index is in range.
 *
 * PLAIN-BF16-1: two bf16 numbers have 16 bits of product. While all products are finite in f32 and
 *   multiples of 2^-126, they are exact there, and no sum is too small to count: the chain is that
 *   of f32. Other chains are made in f64, where the sum of a product and an f32 lies too far from a
 *   tie of f32 for rounding twice to show.
 */

const f = Math.fround;
const LEAST_NORMAL = 2 ** -126;
/** Of a block along m, n and k. */
const SIDE = 256;
const [SIGN, FRACTION_BITS, EXPONENT_BIAS, EXPONENT_MAX] = [0x8000, 7, 127, 255];
/** Of the biased exponents of two factors, for PLAIN-BF16-1. */
const EXPONENT_SUM_MIN = 2 * (EXPONENT_BIAS + FRACTION_BITS) - 126;
const EXPONENT_SUM_MAX = 2 * EXPONENT_BIAS + 126;

/** Number k of row i of op(a), or of column i of op(b), lies at `line(i) + step(k)`. */
export interface FactorLayout {
  line(i: number): number;
  step(k: number): number;
}

/** @param isAlongK whether the rows in memory, `stride` apart, are those that chains go along. */
export function stridedLayout(stride: number, isAlongK: boolean): FactorLayout {
  const [line, step] = isAlongK ? [stride, 1] : [1, stride];
  return { line: (i) => i * line, step: (k) => k * step };
}

/** Of what `pack` makes of so many rows. */
export function packedLayout(depth: number): FactorLayout {
  const panel = elementCount(packedShape(depth, 1));
  return {
    line: (i) => Math.floor(i / PANEL_COLUMNS) * panel + 2 * (i % PANEL_COLUMNS),
    step: (k) => (k & ~1) * PANEL_COLUMNS + (k & 1),
  };
}

/** out = op(b)(k,n) in panels; b is (k,n), or (n,k) where `transposed`. */
export function pack(
  b: Uint16Array,
  out: Uint16Array,
  { k, n }: { readonly k: number; readonly n: number },
  transposed: boolean,
): void {
  const [from, to] = [stridedLayout(transposed ? k : n, transposed), packedLayout(k)];
  out.fill(0, 0, elementCount(packedShape(k, n)));
  for (let row = 0; row < k; row += 1) {
    const [source, target] = [from.step(row), to.step(row)];
    for (let j = 0; j < n; j += 1) out[target + to.line(j)] = b[source + from.line(j)] as number;
  }
}

/** For out(m,n) = epilogue(op(a) · op(b)), row-major. @throws as `PlainKernels` */
export function bf16Product(
  kernels: PlainKernels,
  size: ProductSize,
  [ofA, ofB]: readonly [FactorLayout, FactorLayout],
): (a: Uint16Array, b: Uint16Array, out: Float32Array, epilogue: Epilogue) => void {
  const depth = size.k + (size.k % 2);
  const blockAt = (i: number, j: number, k: number): ProductSize => ({
    m: Math.min(SIDE, size.m - i), n: Math.min(SIDE, size.n - j), k: Math.min(SIDE, depth - k),
  });
  const most = blockAt(0, 0, 0);
  const product = kernels.product(most);
  const memory = kernels.memory([most.k * most.m, most.k * most.n, most.m * most.n], most);
  const sumsAt = (a: Uint16Array, b: Uint16Array, i: number, j: number): Float32Array => {
    const [left, right, sums] = memory() as [Float32Array, Float32Array, Float32Array];
    let isExact = true;
    sums.fill(0);
    for (let k = 0; k < depth; k += SIDE) {
      const block = blockAt(i, j, k);
      const steps = { from: k, to: Math.min(k + SIDE, size.k) };
      const x = widen(a, ofA, { from: i, to: i + block.m }, steps, left);
      const y = widen(b, ofB, { from: j, to: j + block.n }, steps, right);
      isExact &&= x.least + y.least >= EXPONENT_SUM_MIN && x.most + y.most <= EXPONENT_SUM_MAX;
      const [p, q] = [matrixOf(left, 0, block.m, true), matrixOf(right, 0, block.n, false)];
      if (isExact) product(p, q, sums, 0, block, NO_EPILOGUE, true);
      else extendChains(left, right, sums, block);
    }
    return sums;
  };
  return (a, b, out, { bias, relu }) => {
    for (let i = 0; i < size.m; i += SIDE) {
      for (let j = 0; j < size.n; j += SIDE) {
        const [block, epilogue] = [blockAt(i, j, 0), { bias: bias?.subarray(j), relu }];
        finish(sumsAt(a, b, i, j), block, out.subarray(i * size.n + j), size.n, epilogue);
      }
    }
  };
}

type Range = Readonly<Record<'from' | 'to', number>>;

const offsets = new Int32Array(SIDE);

/**
 * wide(steps, lines); an odd last step has a partner of zeros.
 * @returns the bounds of the biased exponents of what does not count as 0.
 */
function widen(
  bits: Uint16Array,
  layout: FactorLayout,
  lines: Range,
  steps: Range,
  wide: Float32Array,
): Readonly<Record<'least' | 'most', number>> {
  const words = new Int32Array(wide.buffer, wide.byteOffset, wide.length);
  const [count, depth] = [lines.to - lines.from, steps.to - steps.from];
  for (let i = 0; i < count; i += 1) offsets[i] = layout.line(lines.from + i);
  if (depth % 2 === 1) words.fill(0, (depth - 1) * count, depth * count);
  let least = EXPONENT_MAX;
  let most = 0;
  for (let k = 0; k < depth; k += 1) {
    const source = layout.step(steps.from + k);
    const target = (k ^ 1) * count;
    for (let i = 0; i < count; i += 1) {
      const x = bits[source + (offsets[i] as number)] as number;
      const exponent = (x >> FRACTION_BITS) & EXPONENT_MAX;
      // All bits or none: after a relu no processor foresees a branch on zeros.
      const counts = -exponent >> 31;
      words[target + i] = (x & (SIGN | counts)) << 16;
      if (((exponent - least) & counts) < 0) least = exponent;
      if (exponent > most) most = exponent;
    }
  }
  return { least, most };
}

/** Numbers too small to be normal in f32 count as 0, with their sign. */
function flushed(x: number): number {
  return Math.abs(x) < LEAST_NORMAL ? x * 0 : x;
}

/** sums(m,n) go on with a(k,m)ᵀ · b(k,n). */
function extendChains(a: Float32Array, b: Float32Array, sums: Float32Array, of: ProductSize): void {
  const { m, n, k } = of;
  for (let i = 0; i < m; i += 1) {
    for (let step = 0; step < k; step += 1) {
      const x = a[step * m + i] as number;
      for (let j = 0, at = i * n; j < n; j += 1, at += 1) {
        sums[at] = flushed(f((sums[at] as number) + x * (b[step * n + j] as number)));
      }
    }
  }
}

/** Rows of `out`, `stride` apart, become epilogue(sums(m,n)). */
function finish(
  sums: Float32Array,
  { m, n }: ProductSize,
  out: Float32Array,
  stride: number,
  { bias, relu }: Epilogue,
): void {
  for (let i = 0; i < m; i += 1) {
    for (let j = 0; j < n; j += 1) {
      let sum = sums[i * n + j] as number;
      if (bias !== undefined) sum = flushed(f(sum + flushed(bias[j] as number)));
      out[i * stride + j] = relu && sum < 0 ? 0 : sum;
    }
  }
}
