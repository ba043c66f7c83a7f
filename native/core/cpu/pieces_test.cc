// KERNELS-H1, NUMERICS-N6: however an operation is cut and on however many lanes it runs, its bits
// are the same.
#include <algorithm>
#include <chrono>
#include <tuple>

#include "cpu/operations.h"
#include "testing/check.h"
#include "testing/program_words.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

// A program with every operation, and memory for it.
class Everything {
 public:
  // Rows are `rows`, columns around `columns`; there are 4 shards of uneven sizes.
  Everything(int32_t rows, int32_t columns) : rows_(rows), columns_(columns) {
    const int32_t a = f32({rows, columns});
    const int32_t b = f32({columns, columns + 9});
    const int32_t bias = f32({columns + 9});
    const int32_t indices = labels({rows});
    products(a, b, bias);
    shards(a, indices);
    rowOperations(a, indices);
    attention();
    views(a);
    convolutions();
    optimizers(a);
    const int32_t column = f32({rows, 1});
    const int32_t scaled = f32({rows, columns});
    const int32_t sum = f32({rows, columns});
    words_.map(ElementFunction::multiply, {a, column}, scaled);
    words_.map(ElementFunction::exp, {scaled}, sum);
  }

  std::vector<int32_t> words() const { return words_.words(); }

  std::vector<float> memory() const {
    std::vector<float> all = randomFloats(1, static_cast<int64_t>(next_));
    for (const uint32_t at : labelsAt_) {
      auto* from = reinterpret_cast<int32_t*>(all.data() + at);
      for (int32_t i = 0; i < rows_; i++) from[i] = i * 7 % columns_;
    }
    return all;
  }

 private:
  int32_t f32(std::initializer_list<int32_t> sizes) {
    const uint32_t at = next_;
    uint32_t elements = 1;
    for (const int32_t size : sizes) elements *= static_cast<uint32_t>(size);
    next_ += elements;
    return words_.value(sizes, 0, 4 * at);
  }
  int32_t labels(std::initializer_list<int32_t> sizes) {
    labelsAt_.push_back(next_);
    return i32(sizes);
  }
  int32_t i32(std::initializer_list<int32_t> sizes) {
    const uint32_t at = next_;
    uint32_t elements = 1;
    for (const int32_t size : sizes) elements *= static_cast<uint32_t>(size);
    next_ += elements;
    return words_.value(sizes, 0, 4 * at, kI32);
  }

  int32_t bf16(std::initializer_list<int32_t> sizes) {
    const uint32_t at = next_;
    uint32_t elements = 1;
    for (const int32_t size : sizes) elements *= static_cast<uint32_t>(size);
    next_ += (elements + 1) / 2;
    return words_.value(sizes, 0, 4 * at, kBf16);
  }

