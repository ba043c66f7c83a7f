import type { MainLoop } from './product-kernel.js';
import { HOPPER_PTX } from './ptx.js';

const tile = { m: 128, n: 256, k: 64 };
/** 192 KiB, of the 227 that a block may have. */
const STAGES = 4;
const CONSUMER_WARPS = 8;
/** Bytes after which the 128-byte swizzle repeats, and to which a stage is aligned: eight rows. */
const ATOM_BYTES = 1_024;
const BARRIER_BYTES = 8;

/**
 * Products for sm_90a, with specialised warps: one thread fills a ring of stages by bulk tensor
 * copies (TMA), and two warpgroups with 64 × 256 sums each consume them by `wgmma`. Two mbarriers
 * say of each stage that it is full, and that it is empty.
 */
export const WGMMA_LOOP: MainLoop = Object.freeze({
  name: 'wgmmaProduct',
  tile,
  threads: 32 * (CONSUMER_WARPS + 1),
  sharedBytes: ATOM_BYTES + STAGES * (2 * (tile.m + tile.n) * tile.k + 2 * BARRIER_BYTES),
  tensorMaps: 2,
  declarations: `${HOPPER_PTX}
constexpr u32 kStages = ${STAGES}, kConsumerWarps = ${CONSUMER_WARPS};
constexpr u32 kAtomBytes = ${ATOM_BYTES}, kBarrierBytes = ${BARRIER_BYTES};
constexpr u32 kBox = 64, kBoxBytes = 2 * kBox * kBox;
constexpr u32 kABytes = 2 * kM * kK, kStageBytes = kABytes + 2 * kN * kK;

template <bool kIsKMajor, u32 kLines>
DEVICE void copyBoxes(u32 to, const TensorMap& map, u32 line, u32 k, u32 barrier) {
  #pragma unroll
  for (u32 box = 0; box < kLines / kBox; box++, line += kBox) {
    copyBox(to + box * kBoxBytes, map, kIsKMajor ? k : line, kIsKMajor ? line : k, barrier);
  }
}

// Of 16 of k in boxes that follow each other (PTX ISA, "Matrix Descriptor Format").
template <bool kIsKMajor>
DEVICE u64 descriptorOf(u32 boxes, u32 k) {
  const u64 start = (boxes + 2 * k * (kIsKMajor ? 1 : kBox)) & 0x3ffff;
  const u64 leading = kIsKMajor ? 16 : kBoxBytes, stride = kAtomBytes, swizzle128 = 1;
  return start / 16 | leading / 16 << 16 | stride / 16 << 32 | swizzle128 << 62;
}
`,
  body: `
  const u32 ring = (sharedMemory() + kAtomBytes - 1) / kAtomBytes * kAtomBytes;
  const u32 barriers = ring + kStages * kStageBytes;
  const auto stage = [&](u32 step) { return ring + step % kStages * kStageBytes; };
  const auto full = [&](u32 step) { return barriers + step % kStages * 2 * kBarrierBytes; };
  const auto empty = [&](u32 step) { return full(step) + kBarrierBytes; };
  const u32 steps = (depth + kK - 1) / kK, warp = threadIdx.x / 32, lane = threadIdx.x % 32;
  if (threadIdx.x == 0) {
    for (u32 step = 0; step < kStages; step++) {
      initBarrier(full(step), 1);
      initBarrier(empty(step), kConsumerWarps);
    }
    fenceAsyncProxy();
  }
  __syncthreads();

  if (warp == kConsumerWarps) {
    if (lane != 0) return;
    for (u32 step = 0; step < steps; step++) {
      if (step >= kStages) waitForPhase(empty(step), (step / kStages - 1) % 2);
      arriveAndExpect(full(step), kStageBytes);
      copyBoxes<kIsAKMajor, kM>(stage(step), aMap, top, from + step * kK, full(step));
      copyBoxes<kIsBKMajor, kN>(stage(step) + kABytes, bMap, left, from + step * kK, full(step));
    }
    return;
  }

  float sums[1][kN / 8][4] = {};
  for (u32 step = 0; step < steps; step++) {
    waitForPhase(full(step), step / kStages % 2);
    __syncwarp();  // Lanes may leave the wait apart, and what follows is .aligned.
    fenceWgmma(sums[0]);
    #pragma unroll
    for (u32 k = 0; k < kK; k += 16) {
      wgmma<kIsAKMajor, kIsBKMajor>(
          sums[0], descriptorOf<kIsAKMajor>(stage(step) + warp / 4 * kBoxBytes, k),
          descriptorOf<kIsBKMajor>(stage(step) + kABytes, k));
    }
    commitWgmma();
    waitForWgmma<1>(sums[0]);  // This step runs on; the one before has read its stage.
    if (step > 0 && lane == 0) arrive(empty(step - 1));
  }
  __syncwarp();
  waitForWgmma<0>(sums[0]);
  store(result, sums, top + 16 * warp, left);
`,
});
