// LANES-1 to -5, with many small jobs so that helpers come late, in time and not at all.
#include "thread/lanes.h"

#include <atomic>
#include <memory>

#include "testing/check.h"

using namespace ganglion::thread;
using namespace ganglion::testing;

namespace {

// Every piece of every job once, seen by the caller when `share` returns.
void runsEachPieceOnce(int count, bool spins) {
  Lanes lanes;
  CHECK(lanes.resize(count, spins));
  CHECK(lanes.count() == count);
  Random random(static_cast<uint64_t>(count));
  std::vector<int> runs;
  std::atomic<int> strange{0};
  for (int job = 0; job < 3000; job++) {
    if (job % 50 == 0) lanes.begin();
    const auto pieces = static_cast<uint32_t>(random.below(job % 7 == 0 ? 200 : 5));
    runs.assign(pieces, 0);
    lanes.share(pieces, [&](uint32_t piece, int lane) {
      if (piece >= pieces || lane < 0 || lane >= count) strange++;
      else runs[piece]++;
    });
    for (const int times : runs) {
      if (times != 1) strange++;
    }
    if (job % 50 == 49) lanes.end();
  }
  CHECK(strange == 0);
}

// Pieces wait for each other, so all lanes have to take part.
void runsSideBySide() {
  Lanes lanes;
  CHECK(lanes.resize(3, false));
  for (int job = 0; job < 100; job++) {
    std::atomic<int> present{0};
    std::atomic<uint32_t> met{0};
    lanes.share(3, [&](uint32_t, int lane) {
      met.fetch_or(1u << lane);
      present++;
      while (present < 3) std::this_thread::yield();
    });
    CHECK(met == 7);
  }
}

struct Alarm {
  std::atomic<bool> raised{false};
  int asked = 0;
};

bool ask(void* context) {
  Alarm& alarm = *static_cast<Alarm*>(context);
  alarm.asked++;
  return alarm.raised.load();
}

void stops(int count) {
  Alarm alarm;
  Lanes lanes({ask, &alarm});
  CHECK(lanes.resize(count, true));
  lanes.begin();
  std::atomic<int> ran{0};
  const auto piece = [&](uint32_t, int lane) {
    using namespace std::chrono_literals;
    std::this_thread::sleep_for(2ms);
    if (++ran == 10) alarm.raised = true;
    // Only the caller asks, and the machine may stall it.
    for (int i = 0; i < 100 && lane != 0 && alarm.raised && !lanes.stopped(lane); i++) {
      std::this_thread::sleep_for(1ms);
    }
  };
  lanes.share(1000, piece);
  CHECK(ran >= 10 && ran < 100);
  CHECK(alarm.asked > 0);
  CHECK(lanes.stopped(0) && lanes.stopped(count - 1));
  const int before = ran;
  lanes.share(1000, piece);
  CHECK(ran == before);
  // Another call begins anew.
  alarm.raised = false;
  lanes.begin();
  CHECK(!lanes.stopped(count - 1));
  lanes.share(5, piece);
  CHECK(ran == before + 5);
}

// The caller has ended its piece before the interrupt is raised, and the helper's goes on.
void stopsWhileWaiting() {
  using namespace std::chrono_literals;
  Alarm alarm;
  Lanes lanes({ask, &alarm});
  CHECK(lanes.resize(2, false));
  lanes.begin();
  std::atomic<int> present{0};
  bool stopped = false;
  lanes.share(2, [&](uint32_t, int lane) {
    present++;
    while (present < 2) std::this_thread::yield();
    if (lane == 0) return;
    std::this_thread::sleep_for(20ms);
    alarm.raised = true;
    for (int i = 0; i < 5000 && !lanes.stopped(lane); i++) std::this_thread::sleep_for(1ms);
    stopped = lanes.stopped(lane);
  });
  CHECK(stopped);
}

void resizes() {
  Lanes lanes;
  for (const int count : {1, 4, 2, 1, 3}) {
    CHECK(lanes.resize(count, count % 2 == 0));
    std::atomic<int> ran{0};
    lanes.share(20, [&](uint32_t, int) { ran++; });
    CHECK(ran == 20);
  }
}

// Without keeping any.
int spareOf(SpareCpus& team) {
  const int count = team.settle(0, kMaxLanes);
  team.settle(count, 0);
  return count;
}

// A bit for each lane that takes part in a job which waits for `count()` of them.
uint32_t lanesAtWork(Lanes& lanes) {
  std::atomic<int> present{0};
  std::atomic<uint32_t> met{0};
  lanes.share(20, [&](uint32_t, int lane) {
    met.fetch_or(1u << lane);
    present++;
    while (present < lanes.count()) std::this_thread::yield();
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  });
  return met;
}

// LANES-5, SPARE-1.
void lends() {
  SpareCpus team;
  {
    Lanes one, two, three;
    CHECK(one.resize(1, true, &team) && two.resize(2, true, &team) && three.resize(3, true, &team));
    CHECK(spareOf(team) == 6);
    for (Lanes* lanes : {&one, &two, &three}) lanes->begin();
    CHECK(lanesAtWork(two) == 0b11);
    two.borrow();
    CHECK(two.count() == 2);
    one.end();
    two.borrow();
    three.borrow();
    CHECK(lanesAtWork(two) == 0b111 && three.count() == 3);
    three.end();
    two.borrow();
    CHECK(lanesAtWork(two) == 0b1111 && spareOf(team) == 2);
    three.begin();
    two.borrow();
    CHECK(two.count() == 3 && spareOf(team) == 0);
    two.end();
    three.end();
    CHECK(two.count() == 2 && spareOf(team) == 6);
    CHECK(three.resize(3, true) && spareOf(team) == 3);
  }
  CHECK(spareOf(team) == 0);
}

// Calls of unequal lengths on three threads: every piece runs once, and no CPU is lost.
void lendsAmongThreads() {
  SpareCpus team;
  Lanes members[3];
  for (Lanes& lanes : members) CHECK(lanes.resize(1, true, &team));
  std::atomic<int> strange{0}, borrowed{0};
  const auto calls = [&](int member) {
    Lanes& lanes = members[member];
    for (int call = 0; call < 20 * (member + 1); call++) {
      lanes.begin();
      for (int job = 0; job < 10 * (call % 7); job++) {
        std::this_thread::sleep_for(std::chrono::microseconds(100));
        lanes.borrow();
        borrowed += lanes.count() - 1;
        std::vector<int> runs(5);
        lanes.share(5, [&](uint32_t piece, int) { runs[piece]++; });
        if (runs != std::vector<int>(5, 1)) strange++;
      }
      lanes.end();
      std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
  };
  std::thread others[] = {std::thread(calls, 1), std::thread(calls, 2)};
  calls(0);
  for (std::thread& other : others) other.join();
  CHECK(strange == 0 && borrowed > 0 && spareOf(team) == 3);
}

}  // namespace

int main() {
  for (const int count : {1, 2, 3, 5}) {
    runsEachPieceOnce(count, true);
    runsEachPieceOnce(count, false);
  }
  runsSideBySide();
  stops(1);
  stops(3);
  stopsWhileWaiting();
  resizes();
  lends();
  lendsAmongThreads();
  return report();
}
