// PROGRAM-2 with an arena for each operand, so that a step beyond one does not end in the next.
#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "form.h"
#include "operations.h"
#include "testing/guarded_bytes.h"
#include "testing/plain_tiles.h"
#include "testing/samples.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

constexpr size_t kElementBytes[] = {4, 4, 1, 2, 2, 1};

// Elements from its first to its last.
int32_t extentOf(const Operand& operand) {
  int32_t count = 1, last = 0;
  for (const int32_t size : operand.sizes) count *= size;
  if (count == 0 || operand.strides.empty()) return count;
  for (size_t i = 0; i < operand.sizes.size(); i++)
    last += (operand.sizes[i] - 1) * operand.strides[i];
  return last + 1;
}

size_t operandCount(const Sample& sample) { return sample.inputs.size() + sample.outs.size(); }

auto& operandOf(auto& sample, size_t id) {
  return id < sample.inputs.size() ? sample.inputs[id] : sample.outs[id - sample.inputs.size()];
}

std::vector<int32_t> wordsOf(const Sample& sample) {
  ProgramWords p;
  const auto count = static_cast<int32_t>(operandCount(sample));
  for (int32_t id = 0; id < count; id++) {
    const Operand& operand = operandOf(sample, id);
    if (operand.strides.empty() || extentOf(operand) == 0)
      p.value(operand.sizes, id, 0, operand.dtype);
    else p.strided(operand.sizes, operand.strides, count + id, operand.dtype);
  }
  for (int32_t id = 0; id < count; id++)
    p.value({extentOf(operandOf(sample, id))}, id, 0, operandOf(sample, id).dtype);
  p.op(sample.kind, sample.fields);
  return p.words();
}

// Numbers from 1/8 to 2, of which no operation makes a NaN; indices are 0.
void fillInput(std::span<char> bytes, int32_t dtype, Random* random) {
  if (dtype == kI32 || dtype == kBool) std::ranges::fill(bytes, 0);
  else for (size_t i = 0; i < bytes.size(); i++) bytes[i] = i % 2 == 1 ? 0x3e : random->next();
}

// One for all, so that each operation finds the scratch of another.
Engine engine;

struct Result {
  Outcome outcome;
  bool keptInputs;
  std::string outs;

  bool operator==(const Result&) const = default;
};

// What the outs hold before differs with the guard.
Result resultOf(const Sample& sample, const Level& level, Guard guard) {
  engine.level = &level;
  Random random(1);
  static std::array<GuardedBytes, 8> memory;
  for (size_t id = 0; id < operandCount(sample); id++) {
    const Operand& operand = operandOf(sample, id);
    const size_t size = extentOf(operand) * kElementBytes[operand.dtype];
    const std::span<char> bytes = memory.at(id).beside(guard, size);
    if (id < sample.inputs.size()) fillInput(bytes, operand.dtype, &random);
    else std::ranges::fill(bytes, guard == Guard::before ? 0x41 : 0x42);
    engine.arenas.arenas[id] = {bytes.data(), size};
  }
  const auto copy = [&](size_t from, size_t to) {
    std::string all;
    for (size_t id = from; id < to; id++)
      all.append(engine.arenas.arenas[id].bytes, engine.arenas.arenas[id].size);
    return all;
  };
  const std::string inputs = copy(0, sample.inputs.size());
  const std::vector<int32_t> words = wordsOf(sample);
  Message message;
  const Outcome outcome = run(&engine, words.data(), words.size(), &message);
  return {outcome, copy(0, sample.inputs.size()) == inputs,
          copy(sample.inputs.size(), operandCount(sample))};
}

void print(const Sample& sample, const Level& level) {
  printf("  %s, %s:", level.name, formOf(static_cast<int32_t>(sample.kind))->name);
  for (size_t id = 0; id < operandCount(sample); id++) {
    printf(" dtype %d,", operandOf(sample, id).dtype);
    for (const int32_t size : operandOf(sample, id).sizes) printf(" %d", size);
    printf(";");
  }
  for (const int32_t field : sample.fields) printf(" %d", field);
  printf("\n");
}

const Level& best() { return availableLevels().levels[0]; }

std::vector<Sample> randomSamples(Random* random) {
  constexpr uint64_t kBounds[] = {2, 5, 20, 70};
  const auto size = [&] { return static_cast<int32_t>(random->below(kBounds[random->below(4)])); };
  const int32_t m = size(), k = size(), n = size();
  return samples(m, k, n);
}

void everyKindHasASample() {
  const std::vector<Sample> all = samples(1, 1, 1);
  for (int32_t kind = 1; formOf(kind) != nullptr; kind++)
    CHECK(std::ranges::count(all, static_cast<OpKind>(kind), &Sample::kind) > 0);
}

// The same beside either guard, so all of the outs is written.
Result guardedResultOf(const Sample& sample, const Level& level) {
  const Result result = resultOf(sample, level, Guard::before);
  const bool isGood = CHECK(result.outcome == Outcome::done && result.keptInputs) &&
                      CHECK(resultOf(sample, level, Guard::after) == result);
  if (!isGood) print(sample, level);
  return result;
}

