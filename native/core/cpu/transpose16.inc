// Included by the levels of AVX-512 inside their anonymous namespace.

// to(8,16) = the transpose of from(16,8). The halves of a vector are rows four apart, so that the
// last step needs no table of indices.
inline void transposeVectors(const float* from, int64_t stride, float* to, int64_t toStride) {
  __m512 rows[8], pair[8], quad[8];
  for (int i = 0; i < 8; i++, from += stride) {
    if (i == 4) from += 4 * stride;
    // Else gcc keeps sixteen offsets, some in vector registers.
    asm("" : "+r"(from));
    const __m256d first = _mm256_castps_pd(_mm256_loadu_ps(from));
    const __m256d second = _mm256_castps_pd(_mm256_loadu_ps(from + 4 * stride));
    rows[i] = _mm512_castpd_ps(_mm512_insertf64x4(_mm512_castpd256_pd512(first), second, 1));
  }
  for (int i = 0; i < 8; i += 2) {
    pair[i] = _mm512_unpacklo_ps(rows[i], rows[i + 1]);
    pair[i + 1] = _mm512_unpackhi_ps(rows[i], rows[i + 1]);
  }
  for (int half = 0; half < 8; half += 4) {
    quad[half] = _mm512_shuffle_ps(pair[half], pair[half + 2], 0x44);
    quad[half + 1] = _mm512_shuffle_ps(pair[half], pair[half + 2], 0xee);
    quad[half + 2] = _mm512_shuffle_ps(pair[half + 1], pair[half + 3], 0x44);
    quad[half + 3] = _mm512_shuffle_ps(pair[half + 1], pair[half + 3], 0xee);
  }
  for (int i = 0; i < 4; i++) {
    store(to + i * toStride, _mm512_shuffle_f32x4(quad[i], quad[i + 4], 0x88));
    store(to + (i + 4) * toStride, _mm512_shuffle_f32x4(quad[i], quad[i + 4], 0xdd));
  }
}
