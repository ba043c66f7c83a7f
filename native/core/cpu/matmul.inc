// Matrix products: blocks of n, of k and of m, each cut into tiles.

// Below so many columns a is read too few times to repay packing it.
constexpr int64_t kPackColumnsMin = 128;
// The same for rows and b, and where b does not stay in the first cache: it has more floats, or its
// rows evict each other.
constexpr int64_t kPackRowsMin = 400;
constexpr int64_t kPackRowsMinEvicted = 2 * kTileRows + 1;
constexpr int64_t kStayingFloats = 6144;
// Floats of a block of a that stay in the first cache besides a panel of b, and of a block of b
// that stays in the second: then a is read in place, a few rows at a time. Of a larger block, tiles
// ask for each panel ahead.
constexpr int64_t kFewRowsFloats = 3072;
constexpr int64_t kNearFloats = 1 << 17;

void packBlockA(const MatmulTask& task, const Block& block) {
  int64_t i = 0;
  if (task.transposeA) {
    i = packPanels<kTileRows>(elementA(task, block.row, block.depthAt), task.strideA, block.rows,
                              block.depth, task.packA);
  }
  for (; i < block.rows; i += block.tileRows) {
    const int64_t rows = lesser(block.tileRows, block.rows - i);
    const float* from = elementA(task, block.row + i, block.depthAt);
    float* to = task.packA + i * block.depth;
    if (task.transposeA) {
      packRows(from, task.strideA, rows, block.depth, to, block.tileRows);
    } else {
      packTransposed(from, task.strideA, rows, block.depth, to, block.tileRows,
                     task.m - block.row - i);
    }
  }
}

// Whether reading `depth` rows at this stride evicts the first of them from the first cache: a
// stride of a large power of two meets few of its sets (64 of 8 lines of 64 bytes).
inline bool evictsItself(int64_t depth, int64_t stride) {
  const int64_t bytes = stride * static_cast<int64_t>(sizeof(float));
  int64_t sets = 64;
  while (sets > 1 && bytes % (64 * 64 / sets * 2) == 0) sets /= 2;
  return depth > 8 * sets;
}

// Whole tiles of rows that are read in place at a time. One alone does not repay a band.
inline int64_t fewRows(int64_t depth) {
  const int64_t tiles = kFewRowsFloats / (kTileRows * (depth > 0 ? depth : 1));
  return kTileRows * (tiles > 2 ? tiles : 2);
}

// Panels of columns, the last as wide as it needs. A panel that tiles can read in place is left
// there.
void packBlockB(const MatmulTask& task, const Block& block) {
  int64_t j = 0;
  if (block.packsB && !task.transposeB && block.panelColumns == kTileColumns) {
    j = packPanels<kTileColumns>(elementB(task, block.depthAt, block.column), task.strideB,
                                 block.columns, block.depth, task.packB);
  }
  for (; j < block.columns; j += block.panelColumns) {
    const int64_t count = lesser(block.panelColumns, block.columns - j);
    const int64_t step = wholeVectors(count);
    if (!block.packsB && count == step) continue;
    const float* from = elementB(task, block.depthAt, block.column + j);
    float* to = task.packB + j * block.depth;
    if (!task.transposeB) {
      packRows(from, task.strideB, count, block.depth, to, step);
      continue;
    }
    if (count < step) __builtin_memset(to, 0, sizeof(float) * step * block.depth);
    packTransposed(from, task.strideB, count, block.depth, to, step,
                   task.n - block.column - j);
  }
}

// Some rows of b at a time for one row of a, along their whole length: they are read once, so what
// counts is that they are read in order.
template <int kDepth>
void addRows(const float* a, const float* b, int64_t stride, int64_t columns, float* out) {
  Vector x[kDepth];
  for (int k = 0; k < kDepth; k++) x[k] = spread(a[k]);
  int64_t j = 0;
  for (; j + kW <= columns; j += kW) {
    Vector sum = load(out + j);
    for (int k = 0; k < kDepth; k++) sum = fma(x[k], load(b + k * stride + j), sum);
    store(out + j, sum);
  }
  for (; j < columns; j++) {
    for (int k = 0; k < kDepth; k++) out[j] = __builtin_fmaf(a[k], b[k * stride + j], out[j]);
  }
}

