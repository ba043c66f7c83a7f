// Whole and partial vectors, and loops over them.

constexpr int64_t kW = kWidth;
constexpr int64_t kLineFloats = 16;  // of a line of the first cache

inline int64_t lesser(int64_t x, int64_t y) { return x < y ? x : y; }

// Into the first cache, and into the second. To gcc a function that only prefetches does nothing,
// and it drops the calls that it has not inlined: hence the asm.
inline void prefetchRow(const float* row, int64_t count) {
  for (int64_t line = 0; line < count; line += kLineFloats) __builtin_prefetch(row + line);
  asm volatile("");
}

inline void prefetchFar(const float* row, int64_t count = 1) {
  for (int64_t line = 0; line < count; line += kLineFloats) __builtin_prefetch(row + line, 0, 2);
  asm volatile("");
}

inline Vector loadSome(const float* from, int64_t count) {
  return count == kW ? load(from) : loadPart(from, count, 0);
}

inline void storePart(float* to, Vector x, int64_t count) {
  float padded[kWidth];
  store(padded, x);
  for (int64_t i = 0; i < count; i++) to[i] = padded[i];
}

inline void storeSome(float* to, Vector x, int64_t count) {
  if (count == kW) store(to, x);
  else storePart(to, x, count);
}

// out[i] = each(a[i]).
template <typename Each>
inline void mapOne(const float* a, float* out, int64_t count, Each each) {
  int64_t i = 0;
#pragma GCC unroll 4
  for (; i + kW <= count; i += kW) store(out + i, each(load(a + i)));
  if (i < count) storePart(out + i, each(loadPart(a + i, count - i, 0)), count - i);
}

// out[i] = each(a[i], b[i]).
template <typename Each>
inline void mapTwo(const float* a, const float* b, float* out, int64_t count, Each each) {
  int64_t i = 0;
#pragma GCC unroll 4
  for (; i + kW <= count; i += kW) store(out + i, each(load(a + i), load(b + i)));
  if (i == count) return;
  const int64_t rest = count - i;
  storePart(out + i, each(loadPart(a + i, rest, 0), loadPart(b + i, rest, 0)), rest);
}

inline void copy(const float* from, float* to, int64_t count) {
  mapOne(from, to, count, [](Vector x) { return x; });
}

inline void fill(float* to, float x, int64_t count) {
  for (int64_t i = 0; i < count; i++) to[i] = x;
}
