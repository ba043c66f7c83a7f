// The shapes and dtypes of one operation, checked for shapes.h.
#pragma once

#include <cstddef>

#include "decode.h"
#include "form.h"

namespace ganglion::cpu {

class ShapeCheck {
 public:
  ShapeCheck(const DecodedProgram& program, const Op& op, const Refusal& refusal)
      : program_(program), op_(op), refusal_(refusal) {}

  bool check();

 private:
  bool matmulShapes();
  bool packShapes();
  bool packedShape(int operand, uint32_t k, uint32_t n);
  bool batchMatmulShapes();
  bool shardShapes();
  // Products (m,n), one for each shard or, where the flags say so, their sum.
  bool shardProducts(int operand, uint32_t m, uint32_t n);
  bool softmaxShapes();
  bool mapShapes();
  bool normalizeShapes();
  bool gatherShapes();
  bool softmaxRowShapes();
  bool scatterShapes();
  bool viewShapes();
  // window_shapes.cc: the next three.
  bool convolutionShapes();
  bool poolShapes();
  // Operand `rows` has `columns` numbers for each window of operand `images`.
  bool windowShapes(int images, int rows, uint32_t columns);
  bool attentionShapes();
  // Whether the operand is broadcast to a shape: aligned at the last axis, sizes are equal or 1.
  bool broadcast(int operand, int32_t rank, const uint32_t* sizes);
  bool equalShapes(int32_t skipped);
  bool concatShapes();
  bool uniformShapes();
  bool matrix(int operand, int32_t dtype = kF32);
  // (..., N) of at least so many dimensions.
  bool rows(int operand, int32_t dtype = kF32, int32_t least = 1);
  // The sizes of operand `of` without the last.
  bool rowShape(int operand, int32_t dtype, int of);
  bool shape(int operand, int32_t dtype, int32_t rank, const uint32_t* sizes);

  const Value& at(int operand) const {
    return program_.values[static_cast<size_t>(op_.operands[operand])];
  }

  const DecodedProgram& program_;
  const Op& op_;
  const Refusal& refusal_;
};

}  // namespace ganglion::cpu
