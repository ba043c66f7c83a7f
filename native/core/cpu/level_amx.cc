// AMX-BF16: products of bf16 factors, where a program asks for it. No level: its bits are its own.
#include "kernels.h"

#include <immintrin.h>

namespace ganglion::cpu {
namespace {

// In assembly, because gcc's intrinsics do not say which memory they read. Strides are in floats.
template <int kTile>
inline void zeroTile() {
  asm volatile("tilezero %%tmm%c0" : : "i"(kTile));
}

template <int kTile>
inline void loadTile(const float* from, int64_t stride) {
  asm volatile("tileloadd (%1,%2,4), %%tmm%c0" : : "i"(kTile), "r"(from), "r"(stride) : "memory");
}

// Of what need not stay in the first cache.
template <int kTile>
inline void streamTile(const float* from, int64_t stride) {
  asm volatile("tileloaddt1 (%1,%2,4), %%tmm%c0" : : "i"(kTile), "r"(from), "r"(stride) : "memory");
}

template <int kTile>
inline void storeTile(float* to, int64_t stride) {
  asm volatile("tilestored %%tmm%c0, (%1,%2,4)" : : "i"(kTile), "r"(to), "r"(stride) : "memory");
}

template <int kSums, int kA, int kB>
inline void multiplyTiles() {
  asm volatile("tdpbf16ps %%tmm%c2, %%tmm%c1, %%tmm%c0" : : "i"(kSums), "i"(kA), "i"(kB));
}

// The operand of LDTILECFG (Intel SDM, volume 2): eight tiles of 16 rows of 64 bytes.
struct alignas(64) TileShapes {
  uint8_t palette = 1;
  uint8_t reserved[15] = {};
  uint16_t rowBytes[16] = {64, 64, 64, 64, 64, 64, 64, 64};
  uint8_t rows[16] = {16, 16, 16, 16, 16, 16, 16, 16};
};

constexpr TileShapes kShapes;

// Released, or each switch of threads would save their 8 KiB.
struct TileRegisters {
  TileRegisters() { asm volatile("ldtilecfg %0" : : "m"(kShapes)); }
  ~TileRegisters() { asm volatile("tilerelease"); }
};

inline __m512i widened(const uint16_t* from) {
  return _mm512_cvtepu16_epi32(_mm256_loadu_si256(reinterpret_cast<const __m256i*>(from)));
}

// to(16) = the pairs of first(16) and second(16).
inline void interleave(const uint16_t* first, const uint16_t* second, float* to) {
  _mm512_storeu_si512(to, _mm512_or_si512(widened(first), _mm512_slli_epi32(widened(second), 16)));
}

inline void store(float* to, __m512 x) { _mm512_storeu_ps(to, x); }

#include "transpose16.inc"

constexpr int kWidth = 16;

#include "poll.inc"

#include "subnormals.inc"

#include "amx_matmul.inc"

}  // namespace

const Bf16KernelTable kAmxKernels = {amxMatmul};

}  // namespace ganglion::cpu
