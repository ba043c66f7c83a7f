// Attention and its gradient, one head of one sample after the other (contract.ts). Of the
// scores the rows of kQueries queries are held at a time.

constexpr float kLaneNumbers[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};

// Numbers that the scores of one query take.
inline int64_t paddedTokens(int64_t tokens) { return partsOf(tokens, kScoreLine) * kScoreLine; }

// to[d * padded + token] = rows[token][d]; what lies beyond the tokens is anything, and so are
// chains over it, which the counts of the loops leave out.
inline Rows packHead(Rows rows, const AttentionShape& shape, float* to) {
  const int64_t padded = paddedTokens(shape.tokens);
  packTransposed(rows.first, rows.stride, shape.tokens, shape.size, to, padded, shape.tokens);
  return {to, padded};
}

// Calls each(first, QueryCount) for the blocks of queries.
template <typename Each>
inline void eachQueries(int64_t tokens, Each each) {
  int64_t first = 0;
  for (; first + kQueries <= tokens; first += kQueries) each(first, QueryCount<kQueries>{});
  for (; first < tokens; first++) each(first, QueryCount<1>{});
}

// One head of one sample.
struct Head {
  const AttentionShape& shape;
  int64_t sample, head;

  int64_t wide() const { return shape.heads * shape.size; }
  // Queries (0), keys (1) or values (2) in a qkv or its gradient.
  template <typename Float>
  Float* part(Float* qkv, int64_t which) const {
    return qkv + sample * shape.tokens * 3 * wide() + which * wide() + head * shape.size;
  }
  template <typename Float>
  Float* narrow(Float* out) const {
    return out + sample * shape.tokens * wide() + head * shape.size;
  }
  Rows rows(const float* qkv, int64_t which) const { return {part(qkv, which), 3 * wide()}; }
  int64_t sums() const { return (sample * shape.heads + head) * shape.tokens; }
  // Of the block of queries that begins with `first`.
  Seen seenFrom(int64_t first) const {
    return {shape.causal ? first + 1 : shape.tokens, shape.causal};
  }
};

// What a head asks for of an array of `parts` times all heads a token: the next head's rows, or
// where the second cache has room for two samples, as much of the next sample in one run.
inline NextRows nextRows(const Head& head, const float* array, int64_t parts) {
  constexpr int64_t kSampleFloatsMax = 1 << 13;
  const int64_t size = head.shape.size, wide = head.wide(), rows = parts * head.shape.tokens;
  const float* sample = array + head.sample * rows * wide;
  if (head.shape.tokens * wide <= kSampleFloatsMax) {
    const float* first = sample + rows * (wide + head.head * size);
    return {first, first + rows * size, size, size};
  }
  const bool wraps = head.head + 1 == head.shape.heads;
  const float* first = sample + (wraps ? rows * wide : (head.head + 1) * size);
  return {first, first + rows * wide, wide, size};
}

template <typename Task, typename Each>
inline void eachHead(const Task& task, Each each) {
  for (int64_t i = task.from; i < task.to; i++) {
    each(Head{task.shape, i / task.shape.heads, i % task.shape.heads});
  }
}

// Adds the mask's numbers to the scores of the queries from `first` on.
template <int kRows>
inline void addMask(const Head& head, int64_t first, int64_t end, Scores<kRows> scores) {
  const int64_t* strides = head.shape.maskStrides;
  const float* mask = head.shape.mask + head.sample * strides[0] + head.head * strides[1];
  const Rows rows{mask + first * strides[2], strides[2]};
  for (int64_t token = 0; token < end; token += kW) {
    const int64_t part = lesser(kW, head.shape.tokens - token);
    const auto ofQuery = [&](int r) {
      return strides[3] == 0 ? spread(*rows[r]) : loadSome(rows[r] + token, part);
    };
    scores.write(token, add(scores.read(token), Group<kRows>::from(ofQuery)));
  }
}

