// What CUDA C++ has and C++ has not, before kernels that the host compiles.
#include "code.h"

static fake::Place threadIdx, blockIdx;
namespace fake {
static Block block;
}

#define __global__
#define __shared__ static
#define __launch_bounds__(items)
#define __syncthreads() fake::block.waitForAll()

extern "C" float fmaf(float, float, float);
extern "C" float sqrtf(float);
extern "C" float floorf(float);
extern "C" float fabsf(float);

static inline unsigned __umulhi(unsigned x, unsigned y) {
  return static_cast<unsigned>((static_cast<unsigned long long>(x) * y) >> 32);
}
static inline int __float_as_int(float x) { return __builtin_bit_cast(int, x); }
static inline unsigned __float_as_uint(float x) { return __builtin_bit_cast(unsigned, x); }
static inline float __int_as_float(int x) { return __builtin_bit_cast(float, x); }
static inline float __uint_as_float(unsigned x) { return __builtin_bit_cast(float, x); }

// Work-items take turns, so that nothing comes between.
static inline unsigned atomicAdd(unsigned* at, unsigned value) {
  const unsigned before = *at;
  *at = before + value;
  return before;
}
static inline unsigned atomicMin(unsigned* at, unsigned value) {
  const unsigned before = *at;
  *at = value < before ? value : before;
  return before;
}
static inline unsigned atomicMax(unsigned* at, unsigned value) {
  const unsigned before = *at;
  *at = value > before ? value : before;
  return before;
}

template <int... kIndex>
struct Indices {};

template <auto kKernel>
struct Call;

template <typename... Parameters, void (*kKernel)(Parameters...)>
struct Call<kKernel> {
  static constexpr uint32_t count = sizeof...(Parameters);
  static constexpr uint32_t bytes[count + 1] = {sizeof(Parameters)...};

  template <int... kIndex>
  static void run(void* const* parameters, Indices<kIndex...>) {
    kKernel(*static_cast<Parameters*>(parameters[kIndex])...);
  }
  static void run(void* const* parameters) {
    run(parameters, Indices<__integer_pack(count)...>());
  }
};
