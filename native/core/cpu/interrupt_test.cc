// KERNELS-H1: a call that is interrupted returns in time.
#include <algorithm>
#include <array>
#include <chrono>

#include "cpu/operations.h"
#include "testing/check.h"
#include "testing/program_words.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

// Measured are up to 2.7 ms; tests share their machine, and those of AArch64 are emulated. Without
// polls the products of the scalar level alone would take seconds, emulated many minutes.
#if defined(__aarch64__)
constexpr std::chrono::milliseconds kLateMost{2000};
#else
constexpr std::chrono::milliseconds kLateMost{100};
#endif
// The median of so many calls counts: the machine holds a thread up now and then.
constexpr size_t kCalls = 5;

// Long kernels that ask by themselves and many short pieces; the interrupt comes after some
// milliseconds and the call ends some milliseconds after it.
void interrupts(const Level& level, int lanes, const ProgramWords& program, size_t floats) {
  using Clock = std::chrono::steady_clock;
  struct Alarm {
    Clock::time_point at;
  } alarm;
  const auto raised = [](void* context) {
    return Clock::now() >= static_cast<Alarm*>(context)->at;
  };
  std::vector<float> memory(floats);
  Engine engine({raised, &alarm});
  engine.level = &level;
  CHECK(engine.lanes.resize(lanes, false));
  engine.arenas.arenas[0] = {reinterpret_cast<char*>(memory.data()), floats * sizeof(float)};
  Message message;
  const std::vector<int32_t> words = program.words();
  std::array<Clock::duration, kCalls> lates;
  for (Clock::duration& late : lates) {
    alarm.at = Clock::now() + std::chrono::milliseconds(10);
    CHECK(run(&engine, words.data(), words.size(), &message) == Outcome::interrupted);
    late = Clock::now() - alarm.at;
  }
  std::sort(lates.begin(), lates.end());
  const Clock::duration late = lates[kCalls / 2];
  if (!CHECK(late < kLateMost)) {
    printf("  %s, %d lanes, a program of %zu words: %.0f ms\n", level.name, lanes, words.size(),
           std::chrono::duration<double, std::milli>(late).count());
  }
  // The next call begins anew.
  alarm.at = Clock::now() + std::chrono::hours(1);
  const std::vector<int32_t> nothing = ProgramWords().words();
  CHECK(run(&engine, nothing.data(), nothing.size(), &message) == Outcome::done);
}

void interruptions() {
  ProgramWords product;
  product.value({2048, 2048}, 0, 0);
  product.value({2048, 2048}, 0, 4u << 22);
  product.value({2048, 2048}, 0, 8u << 22);
  for (int i = 0; i < 20; i++) product.op(OpKind::matmul, {0, 1, 2, -1, -1, 0});
  ProgramWords maps;
  maps.value({1 << 22}, 0, 0);
  maps.value({1 << 22}, 0, 4u << 22);
  for (int i = 0; i < 200; i++) maps.map(ElementFunction::exp, {0}, 1);
  ProgramWords heads;
  heads.value({1, 8192, 96}, 0, 0);
  heads.value({1, 8192, 32}, 0, 4u << 21);
  heads.value({1, 1, 8192}, 0, 4u << 22);
  for (int i = 0; i < 20; i++) heads.op(OpKind::attention, {0, -1, 1, 2, 1, 1, 0});
  ProgramWords windows;
  windows.value({1, 512, 512, 4}, 0, 0);
  windows.value({36, 32}, 0, 4u << 20);
  windows.value({1, 512, 512, 32}, 0, 8u << 20);
  windows.value({1, 512, 512, 4}, 0, 40u << 20);
  windows.value({36, 32}, 0, 5u << 20);
  for (int i = 0; i < 20; i++) {
    windows.op(OpKind::conv2d, {0, 1, 2, -1, 0, 3, 3, 1, 1, 1, 1});
    windows.op(OpKind::conv2dGradient, {2, 1, 3, 0, 3, 3, 1, 1, 1, 1});
    windows.op(OpKind::shardConv2d, {0, 2, 4, 1, 3, 3, 1, 1, 1, 1, 2, 0, 1});
  }
  for (const int lanes : {1, 2}) {
    for (const Level& level : {availableLevels().levels[0], Level{"scalar", &kScalarKernels}}) {
      interrupts(level, lanes, product, 3u << 22);
      interrupts(level, lanes, maps, 2u << 22);
      interrupts(level, lanes, heads, 2u << 22);
      interrupts(level, lanes, windows, 3u << 22);
    }
  }
}

