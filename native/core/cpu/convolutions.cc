// Convolution and its gradients as products of windows. A lane gathers the windows of a block
// beside its packing buffers, where they stay in the second cache, and multiplies them with the
// level's tiles; chains go on from block to block, so that blocks do not show in the bits.
#include "blocks.h"
#include "operations.h"
#include "windows.h"

namespace ganglion::cpu {
namespace {

// What blocks of windows are multiples of, so that all tiles but the last are whole on every level.
constexpr int64_t kWindowRows = 48;
// Floats of a block of windows.
constexpr int64_t kWindowFloats = 1 << 16;
// With what gathering them writes past them.
constexpr int64_t kBlockFloats = kWindowFloats + 16;
// The same of products that are added to images, and most windows of a block.
constexpr int64_t kProductFloats = 1 << 18;
constexpr int64_t kProductsMost = 8 * kWindowRows;
// Most numbers of each: a large filter is packed again for each block, which kWindowRows repay.
constexpr int64_t kProductNumbers = kProductFloats / kWindowRows;
// Numbers of a window that go through a chain at a time: products pack as many rows of a filter.
constexpr int64_t kDepth = 512;
// A block of the gradient by a filter that is made at a time.
constexpr int64_t kSumRows = 4 * kWindowRows;
constexpr int64_t kSumColumns = 8 * kBlockColumns;

// Windows of which up to kDepth numbers are in a block: whole tiles.
int64_t windowsOf(int64_t numbers) {
  return kWindowFloats / std::max<int64_t>(numbers, 1) / kWindowRows * kWindowRows;
}
static_assert(kWindowFloats / kDepth >= kWindowRows && kSumRows <= kDepth);

// Windows of which up to kProductNumbers products are made before they are added to an image.
int64_t productsOf(int64_t numbers) {
  return std::min(kProductFloats / std::max<int64_t>(numbers, 1), kProductsMost);
}

// Calls each(part) for parts of a range of at most `size`.
template <typename Each>
void eachPart(Range range, int64_t size, Each each) {
  for (int64_t from = range.from; from < range.to; from += size) {
    each(Range{from, std::min(range.to, from + size)});
  }
}

MatmulTask productFor(Engine& engine, const Piece& piece) {
  MatmulTask task{};
  task.packA = engine.workspace.packA(piece.lane);
  task.packB = engine.workspace.packB(piece.lane);
  task.poll = pollOf(engine, piece.lane);
  return task;
}

Load loadConv2d(const Engine& engine, const Op& op) {
  const ImageWindows windows(op.windows, operand(engine.program, op, 0));
  const int64_t n = operand(engine.program, op, 3).columns();
  return {productWork(windows.count, n + 8, windows.depth), unitsOf(windows.count, kWindowRows),
          true};
}

void runConv2d(Engine& engine, const Op& op, const Piece& piece) {
  const DecodedProgram& program = engine.program;
  const Value& out = operand(program, op, 3);
  const ImageWindows windows(op.windows, operand(program, op, 0));
  const Range units = piece.of(unitsOf(windows.count, kWindowRows));
  const Range own{units.from * kWindowRows, std::min(windows.count, units.to * kWindowRows)};
  const int64_t n = out.columns();
  float* gathered = engine.workspace.beside(piece.lane);
  MatmulTask task = productFor(engine, piece);
  task.n = task.strideB = task.strideOut = n;
  task.a = gathered;
  Range numbers{0, 0};
  do {  // once for windows without numbers
    numbers = {numbers.to, std::min(windows.depth, numbers.to + kDepth)};
    const bool last = numbers.to == windows.depth;
    task.b = operand(program, op, 1).f32() + numbers.from * n;
    task.bias = last && op.operands[2] != -1 ? operand(program, op, 2).f32() : nullptr;
    task.relu = last && (op.flags & kRelu) != 0;
    task.k = task.strideA = numbers.size();
    task.resumes = numbers.from > 0;
    eachPart(own, windowsOf(numbers.size()), [&](Range part) {
      if (engine.lanes.stopped(piece.lane)) return;
      gatherWindows(windows, operand(program, op, 0).f32(), part, numbers, gathered);
      task.out = out.f32() + part.from * n;
      task.m = part.size();
      task.reuse = part.from > own.from ? Reuse::again : Reuse::first;
      engine.level->kernels->matmul(task);
    });
  } while (numbers.to < windows.depth);
}

Load loadConv2dGradient(const Engine& engine, const Op& op) {
  const Value& images = operand(engine.program, op, 2);
  const ImageWindows windows(op.windows, images);
  const int64_t k = operand(engine.program, op, 0).columns();
  return {productWork(windows.count, windows.depth, k + 16), images.sizes[0], true};
}

// A part is some images, whose elements are sums over their windows. The later a window, the
// earlier its number for an element: with the last numbers first, sums keep the order of windows.
void runConv2dGradient(Engine& engine, const Op& op, const Piece& piece) {
  const DecodedProgram& program = engine.program;
  const Value& out = operand(program, op, 2);
  const ImageWindows windows(op.windows, out);
  const int64_t perImage = windows.rows * windows.columns;
  const Range images = piece.of(out.sizes[0]);
  const Range own{images.from * perImage, images.to * perImage};
  std::fill_n(out.f32() + images.from * out.inner(), images.size() * out.inner(), 0.0f);
  if (operand(program, op, 0).elements == 0) return;
  float* products = engine.workspace.beside(piece.lane);
  MatmulTask task = productFor(engine, piece);
  task.out = products;
  task.k = task.strideA = task.strideB = operand(program, op, 0).columns();
  task.transposeB = true;
  for (int64_t end = windows.depth; end > 0; end -= kProductNumbers) {
    const Range numbers{std::max<int64_t>(end - kProductNumbers, 0), end};
    task.b = operand(program, op, 1).f32() + numbers.from * task.k;
    task.n = task.strideOut = numbers.size();
    eachPart(own, productsOf(numbers.size()), [&](Range part) {
      if (engine.lanes.stopped(piece.lane)) return;
      task.a = operand(program, op, 0).f32() + part.from * task.k;
      task.m = part.size();
      task.reuse = part.from > own.from ? Reuse::again : Reuse::first;
      engine.level->kernels->matmul(task);
      addWindows(windows, products, part, numbers, out.f32());
    });
    if (engine.lanes.stopped(piece.lane)) return;
  }
}

// The gradient by a filter, a block of it at a time.
class FilterGradient {
 public:
  FilterGradient(Engine& engine, const Op& op, const Piece& piece)
      : engine_(engine), op_(op), lane_(piece.lane), task_(productFor(engine, piece)),
        windows_(op.windows, operand(engine.program, op, 0)),
        n_(operand(engine.program, op, 1).columns()) {
    task_.transposeA = true;
    task_.strideB = n_;
  }

