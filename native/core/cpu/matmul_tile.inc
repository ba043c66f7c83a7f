// The inner loop of matrix products: a tile of the output held in registers.
//
// NUMERICS-N1: each element is one chain fma(a[k], b[k], sum) in ascending k from +0. A later block
// of k loads the sums that the block before stored, so blocks do not show in the bits; nor do
// tiles, because no element's chain depends on its neighbours.

// `aRow` and `aDepth` are the steps from row to row and from k to k; one of them is 1.
struct Tile {
  int64_t depth;
  const float* a;
  int64_t aRow, aDepth;
  const float* b;
  int64_t bDepth;
  float* out;
  int64_t outStride;
  const float* bias;  // null: none
  bool resume;        // load the sums of the block before
  bool relu;
  const float* next;  // where the next tile's output is
  Lookahead ahead;    // from the tile's first row on, for a kernel that looks ahead
  Runs* runs;         // for a kernel that fetches
  // For that too, where it has no bias and no relu: laid out as `out`, and added. Null: none.
  const float* residual;
};

// Where a step of 1 is known at compile time.
enum class Step { row, depth };

// What a kernel knows of b: nothing; that it is packed, and so is an a of Step::row; or also which
// panel comes next. A `far` one is read in place, and not from the first cache.
enum class Panel { any, far, packed, lookingAhead };

constexpr int kMaxVectors = 8;

// The sums before the first block.
constexpr float kZeros[kMaxVectors * kWidth] = {};

// After the last block: the bias is added, and relu taken. Inlined, it would be half of each tile.
template <int kVectors>
[[gnu::noinline]] void finishTile(const Tile& t, int rows) {
  const Vector zero = spread(0.0f);
  for (int r = 0; r < rows; r++) {
    float* out = t.out + r * t.outStride;
    for (int v = 0; v < kVectors; v++) {
      Vector x = load(out + v * kW);
      if (t.bias != nullptr) x = add(x, load(t.bias + v * kW));
      if (t.relu) x = pickGreater(zero, x, zero, x);
      store(out + v * kW, x);
    }
  }
}

// Of k, from asking for a row of b to reading it.
constexpr int64_t kStepsAhead = 4;

// For levels that have no instruction for it.
inline Vector fmaSpread(const float* x, auto y, Vector sum) { return fma(spread(*x), y, sum); }

// Every so many rows a tile takes fmaSpread, which trades an instruction for loads.
constexpr int kSpreadRows = 4;

// The sums of a tile. All loops over them are flat and unrolled whole: compilers give an array
// registers only where they see every index early enough, else it passes through memory.
template <int kRows, int kVectors>
struct TileSums {
  static constexpr int kCount = kRows * kVectors;
  static constexpr int kRowsPerLine = kRows >= 2 * kVectors ? 2 : 1;
  Vector of[kCount];

  [[gnu::always_inline]] void read(const float* from, int64_t stride) {
#pragma GCC unroll 64
    for (int i = 0; i < kCount; i++) {
      of[i] = load(from + i % kVectors * kW);
      if ((i + 1) % kVectors == 0) from += stride;
    }
  }

  [[gnu::always_inline]] void write(float* to, int64_t stride) const {
#pragma GCC unroll 64
    for (int i = 0; i < kCount; i++) {
      store(to + i % kVectors * kW, of[i]);
      if ((i + 1) % kVectors == 0) to += stride;
    }
  }

