// A fake of the CUDA driver, or with FAKE_HIP of HIP's, on the host's memory and processor. No GPU
// is like it in speed, or in what it does where it fails by itself.
#include <dlfcn.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <vector>

#include "groups.h"
#include "stream.h"

#ifdef FAKE_HIP
#define FUNCTION(cuda, hip) extern "C" __attribute__((visibility("default"))) int hip
#else
#define FUNCTION(cuda, hip) extern "C" __attribute__((visibility("default"))) int cuda
#endif

using namespace fake;

namespace {

constexpr int kInvalidValue = 1;
constexpr int kOutOfMemory = 2;
constexpr int kNoDevice = 100;
constexpr int kInvalidDevice = 101;
constexpr int kInvalidImage = 200;
constexpr int kNoCode = 209;
constexpr int kNotFound = 500;

constexpr size_t kMemoryBytes = size_t{1} << 31;

struct Module {
  void* library;
  const Entry* entry;
};

void checkRange(uint64_t address, size_t size, const Context* context = current) {
  auto after = context->memory.upper_bound(address);
  if (after == context->memory.begin()) misused("a copy of other memory");
  --after;
  if (address + size > after->first + after->second) misused("a copy past the end of its memory");
}

void checkPinned(const char* bytes, size_t size) {
  const auto found = current->pinned.find(bytes);
  if (found == current->pinned.end() || size > found->second) misused("a copy of pageable memory");
}

int allocate(uint64_t* address, size_t size) {
  if (size > kMemoryBytes - current->memoryBytes) return kOutOfMemory;
  char* const bytes = new char[size];
  std::memset(bytes, 0xa5, std::min(size, size_t{1} << 20));
  *address = reinterpret_cast<uint64_t>(bytes);
  current->memory[*address] = size;
  current->memoryBytes += size;
  return 0;
}

void release(Context* context, uint64_t address) {
  const auto found = context->memory.find(address);
  if (found == context->memory.end()) misused("memory that was not allocated is freed");
  context->memoryBytes -= found->second;
  context->memory.erase(found);
  delete[] reinterpret_cast<char*>(address);
}

Module load(const Code& code) {
  // Of its own name: one that is loaded already would be found again by it.
  std::string path = (std::filesystem::temp_directory_path() / "kernel-XXXXXX").string();
  const int file = mkstemp(path.data());
  const auto size = static_cast<ssize_t>(code.sizeBytes);
  const bool isWritten = write(file, &code + 1, code.sizeBytes) == size;
  close(file);
  void* const library = isWritten ? dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL) : nullptr;
  unlink(path.c_str());
  if (library == nullptr) misused("a kernel cannot be loaded");
  return {library, static_cast<const Entry*>(dlsym(library, "kernelEntry"))};
}

// `architecture1=80` is that of device 1 alone.
int architectureOf(int device) {
  return setting("architecture" + std::to_string(device), setting("architecture", 90));
}

// Code of another device does not run; PTX runs on later ones too.
bool fits(const std::string& architecture) {
#ifdef FAKE_HIP
  return architecture == "gfx90a:sramecc+:xnack-";
#else
  const int own = architectureOf(current->device);
  const int compiled = std::stoi(architecture.substr(architecture.find('_') + 1));
  return architecture[0] == 's' ? compiled == own : compiled <= own;
#endif
}

}  // namespace

FUNCTION(cuInit, hipInit)(unsigned) { return statusOf("initialize"); }

#ifndef FAKE_HIP
// The real NVRTC 13 asks for the driver's cache, and crashes where there is no such function.
FUNCTION(cuGetExportTable, )(const void**, const void*) { return kNotFound; }
#endif

