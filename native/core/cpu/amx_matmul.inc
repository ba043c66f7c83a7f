// Matrix products of bf16 factors on the tile registers of AMX: four hold 32 x 32 sums, and two
// each a step of a and of b. The includer has the instructions: TileRegisters, which are in use
// while one lives, zeroTile, loadTile, streamTile, storeTile, multiplyTiles, interleave and
// transposeVectors.
//
// Each element is a sum from +0 over steps of 32 k in ascending order, the last filled with zeros.
// A step is sum + (even + odd), which are chains of fused multiply-adds from +0 over its even and
// its odd k. Subnormal numbers count as 0. The bits depend on no block, thread or split of a batch,
// but are not those of bf16_matmul.inc (NUMERICS-N2).

#include "amx_pack.inc"

constexpr int64_t kSquare = 2 * kSide;
constexpr int64_t kLineBytes = 64;
// A block of b is about half of a second cache, and its columns are whole panels and squares.
constexpr int64_t kDepthMax = 1024;
constexpr int64_t kBlockNumbers = 576 * kDepthMax;
constexpr int64_t kColumnUnit = 2 * kPanelColumns;
static_assert(kBlockNumbers / 2 <= kPackBFloatsMin && kSquare * kDepthMax / 2 <= kPackAFloatsMin);
static_assert(kBandsDepthMax * (kBandsColumnsMax + kColumnUnit) <= kBlockNumbers,
              "shared rows are one block");

// Rows that are asked for a few lines at a time, while the tiles multiply.
struct Lookahead {
  const char* first = nullptr;
  int64_t strideBytes = 0, rowBytes = 0, rows = 0;
  int64_t linesEach = 0, row = 0, at = 0;

  void spreadOver(int64_t calls) { linesEach = rows * rowBytes / kLineBytes / (calls + 1) + 1; }

  void fetch() {
    for (int64_t line = 0; line < linesEach && row < rows; line++) {
      __builtin_prefetch(first + row * strideBytes + at, 0, 2);
      at += kLineBytes;
      if (at < rowBytes) continue;
      at = 0;
      row++;
    }
  }
};

// Up to 32 rows of the output in the columns of a block.
struct Strip {
  Tiles a, b;
  int64_t rows, columns, steps;
  bool resumes;
};

// The square from `column` on. Where that has one group of rows or columns, it has it twice.
void multiplySquare(const Strip& strip, int64_t column, float* sums, int64_t stride,
                    Lookahead* nextA, Lookahead nextSums) {
  float* lower = sums + kSide * stride;
  if (strip.resumes) {
    streamTile<0>(sums, stride), streamTile<1>(sums + kSide, stride);
    streamTile<2>(lower, stride), streamTile<3>(lower + kSide, stride);
  } else {
    zeroTile<0>(), zeroTile<1>(), zeroTile<2>(), zeroTile<3>();
  }
  const float* top = strip.a.group(0);
  const float* bottom = strip.a.group(strip.rows > kSide);
  const float* left = strip.b.group(column / kSide);
  const float* right = strip.b.group(column / kSide + (strip.columns - column > kSide));
  const int64_t strideB = strip.b.rowFloats();
  Lookahead ahead = *nextA;
  for (int64_t step = 0, steps = strip.steps; step < steps; step++) {
    loadTile<4>(top + step * kTileFloats, kSide);
    streamTile<6>(left + step * kSide * strideB, strideB);
    multiplyTiles<0, 4, 6>();
    streamTile<7>(right + step * kSide * strideB, strideB);
    multiplyTiles<1, 4, 7>();
    loadTile<5>(bottom + step * kTileFloats, kSide);
    multiplyTiles<2, 5, 6>();
    multiplyTiles<3, 5, 7>();
    ahead.fetch();
    nextSums.fetch();
  }
  *nextA = ahead;
  storeTile<0>(sums, stride), storeTile<1>(sums + kSide, stride);
  storeTile<2>(lower, stride), storeTile<3>(lower + kSide, stride);
}

void copyRows(const float* from, int64_t stride, float* to, int64_t toStride, int64_t rows,
              int64_t columns) {
  for (int64_t r = 0; r < rows; r++) {
    __builtin_memcpy(to + r * toStride, from + r * stride, columns * sizeof(float));
  }
}