  void products(int32_t a, int32_t b, int32_t bias) {
    const int32_t n = columns_ + 9;
    words_.op(OpKind::matmul, {a, b, f32({rows_, n}), bias, f32({rows_, n}), kRelu});
    const int32_t wide = f32({n, columns_});
    words_.op(OpKind::matmul, {a, wide, f32({rows_, n}), -1, -1, kTransposeB});
    const int32_t tall = f32({columns_, rows_});
    words_.op(OpKind::matmul, {tall, b, f32({rows_, n}), -1, -1, kTransposeA});
    const int32_t batchA = f32({3, rows_, 20});
    const int32_t batchB = f32({3, columns_, 20});
    words_.op(OpKind::batchMatmul, {batchA, batchB, f32({3, rows_, columns_}), kTransposeB});
    words_.op(OpKind::batchMatmul, {batchA, f32({2, 1, 20, 9}), f32({2, 3, rows_, 9}), 0});
    const int32_t left = bf16({rows_, columns_});
    const int32_t right = bf16({columns_, n});
    words_.op(OpKind::uniform, {i32({rows_, 2}), f32({rows_, columns_, 3}), 5, 6, 7});
    words_.op(OpKind::cast, {a, left});
    words_.op(OpKind::cast, {b, right});
    words_.op(OpKind::matmul, {left, right, f32({rows_, n}), bias, -1, 0});
  }
  void shards(int32_t a, int32_t indices) {
    const int32_t gradient = f32({rows_, columns_ + 9});
    const int32_t e[] = {0, 1, rows_ / 2, rows_ / 2, rows_};
    const int32_t apart = f32({4, columns_, columns_ + 9});
    const int32_t sum = f32({columns_, columns_ + 9});
    words_.op(OpKind::shardMatmul, {a, gradient, apart, 0, 5, e[0], e[1], e[2], e[3], e[4]});
    words_.op(OpKind::shardMatmul, {a, gradient, sum, 1, 5, e[0], e[1], e[2], e[3], e[4]});
    const int32_t sums = f32({4, columns_ + 9});
    words_.op(OpKind::shardColumnSum, {gradient, sums, 5, e[0], e[1], e[2], e[3], e[4]});
    const int32_t scattered = f32({4, columns_, columns_ + 9});
    words_.op(OpKind::shardScatter,
              {gradient, indices, scattered, 5, e[0], e[1], e[2], e[3], e[4]});
  }
  void rowOperations(int32_t a, int32_t indices) {
    const auto wide = [&] { return f32({rows_, columns_}); };
    const auto narrow = [&] { return f32({rows_}); };
    int32_t epsilon;
    const float small = 1e-5f;
    memcpy(&epsilon, &small, sizeof epsilon);
    words_.op(OpKind::softmaxCrossEntropy, {a, indices, narrow(), wide(), 0, 0, epsilon});
    words_.op(OpKind::argmax, {a, i32({rows_})});
    words_.op(OpKind::reduce, {a, narrow(), 0});
    words_.op(OpKind::reduce, {a, narrow(), 1});
    for (const int32_t how : {0, 1}) {
      words_.op(OpKind::reduceColumns, {f32({3, rows_, columns_}), f32({3, columns_}), how});
    }
    const int32_t shares = wide();
    words_.op(OpKind::softmax, {a, shares, 1});
    words_.op(OpKind::softmaxGradient, {a, shares, wide(), 1});
    const int32_t normal = wide();
    const int32_t scale = narrow();
    words_.op(OpKind::normalize, {a, normal, scale, 1, epsilon});
    words_.op(OpKind::normalizeGradient, {a, normal, scale, wide(), 1});
    words_.op(OpKind::gather, {f32({columns_, 20}), indices, f32({rows_, 20})});
  }
  void attention() {
    const int32_t half = 0x3f000000;
    const int32_t qkv = f32({3, rows_, 30});
    const int32_t out = f32({3, rows_, 10});
    const int32_t logSum = f32({3, 2, rows_});
    words_.op(OpKind::attention, {qkv, -1, out, logSum, 2, 1, half});
    const int32_t gradient = f32({3, rows_, 10});
    const int32_t back = f32({3, rows_, 30});
    words_.op(OpKind::attentionGradient, {gradient, qkv, out, logSum, -1, back, 2, 1, half});
    const int32_t mask = f32({3, 1, 1, rows_});
    const int32_t seen = f32({3, rows_, 10});
    const int32_t sums = f32({3, 2, rows_});
    words_.op(OpKind::attention, {qkv, mask, seen, sums, 2, 0, half});
    words_.op(OpKind::attentionGradient,
              {gradient, qkv, seen, sums, mask, f32({3, rows_, 30}), 2, 0, half});
  }
  // Overlapping windows of two neighbours, backwards, and their gradient.
  void views(int32_t a) {
    const int32_t c = columns_;
    const std::vector<int32_t> fields{c - 1, 1, c - 1, 2, 1, 1, 1, 1, 0, -1, -1, 0, 0, 0, 0};
    const int32_t windows = f32({rows_, c - 1, 2});
    const int32_t back = f32({rows_, c});
    for (const auto& [kind, from, to] : {std::tuple{OpKind::view, a, windows},
                                         std::tuple{OpKind::viewGradient, windows, back}}) {
      std::vector<int32_t> all{from, to};
      all.insert(all.end(), fields.begin(), fields.end());
      words_.op(kind, all);
    }
    words_.op(OpKind::concat, {a, back, f32({rows_, 2 * c}), 1});
    words_.op(OpKind::concat, {a, back, f32({2 * rows_, c}), 0});
  }
  // Of as many images as there are rows, up to 24.
  void convolutions() {
    const int32_t images = std::min(rows_, 24);
    const int32_t image = f32({images, 9, 8, 5});
    const int32_t filter = f32({45, columns_});
    const int32_t rows = f32({images, 5, 8, columns_});
    words_.op(OpKind::conv2d, {image, filter, rows, -1, kRelu, 3, 3, 2, 1, 1, 1});
    const int32_t back = f32({images, 9, 8, 5});
    words_.op(OpKind::conv2dGradient, {rows, filter, back, 0, 3, 3, 2, 1, 1, 1});
    const int32_t apart = f32({2, 45, columns_});
    words_.op(OpKind::shardConv2d, {image, rows, apart, 0, 3, 3, 2, 1, 1, 1, 3, 0, 1, images});
    const int32_t sum = f32({45, columns_});
    words_.op(OpKind::shardConv2d, {image, rows, sum, 1, 3, 3, 2, 1, 1, 1, 3, 0, 1, images});
    for (const int32_t how : {0, 1}) {
      const int32_t pooled = f32({images, 5, 8, 5});
      words_.op(OpKind::pool2d, {image, pooled, how, 3, 3, 2, 1, 1, 1});
      words_.op(OpKind::pool2dGradient,
                {pooled, how == 1 ? image : -1, f32({images, 9, 8, 5}), how, 3, 3, 2, 1, 1, 1});
    }
  }
  void optimizers(int32_t a) {
    const auto same = [&] { return f32({rows_, columns_}); };
    words_.op(OpKind::sgd, {a, same(), same(), f32({4}), same(), same()});
    words_.op(OpKind::adamw, {a, same(), same(), same(), f32({8}), same(), same(), same()});
  }

