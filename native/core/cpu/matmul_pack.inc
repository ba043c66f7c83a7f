// Copies blocks of matrices into the order in which tiles read them.

constexpr int64_t kRowsAhead = 16;

// packTransposed of whole vectors of rows and whole blocks of k.
inline void packWholeTransposed(const float* from, int64_t stride, int64_t rows, int64_t depth,
                                float* to, int64_t step, int64_t readable) {
  for (int64_t i = 0; i < rows; i += kW, from += kW * stride) {
    for (int64_t k = 0; k < depth; k += kTransposeBlock) {
      // The rows below are packed next; each is a new stream.
      for (int64_t r = kW; i + kW < readable && k % kLineFloats == 0 && r < 2 * kW; r++) {
        __builtin_prefetch(from + r * stride + k);
      }
      transposeVectors(from + k, stride, to + k * step + i, step);
    }
  }
}

// to[k * step + i] = from[i * stride + k] for i < rows, k < depth; `readable` rows may be read.
// Rows that are no whole vectors are taken in blocks from the last to the first: a block may write
// past its rows, onto places that later blocks or later k overwrite, and at most kTransposeBlock
// floats past the end.
inline void packTransposed(const float* from, int64_t stride, int64_t rows, int64_t depth,
                           float* to, int64_t step, int64_t readable) {
  constexpr int64_t kBlock = kTransposeBlock;
  int64_t k = 0;
  if (kW > kBlock && rows % kW == 0) {
    k = depth / kBlock * kBlock;
    packWholeTransposed(from, stride, rows, k, to, step, readable);
  }
  for (; k + kBlock <= depth; k += kBlock) {
    for (int64_t i = (rows - 1) / kBlock * kBlock; i >= 0; i -= kBlock) {
      // The rows below are packed next; each is a new stream.
      for (int64_t r = i; k % kLineFloats == 0 && r < i + kBlock; r++) {
        __builtin_prefetch(from + (rows + r) * stride + k);
      }
      if (i + kBlock <= readable) {
        transposeBlock(from + i * stride + k, stride, to + k * step + i, step);
        continue;
      }
      for (int64_t at = k; at < k + kBlock; at++) {
        for (int64_t r = i; r < rows; r++) to[at * step + r] = from[r * stride + at];
      }
    }
  }
  for (; k < depth; k++) {
    for (int64_t i = 0; i < rows; i++) to[k * step + i] = from[i * stride + k];
  }
}

// to[k * step + i] = from[k * stride + i] for i < count, and 0 for count <= i < step.
inline void packRows(const float* from, int64_t stride, int64_t count, int64_t depth, float* to,
                     int64_t step) {
  for (int64_t k = 0; k < depth; k++) {
    const float* source = from + k * stride;
    float* target = to + k * step;
    prefetchRow(source + kRowsAhead * stride, count);
    int64_t i = 0;
    for (; i + kW <= count; i += kW) store(target + i, load(source + i));
    if (i < count && i + kW <= step) {
      store(target + i, loadPart(source + i, count - i, 0));
      i += kW;
    }
    for (; i < count; i++) target[i] = source[i];
    for (; i < step; i++) target[i] = 0;
  }
}

// A line of each of kRows rows into two panels that are `apart`, and asks for what follows in both.
template <int64_t kRows>
inline void packHalfLines(const float* from, int64_t stride, float* to, int64_t apart) {
  constexpr int64_t kHalf = kLineFloats / 2;
  for (int64_t half = 0; half < 2; half++, from += kHalf, to += apart) {
    prefetchRow(to + kRows * kHalf, kRows * kHalf);
    for (int64_t k = 0; k < kRows; k++) {
      if (k % 2 == half) __builtin_prefetch(from + (kRows + k) * stride);
      __builtin_memcpy(to + k * kHalf, from + k * stride, sizeof(float) * kHalf);
    }
  }
}

// packRows of all whole panels of kStep among `count` columns; returns their columns. A few rows go
// to every panel before the next are read: down one panel, each row would be another page.
template <int64_t kStep>
int64_t packPanels(const float* from, int64_t stride, int64_t count, int64_t depth, float* to) {
  constexpr int64_t kRows = 8;
  const int64_t whole = count / kStep * kStep;
  for (int64_t first = 0; first < depth; first += kRows) {
    const int64_t end = lesser(first + kRows, depth);
    int64_t j = 0;
    for (; 2 * kStep == kLineFloats && end == first + kRows && j + kStep < whole; j += 2 * kStep) {
      float* target = to + j * depth + first * kStep;
      packHalfLines<kRows>(from + first * stride + j, stride, target, kStep * depth);
    }
    for (; j < whole; j += kStep) {
      for (int64_t k = first; k < end; k++) {
        const float* source = from + k * stride + j;
        float* target = to + j * depth + k * kStep;
        prefetchRow(source + kRows * stride, kStep);
        if constexpr (kStep % kW != 0) __builtin_memcpy(target, source, sizeof(float) * kStep);
        else copy(source, target, kStep);
      }
    }
  }
  return whole;
}
