// KERNELS-K7: maps with functions of rows give the bits of their definition on every level, for
// rows of one strip and of several, and beside them one number for each row.
#include "testing/check.h"
#include "testing/reference.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

constexpr int32_t kFull = 1, kRow = 2, kMost = 3;

// Softmax of the input, and the sums that it divides by.
std::vector<MapStep> softmaxSteps() {
  MapStep most{ElementFunction::rowMax, kMost, {0}};
  most.passes = 1;
  most.row = 0;
  MapStep less{ElementFunction::subtract, kFull, {0, kMost}};
  less.passes = 6;
  MapStep exps{ElementFunction::exp, kFull, {kFull}};
  exps.passes = 6;
  MapStep sum{ElementFunction::rowSum, kRow, {kFull}};
  sum.passes = 2;
  sum.row = 1;
  MapStep shares{ElementFunction::divide, kFull, {kFull, kRow}};
  shares.passes = 4;
  return {most, less, exps, sum, shares};
}

// `registers` are so many that strips are short.
void softmax(size_t rows, size_t columns, int32_t registers) {
  const std::vector<float> x = randomFloats(9, static_cast<int64_t>(rows * columns));
  std::vector<float> shares, sums;
  for (size_t row = 0; row < rows; row++) {
    const float* from = x.data() + row * columns;
    float most = -INFINITY;
    for (size_t i = 0; i < columns; i++) most = from[i] > most ? from[i] : most;
    std::vector<float> exps;
    for (size_t i = 0; i < columns; i++) exps.push_back(scalarExp(from[i] - (most + 0.0f)));
    sums.push_back(laneSum(exps));
    for (float e : exps) shares.push_back(e / sums.back());
  }
  const std::vector<MapStep> steps = softmaxSteps();
  forEachLevel([&](const Level& level) {
    std::vector<float> full(x.size(), -7.0f), row(rows, -7.0f), scratch(kMapScratchFloats);
    MapTask task{};
    task.steps = steps.data();
    task.stepCount = static_cast<int32_t>(steps.size());
    task.registerCount = registers;
    task.inputCount = 1;
    task.outCount = 2;
    task.inputs[0] = x.data();
    task.outs[0] = full.data();
    task.outs[1] = row.data();
    task.length = task.to = static_cast<int64_t>(columns);
    task.rank = 1;
    task.sizes[0] = task.lastRow = static_cast<int64_t>(rows);
    task.strides[0][0] = task.length;
    task.inStep[0] = 1;
    task.passes = 3;
    task.rowOuts = 2;
    task.scratch = scratch.data();
    level.kernels->map(task);
    CHECK(differing(row, sums) == 0);
    CHECK(differing(full, shares) == 0);
  });
}

// The largest of zeros is +0, in whatever lanes they are.
void zeros(size_t columns) {
  std::vector<float> x(columns, -1.0f);
  x[1] = -0.0f;
  for (size_t at : {size_t{2}, columns - 1}) {
    std::vector<float> row = x;
    row[at] = at == 2 ? -0.0f : 0.0f;
    MapStep most{ElementFunction::rowMax, 1, {0}};
    most.passes = 1;
    most.row = 0;
    forEachLevel([&](const Level& level) {
      std::vector<float> found(1, -7.0f), scratch(kMapScratchFloats);
      MapTask task{};
      task.steps = &most;
      task.stepCount = 1;
      task.inputCount = task.outCount = 1;
      task.inputs[0] = row.data();
      task.outs[0] = found.data();
      task.length = task.to = static_cast<int64_t>(columns);
      task.lastRow = 1;
      task.inStep[0] = 1;
      task.passes = 2;
      task.rowOuts = 1;
      task.scratch = scratch.data();
      level.kernels->map(task);
      CHECK(differing(found, {0.0f}) == 0);
    });
  }
}

}  // namespace

int main() {
  for (size_t columns : {17, 40, 600}) zeros(columns);
  for (size_t columns : {0, 1, 15, 16, 17, 33, 511, 512, 513, 1300}) {
    softmax(3, columns, 1);
    softmax(2, columns, 200);
  }
  // Rows that share strips, several of them.
  for (size_t columns : {1, 2, 3, 7, 10, 48, 49}) softmax(601, columns, 1);
  return report();
}
