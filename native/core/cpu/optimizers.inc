// Optimizer steps: every step is one f32 operation in the order of contract.ts.

// The vector at `i` of arrays of `count` elements; the last one may be partial.
struct Span {
  int64_t i, n;

  Vector read(const float* from) const {
    return n == kW ? load(from + i) : loadPart(from + i, n, 0);
  }
  void write(float* to, Vector x) const {
    storeSome(to + i, x, n);
  }
};

// `tiny` where x is below the least normal number in size, else `other`.
inline Vector whereTiny(Vector x, Vector tiny, Vector other) {
  return pickGreater(spread(0x1p-126f), magnitude(x), tiny, other);
}

inline Vector flush(Vector x) { return whereTiny(x, spread(0.0f), x); }

void sgd(const SgdTask& task) {
  const Vector rate = spread(task.hyper[0]);
  const Vector momentum = spread(task.hyper[1]);
  const Vector decay = spread(task.hyper[2]);
  for (int64_t i = 0; i < task.count; i += kW) {
    const Span span{i, lesser(kW, task.count - i)};
    const Vector p = span.read(task.parameter);
    const Vector kept = add(mul(momentum, span.read(task.velocity)), span.read(task.gradient));
    const Vector velocity = flush(add(kept, mul(decay, p)));
    span.write(task.nextVelocity, velocity);
    span.write(task.nextParameter, sub(p, mul(rate, velocity)));
  }
}

// Nothing reads moments before the next step. From so many on they go past the caches, which spares
// reading the lines that they overwrite.
constexpr int64_t kStreamedMomentsMin = 1 << 13;

inline bool startsLine(const float* x) {
  return reinterpret_cast<uintptr_t>(x) % (kLineFloats * sizeof(float)) == 0;
}

struct Moments {
  Vector first, second;
};

// The arithmetic of an update.
struct Adamw {
  AdamwTask task;
  float rate = task.hyper[0], shrink = task.hyper[0] * task.hyper[4], epsilon = task.hyper[3];
  float beta1 = task.hyper[1], rest1 = 1.0f - beta1, scale1 = task.hyper[5];
  float beta2 = task.hyper[2], rest2 = 1.0f - beta2, scale2 = task.hyper[6];

  [[gnu::always_inline]] Moments moments(Span span) const {
    const Vector g = span.read(task.gradient);
    const Vector first =
        flush(add(mul(spread(beta1), span.read(task.first)), mul(spread(rest1), g)));
    const Vector squares =
        add(mul(spread(beta2), span.read(task.second)), mul(mul(spread(rest2), g), g));
    return {first, whereTiny(first, flush(squares), squares)};
  }

  // `root` is that of the second moment.
  [[gnu::always_inline]] Vector step(Vector first, Vector root) const {
    return div(mul(first, spread(scale1)), add(mul(root, spread(scale2)), spread(epsilon)));
  }

  [[gnu::always_inline]] void move(Span span, Vector step) const {
    const Vector p = span.read(task.parameter);
    span.write(task.nextParameter, sub(sub(p, mul(spread(shrink), p)), mul(spread(rate), step)));
  }
};

// The elements [i, end); i is whole vectors.
void adamwRange(const AdamwTask& given, int64_t i, int64_t end) {
  // A processor's own prefetching of these streams begins anew at every page.
  constexpr int64_t kAhead = 256;
  const Adamw update{given};
  const AdamwTask& task = update.task;
  if (task.count >= kStreamedMomentsMin && startsLine(task.nextFirst) &&
      startsLine(task.nextSecond)) {
    const float* const arrays[] = {task.parameter, task.gradient, task.first, task.second,
                                   task.nextParameter};
    for (; i + kW <= end; i += kW) {
      if (kW == kLineFloats) {
        for (const float* array : arrays) prefetchFar(array + i + kAhead);
      }
      const Moments next = update.moments({i, kW});
      storeStreaming(task.nextFirst + i, next.first);
      storeStreaming(task.nextSecond + i, next.second);
      update.move({i, kW}, update.step(next.first, squareRoot(next.second)));
    }
    endStreaming();
  }
  for (; i < end; i += kW) {
    const Span span{i, lesser(kW, end - i)};
    const Moments next = update.moments(span);
    span.write(task.nextFirst, next.first);
    span.write(task.nextSecond, next.second);
    update.move(span, update.step(next.first, squareRoot(next.second)));
  }
}

void adamw(const AdamwTask& task) { adamwRange(task, 0, task.count); }

// An update that follows the product of its gradient, a vector at a time between the multiply-adds,
// which leave divider and memory idle. A vector passes four stages, one in each call: all at once
// they take longer than a processor looks ahead, and the product would wait (decision 0043).
struct TrailingAdamw {
  static constexpr int64_t kLag = 3 * kW;
  Adamw update;
  // Elements that have a gradient, and those that have entered the first stage.
  int64_t ready = 0, begun = 0;
  Moments fresh = {};
  Vector first = {}, root = {}, step = {};

  bool isDue() const { return begun + kW <= ready; }

  [[gnu::always_inline]] void advance() {
    const AdamwTask& task = update.task;
    const int64_t i = begun;
    const float* const arrays[] = {task.parameter,     task.gradient,  task.first,     task.second,
                                   task.nextParameter, task.nextFirst, task.nextSecond};
    for (const float* array : arrays) __builtin_prefetch(array + i + 4 * kLineFloats);
    if (i >= kLag) update.move({i - kLag, kW}, step);
    step = update.step(first, root);
    first = fresh.first;
    root = squareRoot(fresh.second);
    fresh = update.moments({i, kW});
    store(task.nextFirst + i, fresh.first);
    store(task.nextSecond + i, fresh.second);
    begun = i + kW;
  }

  // After the product. What is still in the stages begins again.
  void finish(Polling& polling) const {
    constexpr int64_t kPart = kPollWork / kFetchWork;
    const int64_t count = update.task.count;
    for (int64_t i = begun - lesser(begun, kLag); i < count; i += kPart) {
      if (polling.stopsAfter(kPollWork)) return;
      adamwRange(update.task, i, lesser(count, i + kPart));
    }
  }
};