void rowProduct(const MatmulTask& task, Polling& polling) {
  constexpr int kDepth = 8;
  const int64_t stepA = task.transposeA ? task.strideA : 1;
  for (int64_t column = 0; column < task.n; column += kBlockColumns) {
    const int64_t columns = lesser(kBlockColumns, task.n - column);
    const float* b = task.b + column;
    float* out = task.out + column;
    if (!task.resumes) fill(out, 0, columns);
    int64_t k = 0;
    for (; k + kDepth <= task.k; k += kDepth) {
      float a[kDepth];
      if (polling.stopsAfter(kDepth * columns)) return;
      for (int i = 0; i < kDepth; i++) a[i] = task.a[(k + i) * stepA];
      addRows<kDepth>(a, b + k * task.strideB, task.strideB, columns, out);
    }
    for (; k < task.k; k++) {
      addRows<1>(task.a + k * stepA, b + k * task.strideB, task.strideB, columns, out);
    }
    if (task.bias != nullptr) {
      mapTwo(out, task.bias + column, out, columns, [](Vector x, Vector y) { return add(x, y); });
    }
    if (task.relu) {
      const Vector zero = spread(0.0f);
      mapOne(out, out, columns, [=](Vector x) { return pickGreater(zero, x, zero, x); });
    }
    if (task.residual != nullptr) addResidual(task, out, 1, columns);
  }
  finish(task, 0, 1);
}

// Up to kSweepRows rows, to pack b costs more than it saves. Two tiles of them read a b of
// kNearFloats / 2 fast enough without asking for it.
inline bool sweeps(const MatmulTask& task) {
  static_assert(kSweepRows == 0 || kThinRows + 1 >= kTileRows / 2, "a far kernel for all rows");
  const int64_t floats = task.m < kPackRowsMinEvicted ? kNearFloats / 2 : kStayingFloats;
  return task.m > kThinRows && task.m <= kSweepRows && task.n * task.k > floats &&
         !task.transposeB && task.reuse == Reuse::none && task.bands.take == nullptr;
}

// b is read where it lies, in blocks that stay in the second cache from a tile to the one below.
void sweepProduct(const MatmulTask& task, Polling& polling) {
  Block block = packedBlock();
  block.rows = task.m;
  block.packsA = block.packsB = false;
  block.isFar = true;
  const int64_t depth = lesser(kBlockDepth, kNearFloats / lesser(kBlockColumns, task.n));
  for (; block.column < task.n; block.column += kBlockColumns) {
    block.columns = lesser(kBlockColumns, task.n - block.column);
    for (block.depthAt = 0; block.depthAt < task.k; block.depthAt += depth) {
      block.depth = lesser(depth, task.k - block.depthAt);
      if (polling.stopsAfter(task.m * block.columns * block.depth)) return;
      packBlockB(task, block);
      for (int64_t j = 0; j < block.columns; j += kTileColumns) runPanel(task, block, j);
    }
  }
  finish(task, 0, task.m);
}

// Few rows, a block of which stays in the second cache, by a large b that tiles cannot read in
// place. A panel of kStreamDepth leaves room for rows of a in the first cache.
constexpr int64_t kStreamRowsMax = 144;
constexpr int64_t kStreamDepth = 320;
constexpr int64_t kStreamFloatsMin = 1 << 16;

inline bool streams(const MatmulTask& task) {
  const bool evicted =
      task.m >= kPackRowsMinEvicted && evictsItself(lesser(kBlockDepth, task.k), task.strideB);
  return (task.transposeB || evicted) && task.m <= kStreamRowsMax && !task.transposeA &&
         task.n * task.k >= kStreamFloatsMin && task.reuse == Reuse::none &&
         task.bands.take == nullptr;
}

