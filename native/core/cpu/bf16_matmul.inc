// Matrix products of bf16 factors with f32 sums. A level says with kPairs whether its multiply-add
// takes pairs: two numbers in the place of an f32.
//
// Each element is one chain from +0 over the pairs of k in ascending order, of a pair the later
// first: fma(a[k], b[k], fma(a[k + 1], b[k + 1], sum)); where k is odd the last pair ends with 0.
// Subnormal numbers count as 0. So do the instructions of AVX-512-BF16, and a product of two bf16
// numbers is exact in f32, so all levels give equal bits, but for a sum that rounds up to 2^-126.

// Panels of a block of a factor that is packed already: so many that 1024 columns are one block.
constexpr int64_t kPanelsInPlace = 22;
static_assert(kPanelsInPlace * kPanelColumns >= kBandsColumnsMax, "shared rows are one block");

// Places in the depth of a packed block that a pair takes.
constexpr int64_t kPairDepth = kPairs ? 1 : 2;

// Writes the pair (first, second) as column i of `to`, whose rows are `step` wide.
inline void putPair(uint32_t first, uint32_t second, float* to, int64_t step) {
  const uint32_t bits[] = {kPairs ? second << 16 | first : second << 16, first << 16};
  __builtin_memcpy(to, bits, sizeof(float));
  if (!kPairs) __builtin_memcpy(to + step, bits + 1, sizeof(float));
}

// A factor: element (i, k) is from[i * stride + k] if its k lie side by side, else
// from[k * stride + i].
struct Bf16Factor {
  const uint16_t* from;
  int64_t stride;
  bool besideK;
};

inline Bf16Factor factorAt(const Bf16Factor& factor, int64_t i, int64_t k) {
  const int64_t offset = factor.besideK ? i * factor.stride + k : k * factor.stride + i;
  return {factor.from + offset, factor.stride, factor.besideK};
}

// Packs `count` columns of `depth` numbers each as pairs, in rows of `step`; columns from `count`
// on are 0. `readable` columns may be read.
void packPairs(const Bf16Factor& factor, int64_t count, int64_t depth, float* to, int64_t step,
               int64_t readable) {
  const uint16_t* from = factor.from;
  const int64_t stride = factor.stride;
  int64_t pair = 0;
  const bool aligned = reinterpret_cast<uintptr_t>(from) % sizeof(float) == 0 && stride % 2 == 0;
  if (factor.besideK && kPairs && aligned) {
    pair = depth / 2;
    packTransposed(reinterpret_cast<const float*>(from), stride / 2, count, pair, to, step,
                   readable);
    for (int64_t p = 0; p < pair; p++) fill(to + p * step + count, 0, step - count);
  }
  for (; 2 * pair < depth; pair++) {
    float* row = to + pair * kPairDepth * step;
    const bool whole = 2 * pair + 1 < depth;
    if (factor.besideK) {
      for (int64_t i = 0; i < count; i++) {
        const uint16_t* at = from + i * stride + 2 * pair;
        putPair(at[0], whole ? at[1] : 0, row + i, step);
      }
    } else if (whole) {
      const uint16_t* first = from + 2 * pair * stride;
      const uint16_t* second = first + stride;
      for (int64_t i = 0; i < count; i++) putPair(first[i], second[i], row + i, step);
    } else {
      for (int64_t i = 0; i < count; i++) putPair(from[2 * pair * stride + i], 0, row + i, step);
    }
    for (int64_t i = count; i < step; i++) putPair(0, 0, row + i, step);
  }
}

// Columns [column, column + count) of a packed factor as packPairs has them, `depth` pairs from
// pair `pairAt` on.
void packFromPanels(const Bf16MatmulTask& task, int64_t column, int64_t count, int64_t pairAt,
                    int64_t depth, float* to, int64_t step) {
  static_assert(kPanelColumns % kTileColumns == 0, "the columns of a tile are of one panel");
  const uint16_t* from = task.b + column / kPanelColumns * task.strideB +
                         (pairAt * kPanelColumns + column % kPanelColumns) * 2;
  for (int64_t p = 0; p < depth; p++, from += kPanelColumns * 2, to += kPairDepth * step) {
    for (int64_t i = 0; i < count; i++) putPair(from[2 * i], from[2 * i + 1], to + i, step);
    for (int64_t i = count; i < step; i++) putPair(0, 0, to + i, step);
  }
}

// The panels of a block, which has `depth` numbers from `k` on.
void packPairsOfB(const Bf16MatmulTask& task, const Block& block, int64_t k, int64_t depth) {
  const Bf16Factor b{task.b, task.strideB, task.transposeB};
  for (int64_t j = 0; j < block.columns; j += kTileColumns) {
    const int64_t column = block.column + j;
    const int64_t count = lesser(kTileColumns, block.columns - j);
    const int64_t step = wholeVectors(count);
    float* to = task.packB + j * block.depth;
    if (task.packed) packFromPanels(task, column, count, k / 2, block.depth / kPairDepth, to, step);
    else packPairs(factorAt(b, column, k), count, depth, to, step, task.n - column);
  }
}

// Where packed panels are what runPanel takes.
inline bool readsPanels(const Bf16MatmulTask& task) {
  return task.packed && kPairs && kTileColumns == kPanelColumns &&
         reinterpret_cast<uintptr_t>(task.b) % sizeof(float) == 0;
}

void bf16Matmul(const Bf16MatmulTask& task) {
  if (task.m == 0 || task.n == 0) return;
  const FlushSubnormals flush;
  const Bf16Factor a{task.a, task.strideA, !task.transposeA};
  Polling polling{task.poll};
  // Of packed pairs: what runPanel needs besides the factors.
  MatmulTask packed{};
  packed.out = task.out;
  packed.bias = task.bias;
  packed.k = (task.k + 1) / 2 * kPairDepth;
  packed.strideOut = task.strideOut;
  packed.relu = task.relu;
  packed.packA = task.packA;
  packed.packB = task.packB;
  Block block = packedBlock();
  const bool inPlace = readsPanels(task);
  const int64_t blockColumns = inPlace ? kPanelsInPlace * kPanelColumns
                               : task.packed ? kBlockColumns / kPanelColumns * kPanelColumns
                                             : kBlockColumns;
  for (int64_t column = 0; column < task.n; column += blockColumns) {
    block.column = column;
    block.columns = lesser(blockColumns, task.n - column);
    int64_t depthAt = 0;
    do {
      block.depthAt = depthAt;
      block.depth = lesser(kBlockDepth, packed.k - depthAt);
      const int64_t k = depthAt / kPairDepth * 2;
      const int64_t depth = lesser(block.depth / kPairDepth * 2, task.k - k);
      for (bool first = true; takeRows(task.bands, task.m, first, kBlockRows, &block);
           first = false) {
        if (first && !inPlace) packPairsOfB(task, block, k, depth);
        for (int64_t i = 0; i < block.rows; i += kTileRows) {
          packPairs(factorAt(a, block.row + i, k), lesser(kTileRows, block.rows - i), depth,
                    task.packA + i * block.depth, kTileRows, task.m - block.row - i);
        }
        for (int64_t j = 0; j < block.columns; j += kTileColumns) {
          if (polling.stopsAfter(block.rows * kTileColumns * block.depth)) return;
          if (inPlace) {
            const uint16_t* panel = task.b + (column + j) / kPanelColumns * task.strideB;
            block.panel = reinterpret_cast<const float*>(panel) + depthAt * kPanelColumns;
          }
          runPanel(packed, block, j);
        }
      }
      depthAt += block.depth;
    } while (depthAt < packed.k);
  }
}
