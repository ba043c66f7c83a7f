// What the fake compilers give and the fake drivers load: this, and a shared object for the host.
#pragma once

#include <cstdint>

namespace fake {

struct Code {
  char magic[8];
  // As it was asked for, like sm_90, compute_80 or gfx90a.
  char architecture[40];
  uint64_t sizeBytes;
};

inline constexpr char kMagic[8] = "fakecub";

struct Place {
  uint32_t x, y, z;
};

// Of a block on sm_90.
inline constexpr uint32_t kMaxSharedBytes = 227 * 1024;

// What the driver gives to a kernel's threads.
struct Block {
  void (*waitForAll)();
  // Until another thread has changed the word.
  void (*waitForChange)(const uint32_t* word);
  // Lets the other warps run first.
  void (*yield)();
  // Dynamic shared memory.
  uint32_t sharedBytes;
};

// Of a matrix of bf16; the largest parameter of a kernel.
struct TensorMap {
  const char* first;
  uint64_t rows, columns, strideBytes;
  uint32_t boxRows, boxColumns;
};

// The symbol `kernelEntry` of the shared object.
struct Entry {
  const char* name;
  // One work-item of the kernel.
  void (*run)(void* const* parameters);
  uint32_t parameters;
  const uint32_t* parameterBytes;
  // Its __launch_bounds__, or 0.
  uint32_t items;
  bool hasBarrier;
  Place* item;
  Place* group;
  Block* block;
};

}  // namespace fake
