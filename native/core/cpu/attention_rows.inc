// The products of attention for a few neighbouring queries at a time: what one query loads of keys
// and values the others use too, and their chains fill the time that each waits for itself.
//
// NUMERICS-N1: every element is one chain fma in ascending order. A query reads the tokens that it
// sees and none after them, whatever these hold.
//
// The products are not inlined: they need every register.

// Queries of a block: whole Quads, whose sums fit in the registers of a tile. What is left of a
// head goes one by one.
constexpr int kQueries = kTileRows * kTileVectors >= 24 ? 8 : 4;
template <int kCount>
struct QueryCount {
  static constexpr int value = kCount;
};

// The tokens that the queries of a block see: the first of them the first `count`, and where it is
// causal each of the others one more than the query before.
struct Seen {
  int64_t count;
  bool causal;

  int64_t of(int64_t row) const { return causal ? count + row : count; }
};

// The vector at `from` of every query's row, or one number of each in all places.
inline Quad loadRows(const float* from, int64_t stride, QueryCount<4>) {
  return loadQuad(from, stride);
}
inline Vector loadRows(const float* from, int64_t, QueryCount<1>) { return load(from); }
inline void storeRows(float* to, int64_t stride, Quad x) { storeQuad(to, stride, x); }
inline void storeRows(float* to, int64_t, Vector x) { store(to, x); }
inline Quad spreadRows(const float* x, QueryCount<4>) {
  return {spread(x[0]), spread(x[1]), spread(x[2]), spread(x[3])};
}
inline Vector spreadRows(const float* x, QueryCount<1>) { return spread(x[0]); }

// Calls each(first row, QueryCount) for the Quads of a block, or for its one row.
template <int kRows, typename Each>
inline void eachQuad(Each each) {
#pragma GCC unroll 1
  for (int r = 0; r < kRows; r += 4) each(r, QueryCount<kRows == 1 ? 1 : 4>{});
}

// Row r of something that each query of a block has.
struct Rows {
  const float* first;
  int64_t stride;

  const float* operator[](int64_t r) const { return first + r * stride; }
};

// out[r][token] = the chain of rows[r] · token's row over `size` numbers, for kVectors vectors of
// tokens. packed[d * padded + token] are the tokens' rows.
template <int kRows, int kVectors>
[[gnu::noinline]] void dotBlock(Rows rows, const float* packed, int64_t padded, int64_t size,
                                float* out) {
  TileSums<kRows, kVectors> sums;
  sums.read(kZeros, 0);
#pragma GCC unroll 4
  for (int64_t d = 0; d < size; d++) {
    sums.template extend<1>(rows.first, rows.stride, 1, packed, padded);
  }
  sums.write(out, padded);
}

// dotBlock for whole vectors of at least `count` tokens.
template <int kRows>
inline void dotRows(Rows rows, const float* packed, int64_t padded, int64_t size, int64_t count,
                    float* out) {
  constexpr int kVectors = kRows == 1 ? 8 : 2;
  const int64_t whole = wholeVectors(count);
  int64_t at = 0;
  for (; at + kVectors * kW <= whole; at += kVectors * kW) {
    dotBlock<kRows, kVectors>(rows, packed + at, padded, size, out + at);
  }
  for (; at < whole; at += kW) dotBlock<kRows, 1>(rows, packed + at, padded, size, out + at);
}

// Calls each(d, vectors, part) for the numbers of a row, in pairs of vectors and then single ones:
// `vectors` is a type with the constant kCount, `part` the numbers of its last vector.
struct OneVector {
  static constexpr int kCount = 1;
};
struct TwoVectors {
  static constexpr int kCount = 2;
};
template <typename Each>
inline void eachVectors(int64_t size, Each each) {
  int64_t d = 0;
  for (; d + 2 * kW <= size; d += 2 * kW) each(d, TwoVectors{}, kW);
  for (; d < size; d += kW) each(d, OneVector{}, lesser(kW, size - d));
}

template <int kVectors>
inline void loadVectors(const float* from, int64_t part, Vector (&to)[kVectors]) {
  for (int v = 0; v + 1 < kVectors; v++) to[v] = load(from + v * kW);
  to[kVectors - 1] = loadSome(from + (kVectors - 1) * kW, kVectors > 1 ? kW : part);
}

template <int kVectors>
inline void storeVectors(float* to, int64_t part, const Vector (&from)[kVectors]) {
  for (int v = 0; v + 1 < kVectors; v++) store(to + v * kW, from[v]);
  if (kVectors > 1 || part == kW) store(to + (kVectors - 1) * kW, from[kVectors - 1]);
  else storePart(to + (kVectors - 1) * kW, from[kVectors - 1], part);
}

// out[r][d] = the chain of factors[r][token] · tokens[token][d] over the tokens that r sees.
template <int kRows>
[[gnu::noinline]] void weighRows(Rows factors, Rows tokens, Seen seen, int64_t size, float* out,
                                 int64_t outStride) {
  eachVectors(size, [&](int64_t d, auto vectors, int64_t part) {
    constexpr int kVectors = decltype(vectors)::kCount;
    Vector sums[kRows][kVectors];
    for (auto& row : sums) {
      for (Vector& sum : row) sum = spread(0.0f);
    }
    const auto step = [&](int64_t token, int from) __attribute__((always_inline)) {
      Vector x[kVectors];
      loadVectors(tokens[token] + d, part, x);
      for (int r = from; r < kRows; r++) {
        const Vector factor = spread(factors[r][token]);
        for (int v = 0; v < kVectors; v++) sums[r][v] = fma(factor, x[v], sums[r][v]);
      }
    };
#pragma GCC unroll 2
    for (int64_t token = 0; token < seen.count; token++) step(token, 0);
#pragma GCC unroll 8
    for (int r = 1; r < kRows; r++) {
      if (seen.causal) step(seen.count - 1 + r, r);
    }
    for (int r = 0; r < kRows; r++) storeVectors(out + r * outStride + d, part, sums[r]);
  });
}

// tokens[token][d] += factors[r][token] · rows[r][d], a step of each chain for every query r in
// ascending order, for the tokens that r sees.
template <int kRows>
[[gnu::noinline]] void extendRows(Rows factors, Rows rows, Seen seen, int64_t size, float* tokens) {
  eachVectors(size, [&](int64_t d, auto vectors, int64_t part) {
    constexpr int kVectors = decltype(vectors)::kCount;
    Vector x[kRows][kVectors];
    for (int r = 0; r < kRows; r++) loadVectors(rows[r] + d, part, x[r]);
    const auto step = [&](int64_t token, int from) __attribute__((always_inline)) {
      float* to = tokens + token * size + d;
      Vector sums[kVectors];
      loadVectors(to, part, sums);
      for (int r = from; r < kRows; r++) {
        const Vector factor = spread(factors[r][token]);
        for (int v = 0; v < kVectors; v++) sums[v] = fma(factor, x[r][v], sums[v]);
      }
      storeVectors(to, part, sums);
    };
#pragma GCC unroll 2
    for (int64_t token = 0; token < seen.count; token++) step(token, 0);
#pragma GCC unroll 8
    for (int r = 1; r < kRows; r++) {
      if (seen.causal) step(seen.count - 1 + r, r);
    }
  });
}
