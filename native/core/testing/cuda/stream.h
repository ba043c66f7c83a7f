// What the fake drivers keep for a context. A stream does nothing before somebody waits for it, as
// a slow device would. What no driver has to survive ends the process.
#pragma once

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "settings.h"

namespace fake {

// Errors that stay with their context.
inline bool isSticky(int status) {
  return status == 214 || status == 700 || status == 702 || (status >= 714 && status <= 719);
}

struct Stream;

using Command = std::function<void()>;
using Graph = std::vector<Command>;

struct Context {
  int device = 0;
  int status = 0;
  Stream* stream = nullptr;
  std::map<uint64_t, size_t> memory;
  size_t memoryBytes = 0;
  std::map<const char*, size_t> pinned;
  int objects = 0;
  // Devices whose memory it may use, and those whose pool it may.
  std::set<int> peers, peerPools;
  bool isPrimary = false;
  // Of a primary one: the devices that may use its device's pool.
  std::set<int> poolGuests;
};

struct Stream {
  Context* context;
  std::deque<Command> commands;
  uint64_t added = 0;
  uint64_t done = 0;
  // For events, which may outlive it.
  std::shared_ptr<Stream*> self = std::make_shared<Stream*>(this);
  // Of what the fake of NCCL has put in.
  std::function<bool()> isBusy = nullptr;
};

struct Event {
  Context* context;
  std::weak_ptr<Stream*> stream = {};
  uint64_t number = 0;
};

inline thread_local Context* current = nullptr;
// Where the launches of this thread go during a capture.
inline thread_local Graph* capture = nullptr;

[[noreturn]] inline void misused(const std::string& how) {
  std::fprintf(stderr, "fake driver: %s\n", how.c_str());
  std::abort();
}

// The context's error, or what this call is made to fail with.
inline int failure(const std::string& call) {
  if (current == nullptr) misused(call + " without a context");
  // Drivers refuse most other calls then, and put the rest into the graph unasked.
  if (capture != nullptr && call != "launch") misused(call + " during a capture");
  if (current->status != 0) return current->status;
  const int status = statusOf(call);
  if (isSticky(status)) current->status = status;
  return status;
}

inline void add(Stream* stream, Command command) {
  if (stream->context != current) misused("a stream of another context");
  if (capture != nullptr) return capture->push_back(std::move(command));
  stream->commands.push_back(std::move(command));
  stream->added++;
}

inline int waitFor(Stream* stream, uint64_t number) {
  if (capture != nullptr) misused("a wait during a capture");
  for (; stream->done < number; stream->done++) {
    if (stream->context->status == 0) stream->commands.front()();
    stream->commands.pop_front();
  }
  return stream->context->status;
}

}  // namespace fake