FUNCTION(cuDriverGetVersion, hipDriverGetVersion)(int* version) {
#ifdef FAKE_HIP
  *version = setting("version", 60'300'042);
#else
  *version = setting("version", 12'040);
#endif
  return 0;
}

FUNCTION(cuDeviceGetCount, hipGetDeviceCount)(int* count) {
  *count = setting("devices", 2);
  return *count == 0 ? kNoDevice : 0;
}

FUNCTION(cuDeviceGet, hipDeviceGet)(int* device, int index) {
  *device = index;
  return index < setting("devices", 2) ? 0 : kInvalidDevice;
}

FUNCTION(cuDeviceGetName, hipDeviceGetName)(char* name, int room, int device) {
  std::snprintf(name, room, "fake GPU %d", device);
  return 0;
}

FUNCTION(cuDeviceGetPCIBusId, hipDeviceGetPCIBusId)(char* busId, int room, int device) {
  std::snprintf(busId, room, "0000:%02X:00.0", kFirstBus + device);
  return 0;
}

FUNCTION(cuDeviceTotalMem_v2, hipDeviceTotalMem)(size_t* bytes, int) {
  *bytes = kMemoryBytes;
  return 0;
}

FUNCTION(cuDeviceGetAttribute, hipDeviceGetAttribute)(int* value, int attribute, int device) {
  if (device >= setting("devices", 2)) return kInvalidDevice;
  const int pools = setting("pools", 1);
#ifdef FAKE_HIP
  const std::map<int, int> values = {{56, 1024}, {74, 65536}, {88, pools}};
#else
  const int architecture = architectureOf(device);
  const std::map<int, int> values = {
      {1, 1024}, {8, 49152}, {115, pools}, {75, architecture / 10}, {76, architecture % 10}};
#endif
  const auto found = values.find(attribute);
  if (found == values.end()) misused("attribute " + std::to_string(attribute) + " is asked for");
  *value = found->second;
  return 0;
}

#ifdef FAKE_HIP
FUNCTION(, hipGetDevicePropertiesR0600)(char* properties, int device) {
  const bool isNewer = architectureOf(device) != 90;
  std::strcpy(properties + 1160, isNewer ? "gfx950:sramecc+:xnack-" : "gfx90a:sramecc+:xnack-");
  return 0;
}
#endif

FUNCTION(cuCtxCreate_v2, hipCtxCreate)(Context** context, unsigned, int device) {
  const int status = statusOf("open");
  if (status != 0) return status;
  current = *context = new Context;
  current->device = device;
  return 0;
}

FUNCTION(cuCtxDestroy_v2, hipCtxDestroy)(Context* context) {
  if (context->objects != 0) misused("a context ends before its objects");
  const bool isWhole = context->status == 0;
  if (isWhole && context->memoryBytes != 0) misused("a context ends before its memory");
  while (!context->memory.empty()) release(context, context->memory.begin()->first);
  if (current == context) current = nullptr;
  delete context;
  return 0;
}

#ifndef FAKE_HIP
FUNCTION(cuDevicePrimaryCtxRetain, )(Context** context, int device) {
  static std::map<int, Context> primaries;
  *context = &primaries[device];
  (*context)->device = device;
  (*context)->isPrimary = true;
  return statusOf("primary");
}

FUNCTION(cuDevicePrimaryCtxRelease_v2, )(int) { return 0; }

FUNCTION(cuStreamQuery, )(Stream* stream) {
  constexpr int kNotReady = 600;
  if (stream->context != current) misused("a stream of another context");
  return stream->isBusy && stream->isBusy() ? kNotReady : statusOf("query");
}
#endif

FUNCTION(cuCtxSetCurrent, hipCtxSetCurrent)(Context* context) {
  current = context;
  return 0;
}

FUNCTION(cuStreamCreate, hipStreamCreateWithFlags)(Stream** stream, unsigned) {
  if (const int status = failure("createStream")) return status;
  current->objects++;
  current->stream = *stream = new Stream{current, {}};
  return 0;
}

FUNCTION(cuStreamDestroy_v2, hipStreamDestroy)(Stream* stream) {
  waitFor(stream, stream->added);
  current->objects--;
  delete stream;
  return 0;
}

FUNCTION(cuStreamSynchronize, hipStreamSynchronize)(Stream* stream) {
  const int status = failure("synchronize");
  return status != 0 ? status : waitFor(stream, stream->added);
}

FUNCTION(cuEventCreate, hipEventCreateWithFlags)(Event** event, unsigned) {
  if (const int status = failure("createEvent")) return status;
  current->objects++;
  *event = new Event{current};
  return 0;
}

FUNCTION(cuEventDestroy_v2, hipEventDestroy)(Event* event) {
  current->objects--;
  delete event;
  return 0;
}

FUNCTION(cuEventRecord, hipEventRecord)(Event* event, Stream* stream) {
  if (const int status = failure("recordEvent")) return status;
  if (event->context != stream->context) misused("an event of another context is recorded");
  event->stream = stream->self;
  event->number = stream->added;
  return 0;
}

FUNCTION(cuEventSynchronize, hipEventSynchronize)(Event* event) {
  const int status = failure("waitForEvent");
  return status != 0 ? status : waitFor(current->stream, event->number);
}

FUNCTION(cuMemAlloc_v2, hipMalloc)(uint64_t* address, size_t size) {
  const int status = failure("allocate");
  return status != 0 ? status : allocate(address, size);
}

FUNCTION(cuMemFree_v2, hipFree)(uint64_t address) {
  waitFor(current->stream, current->stream->added);
  release(current, address);
  return current->status;
}

FUNCTION(cuMemAllocAsync, hipMallocAsync)(uint64_t* address, size_t size, Stream* stream) {
  if (setting("pools", 1) == 0) misused("a device without a pool is asked for its memory");
  if (const int status = failure("allocate")) return status;
  if (allocate(address, size) == 0) return 0;
  // What is free once the stream has come here.
  waitFor(stream, stream->added);
  return allocate(address, size);
}

FUNCTION(cuMemFreeAsync, hipFreeAsync)(uint64_t address, Stream* stream) {
  if (capture != nullptr) misused("memory is freed during a capture");
  add(stream, [context = current, address] { release(context, address); });
  return current->status;
}

FUNCTION(cuMemHostAlloc, hipHostMalloc)(char** bytes, size_t size, unsigned) {
  if (const int status = failure("allocateHost")) return status;
  *bytes = new char[size];
  current->pinned[*bytes] = size;
  return 0;
}

FUNCTION(cuMemFreeHost, hipHostFree)(char* bytes) {
  checkPinned(bytes, 0);
  current->pinned.erase(bytes);
  delete[] bytes;
  return 0;
}

FUNCTION(cuMemcpyHtoDAsync_v2, hipMemcpyHtoDAsync)
(uint64_t to, const char* bytes, size_t size, Stream* stream) {
  if (const int status = failure("copyToDevice")) return status;
  checkRange(to, size);
  checkPinned(bytes, size);
  add(stream, [=] { std::memcpy(reinterpret_cast<char*>(to), bytes, size); });
  return 0;
}

FUNCTION(cuMemcpyDtoHAsync_v2, hipMemcpyDtoHAsync)
(char* bytes, uint64_t from, size_t size, Stream* stream) {
  if (const int status = failure("copyToHost")) return status;
  checkRange(from, size);
  checkPinned(bytes, size);
  add(stream, [=] { std::memcpy(bytes, reinterpret_cast<const char*>(from), size); });
  return 0;
}

FUNCTION(cuModuleLoadData, hipModuleLoadData)(Module** module, const Code* code) {
  if (const int status = failure("load")) return status;
  if (std::memcmp(code->magic, kMagic, sizeof kMagic) != 0) return kInvalidImage;
  if (!fits(code->architecture)) return kNoCode;
  *module = new Module(load(*code));
  current->objects++;
  return 0;
}

FUNCTION(cuModuleUnload, hipModuleUnload)(Module* module) {
  const Stream* const stream = current->stream;
  const bool isUsed = current->status == 0 && stream->done < stream->added;
  if (isUsed) misused("a module ends before its launches");
  dlclose(module->library);
  delete module;
  current->objects--;
  return 0;
}

FUNCTION(cuModuleGetFunction, hipModuleGetFunction)
(const Entry** function, const Module* module, const char* name) {
  if (const int status = failure("getFunction")) return status;
  const bool isThere = module->entry != nullptr && std::strcmp(module->entry->name, name) == 0;
  *function = module->entry;
  return isThere ? 0 : kNotFound;
}

FUNCTION(cuFuncGetAttribute, hipFuncGetAttribute)
(int* value, int attribute, const Entry* function) {
  if (attribute != 0) misused("function attribute " + std::to_string(attribute));
  *value = function->items == 0 ? 1024 : static_cast<int>(function->items);
  return 0;
}

FUNCTION(cuLaunchKernel, hipModuleLaunchKernel)
(const Entry* kernel, unsigned groupsX, unsigned groupsY, unsigned groupsZ, unsigned itemsX,
 unsigned itemsY, unsigned itemsZ, unsigned sharedBytes, Stream* stream, void** parameters,
 void**) {
  if (const int status = failure("launch")) return status;
  if (sharedBytes != kernel->block->sharedBytes) misused("shared memory is not what was reserved");
  // A driver copies parameters at once.
  std::vector<TensorMap> values(kernel->parameters);
  for (uint32_t i = 0; i < kernel->parameters; i++) {
    std::memcpy(&values[i], parameters[i], kernel->parameterBytes[i]);
  }
  const Place groups{groupsX, groupsY, groupsZ}, items{itemsX, itemsY, itemsZ};
  add(stream, [=]() mutable {
    std::vector<void*> pointers;
    for (auto& value : values) pointers.push_back(&value);
    runGroups(*kernel, pointers.data(), groups, items);
  });
  return 0;
}

#include "graphs.inc"
#include "peers.inc"
#include "tensor_cores.inc"
