#include "epilogue.h"

#include <algorithm>

#include "blocks.h"
#include "map_loop.h"

namespace ganglion::cpu {
namespace {

// Among the operands of a matmul, which reads those before.
constexpr int kOut = 4;
// Elements times effort between two polls (KERNELS-H1).
constexpr int64_t kPollWork = 1 << 18;

bool readsByIndex(const DecodedProgram& program, const Op& map, const Value& value) {
  if (map.passes > 0 || operand(program, map, map.inputs).elements != value.elements) return false;
  bool reads = false;
  for (int i = 0; i < map.inputs; i++) {
    const Value& input = operand(program, map, i);
    if (!overlap(input, value)) continue;
    if (input.data != value.data || input.elements != value.elements) return false;
    if (input.strides != nullptr) return false;
    reads = true;
  }
  return reads;
}

bool writes(const DecodedProgram& program, const Op& map, const Value& value) {
  for (int o = 0; o < map.outs; o++) {
    if (overlap(operand(program, map, map.inputs + o), value)) return true;
  }
  return false;
}

}  // namespace

bool hasEpilogue(const DecodedProgram& program, size_t index, int64_t pieces) {
  if (index + 1 >= program.ops.size()) return false;
  const Op& product = program.ops[index];
  const Op& map = program.ops[index + 1];
  if (product.kind != OpKind::matmul || map.kind != OpKind::map) return false;
  // Inside a product of bf16, subnormal numbers count as 0.
  if (operand(program, product, 0).dtype != kF32) return false;
  for (int i = 0; i < kOut; i++) {
    const bool given = product.operands[i] != -1;
    if (given && writes(program, map, operand(program, product, i))) return false;
  }
  const Value& out = operand(program, product, kOut);
  // On parts of rows, product and map took up to 1.13 of the time that they take apart.
  return readsByIndex(program, map, out) &&
         blockOf(out.rows(), out.columns(), {0, pieces, 0}).columns.size() == out.columns();
}

Epilogue::Epilogue(Engine& engine, const Op& product, const Op& map, int lane)
    : engine_(engine),
      product_(operand(engine.program, product, kOut)),
      map_(map),
      lane_(lane),
      betweenPolls_(kPollWork / mapEffort(engine.program, map)),
      task_(mapTask(engine.program, map, engine.workspace.beside(lane))) {}

Finished Epilogue::finished() {
  const auto call = [](void* self, const float* first, int64_t rows, bool fetched) {
    static_cast<Epilogue*>(self)->run(first, rows, fetched);
  };
  int count = 0;
  for (int i = 0; i < map_.inputs + map_.outs; i++) {
    const Value& value = operand(engine_.program, map_, i);
    const bool isLaidOutAlike = value.elements == product_.elements && value.strides == nullptr;
    if (isLaidOutAlike && value.data != product_.data) arrays_[count++] = value.f32();
  }
  return {call, this, arrays_, count};
}

// The rows of the map need not be those of the product.
void Epilogue::run(const float* first, int64_t productRows, bool fetched) {
  task_.fetched = fetched;
  int64_t from = first - product_.f32();
  const int64_t to = from + productRows * product_.columns();
  const int64_t length = task_.length;
  while (from < to) {
    const int64_t count = std::min(to - from, betweenPolls_);
    if (sincePoll_ + count > betweenPolls_) {
      if (engine_.lanes.stopped(lane_)) return;
      sincePoll_ = 0;
    }
    task_.from = from % length;
    task_.to = std::min(length, task_.from + count);
    const int64_t rows = task_.to - task_.from == length ? count / length : 1;
    task_.firstRow = from / length;
    task_.lastRow = task_.firstRow + rows;
    engine_.level->kernels->map(task_);
    const int64_t made = rows * (task_.to - task_.from);
    from += made;
    sincePoll_ += made;
  }
}

}  // namespace ganglion::cpu
