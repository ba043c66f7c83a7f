// AVX-512F: 8 x 48 tiles, 24 of 32 registers hold sums.
#include "kernels.h"

#include <immintrin.h>

#include "reduce.h"

namespace ganglion::cpu {
namespace {

using Vector = __m512;
constexpr int kWidth = 16;
constexpr int kTileRows = 8;
constexpr int kTileVectors = 3;
constexpr int kThinRows = 3;
constexpr int kThinVectors[] = {0, 8, 8, 8};
constexpr int kSweepRows = 48;
constexpr int kGroupVectors = 8;
constexpr int kTransposeBlock = 8;

inline Vector load(const float* from) { return _mm512_loadu_ps(from); }
inline Vector spread(float x) { return _mm512_set1_ps(x); }
inline Vector add(Vector x, Vector y) { return _mm512_add_ps(x, y); }
inline Vector sub(Vector x, Vector y) { return _mm512_sub_ps(x, y); }
inline Vector mul(Vector x, Vector y) { return _mm512_mul_ps(x, y); }
inline Vector div(Vector x, Vector y) { return _mm512_div_ps(x, y); }
inline Vector squareRoot(Vector x) { return _mm512_sqrt_ps(x); }
inline Vector magnitude(Vector x) { return _mm512_abs_ps(x); }

inline Vector roundDown(Vector x) {
  return _mm512_roundscale_ps(x, _MM_FROUND_TO_NEG_INF | _MM_FROUND_NO_EXC);
}

inline Vector pickGreater(Vector x, Vector y, Vector a, Vector b) {
  return _mm512_mask_blend_ps(_mm512_cmp_ps_mask(x, y, _CMP_GT_OQ), b, a);
}

inline bool allGreater(Vector x, Vector y) {
  return _mm512_cmp_ps_mask(x, y, _CMP_GT_OQ) == 0xffff;
}

// The instructions give their second operand where either is NaN.
inline Vector atLeast(Vector x, Vector min) { return _mm512_max_ps(min, x); }
inline Vector atMost(Vector x, Vector max) { return _mm512_min_ps(max, x); }

inline Vector larger(Vector x, Vector y) {
  return _mm512_mask_mov_ps(_mm512_max_ps(x, y), _mm512_cmp_ps_mask(x, x, _CMP_UNORD_Q), x);
}

inline Vector smaller(Vector x, Vector y) {
  return _mm512_mask_mov_ps(_mm512_min_ps(x, y), _mm512_cmp_ps_mask(x, x, _CMP_UNORD_Q), x);
}

inline Vector powerOfTwo(Vector n) {
  const __m512i bits = _mm512_castps_si512(add(n, spread(12582912.0f + 127)));
  return _mm512_castsi512_ps(_mm512_slli_epi32(bits, 23));
}

inline Vector scaled(Vector x, Vector n) { return _mm512_scalef_ps(x, n); }

template <typename Each>
inline float fold(Vector x, Each each) {
  x = each(x, _mm512_shuffle_f32x4(x, x, 0x4e));
  x = each(x, _mm512_shuffle_f32x4(x, x, 0xb1));
  x = each(x, _mm512_permute_ps(x, 0x4e));
  return each(x, _mm512_permute_ps(x, 0xb1))[0];
}

inline void storeStreaming(float* to, Vector x) { _mm512_stream_ps(to, x); }
inline void endStreaming() { _mm_sfence(); }

constexpr bool kFetchesPacked = true;

// Asks for a line just before x is used: gcc gathers prefetches that depend on nothing at the top
// of a loop, where they hold up its loads.
inline void prefetchBefore(Vector& x, const float* line) {
  asm("prefetcht0 %1" : "+v"(x) : "m"(*line));
}

// fma(spread(*x), y, sum) in one instruction.
inline Vector fmaSpread(const float* x, Vector y, Vector sum) {
  asm("vfmadd231ps %2%{1to16%}, %1, %0" : "+v"(sum) : "v"(y), "m"(*x));
  return sum;
}

#include "fma.inc"

#include "load_part16.inc"

#include "store.inc"

#include "transpose8.inc"

#include "transpose16.inc"

#include "kernels.inc"

}  // namespace

const KernelTable kAvx512Kernels = kTable;

}  // namespace ganglion::cpu
