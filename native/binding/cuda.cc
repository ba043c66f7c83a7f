// CUDA and ROCm for JavaScript; the first argument names the folder of their libraries, or is "".
// The last is 1 where there is ahead-of-time code.
#include "cuda/driver.h"

#include "arguments.h"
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

}  // namespace

napi_value cudaDevices(napi_env env, napi_callback_info info) {
  return guarded<devices<cuda::kCuda>, 2>(env, info);
}

napi_value cudaOpen(napi_env env, napi_callback_info info) {
  return guarded<open<cuda::kCuda>, 3>(env, info);
}

napi_value rocmDevices(napi_env env, napi_callback_info info) {
  return guarded<devices<cuda::kRocm>, 2>(env, info);
}

napi_value rocmOpen(napi_env env, napi_callback_info info) {
  return guarded<open<cuda::kRocm>, 3>(env, info);
}

}  // namespace ganglion::binding
