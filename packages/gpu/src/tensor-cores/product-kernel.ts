import type { Kernel } from '../contract/kernel.js';
import type { Groups } from '../lowering/step.js';
import type { SourceKernel } from './source-kernel.js';
import { sourceKernel } from './source-kernel.js';

/**
 * What products on `mma` and on `wgmma` share: parameters, the order of tiles, and the epilogue.
 * Layer z of the grid sums `depth` of k, from `from` + z · `depth` on, into matrix `shard` + z of
 * `out`. One thread has an element's whole sum, so its bits depend on no other row of the batch.
 */

/**
 * A main loop. Its body finds `top` and `left` of its tile of the result, `from`, `depth` and
 * `result`. It reads whole steps of k, with zeros beyond the matrices.
 */
export interface MainLoop extends Omit<SourceKernel, 'buffers' | 'uniforms'> {
  readonly tile: { readonly m: number; readonly n: number; readonly k: number };
}

export interface Transposes {
  readonly transposeA: boolean;
  readonly transposeB: boolean;
}

/** Blocks go down so many tiles and then across: those that run together share factors in L2. */
const BAND = 8;

const EPILOGUE = `
struct Result {
  float* first;
  u32 rows, columns;
  const float* bias;
  bool hasBias, hasRelu;
};

// Adding -0 changes no number.
DEVICE float biasOf(const Result& result, u32 column) {
  return result.hasBias && column < result.columns ? result.bias[column] : -0.0f;
}
DEVICE float activate(const Result& result, float x) { return result.hasRelu && x < 0 ? 0 : x; }

// A warp stores its sums, which are fragments of 16 rows and 8 columns.
template <u32 kDown, u32 kAcross>
DEVICE void store(const Result& result, const float (&sums)[kDown][kAcross][4], u32 top, u32 left) {
  const bool arePairsAligned = result.columns % 2 == 0 && (u64)result.first % 8 == 0;
  #pragma unroll
  for (u32 j = 0; j < kAcross; j++) {
    const u32 column = left + threadIdx.x % 4 * 2 + 8 * j;
    if (column >= result.columns) return;
    const float bias[2] = {biasOf(result, column), biasOf(result, column + 1)};
    #pragma unroll
    for (u32 i = 0; i < 2 * kDown; i++) {
      const u32 row = top + threadIdx.x % 32 / 4 + 8 * i;
      if (row >= result.rows) continue;
      float* const to = result.first + (u64)row * result.columns + column;
      const float x = activate(result, sums[i / 2][j][i % 2 * 2] + bias[0]);
      const float y = activate(result, sums[i / 2][j][i % 2 * 2 + 1] + bias[1]);
      if (arePairsAligned) {
        storePair(to, x, y);
      } else {
        to[0] = x;
        if (column + 1 < result.columns) to[1] = y;
      }
    }
  }
}
`;

export function productKernel(loop: MainLoop, { transposeA, transposeB }: Transposes): Kernel {
  return sourceKernel({
    ...loop,
    name: `${loop.name}${transposeA ? 'T' : 'N'}${transposeB ? 'T' : 'N'}`,
    buffers: { a: 'const bf16', b: 'const bf16', bias: 'const float', out: 'float' },
    uniforms: {
      aRows: 'u32', aColumns: 'u32', bRows: 'u32', bColumns: 'u32',
      from: 'u32', depth: 'u32', shard: 'u32', hasBias: 'u32', hasRelu: 'u32',
    },
    declarations: `
constexpr bool kIsAKMajor = ${!transposeA}, kIsBKMajor = ${transposeB};
constexpr u32 kM = ${loop.tile.m}, kN = ${loop.tile.n}, kK = ${loop.tile.k};
${EPILOGUE}${loop.declarations}`,
    body: `
  const u32 m = kIsAKMajor ? aRows : aColumns, n = kIsBKMajor ? bRows : bColumns;
  const u32 top = (blockIdx.y * ${BAND} + blockIdx.x % ${BAND}) * kM;
  const u32 left = blockIdx.x / ${BAND} * kN;
  if (top >= m) return;
  from += blockIdx.z * depth;
  out += (u64)(shard + blockIdx.z) * m * n;
  const Result result = {out, m, n, bias, hasBias != 0, hasRelu != 0};
${loop.body}`,
  });
}

/** The grid for `layers` results (m,n). */
export function productGroups({ tile }: MainLoop, m: number, n: number, layers: number): Groups {
  return [BAND * Math.ceil(n / tile.n), Math.ceil(m / tile.m / BAND), layers];
}
