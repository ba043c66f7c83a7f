// A level for tests: the vector and tile sizes of AVX-512 on plain loops, so that what depends on
// those sizes runs on machines without AVX-512.
#include "cpu/kernels.h"

#include "cpu/reduce.h"
#include "level_wide.h"

namespace ganglion::cpu {
namespace {

#include "wide_vectors.inc"

constexpr int kThinRows = 3;
constexpr int kThinVectors[] = {0, 8, 8, 8};
constexpr int kSweepRows = 48;
constexpr int kGroupVectors = 8;

inline Vector sub(Vector x, Vector y) { return x - y; }
inline Vector mul(Vector x, Vector y) { return x * y; }
inline Vector div(Vector x, Vector y) { return x / y; }
inline Vector atLeast(Vector x, Vector min) { return pickGreater(min, x, min, x); }
inline Vector atMost(Vector x, Vector max) { return pickGreater(x, max, max, x); }
inline Vector larger(Vector x, Vector y) { return (x > y) | (x != x) ? x : y; }
inline Vector smaller(Vector x, Vector y) { return (x < y) | (x != x) ? x : y; }

inline Vector fma(Vector x, Vector y, Vector z) {
  for (int i = 0; i < kWidth; i++) z[i] = __builtin_fmaf(x[i], y[i], z[i]);
  return z;
}
inline Vector squareRoot(Vector x) {
  for (int i = 0; i < kWidth; i++) x[i] = __builtin_sqrtf(x[i]);
  return x;
}
inline Vector magnitude(Vector x) {
  for (int i = 0; i < kWidth; i++) x[i] = __builtin_fabsf(x[i]);
  return x;
}
inline bool allGreater(Vector x, Vector y) {
  bool all = true;
  for (int i = 0; i < kWidth; i++) all = all && x[i] > y[i];
  return all;
}
inline Vector roundDown(Vector x) {
  for (int i = 0; i < kWidth; i++) x[i] = __builtin_floorf(x[i]);
  return x;
}
inline Vector powerOfTwo(Vector n) {
  for (int i = 0; i < kWidth; i++) {
    n[i] = __builtin_ldexpf(1.0f, n[i] >= -126 && n[i] <= 127 ? static_cast<int>(n[i]) : 0);
  }
  return n;
}

template <typename Each>
inline float fold(Vector x, Each each) {
  for (int half = kWidth / 2; half > 0; half /= 2) {
    Vector upper = x;
    for (int i = 0; i < half; i++) upper[i] = x[half + i];
    x = each(x, upper);
  }
  return x[0];
}

#include "cpu/no_hints.inc"

#include "cpu/scaling.inc"

#include "cpu/kernels.inc"

}  // namespace

const KernelTable kWideKernels = kTable;

}  // namespace ganglion::cpu