// Scores of the queries from `first` on, and -infinity up to `end`, the end of a vector: their
// exponentials are 0, so that no loop over them has a remainder.
template <int kRows>
inline void scoreRows(const Head& head, Rows queries, Rows keys, int64_t first, int64_t end,
                      Scores<kRows> scores, NextRows& next) {
  const Seen seen = head.seenFrom(first);
  dotRows(queries, keys, head.shape.size, head.shape.factor, scores, end, next);
  if (head.shape.mask != nullptr) addMask(head, first, end, scores);
  for (int64_t token = seen.count / kW * kW; token < end; token += kW) {
    Vector left = spread(static_cast<float>(seen.count - token));
    const Vector more = spread(seen.causal ? 1.0f : 0.0f);
    float* to = scores.at(token);
    for (int r = 0; r < kRows; r++, to += kScoreLine, left = add(left, more)) {
      store(to, pickGreater(left, load(kLaneNumbers), load(to), spread(-kInfinity)));
    }
  }
}

// Softmax of the scores in place. Of each query: what was taken from its scores, and what their
// exponentials were divided by.
template <int kRows>
[[gnu::flatten]] void shareRows(Scores<kRows> scores, int64_t end, float* largest, float* sums) {
  using Shares = Group<kRows>;
  // A NaN is passed over here, and makes the sum NaN.
  auto most = Shares::from([](int) { return spread(-kInfinity); });
  for (int64_t token = 0; token < end; token += kW) most = atLeast(most, scores.read(token));
#pragma GCC unroll 8
  for (int r = 0; r < kRows; r++) {
    const float max = fold(most.of[r], [](Vector x, Vector y) { return atLeast(x, y); });
    largest[r] = max == -kInfinity ? 0 : max;
  }
  for (int64_t token = 0; token < end; token += kW) {
    scores.write(token, expOf(sub(scores.read(token), Shares::spreading(largest))));
  }
  Shares lanes[kLaneVectors] = {};
  for (int64_t line = 0; line < end; line += kScoreLine) {
    for (int l = 0; l < kLaneVectors && line + l * kW < end; l++) {
      lanes[l] = add(lanes[l], scores.read(line + l * kW));
    }
  }
#pragma GCC unroll 8
  for (int r = 0; r < kRows; r++) {
    Vector own[kLaneVectors];
    for (int l = 0; l < kLaneVectors; l++) own[l] = lanes[l].of[r];
    const float sum = sumOfLanes(own);
    sums[r] = sum == 0 ? 1 : sum;
  }
  for (int64_t token = 0; token < end; token += kW) {
    scores.write(token, div(scores.read(token), Shares::spreading(sums)));
  }
}

void attention(const AttentionTask& task) {
  const AttentionShape& shape = task.shape;
  const int64_t padded = paddedTokens(shape.tokens);
  float* sums = task.scratch + shape.size * padded;
  Polling polling{task.poll};
  eachHead(task, [&](const Head& head) {
    if (polling.stopped) return;
    const int64_t wide = head.wide();
    float* logSum = task.logSum + head.sums();
    const Rows keys = packHead(head.rows(task.qkv, 1), shape, task.scratch);
    NextRows nextQkv = nextRows(head, task.qkv, 3), nextOut = nextRows(head, task.out, 1);
    eachQueries(shape.tokens, [&](int64_t first, auto count) {
      constexpr int kRows = decltype(count)::value;
      const Scores<kRows> scores{sums + padded};
      const Seen seen = head.seenFrom(first);
      const int64_t end = wholeVectors(seen.of(kRows - 1));
      if (polling.stopsAfter(2 * kRows * end * (shape.size + 1))) return;
      scoreRows(head, head.rows(task.qkv, 0).from(first), keys, first, end, scores, nextQkv);
      nextOut.ask(kRows);
      shareRows(scores, end, logSum + first, sums + first);
      eachColumns(shape.size, [&](auto columns) {
        float* out = head.narrow(task.out) + first * wide;
        weighRows(scores, seen, head.rows(task.qkv, 2), columns, out, wide, nextQkv);
      });
    });
    if (polling.stopped) return;
    mapTwo(logSum, sums, logSum, shape.tokens, [](Vector x, Vector y) { return add(x, logOf(y)); });
  });
}

