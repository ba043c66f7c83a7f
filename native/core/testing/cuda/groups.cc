#include "groups.h"

#include <ucontext.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <vector>

namespace fake {
namespace {

constexpr size_t kStackBytes = 1 << 16;
constexpr size_t kWarpSize = 32;

// A work-item that can stop at a barrier.
struct Fiber {
  ucontext_t context;
  std::unique_ptr<char[]> stack{new char[kStackBytes]};
  bool isRunning = false;
  // It waits while this word is `seen`.
  const uint32_t* word = nullptr;
  uint32_t seen = 0;
};

struct Group {
  const Entry* kernel;
  void* const* parameters;
  ucontext_t scheduler;
  std::vector<Fiber> fibers;
  size_t current = 0;
  // Work-items that have not ended, those at the barrier, and how often it has opened.
  size_t running = 0;
  size_t arrived = 0;
  uint32_t openings = 0;
  // How often every warp has had its turns.
  uint32_t rounds = 0;
};

thread_local Group group;

void runItem() {
  group.kernel->run(group.parameters);
  group.fibers[group.current].isRunning = false;
  group.running--;
}

void waitForChange(const uint32_t* word) {
  Fiber& fiber = group.fibers[group.current];
  fiber.word = word;
  fiber.seen = *word;
  swapcontext(&fiber.context, &group.scheduler);
  fiber.word = nullptr;
}

void waitForAll() {
  group.arrived++;
  waitForChange(&group.openings);
}

Place placeOf(size_t index, Place sizes) {
  const uint32_t at = static_cast<uint32_t>(index);
  return {at % sizes.x, at / sizes.x % sizes.y, at / sizes.x / sizes.y};
}

// Gives a turn to each of the work-items [from, end) that can go on; false where none could.
bool takeTurns(size_t from, size_t end, Place items) {
  bool hasRun = false;
  for (size_t i = from; i < end; i++) {
    Fiber& fiber = group.fibers[i];
    if (!fiber.isRunning || (fiber.word != nullptr && *fiber.word == fiber.seen)) continue;
    group.current = i;
    *group.kernel->item = placeOf(i, items);
    swapcontext(&group.scheduler, &fiber.context);
    hasRun = true;
  }
  return hasRun;
}

void runInTurns(Place items, size_t count) {
  if (group.fibers.size() < count) group.fibers.resize(count);
  for (size_t i = 0; i < count; i++) {
    Fiber& fiber = group.fibers[i];
    getcontext(&fiber.context);
    fiber.context.uc_stack.ss_sp = fiber.stack.get();
    fiber.context.uc_stack.ss_size = kStackBytes;
    fiber.context.uc_link = &group.scheduler;
    makecontext(&fiber.context, runItem, 0);
    fiber.isRunning = true;
  }
  for (group.running = count; group.running > 0; group.rounds++) {
    bool hasRun = false;
    // Each warp runs as far ahead of the others as it may, so that a missing barrier shows.
    for (size_t warp = 0; warp < count; warp += kWarpSize) {
      while (takeTurns(warp, std::min(warp + kWarpSize, count), items)) hasRun = true;
    }
    if (group.arrived == group.running) {
      group.arrived = 0;
      group.openings++;
    } else if (!hasRun) {
      std::fprintf(stderr, "%s is in a deadlock\n", group.kernel->name);
      std::abort();
    }
  }
}

}  // namespace

void runGroups(const Entry& kernel, void* const* parameters, Place groups, Place items) {
  const size_t count = size_t{items.x} * items.y * items.z;
  group.kernel = &kernel;
  group.parameters = parameters;
  kernel.block->waitForAll = waitForAll;
  kernel.block->waitForChange = waitForChange;
  kernel.block->yield = [] { waitForChange(&group.rounds); };
  for (size_t at = 0; at < size_t{groups.x} * groups.y * groups.z; at++) {
    *kernel.group = placeOf(at, groups);
    if (kernel.hasBarrier) {
      runInTurns(items, count);
      continue;
    }
    for (size_t i = 0; i < count; i++) {
      *kernel.item = placeOf(i, items);
      kernel.run(parameters);
    }
  }
}

}  // namespace fake
