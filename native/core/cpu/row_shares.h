// The rows of one product among the lanes that make it. Each begins with a share of its own, so
// that from call to call rows stay in one core's cache, and goes on with what others have not
// reached: a helper wakes late, and cores are not equally fast.
//
// ROWS-1: between two resets every row is given out once at most in each pass, and none is left in
//   a pass when `take` has returned no rows of it. Only then does that lane begin the next.
#pragma once

#include <algorithm>
#include <atomic>

#include "kernels.h"
#include "pieces.h"
#include "thread/lanes.h"

namespace ganglion::cpu {

class RowShares {
 public:
  // While no lane takes any.
  void reset(int lanes) {
    for (int i = 0; i < lanes; i++) shares_[i].taken.store(0, std::memory_order_relaxed);
  }

  // Whole tiles of `rows` rows, but for the last: at most `most` rows, and fewer towards the end
  // of a share. All pieces name the same `rows` and `tile`; they are no more than the lanes.
  Band take(const Piece& piece, int64_t pass, int64_t rows, int64_t tile, int64_t most) {
    for (int64_t i = 0; i < piece.count; i++) {
      const int64_t index = (piece.index + i) % piece.count;
      const Range tiles = Piece{index, piece.count, 0}.of((rows + tile - 1) / tile);
      std::atomic<int64_t>& taken = shares_[index].taken;
      int64_t before = taken.load(std::memory_order_relaxed);
      const int64_t end = (pass + 1) * tiles.size();
      while (before < end) {
        const int64_t count = std::min((end - before + 1) / 2, most / tile);
        if (!taken.compare_exchange_weak(before, before + count)) continue;
        const int64_t row = (tiles.to - (end - before)) * tile;
        return {row, std::min(count * tile, rows - row)};
      }
    }
    return {rows, 0};
  }

 private:
  struct alignas(64) Share {
    std::atomic<int64_t> taken{0};  // tiles, of all passes
  };

  Share shares_[thread::kMaxLanes];
};

}  // namespace ganglion::cpu
