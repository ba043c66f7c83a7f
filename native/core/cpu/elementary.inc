// exp, log, tanh and erf: the f32 operations of packages/gpu/src/elementary.ts one by one, without
// multiply-add, so that every level and plain TypeScript give equal bits. Error: at most 2 ulp
// (elementary_test.cc).

constexpr float kLog2E = 1.4426950408889634;
// ln 2 in two parts: the first has 9 significant bits, so that n * kLn2High is exact.
constexpr float kLn2High = 0.693359375;
constexpr float kLn2Low = 0.6931471805599453 - 0.693359375;
constexpr float kExpMax = 88.72283935546875;
constexpr float kExpMin = -104;
// The reciprocals of 7! down to 2!: Taylor's polynomial.
constexpr double kFactorials[] = {5040, 720, 120, 24, 6, 2};

// e^x = p 2^n with n = floor(x log2 e + 1/2). V is a Vector or a Group, here and below.
template <typename V>
inline V doublings(V x) {
  return roundDown(add(mul(x, spreadAs(x, kLog2E)), spreadAs(x, 0.5f)));
}

// p: the polynomial in r = x - n ln 2.
template <typename V>
inline V expRest(V x, V n) {
  const V high = sub(x, mul(n, spreadAs(x, kLn2High)));
  const V r = sub(high, mul(n, spreadAs(x, kLn2Low)));
  V p = spreadAs(x, static_cast<float>(1 / kFactorials[0]));
#pragma GCC unroll 8
  for (int i = 1; i < 6; i++) {
    p = add(mul(p, r), spreadAs(x, static_cast<float>(1 / kFactorials[i])));
  }
  return add(add(mul(mul(r, r), p), r), spreadAs(x, 1.0f));
}

constexpr float kExpBound = 80;

// Of numbers up to that in size, and NaN.
template <typename V>
inline V expBounded(V x) {
  const V n = doublings(x);
  return mul(expRest(x, n), powerOfTwo(n));
}

// At the limits the result is 0 and infinity already. Below the lower one, where every masked score
// is, p is made 0: a product that underflows takes Intel's processors some hundred cycles.
template <typename V>
inline V expOf(V x) {
  // The widest level scales in one instruction.
  if (kW < kLineFloats && allBelow(magnitude(x), kExpBound)) return expBounded(x);
  const V held = atLeast(atMost(x, spreadAs(x, kExpMax)), spreadAs(x, kExpMin));
  const V n = doublings(held);
  return scaled(pickGreater(spreadAs(x, kExpMin), x, spreadAs(x, 0.0f), expRest(held, n)), n);
}

// By Horner's rule.
template <int kCount, typename V>
inline V polynomial(const double (&coefficients)[kCount], V x) {
  V sum = spreadAs(x, static_cast<float>(coefficients[kCount - 1]));
  for (int i = kCount - 2; i >= 0; i--) {
    sum = add(mul(sum, x), spreadAs(x, static_cast<float>(coefficients[i])));
  }
  return sum;
}

// The compiler's own vectors, so that no level needs primitives for whole numbers.
typedef uint32_t VectorBits __attribute__((vector_size(sizeof(Vector))));
typedef int32_t VectorIntegers __attribute__((vector_size(sizeof(Vector))));
typedef float VectorFloats __attribute__((vector_size(sizeof(Vector))));

constexpr uint32_t kSqrtHalfBits = 0x3f3504f3;

// A positive normal x is m 2^e with m in [sqrt 1/2, sqrt 2). Of any other x, m is in that range.
inline Vector mantissaOf(Vector x) {
  const VectorBits above = __builtin_bit_cast(VectorBits, x) - kSqrtHalfBits;
  return __builtin_bit_cast(Vector, (above & 0x7fffffu) + kSqrtHalfBits);
}

inline Vector exponentOf(Vector x) {
  const VectorBits above = __builtin_bit_cast(VectorBits, x) - kSqrtHalfBits;
  const VectorIntegers e = __builtin_bit_cast(VectorIntegers, above) >> 23;
  return __builtin_bit_cast(Vector, __builtin_convertvector(e, VectorFloats));
}

constexpr double kLogP[] = {2.0 / 3, 2.0 / 5, 2.0 / 7, 2.0 / 9};

// log(m 2^e): s = (m - 1)/(m + 1), log m = 2s + 2/3 s^3 + ... to s^9, written as d - s (d - t) with
// d = m - 1 exact.
template <typename V>
inline V logOfParts(V m, V e) {
  const V d = sub(m, spreadAs(m, 1.0f));
  const V s = div(d, add(d, spreadAs(m, 2.0f)));
  const V z = mul(s, s);
  const V t = mul(polynomial(kLogP, z), z);
  const V low = sub(mul(e, spreadAs(m, kLn2Low)), mul(s, sub(d, t)));
  return add(mul(e, spreadAs(m, kLn2High)), add(d, low));
}

