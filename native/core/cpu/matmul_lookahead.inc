// What tiles ask for while they compute, into the second cache: the panel of b that comes next, or
// runs of other arrays. Asked for all at once, these lines would hold up the tiles' own loads.

constexpr int64_t kTileColumns = kTileVectors * kW;
constexpr int64_t kBlockTiles = 96 / kTileRows;

// Each row of the output has its part of the panel, `rowStep` after that of the row before.
struct Lookahead {
  const float* first = nullptr;
  int64_t rows = 0;  // that have a part
  int64_t rowStep = 0;
  // Of a panel that is not packed yet, a part is so many pieces of kTileColumns, so far apart.
  int64_t pieces = 0, pieceStep = 0;
};

// Of a packed panel, what a tile asks for with each k: the tiles of a block then cover it.
constexpr int64_t kLookaheadFloats = (kTileColumns + kBlockTiles - 1) / kBlockTiles;

inline int64_t partsOf(int64_t count, int64_t size) { return (count + size - 1) / size; }

inline Lookahead packedLookahead(const float* panel, int64_t depth) {
  return {panel, kBlockTiles * kTileRows, depth * kLookaheadFloats / kTileRows};
}

// Of a panel where it lies in b, for tiles of `rows` rows in all; `first` is left to the caller.
// Fewer than kTileColumns rows cover a part of a transposed one: packTransposed asks for the rest.
inline Lookahead lookaheadInPlace(const MatmulTask& task, int64_t depth, int64_t rows) {
  if (task.transposeB) {
    return {nullptr, kTileColumns, task.strideB, partsOf(depth, kTileColumns), kTileColumns};
  }
  const int64_t pieces = partsOf(depth, rows);
  return {nullptr, partsOf(depth, pieces), pieces * task.strideB, pieces, task.strideB};
}

inline void prefetchPart(const Lookahead& ahead, const float* piece) {
#pragma GCC unroll 1
  for (int64_t i = 0; i < ahead.pieces; i++, piece += ahead.pieceStep) {
    prefetchFar(piece, kTileColumns);
  }
}

// Of runs, what a tile asks for with each round of k.
constexpr int64_t kRunFloats = 2 * kLineFloats;

// Runs of memory that are needed soon. The one added last is taken first.
class Runs {
 public:
  // Whether tiles find their output asked for.
  bool hasOutput = false;

  void add(const float* first, int64_t floats) {
    if (floats > 0) runs_[count_++] = {first, first + floats};
  }

  // So that it is asked for as late as can be: up to `now` floats, and `left` until the end.
  void addPart(const Upcoming& whole, int64_t left, int64_t now) {
    const int64_t rest = lesser(whole.floats, left);
    add(whole.first + (whole.floats - rest), rest - (left - now));
  }

  // Runs that are not taken to their end.
  int left() const { return count_; }
  bool empty() const { return count_ == 0; }

  // Where the next so many floats begin, or `none`.
  const float* take(int64_t floats, const float* none) {
    if (empty()) return none;
    Run& run = runs_[count_ - 1];
    const float* first = run.first;
    if (run.end - first > floats) run.first += floats;
    else count_--;
    return first;
  }

 private:
  struct Run {
    const float *first, *end;
  };

  Run runs_[4 + kMaxMapValues];  // of a, the output, a residual, an epilogue, what is upcoming
  int count_ = 0;
};
