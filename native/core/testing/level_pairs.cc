// A level for tests: AVX-512-BF16 on plain loops. The branches of bf16_matmul.inc for kPairs
// would else run only where the processor has it.
#include "cpu/kernels.h"

#include <bit>
#include <initializer_list>

#include "level_wide.h"

namespace ganglion::cpu {
namespace {

#include "wide_vectors.inc"

// VDPBF16PS (Intel SDM, volume 2): the upper numbers of the pairs first.
inline Vector fma(Vector x, Vector y, Vector z) {
  for (int i = 0; i < kWidth; i++) {
    for (const int shift : {16, 0}) {
      const auto half = [&](float pair) {
        return std::bit_cast<float>(std::bit_cast<uint32_t>(pair) >> shift << 16);
      };
      z[i] = __builtin_fmaf(half(x[i]), half(y[i]), z[i]);
    }
  }
  return z;
}

#include "cpu/pair_kernels.inc"

}  // namespace

const Bf16KernelTable kPairKernels = {bf16Matmul};

}  // namespace ganglion::cpu