// Makes shares of the scores in `shares`, and gradients of the scores of those of the shares in
// `changes`.
template <int kRows>
[[gnu::flatten]] void changeRows(const Head& head, int64_t end, const float* logSum,
                                 const float* means, Scores<kRows> shares, Scores<kRows> changes) {
  const bool isShared = head.shape.mask != nullptr;
  const float factor = head.shape.factor;
  for (int64_t token = 0; token < end; token += kW) {
    const auto score = shares.read(token);
    const auto share = isShared ? score : expOf(sub(score, Group<kRows>::spreading(logSum)));
    shares.write(token, share);
    const auto change = sub(changes.read(token), Group<kRows>::spreading(means));
    changes.write(token, mul(mul(share, change), spreadAs(share, factor)));
  }
}

// out[r] = the sum of the products of x[r] and y[r].
template <int kRows>
inline void sumProducts(Rows x, Rows y, int64_t size, float* out) {
  for (int r = 0; r < kRows; r++) {
    out[r] = laneSum(size, [&](int64_t d, int64_t part) {
      return mul(loadSome(x[r] + d, part), loadSome(y[r] + d, part));
    });
  }
}

void attentionGradient(const AttentionGradientTask& task) {
  const AttentionShape& shape = task.shape;
  const int64_t padded = paddedTokens(shape.tokens);
  const int64_t packed = shape.size * padded;
  // Side by side: at the stride of qkv, rows evict each other from the first cache.
  float* byKeys = task.scratch + 2 * packed;
  float* byValues = byKeys + packed;
  Polling polling{task.poll};
  eachHead(task, [&](const Head& head) {
    if (polling.stopped) return;
    const int64_t wide = head.wide();
    fill(byKeys, 0, 2 * packed);
    const float* logSum = task.logSum + head.sums();
    const Rows keys = packHead(head.rows(task.qkv, 1), shape, task.scratch);
    const Rows values = packHead(head.rows(task.qkv, 2), shape, task.scratch + packed);
    NextRows nextQkv = nextRows(head, task.qkv, 3), nextOut = nextRows(head, task.out, 3);
    NextRows nextGradient = nextRows(head, task.gradient, 1);
    NextRows nextOutput = nextRows(head, task.output, 1);
    eachQueries(shape.tokens, [&](int64_t first, auto count) {
      constexpr int kRows = decltype(count)::value;
      const Scores<kRows> shares{byValues + packed}, changes{shares.first + kRows * padded};
      const Seen seen = head.seenFrom(first);
      const int64_t end = wholeVectors(seen.of(kRows - 1));
      if (polling.stopsAfter(5 * kRows * end * shape.size)) return;
      const Rows queries = head.rows(task.qkv, 0).from(first);
      const Rows gradients{head.narrow(task.gradient) + first * wide, wide};
      const Rows outputs{head.narrow(task.output) + first * wide, wide};
      float means[kRows], unused[kRows];
      scoreRows(head, queries, keys, first, end, shares, nextQkv);
      if (shape.mask != nullptr) shareRows(shares, end, unused, unused);
      dotRows(gradients, values, shape.size, 1, changes, end, nextQkv);
      sumProducts<kRows>(gradients, outputs, shape.size, means);
      nextGradient.ask(kRows);
      changeRows(head, end, logSum + first, means, shares, changes);
      eachColumns(shape.size, [&](auto columns) {
        float* toQueries = head.part(task.out, 0) + first * 3 * wide;
        weighRows(changes, seen, head.rows(task.qkv, 1), columns, toQueries, 3 * wide, nextOutput);
        extendRows(changes, seen, queries, columns, byKeys, shape.size, nextOut);
        extendRows(shares, seen, gradients, columns, byValues, shape.size, nextOut);
      });
    });
    for (int64_t t = 0; t < shape.tokens; t++) {
      copy(byKeys + t * shape.size, head.part(task.out, 1) + t * 3 * wide, shape.size);
      copy(byValues + t * shape.size, head.part(task.out, 2) + t * 3 * wide, shape.size);
    }
  });
}
