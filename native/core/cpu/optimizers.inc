// Optimizer steps: every step is one f32 operation in the order of contract.ts.

// The vector at `i` of arrays of `count` elements; the last one may be partial.
struct Span {
  int64_t i, n;

  Vector read(const float* from) const {
    return n == kW ? load(from + i) : loadPart(from + i, n, 0);
  }
  void write(float* to, Vector x) const {
    if (n == kW) store(to + i, x);
    else storePart(to + i, x, n);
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
constexpr int64_t kStreamedMomentsMin = 1 << 15;

inline bool startsLine(const float* x) {
  return reinterpret_cast<uintptr_t>(x) % (kLineFloats * sizeof(float)) == 0;
}

void adamw(const AdamwTask& task) {
  const float* hyper = task.hyper;
  const Vector rate = spread(hyper[0]);
  const Vector beta1 = spread(hyper[1]);
  const Vector rest1 = spread(1.0f - hyper[1]);
  const Vector beta2 = spread(hyper[2]);
  const Vector rest2 = spread(1.0f - hyper[2]);
  const Vector epsilon = spread(hyper[3]);
  const Vector shrink = spread(hyper[0] * hyper[4]);
  const Vector scale1 = spread(hyper[5]);
  const Vector scale2 = spread(hyper[6]);
  const auto update = [=](Span span, auto writeMoment) {
    const Vector p = span.read(task.parameter);
    const Vector g = span.read(task.gradient);
    const Vector first = flush(add(mul(beta1, span.read(task.first)), mul(rest1, g)));
    const Vector squares = add(mul(beta2, span.read(task.second)), mul(mul(rest2, g), g));
    const Vector second = whereTiny(first, flush(squares), squares);
    const Vector step = div(mul(first, scale1), add(mul(squareRoot(second), scale2), epsilon));
    writeMoment(task.nextFirst, first);
    writeMoment(task.nextSecond, second);
    span.write(task.nextParameter, sub(sub(p, mul(shrink, p)), mul(rate, step)));
  };
  int64_t i = 0;
  if (task.count >= kStreamedMomentsMin && startsLine(task.nextFirst) &&
      startsLine(task.nextSecond)) {
    for (; i + kW <= task.count; i += kW) {
      update({i, kW}, [=](float* to, Vector x) { storeStreaming(to + i, x); });
    }
    endStreaming();
  }
  for (; i < task.count; i += kW) {
    const Span span{i, lesser(kW, task.count - i)};
    update(span, [=](float* to, Vector x) { span.write(to, x); });
  }
}
