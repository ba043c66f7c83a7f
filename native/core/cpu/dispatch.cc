#include "dispatch.h"

#include <cstring>

#ifdef GANGLION_AMX
#include <cpuid.h>
#include <sys/syscall.h>
#include <unistd.h>
#endif

namespace ganglion::cpu {
namespace {

#if defined(__x86_64__)
// What gcc may use of AVX-512 in level_avx512bf16.cc.
bool runsAvx512Bf16() {
  return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512bw") &&
         __builtin_cpu_supports("avx512vl") && __builtin_cpu_supports("avx512bf16");
}

const KernelTable& avx512Bf16Kernels() {
  static const KernelTable table = [] {
    KernelTable kernels = kAvx512Kernels;
    kernels.bf16Matmul = kAvx512Bf16Kernels.matmul;
    return kernels;
  }();
  return table;
}
#endif

#ifdef GANGLION_AMX
// CPUID leaf 7, and ARCH_REQ_XCOMP_PERM for XTILEDATA (Linux, Documentation/arch/x86/xstate.rst).
bool obtainAmx() {
  constexpr unsigned kBf16AndTile = 1u << 22 | 1u << 24;
  constexpr long kRequestPermission = 0x1023, kTileData = 18;
  unsigned eax, ebx, ecx, edx;
  return runsAvx512Bf16() && __get_cpuid_count(7, 0, &eax, &ebx, &ecx, &edx) != 0 &&
         (edx & kBf16AndTile) == kBf16AndTile &&
         syscall(SYS_arch_prctl, kRequestPermission, kTileData) == 0;
}
#endif

Levels detect() {
  Levels found{};
#if defined(__x86_64__)
  // The builtin also checks that the operating system keeps the wide registers.
  __builtin_cpu_init();
  if (runsAvx512Bf16()) found.levels[found.count++] = {"avx512-bf16", &avx512Bf16Kernels()};
  if (__builtin_cpu_supports("avx512f")) {
    found.levels[found.count++] = {"avx512", &kAvx512Kernels};
  }
  if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma")) {
    found.levels[found.count++] = {"avx2", &kAvx2Kernels};
  }
#elif defined(__aarch64__)
  found.levels[found.count++] = {"neon", &kNeonKernels};
#endif
  found.levels[found.count++] = {"scalar", &kScalarKernels};
  return found;
}

}  // namespace

const Levels& availableLevels() {
  static const Levels levels = detect();
  return levels;
}

const Bf16KernelTable* amxKernels() {
#ifdef GANGLION_AMX
  static const bool runs = obtainAmx();
  if (runs) return &kAmxKernels;
#endif
  return nullptr;
}

const Level* findLevel(const char* name) {
  const Levels& available = availableLevels();
  for (int i = 0; i < available.count; i++) {
    if (strcmp(available.levels[i].name, name) == 0) return &available.levels[i];
  }
  return nullptr;
}

}  // namespace ganglion::cpu
