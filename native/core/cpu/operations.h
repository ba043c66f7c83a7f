// How each operation runs on decoded values: what it asks for, and a piece of it.
#pragma once

#include "execute.h"
#include "pieces.h"

namespace ganglion::cpu {

// Both may rely on an element in some out: `run` of execute.h passes over other operations.
struct Operation {
  Load (*load)(const Engine& engine, const Op& op);
  void (*run)(Engine& engine, const Op& op, const Piece& piece);
};

// products.cc
extern const Operation kMatmulOperation;
extern const Operation kBatchMatmulOperation;
extern const Operation kShardMatmulOperation;
// A piece of a matmul and of its epilogue.
void runMatmulAndMap(Engine& engine, const Op& product, const Op& map, const Piece& piece);
// Whether that operation is a sum of shards' products, and the next an adamw that may run in it.
bool hasTrailingUpdate(const DecodedProgram& program, size_t index);
// All of both, as one piece.
void runShardSumAndUpdate(Engine& engine, const Op& product, const Op& update, const Piece& piece);
// convolutions.cc
extern const Operation kConv2dOperation;
extern const Operation kConv2dGradientOperation;
extern const Operation kShardConv2dOperation;
// pools.cc: its gradient too.
extern const Operation kPool2dOperation;
// packs.cc
extern const Operation kPackOperation;
// rows.cc
extern const Operation kSoftmaxCrossEntropyOperation;
extern const Operation kArgmaxOperation;
extern const Operation kReduceOperation;
extern const Operation kSoftmaxOperation;
extern const Operation kSoftmaxGradientOperation;
extern const Operation kNormalizeOperation;
extern const Operation kNormalizeGradientOperation;
extern const Operation kGatherOperation;
// shards.cc
extern const Operation kReduceColumnsOperation;
extern const Operation kShardColumnSumOperation;
extern const Operation kShardScatterOperation;
// views.cc
extern const Operation kViewOperation;
extern const Operation kViewGradientOperation;
extern const Operation kConcatOperation;
// casts.cc
extern const Operation kCastOperation;
// random.cc
extern const Operation kUniformOperation;
// heads.cc
extern const Operation kAttentionOperation;
extern const Operation kAttentionGradientOperation;
// elements.cc
extern const Operation kMapOperation;
extern const Operation kSgdOperation;
extern const Operation kAdamwOperation;
AdamwTask adamwTask(const Engine& engine, const Op& op, const Piece& piece);

const Operation& operationOf(OpKind kind);

// What kernels on `lane` ask.
inline Poll pollOf(Engine& engine, int lane) {
  const auto stopped = [](void* lanes, int of) {
    return static_cast<thread::Lanes*>(lanes)->stopped(of);
  };
  return {stopped, &engine.lanes, lane};
}

// Floats of scratch that an attention or its gradient takes.
int64_t attentionScratch(const DecodedProgram& program, const Op& op);

// Floats that a convolution takes beside the packing buffers; 0 for other operations.
int64_t convolutionScratch(const DecodedProgram& program, const Op& op);

}  // namespace ganglion::cpu