// packBlockB of one panel that tiles have looked ahead to.
inline void packPanel(const MatmulTask& task, const Block& panel) {
  if (task.transposeB || panel.columns < kTileColumns) return packBlockB(task, panel);
  const float* from = elementB(task, panel.depthAt, panel.column);
  for (int64_t k = 0; k < panel.depth; k++) {
    copy(from + k * task.strideB, task.packB + k * kTileColumns, kTileColumns);
  }
}

// Each panel of b is read once: it is packed into the first cache just before its tiles run.
void streamProduct(const MatmulTask& task, Polling& polling) {
  Block panel = packedBlock();
  panel.rows = task.m;
  panel.packsA = false;
  const int64_t depth = wholeVectors(partsOf(task.k, partsOf(task.k, kStreamDepth)));
  // Only whole tiles look ahead, and the last two may share their rows.
  const int64_t rest = task.m % kTileRows;
  Lookahead ahead = lookaheadInPlace(task, depth, rest == 0 ? task.m : task.m - rest - kTileRows);
  for (; panel.depthAt < task.k; panel.depthAt += depth) {
    panel.depth = lesser(depth, task.k - panel.depthAt);
    for (panel.column = 0; panel.column < task.n; panel.column += kTileColumns) {
      if (polling.stopsAfter(task.m * kTileColumns * depth)) return;
      panel.columns = lesser(kTileColumns, task.n - panel.column);
      packPanel(task, panel);
      ahead.first = panel.column + kTileColumns < task.n
                        ? elementB(task, panel.depthAt, panel.column + kTileColumns)
                        : elementB(task, panel.depthAt + panel.depth, 0);
      runPanel(task, panel, 0, ahead);
    }
  }
  finish(task, 0, task.m);
}

// Columns of a block. Where k is one block, b is cut evenly until its blocks stay in the second
// cache: to read a once for each costs less than to pack it and stream b from the third. But rows
// that something waits for are finished in one pass, and a b that several tasks use is one block.
inline int64_t blockColumns(const MatmulTask& task) {
  const bool isCut = task.k <= kBlockDepth && task.n * task.k > kNearFloats && !task.transposeA &&
                     task.m > kStreamRowsMax && task.finished.call == nullptr &&
                     task.reuse == Reuse::none;
  if (!isCut) return kBlockColumns;
  const int64_t most = lesser(kBlockColumns, kNearFloats / task.k) / kTileColumns;
  const int64_t panels = partsOf(task.n, kTileColumns);
  return partsOf(panels, partsOf(panels, most)) * kTileColumns;
}

// Whether the band has all of k, and its rows of the output are one run.
inline bool isWhole(const MatmulTask& task, const Block& band) {
  return band.depth == task.k && band.columns == task.strideOut;
}

// Floats that tiles can ask for while they make a row.
inline int64_t fetchedPerRow(const MatmulTask& task) {
  return task.k / kRound * partsOf(task.n, kTileColumns) * kRunFloats / kTileRows;
}

// What tiles ask for during a band whose a is read in place, the most urgent last: what the next
// band and the end of this one need. Nothing of a product that fits the second cache.
inline Runs runsOf(const MatmulTask& task, const Block& band) {
  Runs runs;
  if (band.packsA || !band.packsB || task.transposeA) return runs;
  if (task.m * (task.k + task.n) < kNearFloats && task.upcoming.floats == 0) return runs;
  const int64_t next = band.row + band.rows;
  const int64_t spare = isWhole(task, band) ? fetchedPerRow(task) / 4 : 0;
  runs.addPart(task.upcoming, (task.m - band.row) * spare, band.rows * spare);
  // Shallow tiles do not get through their runs.
  const int64_t arrays = (task.residual != nullptr ? 2 : 1) + task.finished.arrayCount;
  runs.hasOutput = isWhole(task, band) && band.row > 0 &&
                   fetchedPerRow(task) >= task.k + arrays * task.n;
  const int64_t nextRows = lesser(band.rows, task.m - next);
  const int64_t wide = task.strideOut;
  if (isWhole(task, band)) runs.add(task.out + next * wide, nextRows * wide);
  if (band.depth == task.strideA) runs.add(elementA(task, next, 0), nextRows * task.strideA);
  if (!isWhole(task, band)) return runs;
  if (task.residual != nullptr) runs.add(task.residual + next * wide, nextRows * wide);
  for (int i = 0; i < task.finished.arrayCount; i++) {
    runs.add(task.finished.arrays[i] + band.row * wide, band.rows * wide);
  }
  return runs;
}

