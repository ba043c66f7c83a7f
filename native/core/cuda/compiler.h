// NVRTC and hipRTC, which compile kernels in this process, found at run time. Neither comes with a
// driver: they are part of the CUDA toolkit and of ROCm.
#pragma once

#include <cstddef>
#include <string>

#include "cuda/platform.h"

namespace ganglion::cuda {

// What code is compiled for.
struct Target {
  // The device and its driver, for what fails.
  std::string device;
  // Like sm_90, or gfx90a with its features.
  std::string architecture;
  int32_t driverVersion;
};

// Whether there is one, with all its functions.
bool hasCompiler(const Platform& platform, const std::string& folder, int32_t driverVersion);

// The code of a module. Refuses text that does not compile, with the compiler's log, an
// architecture that the compiler does not know, and everything where there is no compiler.
std::string compile(const Platform& platform, const std::string& folder, const Target& target,
                    const std::string& text);

}  // namespace ganglion::cuda
