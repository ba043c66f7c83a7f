#include "arenas.h"

#if defined(__linux__)
#include <sys/mman.h>
#endif

namespace ganglion::cpu {

void preferHugePages([[maybe_unused]] const Arena& arena) {
#if defined(MADV_HUGEPAGE)
  madvise(arena.bytes, arena.size, MADV_HUGEPAGE);
#endif
}

}  // namespace ganglion::cpu
