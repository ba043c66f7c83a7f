// Vectors that take the same steps side by side: in one chain of steps, each of which waits for the
// one before, most of a processor is idle. Loops over them are unrolled whole, as in TileSums.

template <int kCount>
struct Group {
  Vector of[kCount];

  // Of each(0), each(1), ...
  template <typename Each>
  [[gnu::always_inline]] static Group from(Each each) {
    Group group;
#pragma GCC unroll 16
    for (int i = 0; i < kCount; i++) group.of[i] = each(i);
    return group;
  }

  // Of so many numbers, each in all places of its vector.
  [[gnu::always_inline]] static Group spreading(const float* numbers) {
    return from([=](int i) { return spread(numbers[i]); });
  }

  // Vectors `stride` numbers apart.
  [[gnu::always_inline]] static Group read(const float* first, int64_t stride = kW) {
    return from([=](int i) { return load(first + i * stride); });
  }

  [[gnu::always_inline]] void write(float* first, int64_t stride = kW) const {
#pragma GCC unroll 16
    for (int i = 0; i < kCount; i++) store(first + i * stride, of[i]);
  }
};

// A function of vectors, of groups of them.
template <typename Each, int kCount, typename... Others>
[[gnu::always_inline]] inline Group<kCount> across(Each each, const Group<kCount>& x,
                                                   const Others&... others) {
  return Group<kCount>::from([&](int i) { return each(x.of[i], others.of[i]...); });
}

// The primitive of that name, of groups.
#define OF_GROUPS(name)                                                                       \
  template <int kCount, typename... Others>                                                   \
  [[gnu::always_inline]] inline Group<kCount> name(const Group<kCount>& x,                    \
                                                   const Others&... others) {                 \
    return across([](auto... vectors) { return name(vectors...); }, x, others...);            \
  }

OF_GROUPS(add)
OF_GROUPS(sub)
OF_GROUPS(mul)
OF_GROUPS(div)
OF_GROUPS(fma)
OF_GROUPS(squareRoot)
OF_GROUPS(larger)
OF_GROUPS(smaller)
OF_GROUPS(atLeast)
OF_GROUPS(atMost)
OF_GROUPS(magnitude)
OF_GROUPS(roundDown)
OF_GROUPS(powerOfTwo)
OF_GROUPS(scaled)
OF_GROUPS(pickGreater)

#undef OF_GROUPS

// Whether all numbers are below the limit; a NaN may count as either.
inline bool allBelow(Vector x, float limit) { return allGreater(spread(limit), x); }
template <int kCount>
inline bool allBelow(const Group<kCount>& x, float limit) {
  Vector most = x.of[0];
#pragma GCC unroll 16
  for (int i = 1; i < kCount; i++) most = atLeast(most, x.of[i]);
  return allBelow(most, limit);
}

// The constant in the width of the first argument.
inline Vector spreadAs(Vector, float x) { return spread(x); }
template <int kCount>
[[gnu::always_inline]] inline Group<kCount> spreadAs(const Group<kCount>&, float x) {
  return Group<kCount>::from([=](int) { return spread(x); });
}

// mapOne of a function of vectors and of groups.
template <typename Each>
[[gnu::flatten]] inline void mapGroups(const float* a, float* out, int64_t count, Each each) {
  constexpr int64_t kFloats = kGroupVectors * kW;
  int64_t i = 0;
  for (; i + kFloats <= count; i += kFloats) each(Group<kGroupVectors>::read(a + i)).write(out + i);
  mapOne(a + i, out + i, count - i, each);
}
