// For levels that have no instruction for it.

// 2^n in two factors, so that a subnormal result is rounded once.
inline Vector scaled(Vector x, Vector n) {
  const Vector half = roundDown(mul(n, spread(0.5f)));
  return mul(mul(x, powerOfTwo(half)), powerOfTwo(sub(n, half)));
}
