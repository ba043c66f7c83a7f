#include "shape_check.h"

namespace ganglion::cpu {
namespace {

constexpr const char* kDTypeNames[] = {"f32", "i32", "u8", "bf16", "f16", "bool"};

}  // namespace

bool ShapeCheck::matrix(int operand, int32_t dtype) {
  const Value& value = at(operand);
  return shape(operand, dtype, 2, value.sizes);
}

bool ShapeCheck::rows(int operand, int32_t dtype, int32_t least) {
  const Value& value = at(operand);
  if (value.dtype == dtype && value.rank >= least) return true;
  return refusal_.because("value %d: dtype %d and rank %d, needed are rows of %s",
                          op_.operands[operand], value.dtype, value.rank, kDTypeNames[dtype]);
}

bool ShapeCheck::rowShape(int operand, int32_t dtype, int of) {
  return shape(operand, dtype, at(of).rank - 1, at(of).sizes);
}

bool ShapeCheck::shape(int operand, int32_t dtype, int32_t rank,
                    const uint32_t* sizes) {
  const Value& value = at(operand);
  const int32_t id = op_.operands[operand];
  if (value.dtype != dtype) {
    return refusal_.because("value %d: dtype %d, not %d", id, value.dtype, dtype);
  }
  if (value.rank != rank) {
    return refusal_.because("value %d: rank %d, not %d", id, value.rank, rank);
  }
  for (int32_t axis = 0; axis < rank; axis++) {
    if (value.sizes[axis] != sizes[axis]) {
      return refusal_.because("value %d: size %u of axis %d, not %u", id, value.sizes[axis], axis,
                      sizes[axis]);
    }
  }
  return true;
}

}  // namespace ganglion::cpu
