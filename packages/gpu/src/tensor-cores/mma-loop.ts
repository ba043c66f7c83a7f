import type { MainLoop } from './product-kernel.js';
import { TILE, TILE_THREADS } from './tile.js';

const tile = { m: 128, n: 128, k: 32 };
/** 64 KiB: every device from sm_80 on has room for one block, and an A100 for two. */
const STAGES = 4;

/**
 * Products for sm_80 and later. Each of four warps has 64 × 64 sums in registers; `cp.async` fills
 * the other stages of a ring while `mma` works on one.
 */
export const MMA_LOOP: MainLoop = Object.freeze({
  name: 'mmaProduct',
  tile,
  threads: TILE_THREADS,
  sharedBytes: STAGES * 2 * (tile.m + tile.n) * tile.k,
  tensorMaps: 0,
  declarations: `${TILE}
typedef Tile<kIsAKMajor ? kM : kK, kIsAKMajor ? kK : kM> ATile;
typedef Tile<kIsBKMajor ? kN : kK, kIsBKMajor ? kK : kN> BTile;
constexpr u32 kStages = ${STAGES}, kStageBytes = ATile::kBytes + BTile::kBytes;

DEVICE void multiply(float (&sums)[4][8][4], u32 stage, u32 row, u32 column) {
  #pragma unroll
  for (u32 k = 0; k < kK; k += 16) {
    u32 a[4][4], b[4][4];
    #pragma unroll
    for (u32 i = 0; i < 4; i++) {
      ATile::load<kLeft, kIsAKMajor>(a[i], stage, row + 16 * i, k);
      BTile::load<kRight, kIsBKMajor>(b[i], stage + ATile::kBytes, column + 16 * i, k);
    }
    #pragma unroll
    for (u32 i = 0; i < 4; i++) {
      #pragma unroll
      for (u32 j = 0; j < 4; j++) {
        mma(sums[i][2 * j], a[i], b[j][0], b[j][1]);
        mma(sums[i][2 * j + 1], a[i], b[j][2], b[j][3]);
      }
    }
  }
}
`,
  body: `
  const u32 ring = sharedMemory(), steps = (depth + kK - 1) / kK;
  const Matrix aMatrix = {a, aRows, aColumns, aColumns}, bMatrix = {b, bRows, bColumns, bColumns};
  const auto fetch = [&](u32 step) {
    const u32 stage = ring + step % kStages * kStageBytes, k = from + step * kK;
    if (step < steps) {
      ATile::copy(stage, aMatrix, kIsAKMajor ? top : k, kIsAKMajor ? k : top);
      BTile::copy(stage + ATile::kBytes, bMatrix, kIsBKMajor ? left : k, kIsBKMajor ? k : left);
    }
    commitCopies();  // Also of none: waits count groups.
  };
  for (u32 step = 0; step < kStages - 1; step++) fetch(step);

  const u32 row = threadIdx.x / 64 * 64, column = threadIdx.x / 32 % 2 * 64;
  float sums[4][8][4] = {};
  for (u32 step = 0; step < steps; step++) {
    waitForCopies<kStages - 2>();
    __syncthreads();  // This stage has landed, and all have left the one before.
    fetch(step + kStages - 1);
    multiply(sums, ring + step % kStages * kStageBytes, row, column);
  }
  store(result, sums, top + row, left + column);
`,
});
