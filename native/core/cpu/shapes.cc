#include "shapes.h"

#include <algorithm>
#include <cstddef>

#include "map_loop.h"
#include "dispatch.h"
#include "shape_check.h"

namespace ganglion::cpu {

bool ShapeCheck::check() {
  const uint32_t hyperSize[1] = {op_.kind == OpKind::sgd ? 4u : 8u};
  const int32_t sgdHyper = 3;
  const int32_t adamwHyper = 4;
  switch (op_.kind) {
    case OpKind::matmul:
      return matmulShapes();
    case OpKind::pack:
      return packShapes();
    case OpKind::batchMatmul:
      return batchMatmulShapes();
    case OpKind::shardMatmul:
    case OpKind::shardColumnSum:
      return shardShapes();
    case OpKind::softmaxCrossEntropy:
      return softmaxShapes();
    case OpKind::argmax:
      if (!rows(0)) return false;
      if (at(0).columns() == 0) return refusal_.because("a row of no elements has no largest one");
      return rowShape(1, kI32, 0);
    case OpKind::sgd:
      return shape(sgdHyper, kF32, 1, hyperSize) && equalShapes(sgdHyper);
    case OpKind::adamw:
      return shape(adamwHyper, kF32, 1, hyperSize) && equalShapes(adamwHyper);
    case OpKind::map:
      return mapShapes();
    case OpKind::normalize:
    case OpKind::normalizeGradient:
      return normalizeShapes();
    case OpKind::reduce:
    case OpKind::reduceColumns:
    case OpKind::softmax:
    case OpKind::softmaxGradient:
      return softmaxRowShapes();
    case OpKind::gather:
      return gatherShapes();
    case OpKind::shardScatter:
      return scatterShapes();
    case OpKind::attention:
    case OpKind::attentionGradient:
      return attentionShapes();
    case OpKind::conv2d:
    case OpKind::conv2dGradient:
    case OpKind::shardConv2d:
      return convolutionShapes();
    case OpKind::pool2d:
    case OpKind::pool2dGradient:
      return poolShapes();
    case OpKind::view:
    case OpKind::viewGradient:
      return viewShapes();
    case OpKind::concat:
      return concatShapes();
    case OpKind::cast:
      return shape(1, at(1).dtype, at(0).rank, at(0).sizes);
    case OpKind::uniform:
      return uniformShapes();
  }
  return refusal_.because("unknown kind");
}

bool ShapeCheck::matmulShapes() {
  constexpr int32_t kKnown = kTransposeA | kTransposeB | kRelu | kPacked | kAmx;
  if ((op_.flags & ~kKnown) != 0) return refusal_.because("flags %#x", op_.flags);
  const bool ta = (op_.flags & kTransposeA) != 0;
  const bool tb = (op_.flags & kTransposeB) != 0;
  const int32_t dtype = at(0).dtype == kBf16 ? kBf16 : kF32;
  const bool packed = (op_.flags & kPacked) != 0;
  if (packed && (tb || dtype != kBf16)) return refusal_.because("flags %#x", op_.flags);
  if ((op_.flags & kAmx) != 0) {
    if (dtype != kBf16) return refusal_.because("flags %#x", op_.flags);
    if (amxKernels() == nullptr) return refusal_.because("this machine does not run AMX");
  }
  if (!(ta ? matrix(0, dtype) : rows(0, dtype, 2))) return false;
  if (packed && at(4).rank == 0) return refusal_.because("out of rank 0");
  if (!packed && !matrix(1, dtype)) return false;
  const uint32_t n = packed ? at(4).sizes[at(4).rank - 1] : at(1).sizes[tb ? 0 : 1];
  const uint32_t k = ta ? at(0).sizes[0] : at(0).sizes[at(0).rank - 1];
  if (packed) {
    if (!packedShape(1, k, n)) return false;
  } else {
    const uint32_t kOfB = at(1).sizes[tb ? 1 : 0];
    if (k != kOfB) return refusal_.because("k is %u in a and %u in b", k, kOfB);
  }
  if (op_.operands[2] != -1 && !shape(2, kF32, 1, &n)) return false;
  uint32_t out[kMaxRank];
  std::copy_n(at(0).sizes, kMaxRank, out);
  if (ta) out[0] = at(0).sizes[1];
  out[at(0).rank - 1] = n;
  if (op_.operands[3] != -1) {
    if (dtype != kF32) return refusal_.because("a residual with factors of bf16");
    if (!shape(3, kF32, at(0).rank, out)) return false;
  }
  return shape(4, kF32, at(0).rank, out);
}

bool ShapeCheck::packShapes() {
  if (!matrix(0, kBf16)) return false;
  if (op_.flags != 0 && op_.flags != 1) return refusal_.because("flags %#x", op_.flags);
  const bool tb = op_.flags != 0;
  return packedShape(1, at(0).sizes[tb ? 1 : 0], at(0).sizes[tb ? 0 : 1]);
}

bool ShapeCheck::packedShape(int operand, uint32_t k, uint32_t n) {
  const uint32_t sizes[] = {(n + kPanelColumns - 1) / kPanelColumns, (k + 1) / 2, kPanelColumns, 2};
  return shape(operand, kBf16, 4, sizes);
}

bool ShapeCheck::batchMatmulShapes() {
  if ((op_.flags & ~(kTransposeA | kTransposeB)) != 0) {
    return refusal_.because("flags %#x", op_.flags);
  }
  if (!rows(0, kF32, 2) || !rows(1, kF32, 2)) return false;
  const Value& a = at(0);
  const Value& b = at(1);
  const bool ta = (op_.flags & kTransposeA) != 0;
  const bool tb = (op_.flags & kTransposeB) != 0;
  const uint32_t k = a.sizes[a.rank - (ta ? 2 : 1)];
  const uint32_t kOfB = b.sizes[b.rank - (tb ? 1 : 2)];
  if (k != kOfB) return refusal_.because("k is %u in a and %u in b", k, kOfB);
  const int32_t rank = std::max(a.rank, b.rank);
  uint32_t out[kMaxRank];
  for (int32_t back = 3; back <= rank; back++) {
    const uint32_t ofA = back <= a.rank ? a.sizes[a.rank - back] : 1;
    const uint32_t ofB = back <= b.rank ? b.sizes[b.rank - back] : 1;
    if (ofA != ofB && ofA != 1 && ofB != 1) {
      return refusal_.because("leading sizes %u and %u, not equal or 1", ofA, ofB);
    }
    out[rank - back] = ofA == 1 ? ofB : ofA;
  }
  out[rank - 2] = a.sizes[a.rank - (ta ? 1 : 2)];
  out[rank - 1] = b.sizes[b.rank - (tb ? 2 : 1)];
  return shape(2, kF32, rank, out);
}

bool ShapeCheck::shardShapes() {
  const bool product = op_.kind == OpKind::shardMatmul;
  if (product && (!rows(0, kF32, 2) || !rows(1, kF32, 2))) return false;
  if (at(0).rank == 0 || at(0).dtype != kF32) {
    return refusal_.because("value %d: dtype %d and rank %d, needed are rows of f32",
                            op_.operands[0], at(0).dtype, at(0).rank);
  }
  const int64_t count = product ? at(0).rows() : at(0).sizes[0];
  const uint32_t last = program_.edges[op_.edgesAt + op_.shards];
  if (last != count) {
    return refusal_.because("the last edge is %u, a has %lld rows", last,
                            static_cast<long long>(count));
  }
  if (!product) {
    uint32_t out[kMaxRank];
    std::copy_n(at(0).sizes, kMaxRank, out);
    out[0] = op_.shards;
    return shape(1, kF32, at(0).rank, out);
  }
  if (at(1).rows() != count) {
    return refusal_.because("a has %lld rows and b %lld", static_cast<long long>(count),
                            static_cast<long long>(at(1).rows()));
  }
  return shardProducts(2, static_cast<uint32_t>(at(0).columns()),
                       static_cast<uint32_t>(at(1).columns()));
}

bool ShapeCheck::shardProducts(int operand, uint32_t m, uint32_t n) {
  const uint32_t out[3] = {op_.shards, m, n};
  if (op_.flags == 0) return shape(operand, kF32, 3, out);
  const bool power = (op_.shards & (op_.shards - 1)) == 0 && op_.shards <= 1u << kMaxSumLevels;
  if (op_.flags != 1 || !power) {
    return refusal_.because("sum is %d, of %u shards: a sum is over a power of two up to %d",
                            op_.flags, op_.shards, 1 << kMaxSumLevels);
  }
  return shape(operand, kF32, 2, out + 1);
}

bool ShapeCheck::softmaxShapes() {
  if (op_.flags != 0 && op_.flags != 1) return refusal_.because("ignores is %d", op_.flags);
  if (!rows(0)) return false;
  if (at(0).columns() == 0) return refusal_.because("logits have no columns, a class is needed");
  return rowShape(1, kI32, 0) && rowShape(2, kF32, 0) && shape(3, kF32, at(0).rank, at(0).sizes);
}

bool ShapeCheck::normalizeShapes() {
  if (op_.flags != 0 && op_.flags != 1) return refusal_.because("centered is %d", op_.flags);
  if (!rows(0) || !shape(1, kF32, at(0).rank, at(0).sizes) || !rowShape(2, kF32, 0)) return false;
  return op_.kind == OpKind::normalize || shape(3, kF32, at(0).rank, at(0).sizes);
}

bool ShapeCheck::softmaxRowShapes() {
  const bool reduces = op_.kind == OpKind::reduce || op_.kind == OpKind::reduceColumns;
  if (op_.flags != 0 && op_.flags != 1) {
    return refusal_.because("%s is %d", reduces ? "how" : "log", op_.flags);
  }
  if (op_.kind == OpKind::reduceColumns) {
    if (!rows(0, kF32, 3)) return false;
    Value out = at(0);
    out.sizes[out.rank - 2] = out.sizes[out.rank - 1];
    return shape(1, kF32, out.rank - 1, out.sizes);
  }
  if (!rows(0)) return false;
  if (reduces) return rowShape(1, kF32, 0);
  const int last = op_.kind == OpKind::softmax ? 1 : 2;
  return shape(1, kF32, at(0).rank, at(0).sizes) && shape(last, kF32, at(0).rank, at(0).sizes);
}

bool ShapeCheck::gatherShapes() {
  const Value& indices = at(1);
  const int32_t dtype = at(0).dtype;
  if (!matrix(0, dtype) || !shape(1, kI32, indices.rank, indices.sizes)) return false;
  if (indices.rank == kMaxRank) return refusal_.because("indices of rank %d", indices.rank);
  uint32_t out[kMaxRank];
  std::copy_n(indices.sizes, kMaxRank, out);
  out[indices.rank] = at(0).sizes[1];
  return shape(2, dtype, indices.rank + 1, out);
}

bool ShapeCheck::scatterShapes() {
  if (!rows(0) || !rowShape(1, kI32, 0)) return false;
  const uint32_t last = program_.edges[op_.edgesAt + op_.shards];
  if (last != at(0).rows()) {
    return refusal_.because("the last edge is %u, the gradient has %lld rows", last,
                            static_cast<long long>(at(0).rows()));
  }
  const uint32_t out[3] = {op_.shards, at(2).sizes[1], static_cast<uint32_t>(at(0).columns())};
  return shape(2, kF32, 3, out);
}

// Operands: qkv, mask, out, logSum, or gradient, qkv, output, logSum, mask, out.
bool ShapeCheck::attentionShapes() {
  const bool forward = op_.kind == OpKind::attention;
  const int qkv = forward ? 0 : 1;
  const uint32_t* sizes = at(qkv).sizes;
  if (!shape(qkv, kF32, 3, sizes)) return false;
  const int64_t heads = op_.flags;
  if (op_.option != 0 && op_.option != 1) return refusal_.because("causal is %d", op_.option);
  if (heads < 1 || sizes[2] % (3 * heads) != 0) {
    return refusal_.because("%lld heads of %u numbers", static_cast<long long>(heads), sizes[2]);
  }
  const uint32_t narrow[3] = {sizes[0], sizes[1], sizes[2] / 3};
  const uint32_t sums[3] = {sizes[0], static_cast<uint32_t>(heads), sizes[1]};
  const uint32_t scores[4] = {sizes[0], static_cast<uint32_t>(heads), sizes[1], sizes[1]};
  const int mask = forward ? 1 : 4;
  if (op_.operands[mask] != -1 && !broadcast(mask, 4, scores)) return false;
  if (forward) return shape(2, kF32, 3, narrow) && shape(3, kF32, 3, sums);
  return shape(0, kF32, 3, narrow) && shape(2, kF32, 3, narrow) && shape(3, kF32, 3, sums) &&
         shape(5, kF32, 3, sizes);
}

// The view is a list of elements of each index of the whole's first axis.
bool ShapeCheck::viewShapes() {
  const int viewed = op_.kind == OpKind::view ? 1 : 0;
  const Value& whole = at(1 - viewed);
  const bool moves = op_.kind == OpKind::view || whole.dtype == kF32;
  if (whole.rank == 0 || at(0).dtype != at(1).dtype || !moves) {
    return refusal_.because("of dtype %d and rank %d, a view of dtype %d", whole.dtype, whole.rank,
                            at(viewed).dtype);
  }
  const View& view = program_.views[op_.viewAt];
  constexpr auto kMost = static_cast<int64_t>(kMaxElements);
  // In `extent` a size of 0 counts as 1, as for values.
  int64_t count = 1, extent = 1, first = view.offset, last = view.offset;
  for (int axis = 0; axis < kMaxViewAxes; axis++) {
    const int64_t size = view.sizes[axis], stride = view.strides[axis];
    if (size < 0 || stride < -kMost || stride > kMost || extent * size > kMost) {
      return refusal_.because("size %lld and stride %lld of axis %d", static_cast<long long>(size),
                              static_cast<long long>(stride), axis);
    }
    count *= size;
    if (size > 0) extent *= size;
    (stride < 0 ? first : last) += (size - 1) * stride;
  }
  if (static_cast<uint64_t>(count) * whole.sizes[0] != at(viewed).elements) {
    return refusal_.because("%u views of %lld elements, value %d has %llu", whole.sizes[0],
                            static_cast<long long>(count), op_.operands[viewed],
                            static_cast<unsigned long long>(at(viewed).elements));
  }
  if (count == 0 || (first >= 0 && last < whole.inner())) return true;
  return refusal_.because("elements %lld to %lld of %lld", static_cast<long long>(first),
                          static_cast<long long>(last), static_cast<long long>(whole.inner()));
}

// Outs have one shape; inputs are aligned with it at the last axis, sizes are equal or 1. With
// functions of rows an out may be one number for each row.
bool ShapeCheck::mapShapes() {
  const Value& out = at(op_.inputs);
  if (op_.passes > 0 && out.rank < 1) return refusal_.because("rows of rank %d", out.rank);
  uint32_t sizes[kMaxRank];
  std::copy_n(out.sizes, kMaxRank, sizes);
  const int32_t last = out.rank - 1;
  if (op_.passes > 0) sizes[last] = mapRowLength(program_, op_);
  for (int32_t i = 0; i < op_.outs; i++) {
    uint32_t own[kMaxRank];
    std::copy_n(sizes, kMaxRank, own);
    if ((op_.rowOuts >> i & 1) != 0) own[last] = 1;
    if (!shape(op_.inputs + i, kF32, out.rank, own)) return false;
  }
  for (int32_t i = 0; i < op_.inputs; i++) {
    if (!broadcast(i, out.rank, sizes)) return false;
  }
  return true;
}

bool ShapeCheck::broadcast(int operand, int32_t rank, const uint32_t* sizes) {
  const Value& value = at(operand);
  const int32_t missing = rank - value.rank;
  if (value.dtype != kF32 || missing < 0) {
    return refusal_.because("value %d: dtype %d and rank %d in a %s of rank %d",
                            op_.operands[operand], value.dtype, value.rank,
                            op_.kind == OpKind::map ? "map" : "mask", rank);
  }
  for (int32_t axis = 0; axis < value.rank; axis++) {
    const uint32_t size = value.sizes[axis];
    if (size == 1 || size == sizes[axis + missing]) continue;
    return refusal_.because("value %d: size %u of axis %d, not 1 or %u", op_.operands[operand],
                            size, axis, sizes[axis + missing]);
  }
  return true;
}

// All operands but `skipped` are f32 and of the shape of operand 0.
bool ShapeCheck::equalShapes(int32_t skipped) {
  const int32_t count = formOf(static_cast<int32_t>(op_.kind))->operandCount;
  for (int32_t i = 0; i < count; i++) {
    if (skipped == i) continue;
    if (!shape(i, kF32, at(0).rank, at(0).sizes)) return false;
  }
  return true;
}

bool ShapeCheck::concatShapes() {
  const int32_t axis = op_.flags;
  const Value& a = at(0);
  if (axis < 0 || axis >= a.rank) return refusal_.because("axis %d of rank %d", axis, a.rank);
  uint32_t other[kMaxRank], out[kMaxRank];
  std::copy_n(a.sizes, kMaxRank, other);
  std::copy_n(a.sizes, kMaxRank, out);
  other[axis] = at(1).sizes[axis];
  out[axis] += other[axis];
  return shape(1, a.dtype, a.rank, other) && shape(2, a.dtype, a.rank, out);
}

bool ShapeCheck::uniformShapes() {
  const Value& out = at(1);
  if (out.rank == 0) return refusal_.because("out of rank 0, it needs a first axis");
  const uint32_t draws[2] = {out.sizes[0], 2};
  return shape(0, kI32, 2, draws) && shape(1, kF32, out.rank, out.sizes);
}

bool checkShapes(const DecodedProgram& program, const Op& op, const Refusal& refusal) {
  return ShapeCheck(program, op, refusal).check();
}

}  // namespace ganglion::cpu
