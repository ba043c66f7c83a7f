// sin and cos: the f32 operations of packages/gpu/src/trigonometry.ts one by one, as elementary.inc
// has its functions. Error: at most 2 ulp (elementary_test.cc).

constexpr double kLargestAngle = 51470;
constexpr double kQuartersOfOne = 0.6366197723675814;
// pi/2 in parts: all but the last have 9 significant bits, so that 2^15 of them are exact.
constexpr double kQuarterParts[] = {1.5703125, 0.00048351287841796875, 3.1385570764541626e-07,
                                    6.070877134334296e-11, 6.223371969669989e-14};
constexpr double kSine[] = {-0.16666655242443085, 0.008332150988280773, -0.00019513521692715585};
constexpr double kCosine[] = {0.04166664555668831, -0.0013887331588193774, 2.4434213628410362e-05};

// n times a part of pi/2.
template <typename V>
inline V quarters(V n, int part) {
  return mul(n, spreadAs(n, static_cast<float>(kQuarterParts[part])));
}

// sin(x + first pi/2) of x = n pi/2 + r + rest, n a whole number.
template <typename V>
inline V turned(V x, float first) {
  const V half = spreadAs(x, 0.5f);
  const V n = roundDown(add(mul(x, spreadAs(x, static_cast<float>(kQuartersOfOne))), half));
  const V near = sub(sub(x, quarters(n, 0)), quarters(n, 1));
  const V b = quarters(n, 2);
  const V c = quarters(n, 3);
  const V nearer = sub(near, b);
  const V nearest = sub(nearer, c);
  const V lost = add(sub(sub(near, nearer), b), sub(sub(nearer, nearest), c));
  const V low = sub(lost, quarters(n, 4));
  const V r = add(nearest, low);
  const V rest = add(sub(nearest, r), low);
  const V z = mul(r, r);
  const V sine = add(r, add(mul(r, mul(z, polynomial(kSine, z))), rest));
  const V even = sub(mul(mul(z, z), polynomial(kCosine, z)), mul(r, rest));
  const V cosine = sub(spreadAs(x, 1.0f), sub(mul(z, half), even));
  const V turns = add(n, spreadAs(x, first));
  const V quarter = sub(turns, mul(spreadAs(x, 4.0f), roundDown(mul(turns, spreadAs(x, 0.25f)))));
  const V odd = sub(quarter, mul(spreadAs(x, 2.0f), roundDown(mul(quarter, half))));
  const V y = pickGreater(odd, half, cosine, sine);
  const V signedY = pickGreater(quarter, spreadAs(x, 1.0f), sub(spreadAs(x, 0.0f), y), y);
  const V most = spreadAs(x, static_cast<float>(kLargestAngle));
  return pickGreater(magnitude(x), most, spreadAs(x, __builtin_nanf("")), signedY);
}

// Zeros keep their sign.
template <typename V>
inline V sinOf(V x) {
  return pickGreater(magnitude(x), spreadAs(x, 0.0f), turned(x, 0), x);
}

void sinArray(const float* a, float* out, int64_t count) {
  mapGroups(a, out, count, [](auto x) { return sinOf(x); });
}

void cosArray(const float* a, float* out, int64_t count) {
  mapGroups(a, out, count, [](auto x) { return turned(x, 1); });
}