// A call asks between the pieces of a map. Without vectors the slowest function takes 33 ns.
void piecesOfMaps() {
  using enum ElementFunction;
  constexpr int32_t kElements = 1 << 22;
  constexpr uint32_t kInTwoMilliseconds = 60000;
  std::vector<float> memory(2 * kElements);
  Engine engine;
  engine.arenas.arenas[0] = {reinterpret_cast<char*>(memory.data()), memory.size() * sizeof(float)};
  for (const ElementFunction function : {exp, log, tanh, erf, sin, cos}) {
    ProgramWords program;
    program.value({kElements}, 0, 0);
    program.value({kElements}, 0, 4 * kElements);
    program.map(function, {0}, 1);
    const std::vector<int32_t> words = program.words();
    Message message;
    CHECK(decode(words.data(), words.size(), engine.arenas, &engine.program, &message));
    const uint32_t pieces = pieceCount(kMapOperation.load(engine, engine.program.ops[0]), 1);
    CHECK(kElements / pieces <= kInTwoMilliseconds);
  }
}

// An engine that has read a program of one operation, and whose interrupt is raised.
struct Decoded {
  Decoded(const ProgramWords& program, size_t floats) : memory(floats) {
    engine.arenas.arenas[0] = {reinterpret_cast<char*>(memory.data()), floats * sizeof(float)};
    const std::vector<int32_t> words = program.words();
    Message message;
    CHECK(decode(words.data(), words.size(), engine.arenas, &engine.program, &message));
  }

  const Op& op() const { return engine.program.ops[0]; }
  uint32_t pieces() const { return pieceCount(operationOf(op().kind).load(engine, op()), 1); }

  std::vector<float> memory;
  Engine engine{{[](void*) { return true; }, nullptr}};
};

// The sums over j of x_i - y_j: no value has as many elements as the map computes.
void piecesOfPairs() {
  constexpr int32_t kCount = 1 << 14;
  ProgramWords p;
  p.value({kCount, 1}, 0, 0);
  p.value({kCount}, 0, 4 * kCount);
  p.value({kCount, 1}, 0, 8 * kCount);
  p.op(OpKind::map,
       {2, 1, 0, 1, 2, 2, 1, 0, 1, 2, 3, 3, 0, 1, 0, 0, 1, 0, 15, 2, 3, 0, 0, 0, 1, 0});
  CHECK(kCount * kCount / Decoded(p, 3 * kCount).pieces() <= 1u << 20);
}

// A product takes 100 ns however small it is.
void piecesOfSmallProducts() {
  constexpr int32_t kCount = 1 << 17;
  constexpr uint32_t kInTwoMilliseconds = 20000;
  ProgramWords p;
  p.value({kCount, 2, 2}, 0, 0);
  p.value({kCount, 2, 2}, 0, 16 * kCount);
  p.op(OpKind::batchMatmul, {0, 0, 1, 0});
  CHECK(kCount / Decoded(p, 8 * kCount).pieces() <= kInTwoMilliseconds);
}

// The sum ends with the memory. Its last element is a signalling NaN, which no addition keeps.
void leavesSum(const ProgramWords& program, size_t floats) {
  constexpr uint32_t kUntouched = 0x7f800001;
  Decoded decoded(program, floats);
  Engine& engine = decoded.engine;
  const int64_t beside = convolutionScratch(engine.program, decoded.op());
  CHECK(engine.workspace.reserve(*engine.level->kernels, 0, 1, beside));
  memcpy(&decoded.memory.back(), &kUntouched, sizeof kUntouched);
  operationOf(decoded.op().kind).run(engine, decoded.op(), {0, 1, 0});
  CHECK(memcmp(&decoded.memory.back(), &kUntouched, sizeof kUntouched) == 0);
}

// Interrupted sums over shards do not go on to pack, add and copy their other blocks.
void sumsOfShards() {
  ProgramWords product;
  product.value({256, 2048}, 0, 0);
  product.value({256, 32}, 0, 0);
  product.value({2048, 32}, 0, 4 * 256 * 2048);
  product.op(OpKind::shardMatmul, {0, 1, 2, 1, 3, 0, 128, 256});
  leavesSum(product, (256 + 32) * 2048);
  ProgramWords windows;
  windows.value({2, 1, 1, 512}, 0, 0);
  windows.value({2, 1, 1, 4}, 0, 0);
  windows.value({512, 4}, 0, 4 * 2 * 512);
  windows.op(OpKind::shardConv2d, {0, 1, 2, 1, 1, 1, 1, 1, 0, 0, 3, 0, 1, 2});
  leavesSum(windows, (2 + 4) * 512);
}

