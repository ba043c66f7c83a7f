// AVX2 with FMA: 6 x 16 tiles, 12 of 16 registers hold sums.
#include "kernels.h"

#include <immintrin.h>

#include "reduce.h"

namespace ganglion::cpu {
namespace {

using Vector = __m256;
constexpr int kWidth = 8;
constexpr int kTileRows = 6;
constexpr int kTileVectors = 2;
constexpr int kThinRows = 3;
constexpr int kThinVectors[] = {0, 8, 6, 4};
constexpr int kSweepRows = 24;
constexpr int kGroupVectors = 8;
constexpr int kTransposeBlock = 8;

inline Vector load(const float* from) { return _mm256_loadu_ps(from); }
inline Vector spread(float x) { return _mm256_set1_ps(x); }
inline Vector add(Vector x, Vector y) { return _mm256_add_ps(x, y); }
inline Vector sub(Vector x, Vector y) { return _mm256_sub_ps(x, y); }
inline Vector mul(Vector x, Vector y) { return _mm256_mul_ps(x, y); }
inline Vector div(Vector x, Vector y) { return _mm256_div_ps(x, y); }
inline Vector squareRoot(Vector x) { return _mm256_sqrt_ps(x); }
inline Vector roundDown(Vector x) { return _mm256_floor_ps(x); }
inline Vector magnitude(Vector x) { return _mm256_andnot_ps(spread(-0.0f), x); }
inline Vector pickGreater(Vector x, Vector y, Vector a, Vector b) { return x > y ? a : b; }

inline bool allGreater(Vector x, Vector y) {
  return _mm256_movemask_ps(_mm256_cmp_ps(x, y, _CMP_GT_OQ)) == 0xff;
}

// The instructions give their second operand where either is NaN.
inline Vector atLeast(Vector x, Vector min) { return _mm256_max_ps(min, x); }
inline Vector atMost(Vector x, Vector max) { return _mm256_min_ps(max, x); }

inline Vector larger(Vector x, Vector y) {
  return _mm256_blendv_ps(_mm256_max_ps(x, y), x, _mm256_cmp_ps(x, x, _CMP_UNORD_Q));
}

inline Vector smaller(Vector x, Vector y) {
  return _mm256_blendv_ps(_mm256_min_ps(x, y), x, _mm256_cmp_ps(x, x, _CMP_UNORD_Q));
}

inline Vector powerOfTwo(Vector n) {
  const __m256i bits = _mm256_castps_si256(add(n, spread(12582912.0f + 127)));
  return _mm256_castsi256_ps(_mm256_slli_epi32(bits, 23));
}

template <typename Each>
inline float fold(Vector x, Each each) {
  x = each(x, _mm256_permute2f128_ps(x, x, 1));
  x = each(x, _mm256_permute_ps(x, 0x4e));
  return each(x, _mm256_permute_ps(x, 0xb1))[0];
}

// As in load_part.inc.
inline Vector loadPart(const float* from, int64_t count, float fill) {
  const __m256i taken = _mm256_cmpgt_epi32(_mm256_set1_epi32(static_cast<int>(count)),
                                           _mm256_setr_epi32(0, 1, 2, 3, 4, 5, 6, 7));
  const Vector part = _mm256_maskload_ps(from, taken);
  return _mm256_blendv_ps(spread(fill), part, _mm256_castsi256_ps(taken));
}

inline void storeStreaming(float* to, Vector x) { _mm256_stream_ps(to, x); }
inline void endStreaming() { _mm_sfence(); }

// Tiles take less of a packed b in a cycle than those of AVX-512, and were no faster for asking.
constexpr bool kFetchesPacked = false;

inline void prefetchBefore(Vector&, const float* line) { __builtin_prefetch(line); }

#include "fma.inc"

#include "store.inc"

#include "transpose8.inc"

// As transposeBlock. Halves are loaded where they belong, which spares the shuffles across them.
inline void transposeVectors(const float* from, int64_t stride, float* to, int64_t toStride) {
  const float* lower = from + 4 * stride;
  // Else gcc keeps a pointer for each row.
  asm("" : "+r"(from), "+r"(lower));
  for (int k = 0; k < 8; k += 4) {
    Vector rows[4];
    for (int i = 0; i < 4; i++) {
      rows[i] = _mm256_loadu2_m128(lower + i * stride + k, from + i * stride + k);
    }
    const Vector pair[] = {
        _mm256_unpacklo_ps(rows[0], rows[1]), _mm256_unpacklo_ps(rows[2], rows[3]),
        _mm256_unpackhi_ps(rows[0], rows[1]), _mm256_unpackhi_ps(rows[2], rows[3])};
    for (int i = 0; i < 4; i += 2) {
      store(to + (k + i) * toStride, _mm256_shuffle_ps(pair[i], pair[i + 1], 0x44));
      store(to + (k + i + 1) * toStride, _mm256_shuffle_ps(pair[i], pair[i + 1], 0xee));
    }
  }
}

#include "scaling.inc"

#include "kernels.inc"

}  // namespace

const KernelTable kAvx2Kernels = kTable;

}  // namespace ganglion::cpu
