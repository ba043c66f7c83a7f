// amx_matmul.inc on tiles that are plain arrays: it runs on every machine, and sanitizers see what
// it reads and writes.
#pragma once

#include <cmath>
#include <cstring>

#include "cpu/dispatch.h"

namespace ganglion::cpu::plain_tiles {
namespace {

float tiles[8][16][16];

struct TileRegisters {
  TileRegisters() { memset(tiles, 0xff, sizeof tiles); }
};

template <int kTile>
void zeroTile() {
  memset(tiles[kTile], 0, sizeof tiles[0]);
}

template <int kTile>
void loadTile(const float* from, int64_t stride) {
  for (int r = 0; r < 16; r++) memcpy(tiles[kTile][r], from + r * stride, sizeof tiles[0][0]);
}

template <int kTile>
void streamTile(const float* from, int64_t stride) {
  loadTile<kTile>(from, stride);
}

template <int kTile>
void storeTile(float* to, int64_t stride) {
  for (int r = 0; r < 16; r++) memcpy(to + r * stride, tiles[kTile][r], sizeof tiles[0][0]);
}

// It touches nothing but `tiles`, so sanitizers would only slow it down.
template <int kSums, int kA, int kB>
__attribute__((no_sanitize("address", "undefined"))) void multiplyTiles() {
  static_assert(((kSums | kA | kB) & ~7) == 0, "there are eight tiles");
  uint32_t a[16][16], b[16][16];
  memcpy(a, tiles[kA], sizeof a);
  memcpy(b, tiles[kB], sizeof b);
  for (int i = 0; i < 16; i++) {
    for (int j = 0; j < 16; j++) {
      float chains[2] = {};
      for (int k = 0; k < 32; k++) {
        const int half = k % 2;
        const float x = __builtin_bit_cast(float, a[i][k / 2] >> 16 * half << 16);
        const float y = __builtin_bit_cast(float, b[k / 2][j] >> 16 * half << 16);
        chains[half] = __builtin_fmaf(x, y, chains[half]);
      }
      tiles[kSums][i][j] += chains[0] + chains[1];
    }
  }
}

void interleave(const uint16_t* first, const uint16_t* second, float* to) {
  for (int j = 0; j < 16; j++) {
    const uint16_t pair[] = {first[j], second[j]};
    memcpy(to + j, pair, sizeof pair);
  }
}

void transposeVectors(const float* from, int64_t stride, float* to, int64_t toStride) {
  for (int i = 0; i < 16; i++) {
    for (int j = 0; j < 8; j++) memcpy(to + j * toStride + i, from + i * stride + j, sizeof(float));
  }
}

constexpr int kWidth = 1;

#include "cpu/poll.inc"

#include "cpu/subnormals.inc"

#include "cpu/amx_matmul.inc"

// Levels whose products of bf16 run on these tiles and, where there are any, on real ones.
template <typename Each>
void forEachAmxLevel(Each each) {
  KernelTable table = kScalarKernels;
  table.bf16Matmul = amxMatmul;
  each(Level{"plain tiles", &table});
  if (amxKernels() == nullptr) return;
  table.bf16Matmul = amxKernels()->matmul;
  each(Level{"amx", &table});
}

}  // namespace
}  // namespace ganglion::cpu::plain_tiles