  // Of one shard.
  void chain(int64_t shard, const Block& block, float* out, int64_t stride);
  // The sum over the shards as in SHARDS-1 of shard_matmul.inc; `out` is the bottom of the stack.
  void sum(const Block& block, float* out, int64_t stride);

 private:
  Engine& engine_;
  const Op& op_;
  const int lane_;
  MatmulTask task_;
  const ImageWindows windows_;
  const int64_t n_;
};

void FilterGradient::chain(int64_t shard, const Block& block, float* out, int64_t stride) {
  const uint32_t* edges = engine_.program.edges.data() + op_.edgesAt + shard;
  const int64_t perImage = windows_.rows * windows_.columns;
  const Range own{edges[0] * perImage, edges[1] * perImage};
  const int64_t most = std::min(kDepth, windowsOf(block.rows.size()));
  float* gathered = engine_.workspace.beside(lane_);
  task_.a = gathered;
  task_.out = out;
  task_.m = task_.strideA = block.rows.size();
  task_.n = block.columns.size();
  task_.strideOut = stride;
  Range part{own.from, own.from};
  do {  // once for an empty shard
    if (engine_.lanes.stopped(lane_)) return;
    part = {part.to, std::min(own.to, part.to + most)};
    gatherWindows(windows_, operand(engine_.program, op_, 0).f32(), part, block.rows, gathered);
    task_.b = operand(engine_.program, op_, 1).f32() + part.from * n_ + block.columns.from;
    task_.k = part.size();
    task_.resumes = part.from > own.from;
    engine_.level->kernels->matmul(task_);
  } while (part.to < own.to);
}

void FilterGradient::sum(const Block& block, float* out, int64_t stride) {
  const int64_t rows = block.rows.size(), columns = block.columns.size();
  float* entries = engine_.workspace.beside(lane_) + kBlockFloats;
  const auto entry = [=](int at) { return at == 0 ? out : entries + (at - 1) * rows * columns; };
  const auto strideOf = [=](int at) { return at == 0 ? stride : columns; };
  for (int64_t shard = 0; shard < op_.shards; shard++) {
    int at = __builtin_popcountll(static_cast<uint64_t>(shard));
    chain(shard, block, entry(at), strideOf(at));
    if (engine_.lanes.stopped(lane_)) return;
    for (int64_t left = shard; left % 2 == 1; left /= 2, at--) {
      for (int64_t i = 0; i < rows; i++) {
        float* to = entry(at - 1) + i * strideOf(at - 1);
        const float* x = entry(at) + i * columns;
        for (int64_t j = 0; j < columns; j++) to[j] = to[j] + x[j];
      }
    }
  }
}

Load loadShardConv2d(const Engine& engine, const Op& op) {
  const ImageWindows windows(op.windows, operand(engine.program, op, 0));
  const int64_t n = operand(engine.program, op, 1).columns();
  Load load = productLoad(op.flags != 0 ? 1 : op.shards, windows.depth, n,
                          productWork(windows.depth, n + 8, windows.count));
  load.polls = true;
  return load;
}

void runShardConv2d(Engine& engine, const Op& op, const Piece& piece) {
  const Value& out = operand(engine.program, op, 2);
  const int64_t m = out.sizes[out.rank - 2], n = out.columns();
  const bool sums = op.flags != 0;
  FilterGradient gradient(engine, op, piece);
  eachProduct(sums ? 1 : op.shards, piece, [&](int64_t shard, const Piece& cut) {
    const Block own = blockOf(m, n, cut);
    eachPart(own.rows, kSumRows, [&](Range rows) {
      eachPart(own.columns, kSumColumns, [&](Range columns) {
        float* to = out.f32() + (shard * m + rows.from) * n + columns.from;
        if (sums) gradient.sum({rows, columns}, to, n);
        else gradient.chain(shard, {rows, columns}, to, n);
      });
    });
  });
}

}  // namespace

int64_t convolutionScratch(const DecodedProgram& program, const Op& op) {
  switch (op.kind) {
    case OpKind::conv2d:
      return kBlockFloats;
    case OpKind::conv2dGradient:
      return kProductFloats;
    case OpKind::shardConv2d: {
      const Value& out = operand(program, op, 2);
      if (op.flags == 0 || out.elements == 0) return kBlockFloats;
      const int64_t waiting = __builtin_ctzll(op.shards);
      return kBlockFloats + waiting * std::min<int64_t>(kSumRows, out.sizes[0]) *
                                 std::min(kSumColumns, out.columns());
    }
    default:
      return 0;
  }
}

const Operation kConv2dOperation{loadConv2d, runConv2d};
const Operation kConv2dGradientOperation{loadConv2dGradient, runConv2dGradient};
const Operation kShardConv2dOperation{loadShardConv2d, runShardConv2d};

}  // namespace ganglion::cpu
