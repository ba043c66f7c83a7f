#include "decode_map.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace ganglion::cpu {
namespace {

constexpr size_t kMaxPlaces = kMaxMapValues + kMaxRegisters;

// Places that a function reads.
int32_t readsOf(ElementFunction function) {
  switch (function) {
    case ElementFunction::add:
    case ElementFunction::subtract:
    case ElementFunction::multiply:
    case ElementFunction::divide:
    case ElementFunction::maximum:
    case ElementFunction::minimum:
      return 2;
    case ElementFunction::pick:
      return 4;
    default:
      return 1;
  }
}

// The steps of one map, of which each is checked against those before it.
class MapSteps {
 public:
  MapSteps(const Op& op, const Refusal& refusal)
      : op_(op), refusal_(refusal), values_(op.inputs + op.outs) {
    for (int32_t i = 0; i < op.inputs; i++) write(i);
    for (int32_t i = 0; i < op.constants; i++) write(values_ + i);
  }

  bool read(const int32_t* words, MapStep* step);

  bool writesAllOuts() const {
    for (int32_t i = 0; i < op_.outs; i++) {
      if (!isWritten(op_.inputs + i)) return refusal_.because("no step writes out %d", i);
    }
    return true;
  }

 private:
  bool places(const int32_t* words, MapStep* step);
  bool rows(const int32_t* words, MapStep* step);

  void write(int32_t place) { written_[static_cast<size_t>(place)] = true; }
  bool isPlace(int32_t place) const { return place >= 0 && place < values_ + op_.registers; }
  bool isWritten(int32_t place) const { return written_[static_cast<size_t>(place)]; }
  // A register, or an out of one number for each row.
  bool keepsRow(int32_t place) const {
    return place >= values_ ||
           (place >= op_.inputs && (op_.rowOuts >> (place - op_.inputs) & 1) != 0);
  }

  const Op& op_;
  const Refusal& refusal_;
  int32_t values_;
  int32_t rowFunctions_ = 0;
  std::array<bool, kMaxPlaces> written_{};
};

bool MapSteps::read(const int32_t* words, MapStep* step) {
  const int32_t function = words[0];
  if (function < static_cast<int32_t>(ElementFunction::copy) ||
      function > static_cast<int32_t>(ElementFunction::cos)) {
    return refusal_.because("unknown function %d", function);
  }
  step->function = static_cast<ElementFunction>(function);
  return places(words + 1, step) && rows(words + 2 + kStepReads, step);
}

bool MapSteps::places(const int32_t* words, MapStep* step) {
  step->target = words[0];
  for (int32_t i = 0; i < kStepReads; i++) {
    const int32_t place = words[1 + i];
    if (!isPlace(place) || !isWritten(place)) {
      return refusal_.because("a step reads place %d before it is written", place);
    }
    step->of[i] = place;
  }
  const int32_t target = step->target;
  const bool isConstant = target >= values_ && target < values_ + op_.constants;
  if (target < op_.inputs || !isPlace(target) || isConstant) {
    return refusal_.because("a step writes place %d", target);
  }
  write(target);
  return true;
}

bool MapSteps::rows(const int32_t* words, MapStep* step) {
  const bool isOfRow =
      step->function == ElementFunction::rowSum || step->function == ElementFunction::rowMax;
  const int32_t most = op_.passes == 0 ? 0 : kMaxRowFunctions;
  if (isOfRow && rowFunctions_ == most) {
    return refusal_.because("more than %d functions of rows", most);
  }
  if (isOfRow) step->row = rowFunctions_++;
  if (words[0] < 0 || words[0] >> (op_.passes == 0 ? 1 : op_.passes) != 0) {
    return refusal_.because("passes %#x of %d", words[0], op_.passes);
  }
  step->passes = static_cast<uint32_t>(words[0]);
  step->ofRows = words[1] != 0;
  if ((step->ofRows || isOfRow) && !keepsRow(step->target)) {
    return refusal_.because("a number of a row in place %d", step->target);
  }
  for (int32_t i = 0; step->ofRows && i < readsOf(step->function); i++) {
    if (!keepsRow(step->of[i])) {
      return refusal_.because("a number of a row of place %d", step->of[i]);
    }
  }
  return true;
}

// Sets `follows` and `isPassing`, from the last step to the first.
void chainSteps(const Op& op, MapStep* steps) {
  std::array<bool, kMaxPlaces> isRead{};
  std::fill_n(isRead.begin() + op.inputs, op.outs, true);
  for (int32_t s = op.steps - 1; s >= 0; s--) {
    MapStep& step = steps[s];
    const int32_t before = s > 0 ? steps[s - 1].target : -1;
    const bool commutes =
        step.function == ElementFunction::add || step.function == ElementFunction::multiply;
    if (commutes && step.of[1] == before) std::swap(step.of[0], step.of[1]);
    step.follows = step.of[0] == before;
    step.isPassing = !std::exchange(isRead[static_cast<size_t>(step.target)], false);
    for (int32_t i = step.follows ? 1 : 0; i < readsOf(step.function); i++) {
      isRead[static_cast<size_t>(step.of[i])] = true;
    }
  }
}

}  // namespace

