// What moves the memory of one device to and from the other ranks of its group: `Channel` of
// @ganglion/gpu. No call waits for another rank. Its end gives up what is under way.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ganglion::device {

struct Memory;

struct Membership {
  std::string group;
  uint64_t rank;
  uint64_t worldSize;
};

// Elements of 4 bytes.
struct Span {
  const Memory* memory;
  uint64_t first;
  uint64_t length;
};

struct Transfer {
  Span span;
  uint32_t peer;
};

class Channel {
 public:
  virtual ~Channel() = default;

  virtual void exchange(const std::vector<Transfer>& sends,
                        const std::vector<Transfer>& receives) = 0;
  // An all-reduce of f32 in place.
  virtual void sum(const Span& span) = 0;
  // Whether what was started last, at first the joining, is done.
  virtual bool poll() = 0;
};

}  // namespace ganglion::device