// One part of an operation, which no piece cuts, asks by itself: the last element is not reached.
void leavesLast(const ProgramWords& program, size_t floats, float finished) {
  Decoded decoded(program, floats);
  std::fill(decoded.memory.begin(), decoded.memory.end(), 1.0f);
  // What an index reads.
  decoded.memory.front() = 0;
  decoded.memory.back() = -1;
  CHECK(decoded.pieces() == 1);
  operationOf(decoded.op().kind).run(decoded.engine, decoded.op(), {0, 1, 0});
  if (!CHECK(decoded.memory.back() != finished)) printf("  of %zu floats\n", floats);
}

void tallShards() {
  constexpr int32_t kRows = 1 << 16;
  // Narrow and wide ones have loops of their own.
  for (const int32_t n : {16, 64}) {
    ProgramWords sums;
    sums.value({kRows, n}, 0, 0);
    sums.value({1, n}, 0, 4 * n * kRows);
    sums.op(OpKind::shardColumnSum, {0, 1, 2, 0, kRows});
    leavesLast(sums, static_cast<size_t>(n * kRows + n), kRows);
  }
  // Only the last row has the largest element.
  ProgramWords columns;
  columns.value({1, kRows, 64}, 0, 0);
  columns.value({1, 64}, 0, 4 * 64 * kRows);
  columns.op(OpKind::reduceColumns, {0, 1, 1});
  Decoded largest(columns, 64 * kRows + 64);
  largest.memory[64 * kRows - 1] = 7;
  kReduceColumnsOperation.run(largest.engine, largest.op(), {0, 1, 0});
  CHECK(largest.memory.back() != 7);
  ProgramWords table;
  table.value({1, 2}, 0, 4);
  table.value({1}, 0, 0, kI32);
  table.value({1, kRows, 2}, 0, 12);
  table.op(OpKind::shardScatter, {0, 1, 2, 2, 0, 1});
  leavesLast(table, 3 + 2 * kRows, 0);
}

// Of one sample: clearing it, many runs of it, and one long run.
void gradientsOfViews() {
  for (const auto [rows, length, inner] :
       {std::array{1, 1, 1 << 17}, {1 << 10, 1 << 7, 1 << 7}, {1, 1 << 17, 1}}) {
    const int32_t count = rows * length;
    ProgramWords p;
    p.value({1, count}, 0, 4);
    p.value({1, inner}, 0, static_cast<uint32_t>(4 + 4 * count));
    const int32_t step = inner == 1 ? 0 : 1;
    p.op(OpKind::viewGradient, {0, 1, 0, rows, length, 1, 1, 1, 1, 1, 0, step, 0, 0, 0, 0, 0});
    const int32_t sum = count / inner;
    leavesLast(p, static_cast<size_t>(1 + count + inner), static_cast<float>(sum));
  }
}

// One row of windows.
void widePools() {
  constexpr int32_t kCount = 1 << 17;
  ProgramWords p;
  p.value({1, 1, kCount, 1}, 0, 0);
  p.value({1, 1, kCount, 1}, 0, 4 * kCount);
  p.op(OpKind::pool2d, {0, 1, 1, 1, 1, 1, 1, 0, 0});
  leavesLast(p, 2 * kCount, 1);
}

// Copies that are one run, however many rows their values have.
void longCopies() {
  constexpr int32_t kSide = 1 << 10, kCount = kSide * kSide;
  ProgramWords view;
  view.value({1, kSide, kSide}, 0, 0);
  view.value({1, kSide, kSide}, 0, 4 * kCount);
  view.op(OpKind::view, {0, 1, 0, kSide, kSide, 1, 1, 1, 1, 1, kSide, 1, 0, 0, 0, 0, 0});
  leavesLast(view, 2 * kCount, 1);
  ProgramWords joined;
  joined.value({kSide, kSide}, 0, 0);
  joined.value({2 * kSide, kSide}, 0, 4 * kCount);
  joined.op(OpKind::concat, {0, 0, 1, 0});
  leavesLast(joined, 3 * kCount, 1);
}

}  // namespace

int main() {
  piecesOfPairs();
  piecesOfSmallProducts();
  sumsOfShards();
  tallShards();
  gradientsOfViews();
  widePools();
  longCopies();
  piecesOfMaps();
  interruptions();
  CHECK(Workspace::liveBytes() == 0);
  return report();
}
