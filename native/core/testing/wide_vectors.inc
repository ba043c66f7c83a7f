// The vector and tile sizes of AVX-512 on plain loops: what both levels for tests have.

typedef float Vector __attribute__((vector_size(64)));
constexpr int kWidth = 16;
constexpr int kTileRows = 8;
constexpr int kTileVectors = 3;
constexpr int kTransposeBlock = 8;

inline Vector load(const float* from) {
  Vector x;
  __builtin_memcpy(&x, from, sizeof x);
  return x;
}
inline void store(float* to, Vector x) { __builtin_memcpy(to, &x, sizeof x); }
inline Vector spread(float x) {
  Vector y;
  for (int i = 0; i < kWidth; i++) y[i] = x;
  return y;
}
inline Vector add(Vector x, Vector y) { return x + y; }
inline Vector pickGreater(Vector x, Vector y, Vector a, Vector b) { return x > y ? a : b; }

inline void transposeBlock(const float* from, int64_t stride, float* to, int64_t toStride) {
  for (int k = 0; k < kTransposeBlock; k++) {
    for (int i = 0; i < kTransposeBlock; i++) to[k * toStride + i] = from[i * stride + k];
  }
}

inline void transposeVectors(const float* from, int64_t stride, float* to, int64_t toStride) {
  for (int i = 0; i < kWidth; i += kTransposeBlock) {
    transposeBlock(from + i * stride, stride, to + i, toStride);
  }
}

#include "cpu/load_part.inc"
