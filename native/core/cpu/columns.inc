// Sums and largest elements of the columns of a matrix.

inline void addRows(const float* a, int64_t stride, int64_t rows, int64_t count,
                    Vector (&lanes)[kSumLanes]) {
  for (int64_t row = 0; row < rows; row += kSumLanes) {
#pragma GCC unroll 16
    for (int l = 0; l < kSumLanes; l++) {
      if (row + l < rows) lanes[l] = add(lanes[l], loadSome(a + (row + l) * stride, count));
    }
  }
}

// The tree of reduce.h over the lanes kApart from each other that begin with the first row, where
// a lane has one row at most. A sum that would be +0 may be -0.
template <int kApart>
[[gnu::always_inline]] inline Vector treeOfRows(const float* a, int64_t stride, int64_t rows,
                                                int64_t count) {
  if constexpr (kApart == kSumLanes) {
    return loadSome(a, count);
  } else {
    if (rows <= kApart) return loadSome(a, count);
    return add(treeOfRows<2 * kApart>(a, stride, rows, count),
               treeOfRows<2 * kApart>(a + kApart * stride, stride, rows - kApart, count));
  }
}

// One vector of columns: lane l of the sum is a vector of its own.
inline Vector columnSumVector(const float* a, int64_t stride, int64_t rows, int64_t count,
                              Polling& polling) {
  Vector lanes[kSumLanes];
#pragma GCC unroll 16
  for (Vector& lane : lanes) lane = spread(0.0f);
  // A multiple of the lanes, so that every row is added to the same one as without a pause.
  constexpr int64_t kRows = 256 * kSumLanes;
  for (int64_t row = 0; row < rows; row += kRows) {
    const int64_t some = lesser(kRows, rows - row);
    addRows(a + row * stride, stride, some, count, lanes);
    if (polling.stopsAfter(some * kFetchWork)) break;
  }
#pragma GCC unroll 4
  for (int level = 1; level <= __builtin_ctz(kSumLanes); level++) {
    const int width = kSumLanes >> level;
#pragma GCC unroll 8
    for (int i = 0; i < width; i++) lanes[i] = add(lanes[i], lanes[i + width]);
  }
  return lanes[0];
}

// A larger, wide matrix is read row by row: the caches would not keep it for each of its vectors.
constexpr int64_t kCachedElements = 1 << 16;
constexpr int64_t kWideColumns = 32;
// Columns whose lanes fill half of the first cache.
constexpr int64_t kLaneColumns = 256;

// Of at most kLaneColumns, with the lanes in memory.
inline void columnSumByRows(const float* a, int64_t stride, int64_t rows, int64_t columns,
                            float* out, Polling& polling) {
  alignas(64) float lanes[kSumLanes][kLaneColumns] = {};
  const auto plus = [](Vector x, Vector y) { return add(x, y); };
  for (int64_t row = 0; row < rows && !polling.stopsAfter(columns + kFetchWork); row++) {
    float* lane = lanes[row % kSumLanes];
    for (int64_t j = 0; j < columns; j += kW) {
      store(lane + j, add(load(lane + j), loadSome(a + row * stride + j, lesser(kW, columns - j))));
    }
  }
  for (int width = kSumLanes / 2; width > 0; width /= 2) {
    for (int i = 0; i < width; i++) {
      mapTwo(lanes[i], lanes[i + width], width == 1 ? out : lanes[i], columns, plus);
    }
  }
}

void columnSum(const float* a, int64_t stride, int64_t rows, int64_t columns, float* out,
               const Poll& poll) {
  if (rows > 0 && rows <= kSumLanes) {
    for (int64_t j = 0; j < columns; j += kW) {
      const int64_t count = lesser(kW, columns - j);
      storeSome(out + j, add(treeOfRows<1>(a + j, stride, rows, count), spread(0.0f)), count);
    }
    return;
  }
  Polling polling{poll};
  if (rows > 2 * kSumLanes && columns >= kWideColumns && rows * stride > kCachedElements) {
    for (int64_t j = 0; j < columns && !polling.stopped; j += kLaneColumns) {
      columnSumByRows(a + j, stride, rows, lesser(kLaneColumns, columns - j), out + j, polling);
    }
    return;
  }
  for (int64_t j = 0; j < columns && !polling.stopped; j += kW) {
    const int64_t count = lesser(kW, columns - j);
    storeSome(out + j, columnSumVector(a + j, stride, rows, count, polling), count);
  }
}

void columnMax(const float* a, int64_t stride, int64_t rows, int64_t columns, float* out,
               const Poll& poll) {
  constexpr int64_t kRows = 16;  // at a time; out holds the largest so far
  Polling polling{poll};
  for (int64_t first = 0; first == 0 || first < rows; first += kRows) {
    const int64_t end = lesser(rows, first + kRows);
    for (int64_t j = 0; j < columns; j += kW) {
      const int64_t count = lesser(kW, columns - j);
      Vector held = first == 0 ? spread(-__builtin_inff()) : loadSome(out + j, count);
      for (int64_t row = first; row < end; row++) {
        held = larger(loadSome(a + row * stride + j, count), held);
      }
      storeSome(out + j, add(held, spread(0.0f)), count);
    }
    if (polling.stopsAfter(kRows * (columns + kFetchWork))) return;
  }
}
