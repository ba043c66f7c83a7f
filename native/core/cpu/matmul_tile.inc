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
};

// Where a step of 1 is known at compile time.
enum class Step { row, depth };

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

// All loops over `sums` are flat and unrolled whole: compilers give an array registers only where
// they see every index early enough, else it passes through memory before and after the chains.
template <Step kStep, int kRows, int kVectors, bool kLooksAhead = false>
void tile(const Tile& t) {
  constexpr int kSums = kRows * kVectors;
  const int64_t aRow = kStep == Step::row ? 1 : t.aRow;
  const int64_t aDepth = kStep == Step::depth ? 1 : t.aDepth;
  const float* from = t.resume ? t.out : kZeros;
  const int64_t step = t.resume ? t.outStride : 0;
  Vector sums[kSums];
#pragma GCC unroll 64
  for (int i = 0; i < kSums; i++) sums[i] = load(from + i / kVectors * step + i % kVectors * kW);
  const float* a = t.a;
  const float* b = t.b;
  const float* next = t.next;
  int64_t k = 0;
  const int64_t span = (t.depth + 4 * kRows - 1) / (4 * kRows) * 4;  // whole unrolled rounds
  // A row of the next tile at a time: all at once they would hold up the loads of a and b.
#pragma GCC unroll 1
  for (int row = 1; row <= kRows; row++) {
    for (int64_t line = 0; line < kVectors * kW; line += kLineFloats) {
      __builtin_prefetch(next + line, 1);
    }
    next += t.outStride;
    if constexpr (kLooksAhead && kStep == Step::depth) prefetchPart(t.ahead, row - 1);
    const int64_t end = lesser(t.depth, k + span);
#pragma GCC unroll 4
    for (; k < end; k++) {
      Vector columns[kVectors];
#pragma GCC unroll 8
      for (int v = 0; v < kVectors; v++) columns[v] = load(b + v * kW);
#pragma GCC unroll 64
      for (int i = 0; i < kSums; i++) {
        sums[i] = fma(spread(a[i / kVectors * aRow]), columns[i % kVectors], sums[i]);
      }
      if constexpr (kLooksAhead && kStep == Step::row) {
        prefetchFar(t.ahead.first + k * kLookaheadFloats);
      }
      a += aDepth;
      b += t.bDepth;
    }
  }
#pragma GCC unroll 64
  for (int i = 0; i < kSums; i++) {
    store(t.out + i / kVectors * t.outStride + i % kVectors * kW, sums[i]);
  }
  if (t.bias != nullptr || t.relu) finishTile<kVectors>(t, kRows);
}

using TileKernel = void (*)(const Tile&);

// kernels[step][rows - 1][vectors - 1]; tiles that no path asks for stay null.
struct TileTable {
  TileKernel kernels[2][kTileRows][kMaxVectors];
  // Of kTileRows. Kernels of their own, because small products would lose 3 % to the question.
  TileKernel lookingAhead[2][kTileVectors];
};

template <int kRows, int kVectors>
constexpr void fillTiles(TileTable* table) {
  table->kernels[0][kRows - 1][kVectors - 1] = tile<Step::row, kRows, kVectors>;
  table->kernels[1][kRows - 1][kVectors - 1] = tile<Step::depth, kRows, kVectors>;
  if constexpr (kRows == kTileRows) {
    table->lookingAhead[0][kVectors - 1] = tile<Step::row, kRows, kVectors, true>;
    table->lookingAhead[1][kVectors - 1] = tile<Step::depth, kRows, kVectors, true>;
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
