// The CPUs of a team of threads that are not computing just now.
//
// SPARE-1: no more is borrowed than was given. An owner never waits for its own CPUs: until the
//   borrower next settles, the count is below 0 and a CPU has two threads.
#pragma once

#include <algorithm>
#include <atomic>

namespace ganglion::thread {

// Of any thread. It guards no memory, so nothing is ordered by it.
class SpareCpus {
 public:
  void give(int count) { count_.fetch_add(count, std::memory_order_relaxed); }
  void reclaim(int count) { give(-count); }

  // How many a borrower of `held` holds from now on, of the `wanted`.
  int settle(int held, int wanted) {
    int count = count_.load(std::memory_order_relaxed);
    int next;
    do {
      next = std::clamp(count + held, 0, wanted);
    } while (next != held &&
             !count_.compare_exchange_weak(count, count + held - next, std::memory_order_relaxed));
    return next;
  }

 private:
  alignas(64) std::atomic<int> count_{0};
};

}  // namespace ganglion::thread
