import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, test, vi } from 'vitest';
import { counterRandom } from '../counter-random.js';
import { createTape } from '../tape.js';
import { runOnce } from '../testing/index.js';
import { cpu } from './cpu.js';
import { bf16Product, stridedLayout } from './plain-bf16.js';
import { toBf16 } from './plain-cast.js';
import type { Product } from './plain-kernels.js';
import { plainKernels } from './plain-kernels.js';
import { NO_EPILOGUE } from './plain-product.js';

const arena = createHostArena({ id: 46, sizeBytes: 2 ** 24 });

const counted = (x: number): number => (Math.abs(x) < 2 ** -126 ? x * 0 : x);

/** As the contract has it. */
function chain(xs: readonly number[], ys: readonly number[]): number {
  let sum = 0;
  for (let k = 0; k < xs.length + (xs.length % 2); k += 1) {
    sum = counted(Math.fround(sum + counted(xs[k ^ 1] ?? 0) * counted(ys[k ^ 1] ?? 0)));
  }
  return sum;
}

const drawnRows = (rows: number, length: number): number[][] =>
  Array.from({ length: rows }, (_row, row) => Array.from({ length }, (_, k) =>
    ((counterRandom(rows, row, k) % 511) - 255) * 2 ** -((row + k) % 13)));

const SMALL = 2 ** -56;
const BLOCK_OF_ZEROS = Array<number>(255).fill(0);

describe.for([false, 'always'] as const)('PLAIN-BF16-1, with wasm %s', (wasm) => {
  function productOf(a: number[][], b: number[][], bias?: number[], isPacked = false): number[] {
    const tape = createTape();
    const factor = (rows: number[][]) => tape.input([rows.length, rows[0]?.length ?? 0], 'bf16');
    const [x, y, added] = [factor(a), factor(b), { bias: bias && tape.input([b.length]) }];
    const { id } = tape.output(isPacked
      ? tape.matmul(x, tape.pack(y, { transposeB: true }), { ...added, packedColumns: b.length })
      : tape.matmul(x, y, { ...added, transposeB: true }));
    const backend = cpu({ wasm })({ arenas: [arena], allocator: createAllocator({ arena }) });
    const inputs = new Map([a.flat(), b.flat(), ...(bias ? [bias] : [])].entries());
    return [...runOnce(backend, tape.program(), inputs).get(id) ?? []];
  }

  test.for([[259, 258, 3], [3, 261, 515]] as const)('blocks of (%i, %i, %i)', ([m, n, k]) => {
    const [a, b, bias] = [drawnRows(m, k), drawnRows(n, k), drawnRows(1, n).flat()];
    const expected = a.flatMap((xs) =>
      b.map((ys, j) => Math.fround(chain(xs, ys) + (bias[j] ?? NaN))));
    for (const isPacked of [false, true]) expect(productOf(a, b, bias, isPacked)).toEqual(expected);
  });

  test.for<[string, number[], number[]]>([
    ['a difference of 2^-127',
      [129 / 128 * SMALL, -130 / 128 * SMALL], [129 / 256 * SMALL, SMALL / 2]],
    ['a product beyond f32', [1.5 * 2 ** 64, -(2 ** 64)], [1.5 * 2 ** 63, 2 ** 63]],
    ['a factor that counts as 0', [2 ** -127], [2 ** 100]],
    ['a small rest of an earlier block',
      [2 ** -71, SMALL, ...BLOCK_OF_ZEROS, -SMALL], [SMALL, SMALL, ...BLOCK_OF_ZEROS, SMALL]],
    ['−0 among the factors', [-0, -(2 ** -80)], [1, 2 ** -80]],
    ['−0 and the partner of the last', [-(2 ** -80), 0, -1], [2 ** -80, 0, 0]],
  ])('%s', ([, xs, ys]) => {
    expect(productOf([xs], [ys])).toEqual([chain(xs, ys)]);
  });
});

test('usual numbers, zeros among them, are multiplied by the kernel of f32', () => {
  const size = { m: 1, n: 1, k: 3 };
  const product = vi.fn<Product>(plainKernels.product(size));
  const [row, out] = [stridedLayout(3, true), new Float32Array(1)];
  const bits = Uint16Array.from([0, SMALL, -3], toBf16);
  const run = bf16Product({ ...plainKernels, product: () => product }, size, [row, row]);
  run(bits, bits, out, NO_EPILOGUE);
  expect([out[0], product.mock.calls.length]).toEqual([9, 1]);
});