  // Takes every chain kSteps further, and moves a and b on. kFetches: b streams from the second
  // cache, and each line of a later row is asked for between the multiply-adds. kHasRun: so is a
  // line of `run` with every second step.
  template <int kSteps, bool kFetches = false, bool kHasRun = false>
  [[gnu::always_inline]] void extend(const float*& a, int64_t aRow, int64_t aDepth, const float*& b,
                                     int64_t bDepth, const float* run = nullptr) {
    // With an index in its address fmaSpread counts as two instructions.
    const float* lower = a + kSpreadRows * aRow;
    if (kW == kLineFloats && !__builtin_constant_p(aRow)) asm("" : "+r"(lower));
#pragma GCC unroll 8
    for (int k = 0; k < kSteps; k++, a += aDepth, lower += aDepth, b += bDepth) {
      if (kHasRun && k % 2 == 0) prefetchFar(run + k / 2 * kLineFloats);
      Vector x = {};
#pragma GCC unroll 64
      for (int i = 0; i < kCount; i++) {
        const int row = i / kVectors, v = i % kVectors;
        const float* at = row < kSpreadRows ? a + row * aRow : lower + (row - kSpreadRows) * aRow;
        if (v == 0) x = spread(*at);
        const int64_t column = row / kRowsPerLine * kLineFloats;
        if (kFetches && v == 0 && (row + 1) % kRowsPerLine == 0 && column < kVectors * kW) {
          prefetchBefore(x, b + kStepsAhead * bDepth + column);
        }
        const Vector y = load(b + v * kW);
        const bool spreads = kRows == kTileRows && row % kSpreadRows == 0;
        of[i] = spreads ? fmaSpread(at, y, of[i]) : fma(x, y, of[i]);
        if (kFetches && row == kRows - 1) keepApart(x, y, of[i]);
      }
    }
  }
};

// Steps of k between two branches.
constexpr int kRound = 4;
static_assert(kRunFloats == kRound / 2 * kLineFloats);

// A core that is shared with another thread has no room for instructions beside the loads and
// multiply-adds: hence whole rounds, and kernels that know their strides.
template <Step kStep, int kRows, int kVectors, Panel kPanel = Panel::any>
void tile(const Tile& t) {
  constexpr bool kPacked = kPanel != Panel::any && kPanel != Panel::far;
  constexpr bool kFetches = kPacked ? kFetchesPacked : kPanel == Panel::far;
  const int64_t aRow = kStep == Step::row ? 1 : t.aRow;
  const int64_t aDepth = kStep == Step::depth ? 1 : kPacked ? kRows : t.aDepth;
  const int64_t bDepth = kPacked ? kVectors * kW : t.bDepth;
  TileSums<kRows, kVectors> sums;
  sums.read(t.resume ? t.out : kZeros, t.resume ? t.outStride : 0);
  const float* a = t.a;
  const float* b = t.b;
  const float* next = t.next;
  const float* ahead = t.ahead.first;
  // A row of the next tile at a time: all at once they would hold up the loads of a and b.
  int unfetched = kRows;
  const auto fetchRow = [&]() __attribute__((always_inline)) {
    for (int64_t at = 0; at < kVectors * kW; at += kLineFloats) __builtin_prefetch(next + at, 1);
    next += t.outStride;
    unfetched--;
    if constexpr (kPanel == Panel::lookingAhead && kStep == Step::depth) {
      prefetchPart(t.ahead, ahead);
      ahead += t.ahead.rowStep;
    }
  };
  const int64_t rounds = t.depth / kRound;
  const int64_t span = partsOf(rounds, kRows);
#pragma GCC unroll 1
  for (int64_t left = rounds, due = rounds; left != 0; left--) {
    if (left == due) [[unlikely]] {
      fetchRow();
      due -= span;
    }
    if constexpr (kPanel == Panel::lookingAhead && kStep == Step::row) {
      static_assert(kRound * kLookaheadFloats <= kLineFloats);
      prefetchFar(ahead);
      ahead += kRound * kLookaheadFloats;
    }
    sums.template extend<kRound, kFetches>(a, aRow, aDepth, b, bDepth);
  }
#pragma GCC unroll 1
  while (unfetched > 0) fetchRow();
#pragma GCC unroll 1
  for (int64_t left = t.depth % kRound; left > 0; left--) {
    sums.template extend<1>(a, aRow, aDepth, b, bDepth);
  }
  sums.write(t.out, t.outStride);
  if (t.bias != nullptr || t.relu) finishTile<kVectors>(t, kRows);
}