// False where the call is to return.
inline bool runBand(const MatmulTask& task, const Block& band, bool looksAhead, Polling& polling) {
  if (band.packsA) packBlockA(task, band);
  Runs runs = runsOf(task, band);
  // The arrays of the band's end are taken first; shallow tiles may not get through them.
  const int others = isWhole(task, band) ? runs.left() - task.finished.arrayCount : -1;
  for (int64_t j = 0; j < band.columns; j += band.panelColumns) {
    if (polling.stopsAfter(band.rows * band.panelColumns * band.depth)) return false;
    const int64_t columns = lesser(kTileColumns, band.columns - j);
    if ((runs.hasOutput || !runs.empty()) && band.rows % kTileRows == 0 && columns % kW == 0) {
      runFetchingPanel(task, band, j, columns, &runs);
      continue;
    }
    const int64_t next = j + kTileColumns < band.columns ? j + kTileColumns : 0;
    const Lookahead ahead = packedLookahead(task.packB + next * band.depth, band.depth);
    runPanel(task, band, j, looksAhead ? ahead : Lookahead{});
  }
  const bool last = band.depthAt + band.depth == task.k && band.column + band.columns == task.n;
  if (last) finish(task, band.row, band.rows, runs.left() <= others);
  return true;
}

void wideProduct(const MatmulTask& task, Polling& polling) {
  if (task.m == 1 && !task.transposeB) return rowProduct(task, polling);
  if (turns(task)) return turnedProduct(task, polling);
  if (sweeps(task)) return sweepProduct(task, polling);
  if (streams(task)) return streamProduct(task, polling);
  Block block{};
  const bool thin = task.m <= kThinRows;
  block.tileRows = thin ? task.m : kTileRows;
  block.panelColumns = thin ? kThinVectors[task.m] * kW : kTileColumns;
  const int64_t depth = lesser(kBlockDepth, task.k);
  const int64_t columns = blockColumns(task);
  const bool near = lesser(columns, task.n) * depth <= kNearFloats;
  block.packsA = task.n >= kPackColumnsMin && !thin && (task.transposeA || !near);
  const bool keepsB =
      task.reuse == Reuse::again && !thin && task.n <= kBlockColumns && task.k <= kBlockDepth;
  const bool evicted = task.n * depth > kStayingFloats || evictsItself(depth, task.strideB);
  const int64_t ownRows = task.m / task.bands.lanes;
  block.packsB = task.transposeB || ownRows >= (evicted ? kPackRowsMinEvicted : kPackRowsMin);
  const bool looksAhead = block.packsA && block.packsB && !near;
  for (; block.column < task.n; block.column += columns, block.pass++) {
    block.columns = lesser(columns, task.n - block.column);
    block.depthAt = 0;
    do {
      block.depth = lesser(kBlockDepth, task.k - block.depthAt);
      const int64_t blockRows = block.packsA ? kBlockRows : fewRows(block.depth);
      for (bool first = true; takeRows(task.bands, task.m, first, blockRows, &block);
           first = false) {
        if (first && !keepsB) packBlockB(task, block);
        if (!runBand(task, block, looksAhead, polling)) return;
      }
      block.depthAt += block.depth;
    } while (block.depthAt < task.k);
  }
}
