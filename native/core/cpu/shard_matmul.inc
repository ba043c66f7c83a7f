// Products per shard and their sum in the order of the reduction tree (NUMERICS-N4), panel by
// panel, so that the product of a single shard never leaves the first cache.
//
// SHARDS-1: sums of subtrees that wait for their right neighbours are a stack. The chains of shard
//   s are made in entry popcount(s), which is then added to as many entries below as s has trailing
//   ones, each the left operand.
//
// Where one factor is narrow, it is packed whole and stays in the second cache. The other is then
// read once: each panel is asked for during the one before, and packed into the first cache.

// In packA: a block of a, and behind it the stack.
constexpr int64_t kSumDepthMax = 1024;
constexpr int64_t kSumAFloats = kSumRowsMax * kSumDepthMax;
constexpr int64_t kSumScratchFloats = kSumAFloats + (kMaxSumLevels + 1) * kEntryFloats;
// Shorter chains do not repay transposing the output.
constexpr int64_t kSwapDepthMin = 256;

struct ShardSum {
  ShardMatmulTask task;
  bool swapped;           // the task's factors changed places: out is the transpose of its sum
  bool packsA;            // a of all shards is packed for a block of rows
  bool packsOnce;         // b of all shards is packed for a block of columns, else panel by panel
  int64_t rows, columns;  // of a block
  Polling polling;
  TrailingAdamw* update = nullptr;
  Runs runs = {};  // for tiles that find the next panel asked for
};

inline ShardMatmulTask swapFactors(const ShardMatmulTask& task) {
  ShardMatmulTask swapped = task;
  swapped.a = task.b;
  swapped.b = task.a;
  swapped.m = task.n;
  swapped.n = task.m;
  swapped.strideA = task.strideB;
  swapped.strideB = task.strideA;
  return swapped;
}

inline ShardSum sumFor(const ShardMatmulTask& given) {
  const int64_t depth = given.edges[given.shards] - given.edges[0];
  const int64_t narrow = depth <= kSumDepthMax ? kSumRowsMax : kSumRows;
  const bool swapped = given.m > narrow && given.n <= narrow && depth >= kSwapDepthMin;
  ShardMatmulTask task = swapped ? swapFactors(given) : given;
  const int64_t rows = task.m <= narrow ? partsOf(task.m, kTileRows) * kTileRows : kSumRows;
  const int64_t room = kBlockColumns * kBlockDepth / (depth > 0 ? depth : 1);
  const bool packsA = task.n >= kPackColumnsMin && depth <= kSumDepthMax;
  const bool packsOnce = task.m > rows && room >= kTileColumns;
  const int64_t fitting = lesser(kBlockColumns, room / kTileColumns * kTileColumns);
  const int64_t columns = packsOnce ? fitting : kBlockColumns;
  if (!packsOnce) {
    // The large block then lies where other products have theirs, in lines that the cache has.
    static_assert(kPackBFloats >= kSumScratchFloats && kPackAFloats >= kTileColumns * kBlockDepth);
    task.packA = given.packB;
    task.packB = given.packA;
  }
  return {task, swapped, packsA, packsOnce, rows, columns, {given.poll}};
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
    if (sum.packsA) product.packA = task.packA + at * sum.rows;
    if (sum.packsOnce) product.packB = task.packB + at * wholeVectors(block.columns);
    each(product, block);
    block.depthAt += block.depth;
  } while (block.depthAt < product.k);
}

// The panel of b that is packed after this one of a shard, taken to be as deep.
inline RowsAhead panelAfter(const ShardMatmulTask& task, const Block& panel, int64_t shard) {
  const int64_t end = task.edges[shard] + panel.depthAt + panel.depth;
  const bool wraps = end == task.edges[task.shards];
  const int64_t row = wraps ? task.edges[0] : end;
  const int64_t column = panel.column + (wraps ? panel.columns : 0);
  if (column == task.n) return {};
  const float* first = task.b + row * task.strideB + column;
  return {first, first + panel.depth * task.strideB, task.strideB};
}

