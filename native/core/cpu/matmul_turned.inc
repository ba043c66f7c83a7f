// Products of a few rows by a transposed b, which is turned in registers and never packed. The
// lanes of a vector are kW columns, so each element stays one chain (NUMERICS-N1).

// With more rows, turning is a small part of the work, and tiles have more chains under way.
constexpr int kTurnedRows = (kWidth + 1) / 2;
// Steps of k between two polls.
constexpr int64_t kTurnedDepth = 1 << 12;

// A tile of one vector. `t.bDepth` is the step from column to column of b, of each of which
// kTransposeBlock numbers up to the tile's last may be read.
template <Step kStep, int kRows>
void turnedTile(const Tile& t) {
  constexpr int kBlock = kTransposeBlock;
  const int64_t aRow = kStep == Step::row ? 1 : t.aRow;
  const int64_t aDepth = kStep == Step::depth ? 1 : t.aDepth;
  TileSums<kRows, 1> sums;
  sums.read(t.resume ? t.out : kZeros, t.resume ? t.outStride : 0);
  const float* a = t.a;
  int64_t k = 0;
  for (; k + kBlock <= t.depth; k += kBlock) {
    float turned[kBlock * kW];
    transposeVectors(t.b + k, t.bDepth, turned, kW);
    const float* b = turned;
    sums.template extend<kBlock>(a, aRow, aDepth, b, kW);
  }
  if (k < t.depth) {
    float turned[kBlock * kW];
    transposeVectors(t.b + t.depth - kBlock, t.bDepth, turned, kW);
    const float* b = turned + (k + kBlock - t.depth) * kW;
#pragma GCC unroll 1
    for (; k < t.depth; k++) sums.template extend<1>(a, aRow, aDepth, b, kW);
  }
  sums.write(t.out, t.outStride);
  if (t.bias != nullptr || t.relu) finishTile<1>(t, kRows);
}

template <int kRows = kTurnedRows>
TileKernel turnedKernel(Step step, int64_t rows) {
  if constexpr (kRows > 1) {
    if (rows < kRows) return turnedKernel<kRows - 1>(step, rows);
  }
  return step == Step::row ? turnedTile<Step::row, kRows> : turnedTile<Step::depth, kRows>;
}

inline bool turns(const MatmulTask& task) {
  return task.transposeB && task.m <= kTurnedRows && task.n >= kW && task.k >= kTransposeBlock &&
         !task.resumes && task.reuse == Reuse::none && task.bands.take == nullptr;
}

void turnedProduct(const MatmulTask& task, Polling& polling) {
  Tile tile{};
  tile.aRow = task.transposeA ? 1 : task.strideA;
  tile.aDepth = task.transposeA ? task.strideA : 1;
  tile.bDepth = task.strideB;
  tile.outStride = task.strideOut;
  const TileKernel kernel = turnedKernel(tile.aDepth == 1 ? Step::depth : Step::row, task.m);
  for (int64_t j = 0; j < task.n; j += kW) {
    // The last vector makes some columns again.
    const int64_t column = lesser(j, task.n - kW);
    tile.out = task.out + column;
    for (int64_t k = 0; k < task.k; k += kTurnedDepth) {
      tile.depth = lesser(kTurnedDepth, task.k - k);
      if (polling.stopsAfter(task.m * kW * tile.depth)) return;
      const bool last = k + tile.depth == task.k;
      tile.a = elementA(task, 0, k);
      tile.b = elementB(task, k, column);
      tile.bias = last && task.bias != nullptr ? task.bias + column : nullptr;
      tile.resume = k > 0;
      tile.relu = last && task.relu;
      kernel(tile);
    }
  }
  if (task.residual != nullptr) addResidual(task, task.out, task.m, task.n);
  finish(task, 0, task.m);
}
