// One open device as its caller sees it, whatever the driver: numbers for memory and kernels, and
// the check of all that comes from outside.
//
// DEVICE-1: a call with a wrong argument has no effect. `run` checks every word before anything is
//   launched.
// DEVICE-2: a handle that was freed is refused (handles.h).
// DEVICE-3: at most kMaxPending launches wait on the device, or those of one `run` if it has more;
//   the next `run` waits for them.
// DEVICE-4: no launch uses imported memory after `free` of it.
// DEVICE-5: a graph is refused once a buffer or kernel of its launches has ended.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "device/channels.h"
#include "device/context.h"
#include "device/handles.h"

namespace ganglion::device {

inline constexpr size_t kMaxBuffers = 1u << 20;
inline constexpr size_t kMaxKernels = 1u << 16;
inline constexpr size_t kMaxGraphs = 1u << 16;
inline constexpr uint32_t kMaxUniforms = 128;
inline constexpr uint64_t kMaxWords = 1u << 20;
inline constexpr uint64_t kMaxPending = 1u << 16;
// Of the host, at least.
inline constexpr uint64_t kPageBytes = 4096;

// A byte of a buffer.
struct Position {
  uint64_t buffer;
  uint64_t offset;
};

class Device {
 public:
  Device(Info about, std::unique_ptr<Context> context)
      : info(std::move(about)), context_(std::move(context)) {}

  uint32_t allocate(uint64_t sizeBytes);
  // The bytes outlive the buffer.
  uint32_t importMemory(void* bytes, uint64_t sizeBytes);
  void free(uint64_t buffer);
  void write(uint64_t buffer, uint64_t offset, const void* bytes, uint64_t size);
  void read(uint64_t buffer, uint64_t offset, void* into, uint64_t size);
  uint32_t build(const std::string& code, const std::string& name, const Shape& shape);
  std::string binaryOf(uint64_t kernel) { return context_->binaryOf(kernels_.at(kernel)); }
  uint32_t restore(const std::string& binary, const std::string& name, const Shape& shape);
  void release(uint64_t kernel);
  // The words are those of `NativeDevice.run` of @ganglion/gpu.
  void run(const uint32_t* words, uint64_t length);
  // A graph of the launches that `run` would start.
  uint32_t capture(const uint32_t* words, uint64_t length);
  void replay(uint64_t graph);
  void releaseGraph(uint64_t graph) { graphs_.remove(graph); }
  void enablePeer(const Device& peer) { context_->enablePeer(*peer.context_); }
  void copyFromPeer(const Device& peer, Position source, Position target, uint64_t size);
  void synchronize();
  Channels& channels() { return channels_; }

  const Info info;

 private:
  struct Captured {
    // Null where there is nothing to launch.
    std::unique_ptr<Graph> graph;
    std::vector<uint32_t> words;
    size_t launches;
    // What `ended_` was when the words were last checked.
    uint64_t checkedAt;
  };

  void checkSize(uint64_t sizeBytes, uint64_t unit) const;
  void checkShape(const std::string& name, const Shape& shape) const;
  void decode(const uint32_t* words, uint64_t length);
  void admit(size_t launches);
  Memory& range(uint64_t buffer, uint64_t offset, uint64_t size) const;

  // Ends last (CONTEXT-3).
  const std::unique_ptr<Context> context_;
  Handles<Memory> buffers_{"buffer", kMaxBuffers};
  Handles<Kernel> kernels_{"kernel", kMaxKernels};
  Handles<Captured> graphs_{"graph", kMaxGraphs};
  // Buffers and kernels that have ended.
  uint64_t ended_ = 0;
  Channels channels_{*context_, buffers_};
  uint64_t pending_ = 0;

  // Of the present run; kept for their memory.
  std::vector<uint32_t> words_;
  std::vector<Part> parts_;
  std::vector<Launch> launches_;
};

}  // namespace ganglion::device
