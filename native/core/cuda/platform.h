// What differs between CUDA and HIP, AMD's copy of it, beside the names of functions (api.cc,
// compiler.cc): numbers are those of cuda.h 13.0, and of hip_runtime_api.h from 5.2 to 7.0.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ganglion::cuda {

struct Platform {
  const char* name;
  const char* compiler;
  bool isCuda;
  // In the order in which they are looked for.
  std::vector<const char*> drivers;
  std::vector<const char*> compilers;
  // The variable that names the folder where they are looked for first.
  const char* folderVariable;
  // Of `getAttribute`.
  struct {
    int32_t workgroupSize, workgroupBytes, memoryPools, majorVersion, minorVersion;
  } attributes;
  // What `getVersion` counts a major and a minor version as.
  int32_t major, minor;
  // The first version with all functions of api.h.
  int32_t oldestVersion;
  // NUMERICS-N2: every operation rounds once, as IEEE 754 says, and subnormal numbers are kept.
  std::vector<std::string> options;
};

extern const Platform kCuda;
extern const Platform kRocm;

// Like "CUDA 12.4".
std::string versionOf(const Platform& platform, int32_t version);

}  // namespace ganglion::cuda
