// The system's Vulkan, for GANGLION_VULKAN_LIBRARY. While GANGLION_FAKE_VULKAN is set, its devices
// have no memory left, and seem busy to whoever does not wait for them.
#include <dlfcn.h>

#include <cstdlib>
#include <string_view>

#include "vulkan/api.h"

namespace ganglion::vulkan {
namespace {

constexpr Result kOutOfDeviceMemory = -2;

decltype(Api::allocateMemory) realAllocate;
decltype(Api::getSemaphoreCounterValue) realCount;

bool isExhausted() { return std::getenv("GANGLION_FAKE_VULKAN") != nullptr; }

Result allocate(DeviceId device, const MemoryAllocateInfo* info, const void* allocator,
                DeviceMemory* memory) {
  return isExhausted() ? kOutOfDeviceMemory : realAllocate(device, info, allocator, memory);
}

Result count(DeviceId device, Semaphore semaphore, uint64_t* number) {
  const Result result = realCount(device, semaphore, number);
  if (isExhausted()) *number = 0;
  return result;
}

template <typename F>
Function replace(Function found, F& real, F own) {
  real = reinterpret_cast<F>(found);
  return reinterpret_cast<Function>(own);
}

}  // namespace

extern "C" __attribute__((visibility("default"))) Function vkGetInstanceProcAddr(InstanceId id,
                                                                                 const char* name) {
  static void* const library = dlopen("libvulkan.so.1", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) return nullptr;
  const auto find = reinterpret_cast<FindFunction>(dlsym(library, "vkGetInstanceProcAddr"));
  const Function found = find(id, name);
  const std::string_view wanted = name;
  if (wanted == "vkAllocateMemory") return replace(found, realAllocate, allocate);
  if (wanted == "vkGetSemaphoreCounterValue") return replace(found, realCount, count);
  return found;
}

}  // namespace ganglion::vulkan
