// The channels of one open device as its caller sees them: numbers, and the check of arguments.
//
// CHANNELS-1: a channel does one thing at a time.
// CHANNELS-2: a channel that is moving a buffer is given up before that is freed, and fails.
#pragma once

#include <map>
#include <span>

#include "device/context.h"
#include "device/handles.h"

namespace ganglion::device {

inline constexpr size_t kMaxChannels = 64;
inline constexpr uint64_t kMaxRanks = 1024;

class Channels {
 public:
  // Of transfers: a buffer, its first element, a length and a peer for each.
  using Words = std::span<const uint32_t>;

  Channels(Context& context, const Handles<Memory>& buffers)
      : context_(context), buffers_(buffers) {}

  std::string createGroup() { return context_.createGroup(); }
  uint32_t connect(const Membership& membership);
  void exchange(uint64_t channel, Words sends, Words receives);
  void sum(uint64_t channel, uint64_t buffer, uint64_t first, uint64_t length);
  bool poll(uint64_t channel);
  void disconnect(uint64_t channel);
  // CHANNELS-2.
  void beforeFree(const Memory& memory);

 private:
  struct Open {
    // Null once it was given up.
    std::unique_ptr<Channel> channel;
    uint64_t worldSize;
  };

  Open& living(uint64_t channel) const;
  Open& idle(uint64_t channel) const;
  Span spanOf(uint64_t buffer, uint64_t first, uint64_t length) const;
  std::vector<Transfer> transfersOf(Words words, uint64_t worldSize) const;

  Context& context_;
  const Handles<Memory>& buffers_;
  Handles<Open> channels_{"channel", kMaxChannels};
  // The channels that have started something, and the memory that it uses.
  std::map<uint64_t, std::vector<const Memory*>> busy_;
};

}  // namespace ganglion::device
