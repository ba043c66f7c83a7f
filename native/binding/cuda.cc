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

// A question to NVML, which a thread of libuv waits for.
struct Reading {
  const std::string folder, busId;
  std::optional<double> share{};
  napi_deferred deferred = nullptr;
  napi_async_work work = nullptr;

  static void take(napi_env, void* data) {
    Reading& reading = *static_cast<Reading*>(data);
    reading.share = cuda::usageOf(reading.folder, reading.busId);
  }

  static void settle(napi_env env, napi_status, void* data) {
    const std::unique_ptr<Reading> reading(static_cast<Reading*>(data));
    napi_value share = nullptr;
    if (reading->share) napi_create_double(env, *reading->share, &share);
    else napi_get_undefined(env, &share);
    napi_resolve_deferred(env, reading->deferred, share);
    napi_delete_async_work(env, reading->work);
  }
};

napi_value readUsage(const Arguments& arguments) {
  const napi_env env = arguments.env;
  std::unique_ptr<Reading> reading(new Reading{arguments.text(0), arguments.text(1)});
  napi_value promise = nullptr;
  const bool isQueued =
      napi_create_promise(env, &reading->deferred, &promise) == napi_ok &&
      napi_create_async_work(env, nullptr, arguments.object(1), Reading::take, Reading::settle,
                             reading.get(), &reading->work) == napi_ok &&
      napi_queue_async_work(env, reading->work) == napi_ok;
  if (isQueued) reading.release();  // else the thread is being terminated
  return promise;
}

}  // namespace

napi_value cudaDevices(napi_env env, napi_callback_info info) {
  return guarded<devices<cuda::kCuda>, 2>(env, info);
}

napi_value cudaOpen(napi_env env, napi_callback_info info) {
  return guarded<open<cuda::kCuda>, 3>(env, info);
}

napi_value cudaUsage(napi_env env, napi_callback_info info) {
  return guarded<readUsage, 2>(env, info);
}

napi_value rocmDevices(napi_env env, napi_callback_info info) {
  return guarded<devices<cuda::kRocm>, 2>(env, info);
}

napi_value rocmOpen(napi_env env, napi_callback_info info) {
  return guarded<open<cuda::kRocm>, 3>(env, info);
}

}  // namespace ganglion::binding
