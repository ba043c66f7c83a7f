#include "map_loop.h"

#include <cstddef>

namespace ganglion::cpu {
namespace {

// An elementary function takes 2 to 4 ns with vectors of eight numbers, up to 33 ns without.
int64_t effortOf(ElementFunction function) {
  switch (function) {
    case ElementFunction::exp:
    case ElementFunction::log:
    case ElementFunction::tanh:
    case ElementFunction::erf:
    case ElementFunction::sin:
    case ElementFunction::cos:
      return 8;
    default:
      return 1;
  }
}

void removeAxis(MapTask* task, int32_t axis) {
  task->rank--;
  for (int32_t next = axis; next < task->rank; next++) {
    task->sizes[next] = task->sizes[next + 1];
    for (int32_t i = 0; i < task->inputCount; i++) {
      task->strides[i][next] = task->strides[i][next + 1];
    }
  }
}

bool joins(const MapTask& task, int32_t axis) {
  for (int32_t i = 0; i < task.inputCount; i++) {
    const int64_t* strides = task.strides[i];
    if (strides[axis] != strides[axis + 1] * task.sizes[axis + 1]) return false;
  }
  return true;
}

const Value& valueOf(const DecodedProgram& program, const Op& op, int32_t operand) {
  return program.values[static_cast<size_t>(op.operands[operand])];
}

void setMapLoop(const DecodedProgram& program, const Op& op, MapTask* task) {
  const auto at = [&](int32_t operand) -> const Value& { return valueOf(program, op, operand); };
  task->inputCount = op.inputs;
  task->outCount = op.outs;
  const Value& out = at(op.inputs);
  task->rank = out.rank;
  for (int32_t axis = 0; axis < out.rank; axis++) task->sizes[axis] = out.sizes[axis];
  // Rows of which there are functions stay what they are.
  const bool keepsRows = op.passes > 0;
  if (keepsRows) task->sizes[task->rank - 1] = mapRowLength(program, op);
  for (int32_t i = 0; i < op.inputs; i++) {
    task->inputs[i] = at(i).f32();
    broadcastStrides(at(i), out.rank, task->strides[i]);
  }
  for (int32_t o = 0; o < op.outs; o++) task->outs[o] = at(op.inputs + o).f32();
  for (int32_t axis = task->rank - (keepsRows ? 2 : 1); axis >= 0; axis--) {
    if (task->sizes[axis] == 1) removeAxis(task, axis);
  }
  for (int32_t axis = task->rank - (keepsRows ? 3 : 2); axis >= 0; axis--) {
    if (!joins(*task, axis)) continue;
    task->sizes[axis + 1] *= task->sizes[axis];
    removeAxis(task, axis);
  }
  // The last axis is the row.
  const int32_t last = task->rank - 1;
  task->length = last >= 0 ? task->sizes[last] : 1;
  for (int32_t i = 0; i < op.inputs; i++) task->inStep[i] = last >= 0 ? task->strides[i][last] : 0;
  if (last >= 0) task->rank = last;
  task->lastRow = 1;
  for (int32_t axis = 0; axis < task->rank; axis++) task->lastRow *= task->sizes[axis];
  task->to = task->length;
  task->passes = op.passes;
  task->rowOuts = static_cast<uint32_t>(op.rowOuts);
}

}  // namespace

void broadcastStrides(const Value& value, int32_t rank, int64_t* strides) {
  int64_t step = 1;
  for (int32_t axis = rank - 1; axis >= 0; axis--) {
    const int32_t own = axis - (rank - value.rank);
    const int64_t size = own >= 0 ? value.sizes[own] : 1;
    strides[axis] = size == 1 ? 0 : value.strides != nullptr ? value.strides[own] : step;
    step *= size;
  }
}

uint32_t mapRowLength(const DecodedProgram& program, const Op& op) {
  const auto last = [&](int32_t operand) -> uint32_t {
    const Value& value = valueOf(program, op, operand);
    return value.rank == 0 ? 1 : value.sizes[value.rank - 1];
  };
  for (int32_t o = 0; o < op.outs; o++) {
    if ((op.rowOuts >> o & 1) == 0) return last(op.inputs + o);
  }
  for (int32_t i = 0; i < op.inputs; i++) {
    if (last(i) != 1) return last(i);
  }
  return 1;
}

int64_t mapEffort(const DecodedProgram& program, const Op& op) {
  int64_t effort = 0;
  for (int32_t i = 0; i < op.steps; i++) effort += effortOf(program.steps[op.stepsAt + i].function);
  return effort;
}

MapTask mapTask(const DecodedProgram& program, const Op& op, float* scratch) {
  MapTask task{};
  task.steps = program.steps.data() + op.stepsAt;
  task.stepCount = op.steps;
  task.constants = program.constants.data() + op.constantsAt;
  task.constantCount = op.constants;
  task.registerCount = op.registers;
  task.scratch = scratch;
  setMapLoop(program, op, &task);
  return task;
}

}  // namespace ganglion::cpu
