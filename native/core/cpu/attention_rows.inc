// The products of attention for a few neighbouring queries at a time: what one query loads of keys
// and values the others use too, and their chains fill the time that each waits for itself.
//
// NUMERICS-N1: every element is one chain fma in ascending order. A query reads the tokens that it
// sees and none after them, whatever these hold.
//
// The products are not inlined: they need every register.

// Queries of a block, whose sums fit in the registers of a tile. What is left of a head goes one by
// one.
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

// Row r of something that each query of a block has.
struct Rows {
  const float* first;
  int64_t stride;

  const float* operator[](int64_t r) const { return first + r * stride; }
  Rows from(int64_t r) const { return {(*this)[r], stride}; }
};

// Rows of a later head, which are too short and too far apart for a processor to see them coming.
// The products ask for them one by one: many at once would hold up their own loads.
struct NextRows {
  const float *first, *end;
  int64_t stride, size;

  [[gnu::always_inline]] void ask(int rows) {
    if (first >= end) return;
#pragma GCC unroll 8
    for (int r = 0; r < rows; r++) prefetchFar(first + r * stride, kRunFloats);
    if (size > kRunFloats) [[unlikely]] {
      for (int r = 0; r < rows; r++) {
        prefetchFar(first + r * stride + kRunFloats, size - kRunFloats);
      }
    }
    first += rows * stride;
  }
};

// Tokens whose scores lie side by side. The tokens that only some queries of a block see are of one
// line.
constexpr int64_t kScoreLine = kSumLanes;
static_assert(kScoreLine % kQueries == 0 && kScoreLine % kW == 0 && kScoreLine % kRound == 0);

// A number for each query of a block and each token: a line of each query, then the next line of
// each. So compilers know how far queries are apart, and that is no stride that the cache minds.
template <int kRows>
struct Scores {
  float* first;

  // Of the first query; that of each other is kScoreLine further.
  float* at(int64_t token) const {
    return first + (token & -kScoreLine) * kRows + (token & (kScoreLine - 1));
  }
  // A vector of each query.
  Group<kRows> read(int64_t token) const { return Group<kRows>::read(at(token), kScoreLine); }
  void write(int64_t token, const Group<kRows>& x) const { x.write(at(token), kScoreLine); }
};

// out[r][token] = scale times the chain of rows[r] · token's row over `size` numbers, for kVectors
// vectors of tokens from `token` on. The tokens' rows are the columns of `packed`.
template <int kRows, int kVectors>
[[gnu::noinline]] void dotBlock(Rows rows, Rows packed, int64_t size, float scale,
                                Scores<kRows> out, int64_t token, NextRows& next) {
  TileSums<kRows, kVectors> sums;
  sums.read(kZeros, 0);
  packed.first += token;
#pragma GCC unroll 1
  for (int64_t left = size / kRound; left > 0; left--) {
    next.ask(1);
    sums.template extend<kRound>(rows.first, rows.stride, 1, packed.first, packed.stride);
  }
#pragma GCC unroll 1
  for (int64_t left = size % kRound; left > 0; left--) {
    sums.template extend<1>(rows.first, rows.stride, 1, packed.first, packed.stride);
  }
#pragma GCC unroll 8
  for (int v = 0; v < kVectors; v++) {
    const auto ofQuery = [&](int r) { return mul(sums.of[r * kVectors + v], spread(scale)); };
    out.write(token + v * kW, Group<kRows>::from(ofQuery));
  }
}

// dotBlock for the tokens up to `end`, the end of a vector.
template <int kRows>
inline void dotRows(Rows rows, Rows packed, int64_t size, float scale, Scores<kRows> out,
                    int64_t end, NextRows& next) {
  constexpr int kVectors = kRows == 1 ? kMaxVectors : 2;
  int64_t token = 0;
  for (; token + kVectors * kW <= end; token += kVectors * kW) {
    dotBlock<kRows, kVectors>(rows, packed, size, scale, out, token, next);
  }
  for (; token < end; token += kW) dotBlock<kRows, 1>(rows, packed, size, scale, out, token, next);
}

