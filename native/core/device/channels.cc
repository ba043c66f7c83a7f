#include "device/channels.h"

#include <algorithm>

namespace ganglion::device {
namespace {

constexpr size_t kTransferWords = 4;

void require(bool holds, const char* rule) {
  if (!holds) throw Failure(Reason::outOfRange, rule);
}

}  // namespace

uint32_t Channels::connect(const Membership& membership) {
  require(membership.rank < membership.worldSize && membership.worldSize <= kMaxRanks,
          "a rank is below the size of its group, which is at most 1024");
  const uint32_t channel = channels_.add(
      std::make_unique<Open>(Open{context_.connect(membership), membership.worldSize}));
  busy_[channel] = {};
  return channel;
}

void Channels::exchange(uint64_t channel, Words sends, Words receives) {
  const Open& open = idle(channel);
  const std::vector<Transfer> sent = transfersOf(sends, open.worldSize);
  const std::vector<Transfer> received = transfersOf(receives, open.worldSize);
  std::vector<const Memory*>& used = busy_[channel];
  for (const Transfer& transfer : sent) used.push_back(transfer.span.memory);
  for (const Transfer& transfer : received) used.push_back(transfer.span.memory);
  open.channel->exchange(sent, received);
}

void Channels::sum(uint64_t channel, uint64_t buffer, uint64_t first, uint64_t length) {
  const Open& open = idle(channel);
  const Span span = spanOf(buffer, first, length);
  busy_[channel] = {span.memory};
  open.channel->sum(span);
}

bool Channels::poll(uint64_t channel) {
  if (!living(channel).channel->poll()) return false;
  busy_.erase(channel);
  return true;
}

void Channels::disconnect(uint64_t channel) {
  channels_.remove(channel);
  busy_.erase(channel);
}

void Channels::beforeFree(const Memory& memory) {
  for (const auto& [channel, used] : busy_) {
    if (std::count(used.begin(), used.end(), &memory) != 0) channels_.at(channel).channel.reset();
  }
}

Channels::Open& Channels::living(uint64_t channel) const {
  Open& open = channels_.at(channel);
  if (open.channel != nullptr) return open;
  throw Failure(Reason::groupFailed, "a buffer was freed while its group was moving it");
}

Channels::Open& Channels::idle(uint64_t channel) const {
  require(!busy_.contains(channel), "a channel starts nothing before the last is done");
  return living(channel);
}

Span Channels::spanOf(uint64_t buffer, uint64_t first, uint64_t length) const {
  const Memory& memory = buffers_.at(buffer);
  const uint64_t count = memory.sizeBytes / 4;
  require(first <= count && length <= count - first, "a span lies inside its buffer");
  return {&memory, first, length};
}

std::vector<Transfer> Channels::transfersOf(Words words, uint64_t worldSize) const {
  require(words.size() % kTransferWords == 0 && words.size() / kTransferWords <= worldSize,
          "transfers have 4 words each, and are no more than ranks");
  std::vector<Transfer> transfers;
  for (size_t at = 0; at < words.size(); at += kTransferWords) {
    transfers.push_back({spanOf(words[at], words[at + 1], words[at + 2]), words[at + 3]});
    require(transfers.back().peer < worldSize, "a peer is a rank of the group");
  }
  return transfers;
}

}  // namespace ganglion::device
