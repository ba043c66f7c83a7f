// For operations that may run as one.
#pragma once

#include <algorithm>

#include "cpu/operations.h"
#include "testing/check.h"
#include "testing/program_words.h"

namespace ganglion::testing {

// Checks on every level, with one lane and three, that a program over `before` as arena 0 leaves it
// as its operations do one after the other. `look` is shown the decoded program.
template <typename Look>
bool runsAsApart(const ProgramWords& program, const std::vector<float>& before, Look look) {
  using namespace cpu;
  const std::vector<int32_t> words = program.words();
  bool isSame = true;
  forEachLevel([&](const Level& level) {
    std::vector<float> memory = before;
    Engine engine;
    engine.level = &level;
    engine.arenas.arenas[0] = {reinterpret_cast<char*>(memory.data()), 4 * memory.size()};
    Message message;
    if (!CHECK(decode(words.data(), words.size(), engine.arenas, &engine.program, &message))) {
      printf("  %s\n", message.text);
      return;
    }
    CHECK(engine.workspace.reserve(*level.kernels, kMapScratchFloats, 1));
    look(engine.program);
    for (const Op& op : engine.program.ops) operationOf(op.kind).run(engine, op, {0, 1, 0});
    const std::vector<float> expected = memory;
    for (const int lanes : {1, 3}) {
      std::copy(before.begin(), before.end(), memory.begin());
      CHECK(engine.lanes.resize(lanes, false));
      CHECK(run(&engine, words.data(), words.size(), &message) == Outcome::done);
      if (CHECK(differing(memory, expected) == 0)) continue;
      printf("  %s, %d lanes\n", level.name, lanes);
      isSame = false;
    }
  });
  return isSame;
}

}  // namespace ganglion::testing
