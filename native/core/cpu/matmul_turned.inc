// Products of a few rows by a transposed b, which is turned in registers and never packed. The
// lanes of a vector are kW columns, so each element stays one chain (NUMERICS-N1).

// With more rows, turning is a small part of the work, and tiles have more chains under way.
constexpr int kTurnedRows = (kWidth + 1) / 2;
// Steps of k between two polls.
constexpr int64_t kTurnedDepth = 1 << 12;

// Takes the chains kTransposeBlock steps further, and moves a on.
template <int kRows>
[[gnu::always_inline]] inline void extendTurned(TileSums<kRows, 1>& sums, const float*& a,
                                                int64_t aRow, int64_t aDepth, const float* columns,
                                                int64_t stride) {
  float turned[kTransposeBlock * kW];
  transposeVectors(columns, stride, turned, kW);
  const float* b = turned;
  sums.template extend<kTransposeBlock>(a, aRow, aDepth, b, kW);
}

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
  for (; k + kBlock <= t.depth; k += kBlock) extendTurned(sums, a, aRow, aDepth, t.b + k, t.bDepth);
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

// With AVX2 the one vector of a single row waits for each multiply-add. So two are under way: the
// second half of k of one beside the first half of the next. At the same k their sixteen lines of b
// would often fall into one set of the first cache, as they do if the halves are 4 KiB apart.
inline int64_t staggerOf(const MatmulTask& task, const Tile& tile) {
  const int64_t half = task.k / (2 * kTransposeBlock) * kTransposeBlock;
  const bool gains = kW == 8 && task.m == 1 && tile.aDepth == 1 && task.n >= 4 * kW;
  return gains && half >= 64 && half < 1024 ? half : 0;
}

// Takes the chains of `column` from `half` to twice that, and begins those of `next` in `begun`.
inline Vector staggered(const MatmulTask& task, int64_t half, int64_t column, int64_t next,
                        Vector& begun) {
  TileSums<1, 1> late{{begun}}, early{{spread(0.0f)}};
  const float *aLate = task.a + half, *aEarly = task.a;
  const float *bLate = elementB(task, half, column), *bEarly = elementB(task, 0, next);
  for (int64_t k = 0; k < half; k += kTransposeBlock) {
    extendTurned(late, aLate, 0, 1, bLate + k, task.strideB);
    extendTurned(early, aEarly, 0, 1, bEarly + k, task.strideB);
  }
  begun = early.of[0];
  return late.of[0];
}

void turnedProduct(const MatmulTask& task, Polling& polling) {
  Tile tile{};
  tile.aRow = task.transposeA ? 1 : task.strideA;
  tile.aDepth = task.transposeA ? task.strideA : 1;
  tile.bDepth = task.strideB;
  tile.outStride = task.strideOut;
  const TileKernel kernel = turnedKernel(tile.aDepth == 1 ? Step::depth : Step::row, task.m);
  const int64_t half = staggerOf(task, tile);
  Vector begun = spread(0.0f);
  if (half > 0) staggered(task, half, 0, 0, begun);
  for (int64_t j = 0; j < task.n; j += kW) {
    // The last vector makes some columns again.
    const int64_t column = lesser(j, task.n - kW);
    tile.out = task.out + column;
    if (half > 0) {
      store(tile.out, staggered(task, half, column, lesser(j + kW, task.n - kW), begun));
    }
    // Once at least, for the bias.
    for (int64_t k = 2 * half; k == 2 * half || k < task.k; k += kTurnedDepth) {
      tile.depth = lesser(kTurnedDepth, task.k - k);
      if (polling.stopsAfter(task.m * kW * (2 * half + tile.depth))) return;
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