bool decodeMapCounts(const int32_t* counts, int64_t words, const Refusal& refusal, Op* op) {
  op->inputs = counts[0];
  op->outs = counts[1];
  op->constants = counts[2];
  op->registers = counts[3];
  op->steps = counts[4];
  const int32_t passes = counts[5];
  const int32_t rowOuts = counts[6];
  if (op->inputs < 1 || op->outs < 1 || op->inputs > kMaxMapValues ||
      op->outs > kMaxMapValues - op->inputs) {
    return refusal.because("%d inputs and %d outs, together they are at most %d", op->inputs,
                           op->outs, kMaxMapValues);
  }
  if (op->constants < 0 || op->registers < op->constants || op->registers > kMaxRegisters) {
    return refusal.because("%d constants in %d registers, the limit is %d", op->constants,
                           op->registers, kMaxRegisters);
  }
  if (op->steps < 1 || op->steps > kMaxMapSteps) {
    return refusal.because("%d steps, limits are 1 and %d", op->steps, kMaxMapSteps);
  }
  if (passes < 1 || passes > kMaxRowFunctions + 1 || rowOuts < -1 || rowOuts >= 1 << op->outs) {
    return refusal.because("%d passes, outs of rows %d", passes, rowOuts);
  }
  op->passes = rowOuts == -1 ? 0 : passes;
  op->rowOuts = rowOuts == -1 ? 0 : rowOuts;
  const int64_t needed = kMapWords + op->inputs + op->outs + op->constants +
                         int64_t{op->steps} * kStepWords;
  if (words == needed) return true;
  return refusal.because("%lld words, it has %lld", static_cast<long long>(words),
                         static_cast<long long>(needed));
}

bool decodeMapSteps(const int32_t* words, const Refusal& refusal, Op* op,
                    DecodedProgram* program) {
  op->constantsAt = static_cast<uint32_t>(program->constants.size());
  op->stepsAt = static_cast<uint32_t>(program->steps.size());
  for (int32_t i = 0; i < op->constants; i++) {
    float constant;
    memcpy(&constant, words + i, sizeof constant);
    program->constants.push_back(constant);
  }
  MapSteps steps(*op, refusal);
  for (int32_t i = 0; i < op->steps; i++) {
    MapStep step{};
    const int32_t* record = words + op->constants + int64_t{i} * kStepWords;
    if (!steps.read(record, &step)) return false;
    program->steps.push_back(step);
  }
  chainSteps(*op, program->steps.data() + op->stepsAt);
  return steps.writesAllOuts();
}

}  // namespace ganglion::cpu
