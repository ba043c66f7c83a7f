// Tensor maps, by which the bulk copies of sm_90 find the boxes of a matrix.
#pragma once

#include "cuda/stream.h"

namespace ganglion::cuda {

inline constexpr int32_t kMapOfBf16 = 9;
inline constexpr int32_t kInterleaveNone = 0;
inline constexpr int32_t kSwizzle128Bytes = 3;
inline constexpr int32_t kPromoteTo128Bytes = 2;
inline constexpr int32_t kFillWithZeros = 0;

// Of a row-major matrix of bf16, in boxes of 64 × 64 that land with the 128-byte swizzle.
inline TensorMap tensorMapOf(const Stream& stream, Address first, uint32_t rows, uint32_t columns) {
  const uint64_t sizes[] = {columns, rows}, strideBytes = uint64_t{2} * columns;
  const uint32_t box[] = {64, 64}, steps[] = {1, 1};
  TensorMap map;
  stream.check("making a tensor map",
               stream.api.encodeTensorMap(&map, kMapOfBf16, 2, reinterpret_cast<void*>(first),
                                          sizes, &strideBytes, box, steps, kInterleaveNone,
                                          kSwizzle128Bytes, kPromoteTo128Bytes, kFillWithZeros));
  return map;
}

}  // namespace ganglion::cuda
