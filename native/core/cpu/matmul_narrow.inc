// Products of so few columns that half of each vector would be padding. They are made as their
// transposes, op(b)ᵀ · op(a)ᵀ, which have few rows and the same chains.

// Sums of the transpose that are made at a time; they lie on the stack.
constexpr int64_t kNarrowFloats = 2048;

inline bool isNarrow(const MatmulTask& task) {
  return task.n <= kTurnedRows && task.m >= kW && task.k >= kTransposeBlock && !task.resumes &&
         task.reuse == Reuse::none;
}

// Of some rows of the product, without what follows the sums.
inline MatmulTask transposeOf(const MatmulTask& task, const Band& band, float* sums) {
  return {
      .a = task.b,
      .b = elementA(task, band.row, 0),
      .out = sums,
      .bias = nullptr,
      .m = task.n,
      .n = band.rows,
      .k = task.k,
      .strideA = task.strideB,
      .strideB = task.strideA,
      .strideOut = band.rows,
      .transposeA = !task.transposeB,
      .transposeB = !task.transposeA,
      .relu = false,
      .packA = task.packA,
      .packB = task.packB,
      .poll = task.poll,
  };
}

inline void writeColumns(const MatmulTask& task, const Band& band, const float* sums) {
  for (int64_t j = 0; j < task.n; j++, sums += band.rows) {
    for (int64_t i = 0, at = band.row * task.strideOut + j; i < band.rows; i++) {
      float x = sums[i];
      if (task.bias != nullptr) x += task.bias[j];
      if (task.relu) x = x < 0 ? 0 : x;
      task.out[at] = task.residual != nullptr ? x + task.residual[at] : x;
      at += task.strideOut;
    }
  }
}

void narrowProduct(const MatmulTask& task, Polling& polling) {
  alignas(64) float sums[kNarrowFloats];
  const int64_t most = kNarrowFloats / task.n / kW * kW;
  for (Band band{};;) {
    band = nextBand(task.bands, task.m, band.row + band.rows, 0, kW, most);
    if (band.rows == 0) return;
    wideProduct(transposeOf(task, band, sums), polling);
    if (polling.stopped) return;
    writeColumns(task, band, sums);
    finish(task, band.row, band.rows);
  }
}

void matmul(const MatmulTask& task) {
  if (task.m == 0 || task.n == 0) return;
  Polling polling{task.poll};
  if (isNarrow(task)) narrowProduct(task, polling);
  else wideProduct(task, polling);
}
