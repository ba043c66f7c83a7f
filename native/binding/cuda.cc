// CUDA and ROCm for JavaScript; the first argument names the folder of their libraries, or is "".
// The last of those that list and open is 1 where there is ahead-of-time code.
#include "cuda/driver.h"

#include "arguments.h"
#include "cuda/nvml.h"
#include "device.h"
#include "environment.h"

namespace ganglion::binding {
namespace {

template <const cuda::Platform& kPlatform>
napi_value devices(const Arguments& arguments) {
  const bool hasCode = arguments.whole(1) != 0;
  return arrayOf(arguments.env, cuda::devices(kPlatform, arguments.text(0), hasCode));
}

template <const cuda::Platform& kPlatform>
napi_value open(const Arguments& arguments) {
  const bool hasCode = arguments.whole(2) != 0;
  return objectOf(arguments.env,
                  cuda::open(kPlatform, arguments.text(0), arguments.whole(1), hasCode));
}

// Of the folder that the sensor takes, and a PCI address.
template <cuda::Sensor kSensor>
napi_value lastUsage(const Arguments& arguments) {
  const cuda::Usage share = cuda::lastUsage(kSensor, arguments.text(0), arguments.text(1));
  napi_value result = nullptr;
  if (share) napi_create_double(arguments.env, *share, &result);
  return result;
}

}  // namespace

napi_value cudaDevices(napi_env env, napi_callback_info info) {
  return guarded<devices<cuda::kCuda>, 2>(env, info);
}

napi_value cudaOpen(napi_env env, napi_callback_info info) {
  return guarded<open<cuda::kCuda>, 3>(env, info);
}

napi_value cudaUsage(napi_env env, napi_callback_info info) {
  return guarded<lastUsage<cuda::nvmlUsage>, 2>(env, info);
}

napi_value rocmDevices(napi_env env, napi_callback_info info) {
  return guarded<devices<cuda::kRocm>, 2>(env, info);
}

napi_value rocmOpen(napi_env env, napi_callback_info info) {
  return guarded<open<cuda::kRocm>, 3>(env, info);
}

napi_value rocmUsage(napi_env env, napi_callback_info info) {
  return guarded<lastUsage<cuda::amdgpuUsage>, 2>(env, info);
}

}  // namespace ganglion::binding
