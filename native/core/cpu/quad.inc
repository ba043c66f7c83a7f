// Four vectors that take the same steps side by side: in one chain of steps, each of which waits
// for the one before, most of a processor is idle.

struct Quad {
  Vector a, b, c, d;
};

template <typename Each>
inline Quad mapQuad(Quad x, Each each) {
  return {each(x.a), each(x.b), each(x.c), each(x.d)};
}

template <typename Each>
inline Quad mapQuads(Quad x, Quad y, Each each) {
  return {each(x.a, y.a), each(x.b, y.b), each(x.c, y.c), each(x.d, y.d)};
}

inline Quad add(Quad x, Quad y) {
  return mapQuads(x, y, [](Vector u, Vector v) { return add(u, v); });
}
inline Quad sub(Quad x, Quad y) {
  return mapQuads(x, y, [](Vector u, Vector v) { return sub(u, v); });
}
inline Quad mul(Quad x, Quad y) {
  return mapQuads(x, y, [](Vector u, Vector v) { return mul(u, v); });
}
inline Quad div(Quad x, Quad y) {
  return mapQuads(x, y, [](Vector u, Vector v) { return div(u, v); });
}
inline Quad atLeast(Quad x, Quad min) {
  return mapQuads(x, min, [](Vector u, Vector v) { return atLeast(u, v); });
}
inline Quad atMost(Quad x, Quad max) {
  return mapQuads(x, max, [](Vector u, Vector v) { return atMost(u, v); });
}
inline Quad magnitude(Quad x) {
  return mapQuad(x, [](Vector u) { return magnitude(u); });
}
inline Quad roundDown(Quad x) {
  return mapQuad(x, [](Vector u) { return roundDown(u); });
}
inline Quad powerOfTwo(Quad x) {
  return mapQuad(x, [](Vector u) { return powerOfTwo(u); });
}
inline Quad pickGreater(Quad x, Quad y, Quad a, Quad b) {
  return {pickGreater(x.a, y.a, a.a, b.a), pickGreater(x.b, y.b, a.b, b.b),
          pickGreater(x.c, y.c, a.c, b.c), pickGreater(x.d, y.d, a.d, b.d)};
}

// Whether all numbers are below the limit; a NaN may count as either.
inline bool allBelow(Vector x, float limit) { return allGreater(spread(limit), x); }
inline bool allBelow(Quad x, float limit) {
  return allBelow(atLeast(atLeast(atLeast(x.a, x.b), x.c), x.d), limit);
}

// The constant in the width of the first argument.
inline Vector spreadAs(Vector, float x) { return spread(x); }
inline Quad spreadAs(Quad, float x) { return {spread(x), spread(x), spread(x), spread(x)}; }

// Four vectors `stride` numbers apart.
inline Quad loadQuad(const float* from, int64_t stride) {
  return {load(from), load(from + stride), load(from + 2 * stride), load(from + 3 * stride)};
}

inline void storeQuad(float* to, int64_t stride, Quad x) {
  store(to, x.a);
  store(to + stride, x.b);
  store(to + 2 * stride, x.c);
  store(to + 3 * stride, x.d);
}

// mapOne of a function of vectors and of quads.
template <typename Each>
inline void mapQuadwise(const float* a, float* out, int64_t count, Each each) {
  int64_t i = 0;
  for (; i + 4 * kW <= count; i += 4 * kW) storeQuad(out + i, kW, each(loadQuad(a + i, kW)));
  mapOne(a + i, out + i, count - i, each);
}
