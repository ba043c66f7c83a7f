// Which element of a matrix lies in which register or byte, as the PTX ISA describes it.
#pragma once

#include <cstdint>

namespace fake {

// A row of the left operand or a column of the right one, and the place along k.
struct OperandPlace {
  uint32_t line, k;
};

struct SumPlace {
  uint32_t row, column;
};

// Of a lane's element i ("Matrix Fragments for mma.m16n8k16 with floating point type").
constexpr OperandPlace leftPlace(uint32_t lane, uint32_t i) {
  return {lane / 4 + (i & 2 ? 8 : 0), lane % 4 * 2 + i % 2 + (i & 4 ? 8 : 0)};
}
constexpr OperandPlace rightPlace(uint32_t lane, uint32_t i) {
  return {lane / 4, lane % 4 * 2 + i % 2 + (i & 2 ? 8 : 0)};
}

// For a thread of wgmma's warpgroup; mma has the first four elements of the first warp.
constexpr SumPlace sumPlace(uint32_t thread, uint32_t i) {
  return {thread / 32 * 16 + thread % 32 / 4 + (i & 2 ? 8 : 0), i / 4 * 8 + thread % 4 * 2 + i % 2};
}

// Where ldmatrix.x4 finds a lane's element i, among the 32 rows of 8 that the lanes name.
constexpr uint32_t loadedFrom(uint32_t lane, uint32_t i, bool isTransposed) {
  const uint32_t row = lane / 4, column = lane % 4 * 2 + i % 2;
  return i / 2 * 64 + (isTransposed ? 8 * column + row : 8 * row + column);
}

constexpr uint32_t swizzle128(uint32_t address) { return address ^ (address >> 7 & 7) << 4; }

// Of a bf16, by a matrix descriptor with the 128-byte swizzle ("Shared Memory Matrix Layout").
constexpr uint32_t describedAddress(uint64_t descriptor, bool isKMajor, OperandPlace place) {
  const uint32_t start = (descriptor & 0x3fff) << 4;
  const uint32_t leading = (descriptor >> 16 & 0x3fff) << 4;
  const uint32_t stride = (descriptor >> 32 & 0x3fff) << 4;
  const uint32_t line = place.line, k = place.k;
  if (isKMajor) return swizzle128(start + line / 8 * stride + line % 8 * 128 + 2 * k);
  return swizzle128(start + line / 64 * leading + k / 8 * stride + k % 8 * 128 + line % 64 * 2);
}

}  // namespace fake
