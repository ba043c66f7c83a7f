// The inner loop of summed products of shards. Its chains are as short as a shard, so it adds them
// to the sums of the shards before while they are in registers.

// Rows of a block, and of one that is the only block.
constexpr int64_t kSumRows = 48 / kTileRows * kTileRows;
constexpr int64_t kSumRowsMax = 3 * kSumRows;
// An entry of the stack of SHARDS-1: rows of a panel.
constexpr int64_t kEntryFloats = kSumRowsMax * kTileColumns;

// The rows of the panel that is packed next. Tiles ask for half of one with each round of k, which
// is about as fast as memory gives them to one core.
struct RowsAhead {
  const float *next = nullptr, *end = nullptr;
  int64_t stride = 0, column = 0;

  [[gnu::always_inline]] void fetchHalf() {
    if (next == end) return;
    prefetchFar(next + column, kTileColumns / 2);
    column = kTileColumns / 2 - column;
    if (column == 0) next += stride;
  }
};

constexpr int64_t kStepsPerFetch = 2 * kRound;
// Narrower levels have no registers to spare for an update.
constexpr bool kTrails = kW == kLineFloats;

struct ShardTile {
  int64_t depth;
  const float* a;  // its rows lie side by side
  int64_t aDepth;
  const float* b;      // packed
  const float* entry;  // the tile's place in the entry of its shard
  bool resume;         // chains go on from there
  int additions;       // entries below that are added, the nearest first
  float* out;
  int64_t outStride;
  TrailingAdamw* update;  // for a kernel that updates
};

template <int kRows, int kVectors>
[[gnu::always_inline]] inline void endTile(const ShardTile& t, TileSums<kRows, kVectors>& sums) {
#pragma GCC unroll 1
  for (int below = 1; below <= t.additions; below++) {
    const float* left = t.entry - below * kEntryFloats;
#pragma GCC unroll 64
    for (int i = 0; i < kRows * kVectors; i++) {
      sums.of[i] = add(load(left + i / kVectors * kTileColumns + i % kVectors * kW), sums.of[i]);
    }
  }
  sums.write(t.out, t.outStride);
}

// kPacked: a is packed in tiles of kRows. kUpdates: an update goes on between its steps.
template <int kRows, int kVectors, bool kPacked, bool kUpdates = false>
void shardTile(const ShardTile& t, RowsAhead* ahead) {
  constexpr int64_t kColumns = kVectors * kW;
  const int64_t aDepth = kPacked ? kRows : t.aDepth;
  TileSums<kRows, kVectors> sums;
  sums.read(t.resume ? t.entry : kZeros, t.resume ? kTileColumns : 0);
  const float* a = t.a;
  const float* b = t.b;
  RowsAhead rows = *ahead;
  const int64_t rounds = kRows == kTileRows ? t.depth / kRound : 0;
#pragma GCC unroll 1
  for (const float* end = b + rounds * kRound * kColumns; b != end;) {
    rows.fetchHalf();
    if (kUpdates && t.update->isDue()) t.update->advance();
    if (kPacked && kFetchesPacked) prefetchRow(a + kRowsAhead * kRows, kRound * kRows);
    sums.template extend<kRound, kFetchesPacked>(a, 1, aDepth, b, kColumns);
  }
  *ahead = rows;
#pragma GCC unroll 1
  for (int64_t left = t.depth - rounds * kRound; left > 0; left--) {
    sums.template extend<1>(a, 1, aDepth, b, kColumns);
  }
  endTile(t, sums);
}

// The first tile of a whole panel reads that where it lies, and packs it for the tiles below.
[[gnu::noinline]] void packingTile(const ShardTile& t, const float* b, int64_t stride,
                                   float* packed) {
  TileSums<kTileRows, kTileVectors> sums;
  sums.read(t.resume ? t.entry : kZeros, t.resume ? kTileColumns : 0);
  const float* a = t.a;
#pragma GCC unroll 1
  for (int64_t left = t.depth; left > 0; left--, packed += kTileColumns) {
    const float* row = b;
    prefetchRow(packed + kStepsAhead * kTileColumns, kTileColumns);
    sums.extend<1, true>(a, 1, t.aDepth, b, stride);
    copy(row, packed, kTileColumns);
  }
  endTile(t, sums);
}

using ShardKernel = void (*)(const ShardTile&, RowsAhead*);

// The kernel of so many rows and vectors.
template <int kRows = kTileRows, int kVectors = kTileVectors>
inline ShardKernel shardTileOf(int64_t rows, int64_t vectors, bool packed) {
  if constexpr (kRows > 1) {
    if (rows < kRows) return shardTileOf<kRows - 1, kVectors>(rows, vectors, packed);
  }
  if constexpr (kVectors > 1) {
    if (vectors < kVectors) return shardTileOf<kRows, kVectors - 1>(rows, vectors, packed);
  }
  if (packed) return shardTile<kRows, kVectors, kRows == kTileRows>;
  return shardTile<kRows, kVectors, false>;
}
