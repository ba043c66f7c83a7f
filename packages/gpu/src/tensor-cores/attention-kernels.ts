import type { AttentionOp } from '../contract.js';
import type { Kernel } from '../contract/kernel.js';
import type { SourceKernel } from './source-kernel.js';
import { sourceKernel } from './source-kernel.js';
import { TILE, TILE_THREADS } from './tile.js';

/**
 * Flash attention (Dao 2023, "FlashAttention-2") on `mma`. The grid is (tiles, heads, samples). A
 * block keeps one tile of positions, 16 for each warp, and streams the tiles that it meets through
 * two stages; scores never leave registers. The gradient is two kernels, one that keeps queries
 * and one that keeps keys: scores are computed twice, and no sum needs an atomic.
 */

/** Positions of a tile. */
export const SPAN = 64;

const DECLARATIONS = `${TILE}
typedef Tile<kSpan, kHead> Span;
// A warp's 16 rows in blocks of 8 columns. A thread has two columns of two rows of each block.
typedef float Scores[kSpan / 8][4];
typedef float Sums[kHead / 8][4];
constexpr float kLog2E = 1.44269504f, kLn2 = 0.693147181f;
#define MINUS_INFINITY __uint_as_float(0xff800000)

DEVICE u32 rowOf(u32 half) { return threadIdx.x / 32 * 16 + threadIdx.x % 32 / 4 + 8 * half; }
DEVICE u32 columnOf(u32 block, u32 odd) { return 8 * block + threadIdx.x % 4 * 2 + odd; }

// Calls visit(number, half, column) with each that the thread has.
template <u32 kBlocks, typename Visit>
DEVICE void each(float (&numbers)[kBlocks][4], Visit visit) {
  #pragma unroll
  for (u32 i = 0; i < 4 * kBlocks; i++) {
    visit(numbers[i / 4][i % 4], i / 2 % 2, columnOf(i / 4, i % 2));
  }
}

// Over the four threads that share a row.
DEVICE float rowSum(float x) {
  x += shuffleXor(x, 1);
  return x + shuffleXor(x, 2);
}
DEVICE float rowMax(float x) {
  x = fmaxf(x, shuffleXor(x, 1));
  return fmaxf(x, shuffleXor(x, 2));
}

// scores += the warp's rows of kept, times streamed transposed.
DEVICE void addDots(Scores& scores, u32 kept, u32 streamed) {
  #pragma unroll
  for (u32 k = 0; k < kHead; k += 16) {
    u32 a[4], b[4];
    Span::load<kLeft, true>(a, kept, threadIdx.x / 32 * 16, k);
    #pragma unroll
    for (u32 j = 0; j < kSpan / 8; j += 2) {
      Span::load<kRight, true>(b, streamed, 8 * j, k);
      mma(scores[j], a, b[0], b[1]);
      mma(scores[j + 1], a, b[2], b[3]);
    }
  }
}

// sums += weights, rounded to bf16, times streamed. Two blocks of sums lie as a left fragment does.
DEVICE void addWeighted(Sums& sums, const Scores& weights, u32 streamed) {
  #pragma unroll
  for (u32 k = 0; k < kSpan; k += 16) {
    const float (&x)[4] = weights[k / 8], (&y)[4] = weights[k / 8 + 1];
    const u32 a[4] = {
        packBf16(x[0], x[1]), packBf16(x[2], x[3]), packBf16(y[0], y[1]), packBf16(y[2], y[3])};
    #pragma unroll
    for (u32 j = 0; j < kHead / 8; j += 2) {
      u32 b[4];
      Span::load<kRight, false>(b, streamed, 8 * j, k);
      mma(sums[j], a, b[0], b[1]);
      mma(sums[j + 1], a, b[2], b[3]);
    }
  }
}

DEVICE void multiplyEach(Scores& x, const Scores& y) {
  #pragma unroll
  for (u32 i = 0; i < kSpan / 2; i++) x[i / 4][i % 4] *= y[i / 4][i % 4];
}

// Calls visit(position, tile of x, tile of y) from position from to end, while the next two tiles
// are on their way. Copies that were started before have landed by the first call.
template <typename Visit>
DEVICE void stream(u32 ring, const Matrix& x, const Matrix& y, u32 from, u32 end, Visit visit) {
  const auto stage = [&](u32 at) { return ring + at / kSpan % 2 * 2 * Span::kBytes; };
  const auto fetch = [&](u32 at) {
    Span::copy(stage(at), x, at, 0);
    Span::copy(stage(at) + Span::kBytes, y, at, 0);
    commitCopies();
  };
  fetch(from);
  for (u32 at = from; at < end; at += kSpan) {
    waitForCopies<0>();
    __syncthreads();  // This stage has landed, and all have left the other.
    if (at + kSpan < end) fetch(at + kSpan);
    visit(at, stage(at), stage(at) + Span::kBytes);
  }
}

DEVICE void store(float* to, u32 stride, const Sums& sums, u32 top, u32 length) {
  #pragma unroll
  for (u32 pair = 0; pair < kHead / 4; pair++) {
    const u32 block = pair / 2, half = pair % 2, row = top + rowOf(half);
    if (row >= length) continue;
    storePair(to + row * stride + columnOf(block, 0), sums[block][2 * half],
              sums[block][2 * half + 1]);
  }
}
`;