  int32_t rows_, columns_;
  ProgramWords words_;
  uint32_t next_ = 0;
  std::vector<uint32_t> labelsAt_;
};

void useMemory(Engine& engine, std::vector<float>& memory) {
  engine.arenas.arenas[0] = {reinterpret_cast<char*>(memory.data()),
                             memory.size() * sizeof(float)};
}

std::vector<float> runWhole(const Everything& everything, const Level& level, int lanes) {
  std::vector<float> memory = everything.memory();
  Engine engine;
  engine.level = &level;
  CHECK(engine.lanes.resize(lanes, false));
  useMemory(engine, memory);
  Message message;
  const std::vector<int32_t> words = everything.words();
  const Outcome outcome = run(&engine, words.data(), words.size(), &message);
  if (!CHECK(outcome == Outcome::done)) printf("  %s\n", message.text);
  return memory;
}

// Every operation cut into `count` pieces, the last first.
std::vector<float> runCut(const Everything& everything, const Level& level, int64_t count) {
  std::vector<float> memory = everything.memory();
  Engine engine;
  engine.level = &level;
  useMemory(engine, memory);
  Message message;
  const std::vector<int32_t> words = everything.words();
  CHECK(decode(words.data(), words.size(), engine.arenas, &engine.program, &message));
  CHECK(engine.workspace.reserve(*level.kernels, 1 << 20, 1, 1 << 20));
  for (const Op& op : engine.program.ops) {
    for (int64_t i = count - 1; i >= 0; i--) operationOf(op.kind).run(engine, op, {i, count, 0});
  }
  return memory;
}

void cuts(int32_t rows, int32_t columns) {
  const Everything everything(rows, columns);
  const std::vector<float> expected =
      runWhole(everything, {"scalar", &kScalarKernels}, 1);
  CHECK(differing(expected, everything.memory()) > rows * columns);
  forEachBf16Level([&](const Level& level) {
    for (const int64_t count : {1, 2, 3, 5, 16, 100}) {
      const std::vector<float> found = runCut(everything, level, count);
      if (!CHECK(differing(found, expected) == 0)) {
        printf("  %s, %d rows, %lld pieces\n", level.name, rows, static_cast<long long>(count));
      }
    }
  });
}

// Large enough that all operations are shared among the lanes.
void lanes() {
  const Everything everything(600, 300);
  const Level& level = availableLevels().levels[0];
  const std::vector<float> expected = runWhole(everything, level, 1);
  for (const int count : {2, 3, 7}) {
    CHECK(differing(runWhole(everything, level, count), expected) == 0);
  }
}

// LANES-5: CPUs are lent and reclaimed in the middle of a call.
void borrowedLanes() {
  const Everything everything(600, 300);
  const std::vector<int32_t> words = everything.words();
  const std::vector<float> expected = runWhole(everything, availableLevels().levels[0], 1);
  struct Lender {
    ganglion::thread::SpareCpus team;
    const Engine* borrower = nullptr;
    bool lends = false;
    int loans = 0;
  } lender;
  const auto changeMind = [](void* context) {
    Lender& self = *static_cast<Lender*>(context);
    if (self.lends != (self.borrower->lanes.count() > 1)) return false;
    self.loans += self.lends ? 1 : 0;
    self.lends = !self.lends;
    self.team.give(self.lends ? 1 : -1);
    std::this_thread::sleep_for(std::chrono::milliseconds(3));
    return false;
  };
  Engine engine({changeMind, &lender});
  lender.borrower = &engine;
  CHECK(engine.lanes.resize(1, true, &lender.team));
  std::vector<float> memory = everything.memory();
  useMemory(engine, memory);
  Message message;
  CHECK(run(&engine, words.data(), words.size(), &message) == Outcome::done);
  CHECK(lender.loans > 0 && differing(memory, expected) == 0);
}

