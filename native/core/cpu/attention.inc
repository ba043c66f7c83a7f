// Attention and its gradient, one head of one sample after the other (contract.ts). Of the
// scores the rows of kQueries queries are held at a time.

constexpr float kLaneNumbers[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15};

// Numbers that one row of scores takes.
inline int64_t paddedTokens(int64_t tokens) { return wholeVectors(tokens); }

// to[d * padded + token] = rows[token][d]; what lies beyond the tokens is anything, and so are
// chains over it, which the counts of the loops leave out.
inline void packHead(Rows rows, int64_t tokens, int64_t size, float* to) {
  packTransposed(rows.first, rows.stride, tokens, size, to, paddedTokens(tokens), tokens);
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
  int64_t padded() const { return paddedTokens(shape.tokens); }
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

// Asks for the next head's share of some tokens, in an array of `parts` times all heads a token.
// The rows of a head are too short and too far apart for a processor to see them coming.
inline void prefetchTokens(const Head& head, const float* array, int64_t parts, int64_t first,
                           int64_t tokens) {
  const bool wraps = head.head + 1 == head.shape.heads;
  const int64_t token = (head.sample + (wraps ? 1 : 0)) * head.shape.tokens + first;
  const float* from = array + (wraps ? 0 : (head.head + 1) * head.shape.size);
  for (int64_t row = token * parts; row < (token + tokens) * parts; row++) {
    prefetchRow(from + row * head.wide(), head.shape.size);
  }
}

template <typename Task, typename Each>
inline void eachHead(const Task& task, Each each) {
  for (int64_t i = task.from; i < task.to; i++) {
    each(Head{task.shape, i / task.shape.heads, i % task.shape.heads});
  }
}

// Adds the mask's numbers for a query to its scores.
inline void addMask(const Head& head, int64_t query, float* row, int64_t count) {
  const auto [ofSample, ofHead, ofQuery, ofKey] = head.shape.maskStrides;
  const float* mask =
      head.shape.mask + head.sample * ofSample + head.head * ofHead + query * ofQuery;
  if (ofKey == 0) return mapOne(row, row, count, [&](Vector x) { return add(x, spread(*mask)); });
  mapTwo(row, mask, row, count, [](Vector x, Vector y) { return add(x, y); });
}

// Scores of the queries from `first` on, and -infinity up to the end of the last vector: their
// exponentials are 0, so that no loop over them has a remainder.
template <int kRows>
inline void scoreRows(const Head& head, const float* qkv, const float* keys, int64_t first,
                      float* scores) {
  const int64_t padded = head.padded();
  const Seen seen = head.seenFrom(first);
  const int64_t whole = wholeVectors(seen.of(kRows - 1));
  const Rows queries = head.rows(qkv, 0);
  dotRows<kRows>({queries[first], queries.stride}, keys, padded, head.shape.size, whole, scores);
  const Vector factor = spread(head.shape.factor);
  for (float* at = scores; at < scores + whole; at += kW) {
    for (int r = 0; r < kRows; r++) store(at + r * padded, mul(load(at + r * padded), factor));
  }
  for (int r = 0; r < kRows && head.shape.mask != nullptr; r++) {
    addMask(head, first + r, scores + r * padded, seen.of(r));
  }
  for (int64_t at = seen.count / kW * kW; at < whole; at += kW) {
    for (int r = 0; r < kRows; r++) {
      float* to = scores + r * padded + at;
      const Vector left = spread(static_cast<float>(seen.of(r) - at));
      store(to, pickGreater(left, load(kLaneNumbers), load(to), spread(-__builtin_inff())));
    }
  }
}

// Softmax of the rows of scores in place, and the logarithm of each sum with the largest score.
template <int kRows>
inline void shareRows(QueryCount<kRows> count, int64_t padded, int64_t whole, float* scores,
                      float* logSum) {
  float max[kRows], sums[kRows];
  for (int r = 0; r < kRows; r++) {
    max[r] = largest(scores + r * padded, whole);
    if (max[r] == -__builtin_inff()) max[r] = 0;
  }
  const auto most = spreadRows(max, count);
  for (int64_t at = 0; at < whole; at += kW) {
    storeRows(scores + at, padded, expOf(sub(loadRows(scores + at, padded, count), most)));
  }
  for (int r = 0; r < kRows; r++) {
    const float* row = scores + r * padded;
    sums[r] = laneSum(whole, [=](int64_t at, int64_t) { return load(row + at); });
    if (sums[r] == 0) sums[r] = 1;
    logSum[r] = max[r] + logScalar(sums[r]);
  }
  const auto sum = spreadRows(sums, count);
  for (int64_t at = 0; at < whole; at += kW) {
    storeRows(scores + at, padded, div(loadRows(scores + at, padded, count), sum));
  }
}

void attention(const AttentionTask& task) {
  const AttentionShape& shape = task.shape;
  float* keys = task.scratch;
  float* scores = keys + shape.size * paddedTokens(shape.tokens);
  Polling polling{task.poll};
  eachHead(task, [&](const Head& head) {
    if (polling.stopped) return;
    const int64_t padded = head.padded();
    float* logSum = task.logSum + head.sums();
    packHead(head.rows(task.qkv, 1), shape.tokens, shape.size, keys);
    eachQueries(shape.tokens, [&](int64_t first, auto count) {
      constexpr int kRows = decltype(count)::value;
      const Seen seen = head.seenFrom(first);
      const int64_t most = seen.of(kRows - 1);
      if (polling.stopsAfter(2 * kRows * most * (shape.size + 1))) return;
      scoreRows<kRows>(head, task.qkv, keys, first, scores);
      eachQuad<kRows>([&](int r, auto quad) {
        prefetchTokens(head, task.qkv, 3, first + r, quad.value);
        shareRows(quad, padded, wholeVectors(most), scores + r * padded, logSum + first + r);
      });
      prefetchTokens(head, task.out, 1, first, kRows);
      weighRows<kRows>({scores, padded}, head.rows(task.qkv, 2), seen, shape.size,
                       head.narrow(task.out) + first * head.wide(), head.wide());
    });
  });
}

// Makes shares of the scores in `shares`, and gradients of the scores of those of the shares in
// `changes`.
template <int kRows>
inline void changeRows(const Head& head, QueryCount<kRows> count, int64_t whole,
                       const float* logSum, const float* means, float* shares, float* changes) {
  const int64_t padded = head.padded();
  const bool isShared = head.shape.mask != nullptr;
  float unused[kRows];
  if (isShared) shareRows(count, padded, whole, shares, unused);
  const auto logs = spreadRows(logSum, count);
  const auto mean = spreadRows(means, count);
  const auto factor = spreadAs(mean, head.shape.factor);
  for (int64_t at = 0; at < whole; at += kW) {
    const auto score = loadRows(shares + at, padded, count);
    const auto share = isShared ? score : expOf(sub(score, logs));
    const auto change = sub(loadRows(changes + at, padded, count), mean);
    storeRows(shares + at, padded, share);
    storeRows(changes + at, padded, mul(mul(share, change), factor));
  }
}

void attentionGradient(const AttentionGradientTask& task) {
  const AttentionShape& shape = task.shape;
  const int64_t padded = paddedTokens(shape.tokens);
  float* keys = task.scratch;
  float* values = keys + shape.size * padded;
  float* shares = values + shape.size * padded;
  float* changes = shares + kQueries * padded;
  // Side by side: at the stride of qkv, rows evict each other from the first cache.
  float* byKeys = changes + kQueries * padded;
  float* byValues = byKeys + shape.size * padded;
  Polling polling{task.poll};
  eachHead(task, [&](const Head& head) {
    if (polling.stopped) return;
    const int64_t wide = head.wide();
    fill(byKeys, 0, 2 * shape.size * padded);
    const float* logSum = task.logSum + head.sums();
    const Rows allQueries = head.rows(task.qkv, 0);
    packHead(head.rows(task.qkv, 1), shape.tokens, shape.size, keys);
    packHead(head.rows(task.qkv, 2), shape.tokens, shape.size, values);
    eachQueries(shape.tokens, [&](int64_t first, auto count) {
      constexpr int kRows = decltype(count)::value;
      const Seen seen = head.seenFrom(first);
      const int64_t most = seen.of(kRows - 1);
      if (polling.stopsAfter(5 * kRows * most * shape.size)) return;
      const Rows queries{allQueries[first], allQueries.stride};
      const Rows gradients{head.narrow(task.gradient) + first * wide, wide};
      const Rows outputs{head.narrow(task.output) + first * wide, wide};
      const int64_t whole = wholeVectors(most);
      scoreRows<kRows>(head, task.qkv, keys, first, shares);
      prefetchTokens(head, task.gradient, 1, first, kRows);
      prefetchTokens(head, task.output, 1, first, kRows);
      dotRows<kRows>(gradients, values, padded, shape.size, whole, changes);
      float means[kRows];
      for (int r = 0; r < kRows; r++) {
        means[r] = laneSum(shape.size, [&](int64_t d, int64_t part) {
          return mul(loadSome(gradients[r] + d, part), loadSome(outputs[r] + d, part));
        });
      }
      eachQuad<kRows>([&](int r, auto quad) {
        prefetchTokens(head, task.qkv, 3, first + r, quad.value);
        changeRows(head, quad, whole, logSum + first + r, means + r, shares + r * padded,
                   changes + r * padded);
      });
      float* toQueries = head.part(task.out, 0) + first * 3 * wide;
      const Rows keyRows = head.rows(task.qkv, 1);
      weighRows<kRows>({changes, padded}, keyRows, seen, shape.size, toQueries, 3 * wide);
      prefetchTokens(head, task.out, 3, first, kRows);
      extendRows<kRows>({changes, padded}, queries, seen, shape.size, byKeys);
      extendRows<kRows>({shares, padded}, gradients, seen, shape.size, byValues);
    });
    for (int64_t t = 0; t < shape.tokens; t++) {
      copy(byKeys + t * shape.size, head.part(task.out, 1) + t * 3 * wide, shape.size);
      copy(byValues + t * shape.size, head.part(task.out, 2) + t * 3 * wide, shape.size);
    }
  });
}