const PROLOGUE = `
  // Where this head of this sample begins in (B,T,3C), in (B,T,C) and in (B,heads,T).
  const u32 width = heads * kHead;
  const u32 inQkv = blockIdx.z * length * 3 * width + blockIdx.y * kHead;
  const u32 inOutput = blockIdx.z * length * width + blockIdx.y * kHead;
  const u32 inRows = (blockIdx.z * heads + blockIdx.y) * length;
  const Matrix queries = {qkv + inQkv, length, kHead, 3 * width};
  const Matrix keys = {queries.first + width, length, kHead, 3 * width};
  const Matrix values = {keys.first + width, length, kHead, 3 * width};
  const u32 ring = sharedMemory(), kept = ring + 4 * Span::kBytes;
  const float scale = factor * kLog2E;
  const auto sees = [&](u32 query, u32 key) { return key < length && (!causal || key <= query); };
`;

const KEEP_QUERIES = `
  // The last queries see most keys, so they start first.
  const u32 top = ((length - 1) / kSpan - blockIdx.x) * kSpan, end = causal ? top + 1 : length;
  Span::copy(kept, queries, top, 0);
`;

const FORWARD = `${KEEP_QUERIES}
  Sums sums = {};
  // The largest score begins finite, so that no infinity is taken from another.
  float largest[2] = {-3.4028234e38f, -3.4028234e38f}, total[2] = {};
  stream(ring, keys, values, 0, end, [&](u32 at, u32 keyTile, u32 valueTile) {
    Scores scores = {};
    addDots(scores, kept, keyTile);
    each(scores, [&](float& s, u32, u32) { s *= scale; });
    if (!sees(top, at + kSpan - 1)) {
      each(scores, [&](float& s, u32 half, u32 column) {
        if (!sees(top + rowOf(half), at + column)) s = MINUS_INFINITY;
      });
    }
    float next[2] = {largest[0], largest[1]}, decay[2];
    each(scores, [&](float& s, u32 half, u32) { next[half] = fmaxf(next[half], s); });
    #pragma unroll
    for (u32 half = 0; half < 2; half++) {
      next[half] = rowMax(next[half]);
      decay[half] = fastExp2(largest[half] - next[half]);
      largest[half] = next[half];
      total[half] *= decay[half];
    }
    each(sums, [&](float& sum, u32 half, u32) { sum *= decay[half]; });
    each(scores, [&](float& s, u32 half, u32) {
      s = fastExp2(s - largest[half]);
      total[half] += s;
    });
    addWeighted(sums, scores, valueTile);
  });
  float inverse[2];
  #pragma unroll
  for (u32 half = 0; half < 2; half++) {
    const float z = rowSum(total[half]);
    const u32 query = top + rowOf(half);
    inverse[half] = z == 0 ? 1 : 1 / z;
    if (query < length && threadIdx.x % 4 == 0) {
      logSum[inRows + query] = z == 0 ? 0 : (largest[half] + fastLog2(z)) * kLn2;
    }
  }
  each(sums, [&](float& sum, u32 half, u32) { sum *= inverse[half]; });
  store(out + inOutput, width, sums, top, length);
`;