constexpr float kLeastNormal = 0x1p-126f;
constexpr float kInfinity = __builtin_inff();

// Whether none needs logOfAny, which takes twice as long with AVX2.
inline bool allUsual(Vector x) {
  return allGreater(x, spread(kLeastNormal)) && allBelow(x, kInfinity);
}

// Of any numbers: subnormal ones are scaled by 2^24 first.
inline Vector logOfAny(Vector x) {
  const Vector least = spread(kLeastNormal);
  const Vector scaled = mul(x, pickGreater(least, x, spread(0x1p24f), spread(1.0f)));
  const Vector e = exponentOf(scaled);
  const Vector y = logOfParts(mantissaOf(scaled), pickGreater(least, x, sub(e, spread(24.0f)), e));
  const Vector positive = pickGreater(spread(kInfinity), x, y, x);
  const Vector other =
      pickGreater(least, magnitude(scaled), spread(-kInfinity), spread(__builtin_nanf("")));
  return pickGreater(x, spread(0.0f), positive, other);
}

inline Vector logOf(Vector x) {
  return allUsual(x) ? logOfParts(mantissaOf(x), exponentOf(x)) : logOfAny(x);
}

template <int kCount>
inline Group<kCount> logOf(const Group<kCount>& x) {
  bool usual = true;
#pragma GCC unroll 16
  for (int i = 0; i < kCount; i++) usual = usual && allUsual(x.of[i]);
  if (!usual) return across(logOfAny, x);
  return logOfParts(across(mantissaOf, x), across(exponentOf, x));
}

inline float logScalar(float x) {
  float lanes[kWidth];
  store(lanes, logOf(spread(x)));
  return lanes[0];
}

template <typename V>
inline V withSign(V size, V x) {
  const V zero = spreadAs(x, 0.0f);
  return pickGreater(zero, x, sub(zero, size), size);
}

constexpr double kTanhP[] = {-0.3333332538604736,   0.13332995772361755,   -0.053922124207019806,
                             0.021575838327407837,  -0.007892183028161526, 0.0019017993472516537};

// x + x^3 P(x^2) where x is small, else 1 - 2/(e^2|x| + 1) with the sign of x.
template <typename V>
inline V tanhOf(V x) {
  const V one = spreadAs(x, 1.0f);
  const V size = magnitude(x);
  const V z = mul(x, x);
  const V small = add(x, mul(x, mul(z, polynomial(kTanhP, z))));
  const V held = atMost(size, spreadAs(x, 10.0f));
  const V t = sub(one, div(spreadAs(x, 2.0f), add(expBounded(add(held, held)), one)));
  const V y = pickGreater(spreadAs(x, 0.7f), size, small, withSign(t, x));
  return pickGreater(size, spreadAs(x, 0.0f), y, x);
}

constexpr float kErfSmall = 0.85f;
constexpr double kErfQ[] = {0.12837916612625122,   -0.3761257529258728,   0.11282770335674286,
                            -0.026804570108652115, 0.0050542703829705715, -0.0006332609918899834};
constexpr double kErfP[] = {0.00011469877790659666, 1.1280155181884766,    0.6366016268730164,
                            0.10444806516170502,    -0.022478993982076645, 0.003107184311375022,
                            -0.00020252792455721647};

template <typename V>
inline V erfOfSmall(V x, V square) {
  return add(x, mul(x, polynomial(kErfQ, square)));
}

// x + x Q(x^2) where x is small, else 1 - e^-P(|x|) with the sign of x.
template <typename V>
inline V erfOf(V x) {
  const V z = mul(x, x);
  if (allBelow(z, kErfSmall * kErfSmall)) return erfOfSmall(x, z);
  const V size = magnitude(x);
  const V held = atMost(size, spreadAs(x, 4.0f));
  const V power = sub(spreadAs(x, 0.0f), polynomial(kErfP, held));
  const V t = sub(spreadAs(x, 1.0f), expBounded(power));
  return pickGreater(spreadAs(x, kErfSmall), size, erfOfSmall(x, z), withSign(t, x));
}

void tanhArray(const float* a, float* out, int64_t count) {
  mapGroups(a, out, count, [](auto x) { return tanhOf(x); });
}

void erfArray(const float* a, float* out, int64_t count) {
  mapGroups(a, out, count, [](auto x) { return erfOf(x); });
}

void expArray(const float* a, float* out, int64_t count) {
  mapGroups(a, out, count, [](auto x) { return expOf(x); });
}

void logArray(const float* a, float* out, int64_t count) {
  mapGroups(a, out, count, [](auto x) { return logOf(x); });
}