// Columns [j, j + columns) of the block, of one shard. The last shard writes the sum of all to
// `out`, or leaves it in entry 0 where that is null.
inline void chainPanel(ShardSum& sum, const Block& block, int64_t j, int64_t columns,
                       int64_t shard, float* entries, float* out) {
  const int64_t strideOut = sum.task.strideOut;
  float* entry = entries + __builtin_popcountll(static_cast<uint64_t>(shard)) * kEntryFloats;
  eachDepth(sum, block, shard, [&](const MatmulTask& product, const Block& at) {
    if (sum.polling.stopsAfter(at.rows * columns * at.depth)) return;
    RowsAhead ahead;
    const bool tilePacks = !sum.packsOnce && columns == kTileColumns && at.rows >= kTileRows;
    if (!sum.packsOnce) {
      Block panel = at;
      panel.column += j;
      panel.columns = columns;
      if (!tilePacks) packPanel(product, panel);
      ahead = panelAfter(sum.task, panel, shard);
    }
    const bool ends = at.depthAt + at.depth == product.k;
    const bool writesOut = out != nullptr && ends && shard == sum.task.shards - 1;
    ShardTile tile{};
    tile.update = sum.update;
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
        prefetchFar(out + (i + r) * strideOut + kTileColumns, kTileColumns);
      }
      if (tilePacks && i == 0) {
        const float* b = elementB(product, at.depthAt, at.column + j);
        packingTile(tile, b, product.strideB, product.packB);
        continue;
      }
      if (ahead.next == ahead.end && !sum.runs.empty()) {
        const int64_t floats = at.depth / kStepsPerFetch * kTileColumns;
        const float* first = sum.runs.take(floats, nullptr);
        ahead = {first, first + floats, kTileColumns};
      }
      const bool updates = kTrails && sum.update != nullptr && sum.update->isDue() && sum.packsA &&
                           rows == kTileRows && columns == kTileColumns;
      if (updates) shardTile<kTileRows, kTileVectors, true, kTrails>(tile, &ahead);
      else shardTileOf(rows, wholeVectors(columns) / kW, sum.packsA)(tile, &ahead);
    }
  });
}

// Unlike packTransposed, it writes nothing beside the transpose.
inline void transposeEntry(const float* entry, int64_t rows, int64_t columns, float* out,
                           int64_t stride) {
  constexpr int64_t kBlock = kTransposeBlock;
  for (int64_t j = 0; j < columns; j += kBlock) {
    int64_t i = 0;
    for (; j + kBlock <= columns && i + kBlock <= rows; i += kBlock) {
      transposeBlock(entry + i * kTileColumns + j, kTileColumns, out + j * stride + i, stride);
    }
    for (int64_t c = j; c < lesser(j + kBlock, columns); c++) {
      for (int64_t r = i; r < rows; r++) out[c * stride + r] = entry[r * kTileColumns + c];
    }
  }
}

inline void sumPanel(ShardSum& sum, const Block& block, int64_t j) {
  const ShardMatmulTask& task = sum.task;
  const int64_t column = block.column + j;
  const int64_t columns = lesser(kTileColumns, block.columns - j);
  const bool direct = columns % kW == 0 && !sum.swapped;
  float* out = task.out + (sum.swapped ? column * task.strideOut + block.row
                                       : block.row * task.strideOut + column);
  float* entries = task.packA + kSumAFloats;
  sum.runs = {};
  if (task.m <= sum.rows) {
    const int64_t depth = task.edges[task.shards] - task.edges[0];
    sum.runs.addPart(task.upcoming, (task.n - column) * depth / 2, columns * depth / 2);
  }
  if (sum.swapped) sum.runs.add(out, columns * task.strideOut);
  for (int64_t shard = 0; shard < task.shards; shard++) {
    chainPanel(sum, block, j, columns, shard, entries, direct ? out : nullptr);
  }
  if (sum.swapped) return transposeEntry(entries, block.rows, columns, out, task.strideOut);
  for (int64_t i = 0; !direct && i < block.rows; i++) {
    copy(entries + i * kTileColumns, out + i * task.strideOut, columns);
  }
}

// The rows of the output that are whole, once the block has been made up to column `end`.
inline int64_t wholeRows(const ShardSum& sum, const Block& block, int64_t end) {
  if (sum.swapped) return end;
  if (block.column + block.columns < sum.task.n) return 0;
  return end == sum.task.n ? block.row + block.rows : block.row;
}

void sumBlocks(ShardSum& sum) {
  const ShardMatmulTask& task = sum.task;
  Block block = packedBlock();
  for (int64_t column = 0; column < task.n; column += sum.columns) {
    block.column = column;
    block.columns = lesser(sum.columns, task.n - column);
    for (int64_t shard = 0; sum.packsOnce && shard < task.shards; shard++) {
      eachDepth(sum, block, shard, packBlockB);
    }
    for (int64_t row = 0; row < task.m; row += sum.rows) {
      block.row = row;
      block.rows = lesser(sum.rows, task.m - row);
      for (int64_t shard = 0; sum.packsA && shard < task.shards; shard++) {
        eachDepth(sum, block, shard, packBlockA);
      }
      for (int64_t j = 0; j < block.columns; j += kTileColumns) {
        sumPanel(sum, block, j);
        const int64_t end = column + lesser(block.columns, j + kTileColumns);
        if (sum.update != nullptr) sum.update->ready = wholeRows(sum, block, end) * task.strideOut;
      }
      if (sum.polling.stopped) return;
    }
  }
}

void shardMatmul(const ShardMatmulTask& task) {
  if (task.m == 0 || task.n == 0) return;
  ShardSum sum = sumFor(task);
  if (task.update == nullptr) return sumBlocks(sum);
  TrailingAdamw update{{*task.update}};
  sum.update = &update;
  sumBlocks(sum);
  update.finish(sum.polling);
}
