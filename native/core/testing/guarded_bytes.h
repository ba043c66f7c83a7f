// Bytes beside a page that ends the process when it is touched: also by intrinsics and assembly,
// which sanitizers may not see.
#pragma once

#include <sys/mman.h>

#include <cstdlib>
#include <span>

namespace ganglion::testing {

enum class Guard { before, after };

class GuardedBytes {
 public:
  GuardedBytes() {
    if (mapped_ == MAP_FAILED || mprotect(open(), kSizeMax, PROT_READ | PROT_WRITE) != 0) abort();
  }
  GuardedBytes(const GuardedBytes&) = delete;
  GuardedBytes& operator=(const GuardedBytes&) = delete;
  ~GuardedBytes() { munmap(mapped_, 3 * kSizeMax); }

  std::span<char> beside(Guard guard, size_t size) {
    if (size > kSizeMax) abort();
    return {open() + (guard == Guard::before ? 0 : kSizeMax - size), size};
  }

 private:
  // Whole pages on every system; each guard is as long.
  static constexpr size_t kSizeMax = 1 << 24;

  char* open() { return static_cast<char*>(mapped_) + kSizeMax; }

  void* mapped_ = mmap(nullptr, 3 * kSizeMax, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
};

}  // namespace ganglion::testing