void levelsAgree(const Sample& sample) {
  std::optional<Result> first;
  const auto agrees = [&](const Level& level) {
    const Result result = guardedResultOf(sample, level);
    if (!first) first = result;
    else if (!CHECK(result == first)) print(sample, level);
  };
  if (sample.kind != OpKind::matmul || sample.inputs[0].dtype != kBf16) return forEachLevel(agrees);
  forEachBf16Level(agrees);
  // AMX adds in an order of its own.
  first.reset();
  plain_tiles::forEachAmxLevel(agrees);
}

// Whether this size may be larger while the other operands stay as they are.
bool mayGrow(OpKind kind, size_t id, size_t axis) {
  switch (kind) {
    case OpKind::argmax:
    case OpKind::reduce:
    case OpKind::reduceColumns:
      return id == 0 && axis == 1;
    case OpKind::gather:
      return id == 0 && axis == 0;
    case OpKind::shardScatter:
      return id == 2 && axis == 1;
    case OpKind::uniform:
      return id == 1 && axis == 1;
    case OpKind::view:
      return id == 0 && axis > 0;
    case OpKind::viewGradient:
      return id == 1 && axis > 0;
    default:
      return false;
  }
}

void refusesAnOperandThatDoesNotFit(const Sample& valid, size_t id) {
  const auto refuses = [&](bool isRefused, auto change) {
    Sample sample = valid;
    change(operandOf(sample, id));
    const Outcome outcome = resultOf(sample, best(), Guard::after).outcome;
    if (!CHECK(outcome == (isRefused ? Outcome::malformed : Outcome::done))) print(sample, best());
  };
  refuses(valid.kind != OpKind::cast, [](Operand& operand) { operand.dtype = kF16; });
  for (size_t axis = 0; axis < operandOf(valid, id).sizes.size(); axis++) {
    refuses(!mayGrow(valid.kind, id, axis),
            [&](Operand& operand) { operand.sizes[axis] += kPanelColumns; });
  }
}

// Another thread may write to an arena after the indices in it were checked.
void bearsAnyIndex(const Sample& sample) {
  if (sample.inputs.size() != 2 || sample.inputs[1].dtype != kI32) return;
  for (const Guard guard : {Guard::before, Guard::after}) {
    CHECK(resultOf(sample, best(), guard).outcome == Outcome::done);
    const Op& op = engine.program.ops[0];
    const Value& indices = operand(engine.program, op, 1);
    for (int32_t index = -100; index <= 100; index++) {
      std::fill_n(indices.i32(), indices.elements, index);
      operationOf(op.kind).run(engine, op, {0, 1, 0});
    }
  }
}

void change(Sample* sample, Random* random) {
  constexpr int32_t kExtremes[] = {INT32_MIN, -1, 0, 1, 1 << 16, kMaxElements, INT32_MAX};
  const auto pick = [&](auto& all) -> auto& { return all[random->below(std::size(all))]; };
  const auto small = [&] { return static_cast<int32_t>(random->below(4)); };
  auto& [sizes, dtype, strides] = operandOf(*sample, random->below(operandCount(*sample)));
  switch (random->below(6)) {
    case 0: pick(sample->fields) ^= 1 << small(); break;
    case 1: pick(sample->fields) = pick(kExtremes); break;
    case 2: if (!sizes.empty()) pick(sizes) = small(); break;
    case 3: sizes.resize(random->below(kMaxRank + 1), 1); strides.clear(); break;
    case 4: strides.resize(sizes.size()); std::ranges::generate(strides, small); break;
    default: dtype = static_cast<int32_t>(random->below(kBool + 1));
  }
}

// How many of ten changed samples ran. The others were refused.
int runChanged(const Sample& valid, Random* random) {
  int ran = 0;
  for (int i = 0; i < 10; i++) {
    Sample sample = valid;
    for (uint64_t changes = random->below(3) + 1; changes > 0; changes--) change(&sample, random);
    const Guard guard = i % 2 == 0 ? Guard::before : Guard::after;
    if (resultOf(sample, best(), guard).outcome == Outcome::done) ran++;
  }
  return ran;
}

}  // namespace

// The argument is a number of rounds, for a longer search.
int main(int argc, char** argv) {
  everyKindHasASample();
  for (const Sample& sample : samples(7, 5, 3)) {
    for (size_t id = 0; id < operandCount(sample); id++) refusesAnOperandThatDoesNotFit(sample, id);
    bearsAnyIndex(sample);
  }
  // Beyond a block of columns, of depth and of rows.
  for (const auto& [m, k, n] : {std::array{3, 7, 1175}, {9, 1030, 19}, {131, 5, 131}})
    for (const Sample& sample : productSamples(m, k, n)) levelsAgree(sample);
  const int rounds = argc > 1 ? atoi(argv[1]) : 100;
  Random random(1);
  int ran = 0;
  for (int round = 0; round < rounds; round++) {
    for (const Sample& sample : randomSamples(&random)) {
      levelsAgree(sample);
      ran += runChanged(sample, &random);
    }
  }
  CHECK(ran > 10 * rounds);
  return report();
}