// Of the numbers of a row: kVectors whole vectors, or one that has `part` numbers.
template <int kVectors>
struct Columns {
  int64_t first, part;

  [[gnu::always_inline]] Group<kVectors> read(const float* row) const {
    if constexpr (kVectors > 1) return Group<kVectors>::read(row);
    else return {loadSome(row, part)};
  }

  [[gnu::always_inline]] void write(float* row, const Group<kVectors>& x) const {
    if (kVectors > 1 || part == kW) x.write(row);
    else storePart(row, x.of[0], part);
  }
};

// Calls each(Columns) for the numbers of a row, in pairs of vectors and then single ones.
template <typename Each>
inline void eachColumns(int64_t size, Each each) {
  int64_t d = 0;
  for (; d + 2 * kW <= size; d += 2 * kW) each(Columns<2>{d, kW});
  for (; d < size; d += kW) each(Columns<1>{d, lesser(kW, size - d)});
}

// Calls each(the first query's score of a token, the first query that sees it), token by token.
template <int kRows, typename Each>
[[gnu::always_inline]] inline void eachSeen(Scores<kRows> scores, Seen seen, NextRows& next,
                                            Each each) {
  const int64_t rounds = seen.count / kRound * kRound;
#pragma GCC unroll 1
  for (int64_t token = 0; token < rounds; token += kRound) {
    next.ask(2);
    const float* at = scores.at(token);
#pragma GCC unroll 8
    for (int i = 0; i < kRound; i++) each(at + i, 0);
  }
#pragma GCC unroll 1
  for (int64_t token = rounds; token < seen.count; token++) each(scores.at(token), 0);
  if (!seen.causal) return;
  const float* last = scores.at(seen.count - 1);
#pragma GCC unroll 8
  for (int r = 1; r < kRows; r++) each(last + r, r);
}

// out[r][d] = the chain of factors[r][token] · tokens[token][d] over the tokens that r sees.
template <int kRows, int kVectors>
[[gnu::noinline, gnu::flatten]] void weighRows(Scores<kRows> factors, Seen seen, Rows tokens,
                                               Columns<kVectors> columns, float* out,
                                               int64_t outStride, NextRows& next) {
  TileSums<kRows, kVectors> sums;
  sums.read(kZeros, 0);
  const float* token = tokens.first + columns.first;
  eachSeen(factors, seen, next, [&](const float* factor, int from) {
    const auto x = columns.read(token);
#pragma GCC unroll 64
    for (int i = 0; i < kRows * kVectors; i++) {
      const int r = i / kVectors;
      if (r < from) continue;
      sums.of[i] = fma(spread(factor[r * kScoreLine]), x.of[i % kVectors], sums.of[i]);
    }
    token += tokens.stride;
  });
  out += columns.first;
#pragma GCC unroll 8
  for (int r = 0; r < kRows; r++, out += outStride) {
    columns.write(out, Group<kVectors>::from([&](int v) { return sums.of[r * kVectors + v]; }));
  }
}

// tokens[token][d] += factors[r][token] · rows[r][d], a step of each chain for every query r in
// ascending order, for the tokens that r sees.
template <int kRows, int kVectors>
[[gnu::noinline, gnu::flatten]] void extendRows(Scores<kRows> factors, Seen seen, Rows rows,
                                                Columns<kVectors> columns, float* tokens,
                                                int64_t stride, NextRows& next) {
  Group<kVectors> x[kRows];
#pragma GCC unroll 8
  for (int r = 0; r < kRows; r++) x[r] = columns.read(rows[r] + columns.first);
  float* token = tokens + columns.first;
  eachSeen(factors, seen, next, [&](const float* factor, int from) {
    auto sums = columns.read(token);
#pragma GCC unroll 8
    for (int r = 0; r < kRows; r++) {
      if (r >= from) sums = fma(spreadAs(sums, factor[r * kScoreLine]), x[r], sums);
    }
    columns.write(token, sums);
    token += stride;
  });
}
