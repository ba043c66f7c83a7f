#include "execute.h"

#include <algorithm>
#include <cstdio>
#include <new>

#include "epilogue.h"
#include "form.h"
#include "operations.h"

namespace ganglion::cpu {
namespace {

// Of a lane. Only attention's scratch grows with its operands; this holds 250,000 tokens of a head
// of 128 numbers.
constexpr long long kMaxScratchBytes = 1 << 29;

// The numbers that labels or indices of an operation may have, from 0; 0 for other operations.
uint32_t labelCount(const DecodedProgram& program, const Op& op) {
  switch (op.kind) {
    case OpKind::softmaxCrossEntropy:
      return static_cast<uint32_t>(operand(program, op, 0).columns());
    case OpKind::gather:
      return operand(program, op, 0).sizes[0];
    case OpKind::shardScatter:
      return operand(program, op, 2).sizes[1];
    default:
      return 0;
  }
}

bool hasLabels(OpKind kind) {
  return kind == OpKind::softmaxCrossEntropy || kind == OpKind::gather ||
         kind == OpKind::shardScatter;
}

// Whether an operation has labels that an operation before it writes.
bool readsComputedLabels(const DecodedProgram& program, const Op& op) {
  if (!hasLabels(op.kind)) return false;
  return program.values[static_cast<size_t>(operand(program, op, 1).memory)].computed;
}

bool checkLabels(const DecodedProgram& program, size_t index, Message* message) {
  const Op& op = program.ops[index];
  const Value& labels = operand(program, op, 1);
  const uint32_t classes = labelCount(program, op);
  const Refusal refusal{message, static_cast<int32_t>(index),
                        formOf(static_cast<int32_t>(op.kind))->name};
  for (uint64_t i = 0; i < labels.elements; i++) {
    const int32_t label = labels.i32()[i];
    if (label >= 0 && static_cast<uint32_t>(label) < classes) continue;
    if (op.kind == OpKind::softmaxCrossEntropy && op.flags != 0 && label == op.option) continue;
    return refusal.because("label %d of row %llu is outside [0, %u)", label,
                           static_cast<unsigned long long>(i), classes);
  }
  return true;
}

// Of all labels that the program is given.
bool checkGivenLabels(DecodedProgram* program, Message* message) {
  for (size_t i = 0; i < program->ops.size(); i++) {
    const Op& op = program->ops[i];
    const bool given = hasLabels(op.kind) && !readsComputedLabels(*program, op);
    if (given && !checkLabels(*program, i, message)) return false;
    if (op.kind == OpKind::map) continue;
    // Whole numbers are the last that an operation writes.
    const int32_t last = formOf(static_cast<int32_t>(op.kind))->operandCount - 1;
    program->values[static_cast<size_t>(op.operands[last])].computed = true;
  }
  return true;
}

// Floats of scratch that the program needs besides what its level does.
int64_t scratchFloats(const DecodedProgram& program) {
  int64_t most = kMapScratchFloats;
  for (const Op& op : program.ops) {
    if (op.kind != OpKind::attention && op.kind != OpKind::attentionGradient) continue;
    most = std::max(most, attentionScratch(program, op));
  }
  return most;
}

// Floats that the program needs beside the packing buffers.
int64_t besideFloats(const DecodedProgram& program) {
  int64_t most = kMapScratchFloats;
  for (const Op& op : program.ops) most = std::max(most, convolutionScratch(program, op));
  return most;
}

bool reserveScratch(Engine& engine, Message* message) {
  const int64_t floats = scratchFloats(engine.program);
  const long long bytes = floats * static_cast<int64_t>(sizeof(float));
  if (bytes > kMaxScratchBytes) {
    snprintf(message->text, sizeof message->text,
             "attention needs %lld bytes of scratch for each thread, the limit is %lld", bytes,
             kMaxScratchBytes);
    return false;
  }
  if (engine.workspace.reserve(*engine.level->kernels, floats, engine.lanes.capacity(),
                               besideFloats(engine.program))) {
    return true;
  }
  snprintf(message->text, sizeof message->text, "no memory is left for the scratch of kernels");
  return false;
}

// Kernels would still visit each of up to 2^30 rows without an element.
bool writesNothing(const DecodedProgram& program, const Op& op) {
  const Form& form = *formOf(static_cast<int32_t>(op.kind));
  const bool isMap = op.kind == OpKind::map;
  const int32_t end = isMap ? op.inputs + op.outs : form.operandCount;
  for (int32_t i = isMap ? op.inputs : end - form.outputCount; i < end; i++) {
    if (operand(program, op, i).elements > 0) return false;
  }
  return true;
}

Outcome runOps(Engine& engine, Message* message) {
  for (size_t i = 0; i < engine.program.ops.size(); i++) {
    const Op& op = engine.program.ops[i];
    if (readsComputedLabels(engine.program, op) && !checkLabels(engine.program, i, message)) {
      return Outcome::badLabel;
    }
    if (writesNothing(engine.program, op)) continue;
    engine.lanes.borrow();
    const int lanes = engine.lanes.count();
    engine.rowShares.reset(lanes);
    const Operation& operation = operationOf(op.kind);
    const uint32_t pieces = pieceCount(operation.load(engine, op), lanes);
    // Where the product leaves lanes idle, the map may have work for them.
    const bool fuses = static_cast<int>(pieces) == lanes && hasEpilogue(engine.program, i, pieces);
    const bool updates = lanes == 1 && pieces == 1 && hasTrailingUpdate(engine.program, i);
    const Op* next = fuses || updates ? &engine.program.ops[++i] : nullptr;
    engine.lanes.share(pieces, [&](uint32_t piece, int lane) {
      if (fuses) runMatmulAndMap(engine, op, *next, {piece, pieces, lane});
      else if (updates) runShardSumAndUpdate(engine, op, *next, {piece, pieces, lane});
      else operation.run(engine, op, {piece, pieces, lane});
    });
    if (engine.lanes.stopped(0)) return Outcome::interrupted;
  }
  return Outcome::done;
}

}  // namespace

const Operation& operationOf(OpKind kind) {
  switch (kind) {
    case OpKind::matmul:
      return kMatmulOperation;
    case OpKind::pack:
      return kPackOperation;
    case OpKind::batchMatmul:
      return kBatchMatmulOperation;
    case OpKind::shardMatmul:
      return kShardMatmulOperation;
    case OpKind::conv2d:
      return kConv2dOperation;
    case OpKind::conv2dGradient:
      return kConv2dGradientOperation;
    case OpKind::shardConv2d:
      return kShardConv2dOperation;
    case OpKind::pool2d:
    case OpKind::pool2dGradient:
      return kPool2dOperation;
    case OpKind::shardColumnSum:
      return kShardColumnSumOperation;
    case OpKind::map:
      return kMapOperation;
    case OpKind::softmaxCrossEntropy:
      return kSoftmaxCrossEntropyOperation;
    case OpKind::argmax:
      return kArgmaxOperation;
    case OpKind::normalize:
      return kNormalizeOperation;
    case OpKind::normalizeGradient:
      return kNormalizeGradientOperation;
    case OpKind::reduce:
      return kReduceOperation;
    case OpKind::reduceColumns:
      return kReduceColumnsOperation;
    case OpKind::softmax:
      return kSoftmaxOperation;
    case OpKind::softmaxGradient:
      return kSoftmaxGradientOperation;
    case OpKind::gather:
      return kGatherOperation;
    case OpKind::shardScatter:
      return kShardScatterOperation;
    case OpKind::view:
      return kViewOperation;
    case OpKind::viewGradient:
      return kViewGradientOperation;
    case OpKind::concat:
      return kConcatOperation;
    case OpKind::cast:
      return kCastOperation;
    case OpKind::uniform:
      return kUniformOperation;
    case OpKind::attention:
      return kAttentionOperation;
    case OpKind::attentionGradient:
      return kAttentionGradientOperation;
    case OpKind::sgd:
      return kSgdOperation;
    case OpKind::adamw:
      return kAdamwOperation;
  }
  __builtin_unreachable();
}

Outcome run(Engine* engine, const int32_t* words, uint64_t length, Message* message) {
  try {
    if (!decode(words, length, engine->arenas, &engine->program, message)) {
      return Outcome::malformed;
    }
  } catch (const std::bad_alloc&) {
    snprintf(message->text, sizeof message->text, "no memory is left for reading the program");
    return Outcome::outOfMemory;
  }
  if (!checkGivenLabels(&engine->program, message)) return Outcome::badLabel;
  if (!reserveScratch(*engine, message)) return Outcome::outOfMemory;
  engine->lanes.begin();
  const Outcome outcome = runOps(*engine, message);
  engine->lanes.end();
  return outcome;
}

}  // namespace ganglion::cpu
