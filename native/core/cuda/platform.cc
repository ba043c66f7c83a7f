#include "cuda/platform.h"

namespace ganglion::cuda {

const Platform kCuda{
    .name = "CUDA",
    .compiler = "NVRTC",
    .isCuda = true,
    .drivers = {"libcuda.so.1"},
    .compilers = {"libnvrtc.so.13", "libnvrtc.so.12", "libnvrtc.so.11.2", "libnvrtc.so"},
    .folderVariable = "GANGLION_CUDA_LIBRARIES",
    .attributes = {.workgroupSize = 1, .workgroupBytes = 8, .memoryPools = 115,
                   .majorVersion = 75, .minorVersion = 76},
    .major = 1000,
    .minor = 10,
    .oldestVersion = 11'040,
    .options = {"--fmad=false", "--ftz=false", "--prec-div=true", "--prec-sqrt=true"},
};

const Platform kRocm{
    .name = "HIP",
    .compiler = "hipRTC",
    .isCuda = false,
    .drivers = {"libamdhip64.so.7", "libamdhip64.so.6", "libamdhip64.so.5", "libamdhip64.so"},
    // Before HIP 6 the compiler is in the driver's library.
    .compilers = {"libhiprtc.so.7", "libhiprtc.so.6", "libhiprtc.so", "libamdhip64.so.5"},
    .folderVariable = "GANGLION_ROCM_LIBRARIES",
    .attributes = {.workgroupSize = 56, .workgroupBytes = 74, .memoryPools = 88,
                   .majorVersion = 23, .minorVersion = 61},
    .major = 10'000'000,
    .minor = 100'000,
    .oldestVersion = 50'200'000,
    .options = {"-ffp-contract=off", "-fno-fast-math", "-fno-gpu-flush-denormals-to-zero",
                "-fhip-fp32-correctly-rounded-divide-sqrt"},
};

std::string versionOf(const Platform& platform, int32_t version) {
  return std::string(platform.name) + " " + std::to_string(version / platform.major) + "." +
         std::to_string(version % platform.major / platform.minor);
}

}  // namespace ganglion::cuda
