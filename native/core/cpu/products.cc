// Matrix products: a part is a block of the output. What a lane packs, it packs for itself.
#include "blocks.h"
#include "epilogue.h"
#include "operations.h"

namespace ganglion::cpu {
namespace {

static_assert(kBlockColumns % kPanelColumns == 0, "a part of a packed factor is whole panels");

// Nanoseconds that a product of any size takes.
constexpr double kLeastProductWork = 100;
// Multiply-adds that take less than that one by one.
constexpr int64_t kSmallProduct = 128;

void runProduct(const KernelTable& kernels, const MatmulTask& task) { kernels.matmul(task); }

void runProduct(const KernelTable& kernels, const Bf16MatmulTask& task) {
  if (task.amx) amxKernels()->matmul(task);
  else kernels.bf16Matmul(task);
}

// Of the next product: the factor that it packs whole before its first tile.
Upcoming upcomingAfter(const DecodedProgram& program, const Op& op) {
  // Both so that it is still in the second cache by then.
  constexpr ptrdiff_t kOpsMax = 5;
  constexpr uint64_t kBytesMax = 1 << 19;
  const Op* last = &op + std::min(kOpsMax, &program.ops.back() - &op);
  for (const Op* next = &op + 1; next <= last; next++) {
    if (next->kind != OpKind::matmul && next->kind != OpKind::shardMatmul) continue;
    const Value& a = operand(program, *next, 0);
    const Value& b = operand(program, *next, 1);
    const Value& factor = next->kind == OpKind::shardMatmul && a.bytes <= b.bytes ? a : b;
    if (factor.dtype != kF32 || factor.bytes > kBytesMax) break;
    return {factor.f32(), static_cast<int64_t>(factor.bytes / sizeof(float))};
  }
  return {};
}

// The block that a piece is of a whole product.
template <typename Element>
void runBlock(Engine& engine, ProductTask<Element> task, const Piece& piece) {
  const Block block = blockOf(task.m, task.n, piece);
  task.a += block.rows.from * (task.transposeA ? 1 : task.strideA);
  // Of a packed factor whole panels; its stride is numbers of one.
  task.b += task.packed ? block.columns.from / kPanelColumns * task.strideB
                        : block.columns.from * (task.transposeB ? task.strideB : 1);
  if (task.bias != nullptr) task.bias += block.columns.from;
  const int64_t first = block.rows.from * task.strideOut + block.columns.from;
  task.out += first;
  if (task.residual != nullptr) task.residual += first;
  task.m = block.rows.size();
  task.n = block.columns.size();
  task.packA = engine.workspace.packA(piece.lane);
  task.packB = engine.workspace.packB(piece.lane);
  task.poll = pollOf(engine, piece.lane);
  runProduct(*engine.level->kernels, task);
}

template <typename Element>
ProductTask<Element> matmulTask(const Engine& engine, const Op& op) {
  const DecodedProgram& program = engine.program;
  const Value& a = operand(program, op, 0);
  const Value& b = operand(program, op, 1);
  const Value& out = operand(program, op, 4);
  const bool transposeA = (op.flags & kTransposeA) != 0;
  const bool packed = (op.flags & kPacked) != 0;
  return {
      .a = reinterpret_cast<const Element*>(a.data),
      .b = reinterpret_cast<const Element*>(b.data),
      .out = out.f32(),
      .bias = op.operands[2] == -1 ? nullptr : operand(program, op, 2).f32(),
      .m = out.rows(),
      .n = out.columns(),
      .k = transposeA ? a.rows() : a.columns(),
      .strideA = a.rowStride(),
      .strideB = packed ? int64_t{b.sizes[1]} * kPanelColumns * 2 : b.rowStride(),
      .strideOut = out.columns(),
      .transposeA = transposeA,
      .transposeB = (op.flags & kTransposeB) != 0,
      .relu = (op.flags & kRelu) != 0,
      .packA = nullptr,
      .packB = nullptr,
      .poll = {},
      .packed = packed,
      .amx = (op.flags & kAmx) != 0,
      .residual = op.operands[3] == -1 ? nullptr : operand(program, op, 3).f32(),
      .upcoming = upcomingAfter(program, op),
  };
}

Load loadMatmul(const Engine& engine, const Op& op) {
  const MatmulTask task = matmulTask<float>(engine, op);
  return productLoad(1, task.m, task.n, productWork(task.m, task.n, task.k));
}

// Where blocks would be whole rows, each lane packs all of b anyway, and can make any row.
template <typename Element>
void runShare(Engine& engine, ProductTask<Element> task, const Piece& piece) {
  const bool shares = piece.count > 1 && piece.count <= engine.lanes.count() &&
                      task.m >= piece.count * kBlockRows && task.k <= kBandsDepthMax &&
                      task.n <= kBandsColumnsMax &&
                      blockOf(task.m, task.n, {0, piece.count, 0}).columns.size() == task.n;
  if (!shares) return runBlock(engine, task, piece);
  const auto take = [&](int64_t pass, int64_t tile, int64_t most) {
    return engine.rowShares.take(piece, pass, task.m, tile, most);
  };
  const auto call = [](const void* taker, int64_t pass, int64_t tile, int64_t most) {
    return (*static_cast<decltype(take)*>(taker))(pass, tile, most);
  };
  task.bands = {call, &take, piece.count};
  runBlock(engine, task, {0, 1, piece.lane});
}

void runMatmul(Engine& engine, const Op& op, const Piece& piece) {
  if (operand(engine.program, op, 0).dtype == kBf16) {
    return runShare(engine, matmulTask<uint16_t>(engine, op), piece);
  }
  runShare(engine, matmulTask<float>(engine, op), piece);
}

// One of the products of a batch, of a(m,k) and b(k,n).
struct Batch {
  Batch(const Engine& engine, const Op& op) : program(engine.program), op(op) {
    const Value& out = operand(program, op, 2);
    const Value& a = operand(program, op, 0);
    m = out.sizes[out.rank - 2];
    n = out.columns();
    k = a.sizes[a.rank - ((op.flags & kTransposeA) != 0 ? 2 : 1)];
    count = out.elements == 0 ? 0 : static_cast<int64_t>(out.elements) / (m * n);
    for (int factor = 0; factor < 2; factor++) {
      // Of elements along the leading axes; the last two are a matrix.
      broadcastStrides(operand(program, op, factor), out.rank, strides[factor]);
    }
  }

