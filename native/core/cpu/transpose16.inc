// Included by the levels of AVX-512 inside their anonymous namespace.

// to(8,16) = the transpose of from(16,8): transposeBlock of two blocks in the halves of vectors.
inline void transposeVectors(const float* from, int64_t stride, float* to, int64_t toStride) {
  __m512 rows[8], pair[8], quad[8];
  const float* lower = from + 8 * stride;
  for (int i = 0; i < 8; i++) {
    const __m256d first = _mm256_castps_pd(_mm256_loadu_ps(from + i * stride));
    const __m256d second = _mm256_castps_pd(_mm256_loadu_ps(lower + i * stride));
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
  const __m512i even = _mm512_setr_epi32(0, 1, 2, 3, 16, 17, 18, 19, 8, 9, 10, 11, 24, 25, 26, 27);
  const __m512i odd = _mm512_add_epi32(even, _mm512_set1_epi32(4));
  for (int i = 0; i < 4; i++) {
    store(to + i * toStride, _mm512_permutex2var_ps(quad[i], even, quad[i + 4]));
    store(to + (i + 4) * toStride, _mm512_permutex2var_ps(quad[i], odd, quad[i + 4]));
  }
}
