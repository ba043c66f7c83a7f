// Batches of products that are too small for a tile: their chains are made where the factors lie.

// Of kCount products side by side, as a chain waits for each of its steps.
template <int kCount>
inline void smallProductsAt(const SmallProductsTask& task, int64_t first) {
  const MatmulTask& of = task.first;
  const int64_t rowA = of.transposeA ? 1 : of.strideA, stepA = of.transposeA ? of.strideA : 1;
  const int64_t columnB = of.transposeB ? of.strideB : 1, stepB = of.transposeB ? 1 : of.strideB;
  for (int64_t i = 0; i < of.m; i++) {
    for (int64_t j = 0; j < of.n; j++) {
      float sums[kCount] = {};
      int64_t a = first * task.apartA + i * rowA, b = first * task.apartB + j * columnB;
      for (int64_t k = 0; k < of.k; k++, a += stepA, b += stepB) {
        for (int p = 0; p < kCount; p++) {
          sums[p] = __builtin_fmaf(of.a[a + p * task.apartA], of.b[b + p * task.apartB], sums[p]);
        }
      }
      for (int p = 0; p < kCount; p++) of.out[((first + p) * of.m + i) * of.n + j] = sums[p];
    }
  }
}

void smallProducts(const SmallProductsTask& task) {
  constexpr int kTogether = 4;
  int64_t first = 0;
  for (; first + kTogether <= task.count; first += kTogether) {
    smallProductsAt<kTogether>(task, first);
  }
  for (; first < task.count; first++) smallProductsAt<1>(task, first);
}
