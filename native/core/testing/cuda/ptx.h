// The device functions of packages/gpu/src/tensor-cores/ptx.ts on the host, as unkind as the PTX
// ISA allows: shared memory begins as NaN, and an asynchronous copy turns its target into NaN when
// it starts and lands only when it is waited for. What a GPU would trap on ends the process, and so
// does a bank conflict of ldmatrix. Sums are rounded once an instruction, which no GPU promises.
#include <stdio.h>

#include "layouts.h"

#define PTX_IS_EMULATED
#define __device__
#define __forceinline__ inline
#define __grid_constant__

extern "C" float fmaxf(float, float);

namespace fake {

constexpr uint32_t kMaxThreads = 1024;
// No more aligned than kernels ask.
constexpr uint32_t kSharedStart = 128;

static void require(bool holds, const char* rule) {
  if (holds) return;
  fprintf(stderr, "thread %u of a kernel breaks a rule: %s\n", threadIdx.x, rule);
  __builtin_abort();
}

alignas(16) static char sharedBytes[kMaxSharedBytes];

static char* shared(uint32_t address, uint32_t size, uint32_t alignment) {
  require(address % alignment == 0, "shared memory is used aligned");
  require(address >= kSharedStart && address - kSharedStart + size <= block.sharedBytes,
          "shared memory ends where the launch says");
  return sharedBytes + address - kSharedStart;
}

static void spoil(char* bytes, uint32_t size) { __builtin_memset(bytes, 0xff, size); }

static uint32_t bitsAt(const void* halves, uint32_t i) {
  uint16_t bits;
  __builtin_memcpy(&bits, static_cast<const char*>(halves) + 2 * i, 2);
  return bits;
}
static double numberAt(const void* halves, uint32_t i) {
  return __uint_as_float(bitsAt(halves, i) << 16);
}

// Waits for all lanes of the warp. The last calls `run` with the operands of each.
template <typename Operands, typename Run>
static void inWarp(Operands own, Run run) {
  static struct {
    Operands lanes[32];
    uint32_t arrived, round;
  } warps[kMaxThreads / 32];
  auto& warp = warps[threadIdx.x / 32];
  warp.lanes[threadIdx.x % 32] = own;
  if (++warp.arrived < 32) return block.waitForChange(&warp.round);
  run(warp.lanes);
  warp.arrived = 0;
  warp.round++;
}

// Asynchronous operations that have started, in the groups in which they are committed.
template <typename Operation>
class Pending {
 public:
  void add(Operation operation) {
    require(added_ - done_ < kCapacity, "asynchronous operations are waited for");
    entries_[added_++ % kCapacity] = {operation, groups_};
  }
  void commit() { groups_++; }
  void finishAllBut(uint32_t groups) {
    while (done_ != added_ && groups_ - entries_[done_ % kCapacity].group > groups) {
      entries_[done_++ % kCapacity].operation.finish();
    }
  }

 private:
  static constexpr uint32_t kCapacity = 64;
  struct {
    Operation operation;
    uint32_t group;
  } entries_[kCapacity];
  uint32_t added_, done_, groups_;
};

struct Copy {
  char* to;
  const void* from;
  uint32_t size;

  void finish() const {
    __builtin_memset(to, 0, 16);
    __builtin_memcpy(to, from, size);
  }
};

static Pending<Copy> copies[kMaxThreads];

static void ldmatrix(uint32_t* to, uint32_t row, bool isTransposed) {
  struct Lane {
    uint32_t *to, row;
  };
  inWarp(Lane{to, row}, [&](const Lane* lanes) {
    char rows[32][16];
    uint32_t banks = 0;
    for (uint32_t lane = 0; lane < 32; lane++) {
      __builtin_memcpy(rows[lane], shared(lanes[lane].row, 16, 16), 16);
      banks |= 1u << (lane / 8 * 8 + lanes[lane].row / 16 % 8);
    }
    require(banks == ~0u, "the rows of a matrix lie in different banks");
    for (uint32_t lane = 0; lane < 32; lane++) {
      const auto element = [&](uint32_t i) {
        return bitsAt(rows, loadedFrom(lane, i, isTransposed));
      };
      for (uint32_t i = 0; i < 8; i += 2) lanes[lane].to[i / 2] = element(i) | element(i + 1) << 16;
    }
  });
}

}  // namespace fake

