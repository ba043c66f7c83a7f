import assert from 'node:assert/strict';
import { createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { matrixOf, product } from '../cpu/plain-product.js';
import { counterUniform } from '../counter-random.js';
import { LinkedModule } from './linked-module.js';
import { productFunctions, SCRATCH_BYTES } from './product-functions.js';

/** WASM-PRODUCT-1 and -2 at the edges of tiles (4 × 8), blocks of rows (128) and of k (512). */

const { memory } = createHostArena({ id: 25, sizeBytes: 2 ** 24 });
const multiply = new LinkedModule(productFunctions).functionOn(memory);
const floats = new Float32Array(memory.buffer);
const GUARD = 64;
const SCRATCH = 64 * 4;

const sizes = [1, 3, 4, 5, 8, 9, 127, 128, 130];
const depths = [1, 2, 511, 512, 513, 1_030];
const cases = sizes.flatMap((m, i) =>
  depths.map((k, j) => [m, sizes[(i + 2 * j) % sizes.length] ?? 1, k] as const));

test.each(cases)('(%i × %i) of k = %i has the bits of TypeScript', (m, n, k) => {
  for (const [transposeA, transposeB] of [[false, false], [false, true], [true, false]] as const) {
    floats.fill(Number.NaN, 0, 2 ** 19);
    const first = (SCRATCH + SCRATCH_BYTES) / 4 + GUARD;
    const a = floats.subarray(first, first + m * k);
    const b = floats.subarray(first + m * k + GUARD, first + m * k + GUARD + k * n);
    const at = first + m * k + k * n + 2 * GUARD;
    const out = floats.subarray(at, at + m * n);
    for (let i = 0; i < a.length; i += 1) a[i] = counterUniform(m, i) - 0.5;
    for (let i = 0; i < b.length; i += 1) b[i] = counterUniform(n + 1_000, i) - 0.5;
    const left = matrixOf(a, 0, transposeA ? m : k, transposeA);
    const right = matrixOf(b, 0, transposeB ? k : n, transposeB);
    const wanted = new Float32Array(m * n);
    product(left, right, wanted, 0, { m, n, k });
    multiply(
      a.byteOffset, 4 * left.row, 4 * left.column, b.byteOffset, 4 * right.row, 4 * right.column,
      out.byteOffset, m, n, k, SCRATCH,
    );
    assert.deepEqual(out, wanted); // `toEqual` takes longer than both products
    for (const guard of [0, first - GUARD, at + m * n]) {
      expect(floats.subarray(guard, guard + GUARD).every(Number.isNaN)).toBe(true);
    }
  }
});

test('infinity and NaN go their IEEE way, through the zeros of a padded tile too', () => {
  const [a, b, out] = [100_000, 200_000, 300_000];
  floats.set([Infinity, 1, 2, Number.NaN, 1, -0], a);
  floats.set([1, 0, 2, 1], b);
  multiply(4 * a, 8, 4, 4 * b, 8, 4, 4 * out, 3, 2, 2, SCRATCH);
  expect([...floats.subarray(out, out + 6)]).toEqual([
    Infinity, Number.NaN, Number.NaN, Number.NaN, 1, 0,
  ]);
});
