// Blocks of a matrix product, and a panel of one: what tiles of whole and of partial vectors do.

constexpr int64_t kBlockDepth = 512;
constexpr int64_t kBlockRows = kBlockTiles * kTileRows;
constexpr int64_t kBlockColumns = 1024;
constexpr int64_t kMaxPanelColumns = kMaxVectors * kW;
constexpr int64_t kPackAFloats = kBlockRows * kBlockDepth + kTransposeBlock;
constexpr int64_t kPackBFloats = (kBlockColumns + kMaxPanelColumns) * kBlockDepth + kTransposeBlock;
static_assert(kPackAFloats >= kPackAFloatsMin && kPackBFloats >= kPackBFloatsMin);

// One block: rows [row, row + rows), columns [column, ...), k in [depthAt, depthAt + depth).
struct Block {
  int64_t row, rows;
  int64_t column, columns;
  int64_t depthAt, depth;
  int64_t pass;  // blocks of columns before this one
  bool packsA, packsB;
  bool isFar;  // both are read in place, and tiles ask for the rows of b ahead
  int64_t tileRows, panelColumns;
  // Where not null: a packed panel that is read in place, in rows of panelColumns.
  const float* panel;
};

// Of whole tiles, both factors packed.
inline Block packedBlock() {
  Block block{};
  block.packsA = block.packsB = true;
  block.tileRows = kTileRows;
  block.panelColumns = kTileColumns;
  return block;
}

static_assert(kBandsDepthMax <= kBlockDepth &&
              kBandsColumnsMax <= kBlockColumns / kPanelColumns * kPanelColumns);

// The rows that this lane makes next, which are those from `row` on where it makes all m.
inline Band nextBand(const Bands& bands, int64_t m, int64_t row, int64_t pass, int64_t tile,
                     int64_t most) {
  if (bands.take == nullptr) return {row, lesser(most, m - row)};
  return bands.take(bands.taker, pass, tile, most);
}

// Gives the block the rows that this lane makes first, or next. False for none.
inline bool takeRows(const Bands& bands, int64_t m, bool first, int64_t most, Block* block) {
  const int64_t row = first ? 0 : block->row + block->rows;
  const Band band = nextBand(bands, m, row, block->pass, kTileRows, most);
  block->row = band.row;
  block->rows = band.rows;
  return band.rows > 0;
}

inline const float* elementA(const MatmulTask& task, int64_t row, int64_t k) {
  return task.transposeA ? task.a + k * task.strideA + row : task.a + row * task.strideA + k;
}

inline const float* elementB(const MatmulTask& task, int64_t k, int64_t column) {
  return task.transposeB ? task.b + column * task.strideB + k : task.b + k * task.strideB + column;
}

inline int64_t wholeVectors(int64_t columns) { return (columns + kW - 1) / kW * kW; }

// A tile whose columns are no whole vectors: runs on padded copies of the output and the bias.
void runPaddedTile(TileKernel kernel, Tile tile, int64_t rows, int64_t columns, int64_t padded) {
  float sums[kTileRows * kMaxPanelColumns];
  float bias[kMaxPanelColumns];
  float* out = tile.out;
  const int64_t stride = tile.outStride;
  if (tile.resume) packRows(out, stride, columns, rows, sums, padded);
  if (tile.bias != nullptr) {
    packRows(tile.bias, 0, columns, 1, bias, padded);
    tile.bias = bias;
  }
  tile.out = sums;
  tile.outStride = padded;
  kernel(tile);
  for (int64_t r = 0; r < rows; r++) {
    for (int64_t j = 0; j < columns; j++) out[r * stride + j] = sums[r * padded + j];
  }
}

// To rows of the task's output from `out` on.
inline void addResidual(const MatmulTask& task, float* out, int64_t rows, int64_t columns) {
  for (int64_t r = 0; r < rows; r++, out += task.strideOut) {
    const float* residual = task.residual + (out - task.out);
    prefetchRow(residual + columns, kTileColumns);
    mapTwo(out, residual, out, columns, [](Vector x, Vector y) { return add(x, y); });
  }
}

inline void finish(const MatmulTask& task, int64_t row, int64_t rows, bool fetched = false) {
  const Finished& finished = task.finished;
  if (finished.call == nullptr) return;
  finished.call(finished.context, task.out + row * task.strideOut, rows, fetched);
}

