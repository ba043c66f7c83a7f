// What kernels use of HIP's own headers, for a clang that has none of them.
#define __global__ __attribute__((global))
#define __shared__ __attribute__((shared))
#define __launch_bounds__(items) __attribute__((amdgpu_flat_work_group_size(1, items)))
#define DEVICE static __attribute__((device, always_inline)) inline

struct Place {
  unsigned x, y, z;
};
#define PLACE(of)                                                      \
  (Place{__builtin_amdgcn_##of##_id_x(), __builtin_amdgcn_##of##_id_y(), \
         __builtin_amdgcn_##of##_id_z()})
#define threadIdx PLACE(workitem)
#define blockIdx PLACE(workgroup)

// The barrier instruction orders no memory by itself.
DEVICE void __syncthreads() {
  __builtin_amdgcn_fence(__ATOMIC_RELEASE, "workgroup");
  __builtin_amdgcn_s_barrier();
  __builtin_amdgcn_fence(__ATOMIC_ACQUIRE, "workgroup");
}

DEVICE float sqrtf(float x) {
#if __clang_major__ >= 18
  return __builtin_sqrtf(x);
#else
  // LLVM 17 rounds only the root of a double correctly. The empty statement keeps it a double.
  double wide = x;
  asm("" : "+v"(wide));
  return __builtin_sqrt(wide);
#endif
}
DEVICE float fmaf(float x, float y, float z) { return __builtin_fmaf(x, y, z); }
DEVICE float floorf(float x) { return __builtin_floorf(x); }
DEVICE float fabsf(float x) { return __builtin_fabsf(x); }
DEVICE unsigned __umulhi(unsigned x, unsigned y) { return (unsigned long long)x * y >> 32; }
DEVICE int __float_as_int(float x) { return __builtin_bit_cast(int, x); }
DEVICE unsigned __float_as_uint(float x) { return __builtin_bit_cast(unsigned, x); }
DEVICE float __int_as_float(int x) { return __builtin_bit_cast(float, x); }
DEVICE float __uint_as_float(unsigned x) { return __builtin_bit_cast(float, x); }

#define ATOMIC(name, operation)                                                             \
  DEVICE unsigned name(unsigned* at, unsigned x) {                                          \
    return __hip_atomic_fetch_##operation(at, x, __ATOMIC_RELAXED, __HIP_MEMORY_SCOPE_AGENT); \
  }
ATOMIC(atomicAdd, add)
ATOMIC(atomicMin, min)
ATOMIC(atomicMax, max)