// ROWS-1: whichever lane comes first makes all rows of a product, if the others do not come.
void lateLanes() {
  const Everything everything(301, 40);
  const std::vector<int32_t> words = everything.words();
  forEachBf16Level([&](const Level& level) {
    const std::vector<float> expected = runWhole(everything, level, 1);
    std::vector<float> memory = expected;
    Engine engine;
    engine.level = &level;
    useMemory(engine, memory);
    Message message;
    CHECK(engine.lanes.resize(3, false) && engine.workspace.reserve(*level.kernels, 0, 1));
    CHECK(decode(words.data(), words.size(), engine.arenas, &engine.program, &message));
    for (const Op& op : engine.program.ops) {
      for (int64_t first = 0; op.kind == OpKind::matmul && first < 3; first++) {
        const Value& out = operand(engine.program, op, 4);
        std::fill_n(out.f32(), out.elements, -7.0f);
        engine.rowShares.reset(3);
        kMatmulOperation.run(engine, op, {first, 3, 0});
        if (!CHECK(differing(memory, expected) == 0)) printf("  %s, %#x\n", level.name, op.flags);
      }
    }
  });
}

// ROWS-1: lanes that are passes apart, in a random order of turns.
void passes(int64_t rows, int lanes) {
  constexpr int64_t kPasses = 4;
  RowShares shares;
  shares.reset(lanes);
  std::vector<int> given(static_cast<size_t>(kPasses * rows));
  std::vector<int64_t> passOf(static_cast<size_t>(lanes));
  for (const float x : randomFloats(static_cast<uint32_t>(rows), 4000)) {
    // The first lanes have most turns.
    const auto lane = static_cast<int>(x * x * 0.999f * static_cast<float>(lanes));
    int64_t& pass = passOf[static_cast<size_t>(lane)];
    if (pass == kPasses) continue;
    const Band band = shares.take({lane, lanes, lane}, pass, rows, 8, 24);
    if (!CHECK(band.rows <= 24 && band.row >= 0 && band.row + band.rows <= rows)) return;
    const auto first = given.begin() + pass * rows;
    std::for_each(first + band.row, first + band.row + band.rows, [](int& times) { times++; });
    if (band.rows > 0) continue;
    CHECK(std::count(first, first + rows, 1) == rows);
    pass++;
  }
  CHECK(std::count(given.begin(), given.end(), 1) == kPasses * rows);
}

// Lanes share the rows of each block of a b that is cut.
void cutFactor() {
  constexpr int32_t m = 300, k = 512, n = 260;
  ProgramWords program;
  const int32_t a = program.value({m, k}, 0, 0);
  const int32_t b = program.value({k, n}, 0, 4 * m * k);
  const int32_t out = program.value({m, n}, 0, 4 * (m + n) * k);
  program.op(OpKind::matmul, {a, b, out, -1, -1, 0});
  const std::vector<int32_t> words = program.words();
  std::vector<float> expected;
  forEachLevel([&](const Level& level) {
    for (const int lanes : {1, 2}) {
      std::vector<float> memory = randomFloats(1, (m + n) * k + m * n);
      Engine engine;
      engine.level = &level;
      useMemory(engine, memory);
      Message message;
      CHECK(engine.lanes.resize(lanes, false));
      CHECK(run(&engine, words.data(), words.size(), &message) == Outcome::done);
      if (expected.empty()) expected = memory;
      CHECK(differing(memory, expected) == 0);
    }
  });
}

// Rows that are told to be finished are one lane's in all columns: their b is not cut.
void sharedPasses() {
  constexpr int64_t m = 300, k = 512, n = 260;
  const std::vector<float> factors = randomFloats(1, m * k);
  std::vector<float> out(m * n);
  forEachLevel([&](const Level& level) {
    Workspace workspace;
    CHECK(workspace.reserve(*level.kernels, 0, 1));
    for (const bool isTold : {false, true}) {
      int64_t last = -1;
      MatmulTask task{factors.data(), factors.data(), out.data(), nullptr, m, n, k, k, n, n,
                      false, false, false, workspace.packA(0), workspace.packB(0), {}};
      const auto takeNone = [](const void* seen, int64_t pass, int64_t, int64_t) {
        **static_cast<int64_t* const*>(seen) = pass;
        return Band{0, 0};
      };
      int64_t* const seen = &last;
      task.bands = {takeNone, &seen, 2};
      if (isTold) task.finished.call = [](void*, const float*, int64_t, bool) {};
      level.kernels->matmul(task);
      CHECK(last == (isTold ? 0 : 1));
    }
  });
}

}  // namespace

int main() {
  cuts(2, 3);
  cuts(7, 65);
  cuts(130, 200);
  lanes();
  borrowedLanes();
  lateLanes();
  for (const int64_t rows : {17, 301}) passes(rows, 3);
  cutFactor();
  sharedPasses();
  CHECK(Workspace::liveBytes() == 0);
  return report();
}