void runPanel(const MatmulTask& task, const Block& block, int64_t j, const Lookahead& ahead = {}) {
  const int64_t columns = lesser(block.panelColumns, block.columns - j);
  const int64_t padded = wholeVectors(columns);
  const bool inPlace = !block.packsB && columns == padded;
  const bool last = block.depthAt + block.depth == task.k;
  Tile tile{};
  tile.depth = block.depth;
  tile.ahead = ahead;
  tile.b = inPlace ? elementB(task, block.depthAt, block.column + j)
                   : task.packB + j * block.depth;
  tile.bDepth = inPlace ? task.strideB : padded;
  if (block.panel != nullptr) {
    tile.b = block.panel;
    tile.bDepth = block.panelColumns;
  }
  tile.outStride = task.strideOut;
  tile.bias = last && task.bias != nullptr ? task.bias + block.column + j : nullptr;
  tile.resume = block.depthAt > 0 || task.resumes;
  tile.relu = last && task.relu;
  const bool stepsDepth = !block.packsA && !task.transposeA;
  tile.aRow = stepsDepth ? task.strideA : 1;
  tile.aDepth = stepsDepth ? 1 : (block.packsA ? block.tileRows : task.strideA);
  const bool packed = tile.bDepth == padded && (stepsDepth || tile.aDepth == kTileRows);
  for (int64_t i = 0, rows; i < block.rows; i += rows) {
    // The last two tiles share their rows: one of few rows has too few chains to fill the pipeline.
    const int64_t left = block.rows - i;
    const bool halves = !block.packsA && left > kTileRows && left < 2 * kTileRows;
    rows = halves ? left / 2 : lesser(block.tileRows, left);
    TileKernel kernel = kTiles.kernels[stepsDepth ? 1 : 0][rows - 1][padded / kW - 1];
    if (block.isFar) kernel = kTiles.far[stepsDepth ? 1 : 0][rows - 1][padded / kW - 1];
    if (packed && rows == kTileRows) {
      const auto& kernels = i < ahead.rows ? kTiles.lookingAhead : kTiles.packed;
      kernel = kernels[stepsDepth ? 1 : 0][padded / kW - 1];
      if (i < ahead.rows) tile.ahead.first = ahead.first + i * ahead.rowStep;
    }
    tile.a = block.packsA ? task.packA + i * block.depth
                          : elementA(task, block.row + i, block.depthAt);
    tile.out = task.out + (block.row + i) * task.strideOut + block.column + j;
    tile.next = rows < left
                    ? tile.out + rows * task.strideOut
                    : task.out + block.row * task.strideOut + block.column + j + columns;
    if (columns == padded) kernel(tile);
    else runPaddedTile(kernel, tile, rows, columns, padded);
    if (last && task.residual != nullptr) addResidual(task, tile.out, rows, columns);
  }
}

// runPanel of whole tiles and vectors, a read in place and b packed, that asks for runs. A tile
// leaves little else in the first cache, so little is read between two of them.
inline void runFetchingPanel(const MatmulTask& task, const Block& block, int64_t j, int64_t columns,
                             Runs* runs) {
  const bool last = block.depthAt + block.depth == task.k;
  const int64_t first = block.row * task.strideOut + block.column + j;
  Tile tile;
  tile.depth = block.depth;
  tile.a = task.a + block.row * task.strideA + block.depthAt;
  tile.aRow = task.strideA;
  tile.b = task.packB + j * block.depth;
  tile.out = task.out + first;
  tile.outStride = task.strideOut;
  tile.bias = last && task.bias != nullptr ? task.bias + block.column + j : nullptr;
  tile.resume = block.depthAt > 0 || task.resumes;
  tile.relu = last && task.relu;
  tile.runs = runs;
  const bool adds = last && task.residual != nullptr;
  tile.residual = adds && tile.bias == nullptr && !tile.relu ? task.residual + first : nullptr;
  const TileKernel kernel = kTiles.fetching[columns / kW - 1];
  const float* nextPanel = tile.out + columns;
  for (int64_t left = block.rows; left > 0; left -= kTileRows) {
    tile.next = left > kTileRows ? tile.out + kTileRows * tile.outStride : nextPanel;
    kernel(tile);
    if (tile.residual != nullptr) tile.residual += kTileRows * tile.outStride;
    else if (adds) addResidual(task, tile.out, kTileRows, columns);
    tile.a += kTileRows * tile.aRow;
    tile.out += kTileRows * tile.outStride;
  }
}