  // The matrix of factor 0 or 1 that product i reads.
  const float* matrix(int factor, int64_t i) const {
    const Value& out = operand(program, op, 2);
    const float* from = operand(program, op, factor).f32();
    for (int32_t axis = out.rank - 3; axis >= 0; axis--) {
      from += i % out.sizes[axis] * strides[factor][axis];
      i /= out.sizes[axis];
    }
    return from;
  }

  MatmulTask task(int64_t i) const {
    const Value& a = operand(program, op, 0);
    const Value& b = operand(program, op, 1);
    return {
        .a = matrix(0, i),
        .b = matrix(1, i),
        .out = operand(program, op, 2).f32() + i * m * n,
        .bias = nullptr,
        .m = m,
        .n = n,
        .k = k,
        .strideA = a.rowStride(),
        .strideB = b.rowStride(),
        .strideOut = n,
        .transposeA = (op.flags & kTransposeA) != 0,
        .transposeB = (op.flags & kTransposeB) != 0,
        .relu = false,
        .packA = nullptr,
        .packB = nullptr,
        .poll = {},
    };
  }

  const DecodedProgram& program;
  const Op& op;
  int64_t m, n, k, count;
  int64_t strides[2][kMaxRank];
};

Load loadBatchMatmul(const Engine& engine, const Op& op) {
  const Batch batch(engine, op);
  const double each = kLeastProductWork + productWork(batch.m, batch.n, batch.k);
  return productLoad(batch.count, batch.m, batch.n, static_cast<double>(batch.count) * each);
}

// In runs along the innermost leading axis that has several.
void runSmallProducts(const KernelTable& kernels, const Batch& batch, Range part) {
  const Value& out = operand(batch.program, batch.op, 2);
  int32_t axis = out.rank - 3;
  while (out.sizes[axis] == 1) axis--;
  const int64_t size = out.sizes[axis], a = batch.strides[0][axis], b = batch.strides[1][axis];
  while (part.size() > 0) {
    const int64_t count = std::min(part.size(), size - part.from % size);
    kernels.smallProducts({batch.task(part.from), count, a, b});
    part.from += count;
  }
}

void runBatchMatmul(Engine& engine, const Op& op, const Piece& piece) {
  const Batch batch(engine, op);
  // To begin and store a chain takes as long as a step of it.
  if (batch.count > 1 && batch.m * batch.n * (batch.k + 1) <= kSmallProduct) {
    return runSmallProducts(*engine.level->kernels, batch, piece.of(batch.count));
  }
  eachProduct(batch.count, piece, [&](int64_t i, const Piece& part) {
    runBlock(engine, batch.task(i), part);
  });
}

Load loadShardMatmul(const Engine& engine, const Op& op) {
  const Value& a = operand(engine.program, op, 0);
  const int64_t m = a.columns();
  const int64_t n = operand(engine.program, op, 1).columns();
  return productLoad(op.flags != 0 ? 1 : op.shards, m, n, productWork(m, n, a.rows()));
}

bool isShardSum(const Op& op) {
  return op.kind == OpKind::shardMatmul && op.flags != 0 && op.shards > 1;
}

void runShardSum(Engine& engine, const Op& op, const Piece& piece, const AdamwTask* update) {
  const DecodedProgram& program = engine.program;
  const int64_t m = operand(program, op, 0).columns();
  const int64_t n = operand(program, op, 1).columns();
  const Block block = blockOf(m, n, piece);
  engine.level->kernels->shardMatmul({
      .a = operand(program, op, 0).f32() + block.rows.from,
      .b = operand(program, op, 1).f32() + block.columns.from,
      .out = operand(program, op, 2).f32() + block.rows.from * n + block.columns.from,
      .edges = program.edges.data() + op.edgesAt,
      .shards = op.shards,
      .m = block.rows.size(),
      .n = block.columns.size(),
      .strideA = m,
      .strideB = n,
      .strideOut = n,
      .packA = engine.workspace.packA(piece.lane),
      .packB = engine.workspace.packB(piece.lane),
      .poll = pollOf(engine, piece.lane),
      .update = update,
      .upcoming = upcomingAfter(program, op),
  });
}

void runShardMatmul(Engine& engine, const Op& op, const Piece& piece) {
  if (isShardSum(op)) return runShardSum(engine, op, piece, nullptr);
  const DecodedProgram& program = engine.program;
  const Value& a = operand(program, op, 0);
  const Value& b = operand(program, op, 1);
  const int64_t m = a.columns();
  const int64_t n = b.columns();
  eachProduct(op.shards, piece, [&](int64_t shard, const Piece& part) {
    const int64_t from = program.edges[op.edgesAt + static_cast<size_t>(shard)];
    const int64_t to = program.edges[op.edgesAt + static_cast<size_t>(shard) + 1];
    runBlock<float>(engine, {
        .a = a.f32() + from * m,
        .b = b.f32() + from * n,
        .out = operand(program, op, 2).f32() + shard * m * n,
        .bias = nullptr,
        .m = m,
        .n = n,
        .k = to - from,
        .strideA = m,
        .strideB = n,
        .strideOut = n,
        .transposeA = true,
        .transposeB = false,
        .relu = false,
        .packA = nullptr,
        .packB = nullptr,
        .poll = {},
    }, part);
  });
}

}  // namespace

void runMatmulAndMap(Engine& engine, const Op& product, const Op& map, const Piece& piece) {
  Epilogue epilogue(engine, product, map, piece.lane);
  MatmulTask task = matmulTask<float>(engine, product);
  task.finished = epilogue.finished();
  runShare(engine, task, piece);
}

bool hasTrailingUpdate(const DecodedProgram& program, size_t index) {
  constexpr int kGradient = 1, kFirstOut = 5, kOperands = 8;
  if (index + 1 == program.ops.size()) return false;
  const Op& product = program.ops[index];
  const Op& update = program.ops[index + 1];
  if (!isShardSum(product) || update.kind != OpKind::adamw) return false;
  const Value& sum = operand(program, product, 2);
  for (int i = 0; i < kOperands; i++) {
    const Value& value = operand(program, update, i);
    const bool isSum = value.data == sum.data && value.elements == sum.elements;
    if (i == kGradient ? !isSum : overlap(value, sum)) return false;
    for (int factor = 0; i >= kFirstOut && factor < 2; factor++) {
      if (overlap(value, operand(program, product, factor))) return false;
    }
  }
  return true;
}

void runShardSumAndUpdate(Engine& engine, const Op& product, const Op& update, const Piece& piece) {
  const AdamwTask task = adamwTask(engine, update, piece);
  runShardSum(engine, product, piece, &task);
}

const Operation kMatmulOperation{loadMatmul, runMatmul};
const Operation kBatchMatmulOperation{loadBatchMatmul, runBatchMatmul};
const Operation kShardMatmulOperation{loadShardMatmul, runShardMatmul};

}  // namespace ganglion::cpu
