// The inner loop of summed products of shards. Its chains are as short as a shard, so it adds them
// to the sums of the shards before while they are in registers.

constexpr int64_t kSumRows = 48 / kTileRows * kTileRows;
// An entry of the stack of SHARDS-1: rows of a panel.
constexpr int64_t kEntryFloats = kSumRows * kTileColumns;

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
};

template <int kRows, int kVectors>
void shardTile(const ShardTile& t) {
  constexpr int kSums = kRows * kVectors;
  const float* from = t.resume ? t.entry : kZeros;
  const int64_t step = t.resume ? kTileColumns : 0;
  Vector sums[kSums];
#pragma GCC unroll 64
  for (int i = 0; i < kSums; i++) sums[i] = load(from + i / kVectors * step + i % kVectors * kW);
  const float* a = t.a;
  const float* b = t.b;
#pragma GCC unroll 4
  for (int64_t k = 0; k < t.depth; k++, a += t.aDepth, b += kVectors * kW) {
#pragma GCC unroll 64
    for (int i = 0; i < kSums; i++) {
      sums[i] = fma(spread(a[i / kVectors]), load(b + i % kVectors * kW), sums[i]);
    }
  }
#pragma GCC unroll 1
  for (int below = 1; below <= t.additions; below++) {
    const float* left = t.entry - below * kEntryFloats;
#pragma GCC unroll 64
    for (int i = 0; i < kSums; i++) {
      sums[i] = add(load(left + i / kVectors * kTileColumns + i % kVectors * kW), sums[i]);
    }
  }
  float* out = t.out;
  const int64_t stride = t.outStride;
#pragma GCC unroll 64
  for (int i = 0; i < kSums; i++) store(out + i / kVectors * stride + i % kVectors * kW, sums[i]);
}

// The kernel of so many rows and vectors.
template <int kRows = kTileRows, int kVectors = kTileVectors>
inline auto shardTileOf(int64_t rows, int64_t vectors) -> void (*)(const ShardTile&) {
  if constexpr (kRows > 1) {
    if (rows < kRows) return shardTileOf<kRows - 1, kVectors>(rows, vectors);
  }
  if constexpr (kVectors > 1) {
    if (vectors < kVectors) return shardTileOf<kRows, kVectors - 1>(rows, vectors);
  }
  return shardTile<kRows, kVectors>;
}
