// Products per shard and their sum in the order of the reduction tree (NUMERICS-N4), panel by
// panel, so that the product of a single shard never leaves the first cache.
//
// SHARDS-1: sums of subtrees that wait for their right neighbours are a stack. The chains of shard
//   s are made in entry popcount(s), which is then added to as many entries below as s has trailing
//   ones, each the left operand.

struct ShardSum {
  const ShardMatmulTask& task;
  Polling& polling;
  bool packsA;      // a of all shards is packed for a block of rows
  bool packsOnce;   // b of all shards is packed for a block of columns, else panel by panel
  int64_t columns;  // of a block
};

inline ShardSum sumFor(const ShardMatmulTask& task, Polling& polling) {
  const int64_t depth = task.edges[task.shards] - task.edges[0];
  const int64_t room = kBlockColumns * kBlockDepth / (depth > 0 ? depth : 1);
  const bool packsOnce = room >= kTileColumns;
  const int64_t fitting = room / kTileColumns * kTileColumns;
  return {task, polling, task.n >= kPackColumnsMin && kSumRows * depth <= kBlockRows * kBlockDepth,
          packsOnce, packsOnce ? lesser(kBlockColumns, fitting) : kBlockColumns};
}

// Calls each(product, block) for the blocks of k of a shard, once where it is empty. The product's
// packA and packB are where this block's are packed.
template <typename Each>
inline void eachDepth(const ShardSum& sum, Block block, int64_t shard, Each each) {
  const ShardMatmulTask& task = sum.task;
  const int64_t from = task.edges[shard];
  const int64_t before = from - task.edges[0];
  MatmulTask product{};
  product.a = task.a + from * task.strideA;
  product.b = task.b + from * task.strideB;
  product.m = task.m;
  product.n = task.n;
  product.k = task.edges[shard + 1] - from;
  product.strideA = task.strideA;
  product.strideB = task.strideB;
  product.transposeA = true;
  product.packA = task.packA;
  product.packB = task.packB;
  do {
    const int64_t at = before + block.depthAt;
    block.depth = lesser(kBlockDepth, product.k - block.depthAt);
    if (sum.packsA) product.packA = task.packA + at * kSumRows;
    if (sum.packsOnce) product.packB = task.packB + at * wholeVectors(block.columns);
    each(product, block);
    block.depthAt += block.depth;
  } while (block.depthAt < product.k);
}

// Columns [j, j + columns) of the block, of one shard. The last shard writes the sum of all to
// `out`, or leaves it in entry 0 where that is null.
inline void chainPanel(const ShardSum& sum, const Block& block, int64_t j, int64_t columns,
                       int64_t shard, float* entries, float* out) {
  const int64_t strideOut = sum.task.strideOut;
  float* entry = entries + __builtin_popcountll(static_cast<uint64_t>(shard)) * kEntryFloats;
  eachDepth(sum, block, shard, [&](const MatmulTask& product, const Block& at) {
    if (sum.polling.stopsAfter(at.rows * columns * at.depth)) return;
    if (!sum.packsOnce) {
      Block panel = at;
      panel.column += j;
      panel.columns = columns;
      packBlockB(product, panel);
    }
    const bool ends = at.depthAt + at.depth == product.k;
    const bool writesOut = out != nullptr && ends && shard == sum.task.shards - 1;
    ShardTile tile{};
    tile.depth = at.depth;
    tile.aDepth = sum.packsA ? kTileRows : product.strideA;
    tile.b = product.packB + (sum.packsOnce ? j * at.depth : 0);
    tile.resume = at.depthAt > 0;
    tile.additions = ends ? __builtin_ctzll(~static_cast<uint64_t>(shard)) : 0;
    tile.outStride = writesOut ? strideOut : kTileColumns;
    float* target = writesOut ? out : entry - tile.additions * kEntryFloats;
    for (int64_t i = 0; i < at.rows; i += kTileRows) {
      const int64_t rows = lesser(kTileRows, at.rows - i);
      tile.a = sum.packsA ? product.packA + i * at.depth
                          : elementA(product, at.row + i, at.depthAt);
      tile.entry = entry + i * kTileColumns;
      tile.out = target + i * tile.outStride;
      // The next panel of the output, each shard some of its rows.
      for (int64_t r = shard; out != nullptr && r < rows; r += sum.task.shards) {
        prefetchRow(out + (i + r) * strideOut + kTileColumns, kTileColumns);
      }
      shardTileOf(rows, wholeVectors(columns) / kW)(tile);
    }
  });
}

inline void sumPanel(const ShardSum& sum, const Block& block, int64_t j) {
  const ShardMatmulTask& task = sum.task;
  const int64_t columns = lesser(kTileColumns, block.columns - j);
  const bool whole = columns % kW == 0;
  float* out = task.out + block.row * task.strideOut + block.column + j;
  alignas(64) float entries[(kMaxSumLevels + 1) * kEntryFloats];
  for (int64_t shard = 0; shard < task.shards; shard++) {
    chainPanel(sum, block, j, columns, shard, entries, whole ? out : nullptr);
  }
  for (int64_t i = 0; !whole && i < block.rows; i++) {
    copy(entries + i * kTileColumns, out + i * task.strideOut, columns);
  }
}

void shardMatmul(const ShardMatmulTask& task) {
  if (task.m == 0) return;
  Polling polling{task.poll};
  const ShardSum sum = sumFor(task, polling);
  Block block = packedBlock();
  for (int64_t column = 0; column < task.n; column += sum.columns) {
    block.column = column;
    block.columns = lesser(sum.columns, task.n - column);
    for (int64_t shard = 0; sum.packsOnce && shard < task.shards; shard++) {
      eachDepth(sum, block, shard, packBlockB);
    }
    for (int64_t row = 0; row < task.m; row += kSumRows) {
      block.row = row;
      block.rows = lesser(kSumRows, task.m - row);
      for (int64_t shard = 0; sum.packsA && shard < task.shards; shard++) {
        eachDepth(sum, block, shard, packBlockA);
      }
      for (int64_t j = 0; j < block.columns; j += kTileColumns) sumPanel(sum, block, j);
    }
  }
}
