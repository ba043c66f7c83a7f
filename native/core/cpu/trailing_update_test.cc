// A sum of shards' products and the adamw after it leave memory as they do one after the other.
#include "cpu/operations.h"
#include "testing/check.h"
#include "testing/fusion.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

// Of the operands of the update, `moved` lies in the place `to`: 0 and 1 are those of the factors,
// 2 is that of their product, and 3 nobody's.
void compare(int32_t depth, int32_t m, int32_t n, int moved = -1, uint32_t to = 0) {
  constexpr int kGradient = 1, kSecond = 3, kHyper = 4, kOperands = 8;
  const auto floats = static_cast<uint32_t>(std::max({depth * m, depth * n, m * n, 8}));
  const auto at = [&](uint32_t place) { return 4 * floats * place; };
  ProgramWords program;
  const int32_t a = program.value({depth, m}, 0, at(0));
  const int32_t b = program.value({depth, n}, 0, at(1));
  program.op(OpKind::shardMatmul, {a, b, program.value({m, n}, 0, at(2)), 1, 3, 0, 5, depth});
  std::vector<int32_t> operands;
  for (int i = 0; i < kOperands; i++) {
    const uint32_t place = i == moved ? to : i == kGradient ? 2 : 4 + static_cast<uint32_t>(i);
    operands.push_back(program.value({i == kHyper ? 8 : m * n}, 0, at(place)));
  }
  program.op(OpKind::adamw, operands);
  std::vector<float> before = randomFloats(1, (4 + kOperands) * floats);
  for (uint32_t i = (4 + kSecond) * floats; i < (5 + kHyper) * floats; i++) {
    before[i] = std::fabs(before[i]) / 2;
  }
  const bool isSame = runsAsApart(program, before, [&](const DecodedProgram& decoded) {
    CHECK(hasTrailingUpdate(decoded, 0) == (moved == -1));
  });
  if (!isSame) printf("  %d x %d x %d, operand %d moved\n", depth, m, n, moved);
}

}  // namespace

int main() {
  compare(9, 1, 1);
  // The update keeps up with the blocks of rows, or does not; two blocks of columns; swapped.
  compare(140, 150, 131);
  compare(16, 290, 144);
  compare(16, 146, 1080);
  compare(260, 200, 19);
  compare(16, 150, 131, 1, 3);
  compare(16, 150, 131, 0, 2);
  compare(16, 150, 131, 5, 0);
  compare(16, 150, 131, 7, 1);
  return report();
}
