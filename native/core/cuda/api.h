// The functions of a CUDA or HIP driver that are used here, found at run time: no header and no
// library of either is needed to build. Both take and give the same, under other names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "cuda/platform.h"

namespace ganglion::cuda {

using Status = int32_t;
using DeviceId = int32_t;
// Of device memory.
using Address = uint64_t;
using ContextId = struct ContextObject*;
using StreamId = struct StreamObject*;
using EventId = struct EventObject*;
using ModuleId = struct ModuleObject*;
using FunctionId = struct FunctionObject*;
using PoolId = struct PoolObject*;
using GraphId = struct GraphObject*;
// A graph that is instantiated, and can be launched.
using ExecutableId = struct ExecutableObject*;

// Equal in CUDA and HIP.
inline constexpr Status kSuccess = 0;
inline constexpr Status kInvalidValue = 1;
inline constexpr Status kNoDevice = 100;
inline constexpr Status kInvalidDevice = 101;
inline constexpr Status kPeerAccessUnsupported = 217;
inline constexpr Status kPeerAccessAlreadyEnabled = 704;
inline constexpr uint32_t kNonBlocking = 1;
inline constexpr uint32_t kDisableTiming = 2;
inline constexpr int32_t kMaxThreadsPerBlock = 0;
inline constexpr int32_t kCaptureThreadLocal = 1;
inline constexpr int32_t kLocationDevice = 1;
inline constexpr int32_t kAccessReadWrite = 3;

// Of CUDA alone.
inline constexpr int32_t kMaxDynamicSharedBytes = 8;
struct alignas(128) TensorMap {
  uint64_t opaque[16];
};

// Who may use the memory of a pool.
struct PoolAccess {
  int32_t location;
  DeviceId device;
  int32_t flags;
};

struct Api {
  Status (*initialize)(uint32_t flags);
  Status (*getVersion)(int32_t* version);
  Status (*getDeviceCount)(int32_t* count);
  Status (*getDevice)(DeviceId*, int32_t index);
  Status (*getName)(char* name, int32_t room, DeviceId);
  Status (*getBusId)(char* busId, int32_t room, DeviceId);
  Status (*getTotalMemory)(size_t* bytes, DeviceId);
  Status (*getAttribute)(int32_t* value, int32_t attribute, DeviceId);
  // Of HIP alone; structures of two versions.
  Status (*getProperties)(void* properties, int32_t device) = nullptr;
  Status (*getOldProperties)(void* properties, int32_t device) = nullptr;

  Status (*createContext)(ContextId*, uint32_t flags, DeviceId);
  Status (*destroyContext)(ContextId);
  // For the calling thread.
  Status (*setContext)(ContextId);

  Status (*createStream)(StreamId*, uint32_t flags);
  Status (*destroyStream)(StreamId);
  Status (*waitForStream)(StreamId);
  Status (*createEvent)(EventId*, uint32_t flags);
  Status (*destroyEvent)(EventId);
  Status (*recordEvent)(EventId, StreamId);
  Status (*waitForEvent)(EventId);
  // The stream waits, not the host.
  Status (*streamWaitForEvent)(StreamId, EventId, uint32_t flags);

  Status (*allocate)(Address*, size_t size);
  Status (*free)(Address);
  // From the device's pool, in the order of a stream.
  Status (*allocateInOrder)(Address*, size_t size, StreamId);
  Status (*freeInOrder)(Address, StreamId);
  Status (*allocateHost)(void** bytes, size_t size, uint32_t flags);
  Status (*freeHost)(void* bytes);
  Status (*copyToDevice)(Address, const void* bytes, size_t size, StreamId);
  Status (*copyToHost)(void* bytes, Address, size_t size, StreamId);

  Status (*canAccessPeer)(int32_t* can, DeviceId, DeviceId peer);
  Status (*getPool)(PoolId*, DeviceId);
  Status (*setPoolAccess)(PoolId, const PoolAccess*, size_t count);
  // CUDA names a peer by its context, HIP by its device.
  Status (*enablePeerContext)(ContextId, uint32_t flags) = nullptr;
  Status (*enablePeerDevice)(DeviceId, uint32_t flags) = nullptr;
  Status (*copyBetweenContexts)(Address to, ContextId, Address from, ContextId, size_t size,
                                StreamId) = nullptr;
  Status (*copyBetweenDevices)(Address to, DeviceId, Address from, DeviceId, size_t size,
                               StreamId) = nullptr;

  Status (*loadModule)(ModuleId*, const void* image);
  Status (*unloadModule)(ModuleId);
  Status (*getFunction)(FunctionId*, ModuleId, const char* name);
  Status (*getFunctionAttribute)(int32_t* value, int32_t attribute, FunctionId);
  Status (*launch)(FunctionId, uint32_t groupsX, uint32_t groupsY, uint32_t groupsZ,
                   uint32_t itemsX, uint32_t itemsY, uint32_t itemsZ, uint32_t dynamicBytes,
                   StreamId, void** parameters, void** extra);

  // Null in HIP, and the second before CUDA 12.
  Status (*setFunctionAttribute)(FunctionId, int32_t attribute, int32_t value) = nullptr;
  Status (*encodeTensorMap)(TensorMap*, int32_t type, uint32_t rank, void* first,
                            const uint64_t* sizes, const uint64_t* strideBytes, const uint32_t* box,
                            const uint32_t* steps, int32_t interleave, int32_t swizzle,
                            int32_t promotion, int32_t fill) = nullptr;

  Status (*beginCapture)(StreamId, int32_t mode);
  Status (*endCapture)(StreamId, GraphId*);
  Status (*destroyGraph)(GraphId);
  Status (*instantiateGraph)(ExecutableId*, GraphId, uint64_t flags);
  Status (*destroyExecutable)(ExecutableId);
  Status (*launchGraph)(ExecutableId, StreamId);

  // False for an old driver, of which only the functions up to `getName` may be called.
  bool isComplete = false;
};

// Nothing where there is no such library, or it cannot even name its devices.
std::optional<Api> findApi(const Platform& platform, const std::string& folder);

}  // namespace ganglion::cuda
