// For levels without masked loads.

// The first `count` elements, `fill` in the others, which are not read.
inline Vector loadPart(const float* from, int64_t count, float fill) {
  float padded[kWidth];
  for (int i = 0; i < kWidth; i++) padded[i] = i < count ? from[i] : fill;
  return load(padded);
}
