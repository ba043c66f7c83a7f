// softmaxCrossEntropy and argmax: kernels over the rows of a matrix.

constexpr int kLaneVectors = kSumLanes / kWidth;

// NaN where there is one; of +0 and -0 either.
inline float largest(const float* row, int64_t columns) {
  const float lowest = -__builtin_inff();
  Vector held = spread(lowest);
  for (int64_t i = 0; i < columns; i += kW) {
    const int64_t rest = columns - i;
    held = larger(rest >= kW ? load(row + i) : loadPart(row + i, rest, lowest), held);
  }
  return fold(held, [](Vector x, Vector y) { return larger(x, y); });
}

// The fixed final tree of reduce.h.
inline float sumOfLanes(const Vector (&vectors)[kLaneVectors]) {
  Vector sums[kLaneVectors];
  for (int i = 0; i < kLaneVectors; i++) sums[i] = vectors[i];
  for (int count = kLaneVectors / 2; count > 0; count /= 2) {
    for (int i = 0; i < count; i++) sums[i] = add(sums[i], sums[i + count]);
  }
  return fold(sums[0], [](Vector x, Vector y) { return add(x, y); });
}

// exps[i] = exp(row[i] - max); returns their sum in the order of reduce.h.
inline float expSum(const float* row, float max, float* exps, int64_t columns) {
  Vector lanes[kLaneVectors];
  for (Vector& lane : lanes) lane = spread(0.0f);
  for (int64_t i = 0; i < columns; i += kSumLanes) {
    for (int lane = 0; lane < kLaneVectors; lane++) {
      const int64_t at = i + lane * kW;
      const int64_t rest = columns - at;
      if (rest >= kW) {
        const Vector e = expOf(sub(load(row + at), spread(max)));
        store(exps + at, e);
        lanes[lane] = add(lanes[lane], e);
      } else if (rest > 0) {
        const Vector e = expOf(sub(loadPart(row + at, rest, 0), spread(max)));
        storePart(exps + at, e, rest);
        lanes[lane] = add(lanes[lane], loadPart(exps + at, rest, 0));
      }
    }
  }
  return sumOfLanes(lanes);
}

void softmaxCrossEntropy(const SoftmaxTask& task) {
  for (int64_t i = 0; i < task.rows; i++) {
    const float* row = task.logits + i * task.columns;
    float* gradient = task.gradient + i * task.columns;
    if (task.ignores && task.labels[i] == task.ignored) {
      task.losses[i] = 0;
      fill(gradient, 0, task.columns);
      continue;
    }
    const float max = largest(row, task.columns);
    const float sum = expSum(row, max, gradient, task.columns);
    const int64_t label = task.labels[i];
    // A label that changed after it was checked must not reach outside the row.
    const bool known = label >= 0 && label < task.columns;
    const float hit = known ? gradient[label] : 0;
    mapOne(gradient, gradient, task.columns, [&](Vector e) {
      return mul(div(e, spread(sum)), spread(task.scale));
    });
    if (known) gradient[label] = (hit / sum - 1.0f) * task.scale;
    task.losses[i] = known ? logScalar(sum) - (row[label] - max) : __builtin_nanf("");
  }
}

void argmax(const float* a, int32_t* out, int64_t rows, int64_t columns) {
  for (int64_t i = 0; i < rows; i++) {
    const float* row = a + i * columns;
    int32_t best = 0;
    float held = row[0];
    for (int64_t j = 1; j < columns && held == held; j++) {
      if (row[j] <= held) continue;
      best = static_cast<int32_t>(j);
      held = row[j];
    }
    out[i] = best;
  }
}
