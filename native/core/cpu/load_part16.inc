// load_part.inc for the levels of AVX-512; `count` is from 0 to kWidth.

inline Vector loadPart(const float* from, int64_t count, float fill) {
  return _mm512_mask_loadu_ps(spread(fill), static_cast<__mmask16>((1u << count) - 1), from);
}
