// What a driver does for one open device. Arguments have been checked (device.h); what the device
// refuses is thrown as a Failure that names it.
//
// CONTEXT-1: writes, reads and launches take effect in the order of their calls.
// CONTEXT-2: memory, kernels and graphs may end while launches use them; those go on.
// CONTEXT-3: they end before their context, which waits for what is running.
// CONTEXT-4: imported memory is the host's again after `synchronize`, and ends only then.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "device/channel.h"
#include "device/failure.h"

namespace ganglion::device {

// The shape of `DeviceInfo` of src/device.ts.
struct Info {
  std::string name;
  std::string driver;
  // PCI address, such as 0000:3b:00.0; "" where the driver is not asked or does not say.
  std::string busId;
  uint64_t memoryBytes = 0;
  uint64_t bufferBytes = 0;
  uint32_t buffers = 0;
  uint32_t workgroupSize = 0;
  uint64_t workgroupBytes = 0;
  uint32_t groups = 0;
  // What kernels may ask of it, in the words of the driver.
  std::vector<std::string> features;
  uint32_t vectorWidth = 1;
  // Work-items that exchange numbers without memory; 1 where none do.
  uint32_t subgroupSize = 1;
  // Kernels use memory of the host in place, as fast as the device's own.
  bool sharesMemory = false;
};

// A kernel's parameters are a pointer and a u32 for each buffer, then a word for each uniform.
struct Shape {
  uint32_t workgroup[3];
  uint32_t buffers;
  uint32_t uniforms;
  // Of CUDA alone: dynamic shared memory, and how many of the first buffers are also given as
  // tensor maps. Each of those has two of the first uniforms, its rows and columns.
  uint32_t sharedBytes = 0;
  uint32_t tensorMaps = 0;
};

struct Memory {
  explicit Memory(uint64_t bytes, void* imported = nullptr) : sizeBytes(bytes), host(imported) {}
  virtual ~Memory() = default;

  const uint64_t sizeBytes;
  // Null where it is the device's own.
  void* const host;
};

struct Kernel {
  explicit Kernel(const Shape& of) : shape(of) {}
  virtual ~Kernel() = default;

  const Shape shape;
};

// Memory from one of its elements of 4 bytes on.
struct Part {
  Memory* memory;
  uint32_t first;
};

struct Launch {
  Kernel* kernel;
  uint32_t groups[3];
  const Part* parts;
  const uint32_t* uniforms;
};

// Launches that start by one call.
struct Graph {
  virtual ~Graph() = default;
  // Only while all their memory and kernels live.
  virtual void launch() = 0;
};

// Offsets and size are in bytes.
struct PeerCopy {
  const Memory& source;
  uint64_t sourceOffset;
  Memory& target;
  uint64_t targetOffset;
  uint64_t size;
};

inline constexpr char kNoGroups[] = "NCCL joins CUDA devices that have a memory pool, no others";

class Context {
 public:
  virtual ~Context() = default;

  virtual std::unique_ptr<Memory> allocate(uint64_t sizeBytes) = 0;
  // Whole pages of the host as memory of the device, which has `Info::sharesMemory`.
  virtual std::unique_ptr<Memory> importMemory(void*, uint64_t) {
    throw Failure(Reason::failed, "the driver imports no memory");
  }
  // Returns when the bytes may be changed.
  virtual void write(Memory& to, uint64_t offset, const void* bytes, uint64_t size) = 0;
  virtual void read(Memory& from, uint64_t offset, void* into, uint64_t size) = 0;
  virtual std::unique_ptr<Kernel> build(const std::string& code, const std::string& name,
                                        const Shape& shape) = 0;
  // A kernel's binary, for `restore` on the same device and driver; empty where there is none.
  virtual std::string binaryOf(const Kernel&) { return {}; }
  virtual std::unique_ptr<Kernel> restore(const std::string&, const std::string& name,
                                          const Shape&) {
    throw Failure(Reason::codeRefused, name + ": the driver takes no binaries");
  }
  // Starts them, and waits for none.
  virtual void launch(const Launch* launches, size_t count) = 0;
  // Starts none of them.
  virtual std::unique_ptr<Graph> capture(const Launch*, size_t) {
    throw Failure(Reason::notSupported, "the driver has no graphs");
  }
  // From now on copies from this peer do not pass through the host.
  virtual void enablePeer(const Context&) {
    throw Failure(Reason::notSupported, "the driver has no peer access");
  }
  // In the order of both contexts (CONTEXT-1); the host waits for neither.
  virtual void copyFromPeer(const Context&, const PeerCopy&) {
    throw Failure(Reason::notSupported, "the driver has no peer access");
  }
  virtual void synchronize() = 0;

  // The id of a new group of devices.
  virtual std::string createGroup() { throw Failure(Reason::notSupported, kNoGroups); }
  // Ends before the memory that it is moving.
  virtual std::unique_ptr<Channel> connect(const Membership&) {
    throw Failure(Reason::notSupported, kNoGroups);
  }
};

}  // namespace ganglion::device
