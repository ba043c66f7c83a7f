// The part of ptx.h for sm_90a. A bulk copy lands only when its mbarrier is waited for, and wgmma
// reads its operands only when it is: a stage that is given back too early holds NaN by then.

using fake::TensorMap;

namespace fake {

struct Barrier;

struct BoxCopy {
  uint32_t to;
  TensorMap map;
  uint32_t column, row;
  Barrier* barrier;

  uint32_t sizeBytes() const { return 2 * map.boxRows * map.boxColumns; }
  void finish() const;
};

struct Barrier {
  uint32_t address, arrivals, missing, phase;
  int32_t bytes;
  bool isFenced;
  // Counts whatever a waiting thread must look at.
  uint32_t events;
  Pending<BoxCopy> copies;

  void advance() {
    events++;
    if (missing != 0 || bytes != 0) return;
    phase++;
    missing = arrivals;
  }
};

// By address: those of one kernel lie side by side.
constexpr uint32_t kMaxBarriers = 32;
static Barrier barriers[kMaxBarriers];

static Barrier& barrierAt(uint32_t address) {
  Barrier& barrier = barriers[address / 8 % kMaxBarriers];
  require(barrier.address == address && *shared(address, 8, 8) == 0, "an mbarrier is initialised");
  return barrier;
}

inline void BoxCopy::finish() const {
  for (uint32_t at = 0; at < map.boxRows * map.boxColumns; at++) {
    const uint32_t y = row + at / map.boxColumns, x = column + at % map.boxColumns;
    const bool isInside = y < map.rows && x < map.columns;
    const uint16_t bits = isInside ? bitsAt(map.first + y * map.strideBytes, x) : 0;
    __builtin_memcpy(shared(swizzle128(to + 2 * at), 2, 2), &bits, 2);
  }
  barrier->bytes -= sizeBytes();
  barrier->advance();
}

// One thread's share of a wgmma.
struct Product {
  float (*sums)[4];
  uint64_t a, b;
  bool isAKMajor, isBKMajor;

  void finish() const {
    for (uint32_t i = 0; i < 128; i++) {
      const auto [row, column] = sumPlace(threadIdx.x % 128, i);
      double sum = 0;
      for (uint32_t k = 0; k < 16; k++) {
        sum += numberAt(shared(describedAddress(a, isAKMajor, {row, k}), 2, 2), 0) *
               numberAt(shared(describedAddress(b, isBKMajor, {column, k}), 2, 2), 0);
      }
      sums[i / 4][i % 4] += sum;
    }
  }
};

static Pending<Product> products[kMaxThreads];
static const void* fencedSums[kMaxThreads];

}  // namespace fake

static void initBarrier(uint32_t address, uint32_t arrivals) {
  *fake::shared(address, 8, 8) = 0;
  fake::barriers[address / 8 % fake::kMaxBarriers] = {address, arrivals, arrivals};
}

static void fenceAsyncProxy() {
  for (fake::Barrier& barrier : fake::barriers) barrier.isFenced = true;
}

static void arriveAndExpect(uint32_t address, uint32_t bytes) {
  fake::Barrier& barrier = fake::barrierAt(address);
  fake::require(barrier.missing > 0, "no more arrive than an mbarrier expects");
  barrier.bytes += bytes;
  barrier.missing--;
  barrier.advance();
}

static void arrive(uint32_t address) {
  arriveAndExpect(address, 0);
  fake::block.yield();  // whoever waited for this acts on it at once
}

static void waitForPhase(uint32_t address, uint32_t parity) {
  fake::Barrier& barrier = fake::barrierAt(address);
  while (barrier.phase % 2 == parity) {
    barrier.copies.finishAllBut(0);
    if (barrier.phase % 2 == parity) fake::block.waitForChange(&barrier.events);
  }
}

static void copyBox(uint32_t to, const TensorMap& map, uint32_t column, uint32_t row,
                    uint32_t address) {
  fake::Barrier& barrier = fake::barrierAt(address);
  fake::require(barrier.isFenced, "a proxy fence follows the initialisation of an mbarrier");
  fake::require(column % 8 == 0, "a box begins at a multiple of 16 bytes");
  const fake::BoxCopy copy{to, map, column, row, &barrier};
  fake::spoil(fake::shared(to, copy.sizeBytes(), 1024), copy.sizeBytes());
  barrier.copies.add(copy);
  barrier.copies.commit();
  barrier.events++;
}

static void fenceWgmma(float (&sums)[32][4]) { fake::fencedSums[threadIdx.x] = sums; }

template <bool kIsAKMajor, bool kIsBKMajor>
static void wgmma(float (&sums)[32][4], uint64_t a, uint64_t b) {
  fake::require(fake::fencedSums[threadIdx.x] == sums, "wgmma.fence comes first");
  fake::require(a >> 46 == 1 << 16 && b >> 46 == 1 << 16,
                "descriptors have the 128-byte swizzle and no base offset");
  fake::products[threadIdx.x].add({sums, a, b, kIsAKMajor, kIsBKMajor});
}

static void commitWgmma() { fake::products[threadIdx.x].commit(); }

template <int kPending>
static void waitForWgmma(float (&)[32][4]) {
  fake::products[threadIdx.x].finishAllBut(kPending);
  __syncwarp();
}