void multiplyStrip(const Strip& strip, float* out, int64_t stride, Lookahead nextA) {
  nextA.spreadOver(strip.steps * (strip.columns / kSquare));
  for (int64_t j = 0; j < strip.columns; j += kSquare) {
    const int64_t columns = lesser(kSquare, strip.columns - j);
    const int64_t following = lesser(kSquare, strip.columns - j - columns);
    Lookahead nextSums{reinterpret_cast<const char*>(out + j + columns), 4 * stride, 4 * following,
                       following > 0 ? strip.rows : 0};
    nextSums.spreadOver(strip.steps);
    if (strip.rows == kSquare && columns == kSquare) {
      multiplySquare(strip, j, out + j, stride, &nextA, nextSums);
      continue;
    }
    alignas(64) float sums[kSquare * kSquare] = {};
    if (strip.resumes) copyRows(out + j, stride, sums, kSquare, strip.rows, columns);
    multiplySquare(strip, j, sums, kSquare, &nextA, nextSums);
    copyRows(sums, kSquare, out + j, stride, strip.rows, columns);
  }
}

void finishStrip(const Bf16MatmulTask& task, const Strip& strip, int64_t column, float* out) {
  for (int64_t r = 0; r < strip.rows; r++) {
    float* row = out + r * task.strideOut;
    if (task.bias != nullptr) {
      for (int64_t j = 0; j < strip.columns; j++) row[j] += task.bias[column + j];
    }
    if (task.relu) {
      for (int64_t j = 0; j < strip.columns; j++) row[j] = row[j] < 0 ? 0 : row[j];
    }
  }
}

// The rows that this lane makes after those up to `row`.
inline Band bandAfter(const Bf16MatmulTask& task, int64_t row) {
  if (task.bands.take == nullptr) return {row, lesser(kSquare, task.m - row)};
  return task.bands.take(task.bands.taker, 0, kSquare, kSquare);
}

// One block of b by all rows of this lane. False if the call is to return.
bool multiplyBlock(const Bf16MatmulTask& task, int64_t column, int64_t columns, int64_t k,
                   Polling* polling) {
  const Factor a{task.a, task.strideA, !task.transposeA, task.m, task.k};
  const Factor b{task.b, task.strideB, task.transposeB, task.n, task.k};
  const int64_t depth = lesser(kDepthMax, task.k - k);
  Band band = bandAfter(task, 0);
  if (band.rows == 0) return true;
  Strip strip{{}, {}, 0, columns, stepsOf(depth), k > 0};
  if (depth == 0) strip.a = strip.b = {task.packA, 1, 0};
  else if (task.packed) strip.b = panelTiles(task, column, columns, k, depth);
  else strip.b = packTiles(b.part(column, k, columns, depth), false, task.packB);
  for (; band.rows > 0; band = bandAfter(task, band.row + band.rows)) {
    if (polling->stopsAfter(kSquare * columns * (depth + 1))) return false;
    strip.rows = band.rows;
    if (depth > 0) strip.a = packTiles(a.part(band.row, k, band.rows, depth), true, task.packA);
    Lookahead nextA;
    if (depth > 0 && band.row + band.rows < task.m) {
      const Factor next = a.part(band.row + band.rows, k, kSquare, depth);
      nextA = {reinterpret_cast<const char*>(next.from), 2 * a.stride, next.rowBytes(),
               next.rows()};
    }
    float* out = task.out + band.row * task.strideOut + column;
    multiplyStrip(strip, out, task.strideOut, nextA);
    if (k + depth == task.k) finishStrip(task, strip, column, out);
  }
  return true;
}

void amxMatmul(const Bf16MatmulTask& task) {
  if (task.m == 0 || task.n == 0) return;
  const FlushSubnormals flush;
  const TileRegisters registers;
  Polling polling{task.poll};
  const int64_t depth = task.k <= kBandsDepthMax ? kBandsDepthMax : kDepthMax;
  const int64_t columns = kBlockNumbers / depth / kColumnUnit * kColumnUnit;
  for (int64_t column = 0; column < task.n; column += columns) {
    for (int64_t k = 0; k == 0 || k < task.k; k += kDepthMax) {
      if (!multiplyBlock(task, column, lesser(columns, task.n - column), k, &polling)) return;
    }
  }
}
