#include "cuda/stream.h"

#include <algorithm>
#include <cstring>

#include "cuda/status.h"

namespace ganglion::cuda {

Stream::Stream(const Api& of, DeviceId on, std::string named)
    : api(of), device(on), name(std::move(named)) {
  check("opening the device", api.createContext(&context, 0, device));
  try {
    open();
  } catch (...) {
    close();
    throw;
  }
}

void Stream::open() {
  enter();
  check("making a stream", api.createStream(&id, kNonBlocking));
  check("making an event", api.createEvent(&reached_, kDisableTiming));
  for (Half& half : halves_) {
    check("making an event", api.createEvent(&half.copied, kDisableTiming));
    void* bytes = nullptr;
    check("pinning host memory", api.allocateHost(&bytes, kHalfBytes, 0));
    half.bytes = static_cast<char*>(bytes);
  }
}

Stream::~Stream() { close(); }

// Also of a device that has failed, where each of these calls fails too.
void Stream::close() {
  enter();
  if (id != nullptr) api.waitForStream(id);
  for (const Half& half : halves_) {
    if (half.bytes != nullptr) api.freeHost(half.bytes);
    if (half.copied != nullptr) api.destroyEvent(half.copied);
  }
  if (reached_ != nullptr) api.destroyEvent(reached_);
  if (id != nullptr) api.destroyStream(id);
  api.destroyContext(context);
}

void Stream::check(const char* doing, Status status) const {
  if (status != kSuccess) throw failureOf(name, doing, status);
}

void Stream::waitFor(const Stream& other) const {
  other.enter();
  other.check("recording an event", api.recordEvent(other.reached_, other.id));
  enter();
  check("waiting for a peer", api.streamWaitForEvent(id, other.reached_, 0));
}

Stream::Half& Stream::nextHalf() {
  Half& half = halves_[next_];
  next_ = 1 - next_;
  check("waiting for a copy", api.waitForEvent(half.copied));
  return half;
}

void Stream::write(Address to, const void* bytes, uint64_t size) {
  for (uint64_t at = 0; at < size; at += kHalfBytes) {
    const uint64_t count = std::min(kHalfBytes, size - at);
    const Half& half = nextHalf();
    std::memcpy(half.bytes, static_cast<const char*>(bytes) + at, count);
    check("copying to the device", api.copyToDevice(to + at, half.bytes, count, id));
    check("noting a copy", api.recordEvent(half.copied, id));
  }
}

void Stream::read(Address from, void* into, uint64_t size) {
  const auto start = [&](uint64_t at) {
    const Half& half = nextHalf();
    const uint64_t count = std::min(kHalfBytes, size - at);
    check("copying from the device", api.copyToHost(half.bytes, from + at, count, id));
    check("noting a copy", api.recordEvent(half.copied, id));
    return &half;
  };
  const Half* half = start(0);
  for (uint64_t at = 0; at < size; at += kHalfBytes) {
    const Half* const following = at + kHalfBytes < size ? start(at + kHalfBytes) : nullptr;
    check("waiting for a copy", api.waitForEvent(half->copied));
    std::memcpy(static_cast<char*>(into) + at, half->bytes, std::min(kHalfBytes, size - at));
    half = following;
  }
}

}  // namespace ganglion::cuda