const QUERY_GRADIENT = `${KEEP_QUERIES}
  const Matrix gradients = {gradient + inOutput, length, kHead, width};
  Span::copy(kept + Span::kBytes, gradients, top, 0);
  float shift[2] = {}, mean[2] = {};
  #pragma unroll
  for (u32 half = 0; half < 2; half++) {
    const u32 query = top + rowOf(half), first = inOutput + query * width;
    if (query < length) {
      shift[half] = -kLog2E * logSum[inRows + query];
      for (u32 at = first + threadIdx.x % 4; at < first + kHead; at += 4) {
        mean[half] = fmaf(__uint_as_float((u32)gradient[at] << 16), output[at], mean[half]);
      }
    }
    mean[half] = rowSum(mean[half]);
    if (query < length && threadIdx.x % 4 == 0) means[inRows + query] = mean[half];
  }
  Sums sums = {};
  stream(ring, keys, values, 0, end, [&](u32 at, u32 keyTile, u32 valueTile) {
    Scores shares = {}, slopes;
    addDots(shares, kept, keyTile);
    each(shares, [&](float& p, u32 half, u32) { p = fastExp2(fmaf(p, scale, shift[half])); });
    if (!sees(top, at + kSpan - 1)) {
      each(shares, [&](float& p, u32 half, u32 column) {
        if (!sees(top + rowOf(half), at + column)) p = 0;
      });
    }
    each(slopes, [&](float& t, u32 half, u32) { t = -mean[half]; });
    addDots(slopes, kept + Span::kBytes, valueTile);
    multiplyEach(slopes, shares);
    addWeighted(sums, slopes, keyTile);
  });
  each(sums, [&](float& sum, u32, u32) { sum *= factor; });
  store(out + inQkv, 3 * width, sums, top, length);
`;

const KEY_GRADIENT = `
  const u32 top = blockIdx.x * kSpan, from = causal ? top : 0;
  const Matrix gradients = {gradient + inOutput, length, kHead, width};
  Span::copy(kept, keys, top, 0);
  Span::copy(kept + Span::kBytes, values, top, 0);
  Sums keySums = {}, valueSums = {};
  // Rows are keys here, and columns queries. Those beyond the last are zeros, and add zeros.
  stream(ring, queries, gradients, from, length, [&](u32 at, u32 queryTile, u32 gradientTile) {
    const auto ofQuery = [&](const float* numbers, u32 column) {
      return at + column < length ? numbers[inRows + at + column] : 0;
    };
    Scores shares = {}, slopes;
    addDots(shares, kept, queryTile);
    each(shares, [&](float& p, u32, u32 column) {
      p = fastExp2(fmaf(p, scale, -kLog2E * ofQuery(logSum, column)));
    });
    if (!sees(at, top + kSpan - 1)) {
      each(shares, [&](float& p, u32 half, u32 column) {
        if (!sees(at + column, top + rowOf(half))) p = 0;
      });
    }
    addWeighted(valueSums, shares, gradientTile);
    each(slopes, [&](float& t, u32, u32 column) { t = -ofQuery(means, column); });
    addDots(slopes, kept + Span::kBytes, gradientTile);
    multiplyEach(slopes, shares);
    addWeighted(keySums, slopes, queryTile);
  });
  each(keySums, [&](float& sum, u32, u32) { sum *= factor; });
  store(out + inQkv + width, 3 * width, keySums, top, length);
  store(out + inQkv + 2 * width, 3 * width, valueSums, top, length);
`;

/** Numbers of one head's query, key or value. */
export const HEAD_SIZE = 64;

function kernel(
  name: string,
  keptTiles: number,
  body: string,
  buffers: SourceKernel['buffers'],
): Kernel {
  return sourceKernel({
    name,
    threads: TILE_THREADS,
    sharedBytes: (4 + keptTiles) * 2 * SPAN * HEAD_SIZE,
    buffers: { qkv: 'const bf16', ...buffers, out: 'float' },
    uniforms: { length: 'u32', heads: 'u32', causal: 'u32', factor: 'f32' },
    tensorMaps: 0,
    declarations: `constexpr u32 kSpan = ${SPAN}, kHead = ${HEAD_SIZE};\n${DECLARATIONS}`,
    body: PROLOGUE + body,
  });
}

/** The kernels of each operation, in order. The gradient's first writes means(B,heads,T), Σ g·o. */
export const ATTENTION_KERNELS: Readonly<Record<AttentionOp['kind'], Kernel[]>> = Object.freeze({
  attention: [kernel('flashAttention', 1, FORWARD, { logSum: 'float' })],
  attentionGradient: [
    kernel('flashQueryGradient', 2, QUERY_GRADIENT, {
      gradient: 'const bf16', output: 'const float', logSum: 'const float', means: 'float',
    }),
    kernel('flashKeyGradient', 2, KEY_GRADIENT, {
      gradient: 'const bf16', logSum: 'const float', means: 'const float',
    }),
  ],
});
