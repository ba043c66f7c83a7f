// One device with a context and a stream of its own (CONTEXT-1), and pinned host memory through
// which copies travel.
//
// STREAM-1: host memory is filled again only after the copy that used it has ended.
#pragma once

#include <string>

#include "cuda/api.h"

namespace ganglion::cuda {

class Stream {
 public:
  Stream(const Api& api, DeviceId device, std::string name);
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // Before every call of the driver: a thread may have several devices open.
  void enter() const { api.setContext(context); }
  void check(const char* doing, Status status) const;

  void write(Address to, const void* bytes, uint64_t size);
  void read(Address from, void* into, uint64_t size);
  void synchronize() const { check("waiting", api.waitForStream(id)); }
  // What this stream is given from now on runs after what `other` has been given. Enters this one.
  void waitFor(const Stream& other) const;

  const Api api;
  const DeviceId device;
  // The device and its driver, for what fails.
  const std::string name;
  ContextId context = nullptr;
  StreamId id = nullptr;

 private:
  static constexpr uint64_t kHalfBytes = 4 << 20;

  // While one travels, the other is filled or emptied.
  struct Half {
    char* bytes = nullptr;
    EventId copied = nullptr;
  };

  void open();
  void close();
  Half& nextHalf();

  // What other streams wait for.
  EventId reached_ = nullptr;
  Half halves_[2];
  int next_ = 0;
};

}  // namespace ganglion::cuda
