// The factors of amx_matmul.inc as tiles: 16 rows of 16 pairs of bf16 numbers, each in the place of
// an f32. In a tile of a, a row is one i and has 32 k; in one of b it is a pair of k and has 16 j.

constexpr int64_t kSide = 16;
constexpr int64_t kTileFloats = kSide * kSide;
constexpr int64_t kStepDepth = 2 * kSide;

inline int64_t lesser(int64_t x, int64_t y) { return x < y ? x : y; }
inline int64_t stepsOf(int64_t depth) { return (depth + kStepDepth - 1) / kStepDepth; }

// `count` by `depth` numbers of a factor: (i, k) is from[i * stride + k] if its k lie side by side,
// else from[k * stride + i].
struct Factor {
  const uint16_t* from;
  int64_t stride;
  bool besideK;
  int64_t count, depth;

  // Of at most that size, from (i, k) on.
  Factor part(int64_t i, int64_t k, int64_t countMax, int64_t depthMax) const {
    return {from + (besideK ? i * stride + k : k * stride + i), stride, besideK,
            lesser(countMax, count - i), lesser(depthMax, depth - k)};
  }

  int64_t rows() const { return besideK ? count : depth; }
  int64_t rowBytes() const { return 2 * (besideK ? depth : count); }
};

// A whole tile as it lies: one of a if its k are side by side, else one of b.
inline void copyTile(const uint16_t* from, int64_t stride, bool besideK, float* to) {
  for (int64_t row = 0; row < kSide; row++, to += kSide) {
    if (besideK) __builtin_memcpy(to, from + row * stride, kSide * sizeof(float));
    else interleave(from + 2 * row * stride, from + (2 * row + 1) * stride, to);
  }
}

// What the part lacks of a tile is 0.
void packTile(Factor part, bool ofA, float* to) {
  alignas(64) uint16_t padded[2 * kTileFloats];
  if (part.count < kSide || part.depth < kStepDepth) {
    const int64_t stride = part.besideK ? kStepDepth : kSide;
    __builtin_memset(padded, 0, sizeof padded);
    for (int64_t row = 0; row < part.rows(); row++) {
      __builtin_memcpy(padded + row * stride, part.from + row * part.stride, part.rowBytes());
    }
    part.from = padded;
    part.stride = stride;
  }
  if (part.besideK == ofA) return copyTile(part.from, part.stride, part.besideK, to);
  alignas(64) float turned[kTileFloats];
  copyTile(part.from, part.stride, part.besideK, turned);
  transposeVectors(turned, kSide, to, kSide);
  transposeVectors(turned + kSide / 2, kSide, to + kTileFloats / 2, kSide);
}

// A block of a factor, in groups of 16 of its `count`: each is a tile for every step of k.
struct Tiles {
  const float* first;
  int64_t groupsInPanel, panelFloats;

  int64_t rowFloats() const { return groupsInPanel * kSide; }

  const float* group(int64_t index) const {
    return first + index / groupsInPanel * panelFloats + index % groupsInPanel * kSide;
  }
};

// Reads along the rows of the block, whichever way it lies.
Tiles packTiles(const Factor& block, bool ofA, float* to) {
  const int64_t steps = stepsOf(block.depth);
  const int64_t groups = (block.count + kSide - 1) / kSide;
  for (int64_t outer = 0; outer < (block.besideK ? groups : steps); outer++) {
    for (int64_t inner = 0; inner < (block.besideK ? steps : groups); inner++) {
      const int64_t group = block.besideK ? outer : inner;
      const int64_t step = block.besideK ? inner : outer;
      packTile(block.part(group * kSide, step * kStepDepth, kSide, kStepDepth), ofA,
               to + (group * steps + step) * kTileFloats);
    }
  }
  return {to, 1, steps * kTileFloats};
}

// Of a factor that is in panels already. They are read in place, unless the last step is short.
Tiles panelTiles(const Bf16MatmulTask& task, int64_t column, int64_t columns, int64_t k,
                 int64_t depth) {
  constexpr int64_t kGroups = kPanelColumns / kSide;
  const uint16_t* from = task.b + column / kPanelColumns * task.strideB + k * kPanelColumns;
  const int64_t floats = (depth + 1) / 2 * kPanelColumns;
  const int64_t whole = stepsOf(depth) * kGroups * kTileFloats;
  if (floats == whole && reinterpret_cast<uintptr_t>(from) % sizeof(float) == 0) {
    return {reinterpret_cast<const float*>(from), kGroups, task.strideB / 2};
  }
  for (int64_t panel = 0; panel * kPanelColumns < columns; panel++) {
    float* to = task.packB + panel * whole;
    __builtin_memcpy(to, from + panel * task.strideB, floats * sizeof(float));
    __builtin_memset(to + floats, 0, (whole - floats) * sizeof(float));
  }
  return {task.packB, kGroups, whole};
}
