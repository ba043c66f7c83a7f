// The memory that programs may touch: arenas by number. One table per environment.
#pragma once

#include <cstdint>

#include "program.h"

namespace ganglion::cpu {

struct Arena {
  char* bytes = nullptr;
  uint64_t size = 0;
};

// Asks Linux for huge pages where the arena is touched from now on. A training step goes through
// more small pages than a processor keeps translations of. A refusal costs only that speed.
void preferHugePages(const Arena& arena);

struct ArenaTable {
  Arena arenas[kMaxArenas];
};

}  // namespace ganglion::cpu