// A tile of Step::depth and a packed b that asks for runs.
template <int kVectors>
void fetchingTile(const Tile& t) {
  constexpr int64_t kRoundsPerTake = 32;
  TileSums<kTileRows, kVectors> sums;
  if (t.resume) sums.read(t.out, t.outStride);
  else sums.read(kZeros, 0);
  const float* a = t.a;
  const float* b = t.b;
  int64_t unfetched = t.runs->hasOutput ? 0 : kTileRows;
  for (int64_t rounds = t.depth / kRound; rounds > 0; rounds -= kRoundsPerTake) {
    const int64_t some = lesser(kRoundsPerTake, rounds);
    const float* ahead = t.runs->take(some * kRunFloats, b);
#pragma GCC unroll 1
    for (const float* end = a + some * kRound; a != end; ahead += kRunFloats) {
      if (unfetched > 0) [[unlikely]] {
        prefetchRow(t.next + --unfetched * t.outStride, kVectors * kW);
      }
      sums.template extend<kRound, kFetchesPacked, true>(a, t.aRow, 1, b, kVectors * kW, ahead);
    }
  }
#pragma GCC unroll 1
  for (int64_t left = t.depth % kRound; left > 0; left--) {
    sums.template extend<1>(a, t.aRow, 1, b, kVectors * kW);
  }
  if (t.residual != nullptr) {
#pragma GCC unroll 64
    for (int i = 0; i < kTileRows * kVectors; i++) {
      const float* row = t.residual + i / kVectors * t.outStride;
      sums.of[i] = add(sums.of[i], load(row + i % kVectors * kW));
    }
  }
  sums.write(t.out, t.outStride);
  if (t.bias != nullptr || t.relu) finishTile<kVectors>(t, kTileRows);
}

using TileKernel = void (*)(const Tile&);

// kernels[step][rows - 1][vectors - 1]; tiles that no path asks for stay null.
struct TileTable {
  TileKernel kernels[2][kTileRows][kMaxVectors];
  TileKernel far[2][kTileRows][kTileVectors];  // from half of kTileRows on
  // Of kTileRows.
  TileKernel packed[2][kTileVectors];
  TileKernel lookingAhead[2][kTileVectors];
  TileKernel fetching[kTileVectors];  // of Step::depth
};

template <int kRows, int kVectors>
constexpr void fillTiles(TileTable* table) {
  table->kernels[0][kRows - 1][kVectors - 1] = tile<Step::row, kRows, kVectors>;
  table->kernels[1][kRows - 1][kVectors - 1] = tile<Step::depth, kRows, kVectors>;
  if constexpr (kSweepRows > 0 && kRows >= kTileRows / 2 && kVectors <= kTileVectors) {
    table->far[0][kRows - 1][kVectors - 1] = tile<Step::row, kRows, kVectors, Panel::far>;
    table->far[1][kRows - 1][kVectors - 1] = tile<Step::depth, kRows, kVectors, Panel::far>;
  }
  if constexpr (kRows == kTileRows) {
    table->fetching[kVectors - 1] = fetchingTile<kVectors>;
    table->packed[0][kVectors - 1] = tile<Step::row, kRows, kVectors, Panel::packed>;
    table->packed[1][kVectors - 1] = tile<Step::depth, kRows, kVectors, Panel::packed>;
    table->lookingAhead[0][kVectors - 1] = tile<Step::row, kRows, kVectors, Panel::lookingAhead>;
    table->lookingAhead[1][kVectors - 1] = tile<Step::depth, kRows, kVectors, Panel::lookingAhead>;
  }
  if constexpr (kVectors > 1) fillTiles<kRows, kVectors - 1>(table);
}

template <int kRows>
constexpr void fillRows(TileTable* table) {
  if constexpr (kRows <= kThinRows) fillTiles<kRows, kThinVectors[kRows]>(table);
  else fillTiles<kRows, kTileVectors>(table);
  if constexpr (kRows > 1) fillRows<kRows - 1>(table);
}

constexpr TileTable makeTileTable() {
  TileTable table{};
  fillRows<kTileRows>(&table);
  return table;
}

constexpr TileTable kTiles = makeTileTable();