// Each thread asks once, and thread 0 runs first.
static uint32_t sharedMemory() {
  if (threadIdx.x == 0) fake::spoil(fake::sharedBytes, fake::block.sharedBytes);
  return fake::kSharedStart;
}

static void __syncwarp() {
  fake::inWarp(0, [](const int*) {});
}

static void copyAsync(uint32_t to, const void* from, bool isInside) {
  fake::require(reinterpret_cast<uintptr_t>(from) % 16 == 0, "cp.async reads aligned");
  char* const target = fake::shared(to, 16, 16);
  fake::spoil(target, 16);
  fake::copies[threadIdx.x].add({target, from, isInside ? 16u : 0u});
}
static void commitCopies() { fake::copies[threadIdx.x].commit(); }
template <int kPending>
static void waitForCopies() {
  fake::copies[threadIdx.x].finishAllBut(kPending);
}

static void loadMatrices(uint32_t (&to)[4], uint32_t row) { fake::ldmatrix(to, row, false); }
static void loadMatricesTransposed(uint32_t (&to)[4], uint32_t row) {
  fake::ldmatrix(to, row, true);
}

static void mma(float (&sums)[4], const uint32_t (&a)[4], uint32_t b0, uint32_t b1) {
  struct Lane {
    float* sums;
    const uint32_t* a;
    uint32_t b[2];
  };
  fake::inWarp(Lane{sums, a, {b0, b1}}, [](const Lane* lanes) {
    double left[16][16], right[8][16];
    for (uint32_t at = 0; at < 32 * 8; at++) {
      const auto [line, k] = fake::leftPlace(at / 8, at % 8);
      left[line][k] = fake::numberAt(lanes[at / 8].a, at % 8);
    }
    for (uint32_t at = 0; at < 32 * 4; at++) {
      const auto [line, k] = fake::rightPlace(at / 4, at % 4);
      right[line][k] = fake::numberAt(lanes[at / 4].b, at % 4);
    }
    for (uint32_t at = 0; at < 32 * 4; at++) {
      const auto [row, column] = fake::sumPlace(at / 4, at % 4);
      double sum = 0;
      for (uint32_t k = 0; k < 16; k++) sum += left[row][k] * right[column][k];
      lanes[at / 4].sums[at % 4] += sum;
    }
  });
}

static uint32_t packBf16(float low, float high) {
  const auto rounded = [](float x) {
    const uint32_t bits = __float_as_uint(x);
    return x != x ? 0x7fff : (bits + 0x7fff + (bits >> 16 & 1)) >> 16;
  };
  return rounded(low) | rounded(high) << 16;
}
static float fastExp2(float x) { return x < -126 ? 0 : __builtin_exp2f(x); }
static float fastLog2(float x) { return __builtin_log2f(x); }

static float shuffleXor(float x, uint32_t mask) {
  struct Lane {
    float given, *taken;
  };
  fake::inWarp(Lane{x, &x}, [&](const Lane* lanes) {
    for (uint32_t lane = 0; lane < 32; lane++) *lanes[lane].taken = lanes[lane ^ mask].given;
  });
  return x;
}

static void storePair(float* to, float x, float y) {
  fake::require(reinterpret_cast<uintptr_t>(to) % 8 == 0, "a float2 is stored aligned");
  to[0] = x;
  to[1] = y;
}

#ifdef FAKE_HOPPER
#include "hopper_ptx.h"
#endif
