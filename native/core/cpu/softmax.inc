// Reductions of rows and softmax (contract.ts).

// A vector of short rows, each of its lanes one row: the sum over columns with every lane of
// reduce.h that a column has, in the order of its tree, or the largest of them.
inline Vector reduceShort(const float* a, int64_t columns, bool max) {
  float turned[kSumLanes * kWidth];
  for (int r = 0; r < kWidth; r++) {
    for (int64_t i = 0; i < columns; i++) turned[i * kWidth + r] = a[r * columns + i];
  }
  if (max) {
    Vector held = spread(-__builtin_inff());
    for (int64_t i = 0; i < columns; i++) {
      held = larger(load(turned + i * kWidth), held);
    }
    return add(held, spread(0.0f));
  }
  Vector lanes[kSumLanes];
  for (int64_t i = 0; i < kSumLanes; i++) {
    lanes[i] = i < columns ? add(spread(0.0f), load(turned + i * kWidth)) : spread(0.0f);
  }
  for (int64_t width = kSumLanes / 2; width > 0; width /= 2) {
    for (int64_t i = 0; i < width && i + width < columns; i++) {
      lanes[i] = add(lanes[i], lanes[i + width]);
    }
  }
  return lanes[0];
}

void reduceRows(const ReduceTask& task) {
  int64_t row = 0;
  if (task.columns <= kSumLanes) {
    for (; row + kWidth <= task.rows; row += kWidth) {
      const float* a = task.a + row * task.columns;
      store(task.out + row, reduceShort(a, task.columns, task.max));
    }
  }
  for (; row < task.rows; row++) {
    const float* a = task.a + row * task.columns;
    task.out[row] = task.max ? largest(a, task.columns) + 0.0f
                             : laneSum(task.columns, [=](int64_t at, int64_t count) {
                                 return loadSome(a + at, count);
                               });
  }
}

void softmaxRows(const SoftmaxRowsTask& task) {
  for (int64_t row = 0; row < task.rows; row++) {
    const float* a = task.a + row * task.columns;
    float* out = task.out + row * task.columns;
    const float max = largest(a, task.columns);
    const float sum = expSum(a, max, out, task.columns);
    if (task.log) {
      const float logSum = logScalar(sum);
      mapOne(a, out, task.columns,
             [=](Vector x) { return sub(sub(x, spread(max)), spread(logSum)); });
    } else {
      mapOne(out, out, task.columns, [=](Vector e) { return div(e, spread(sum)); });
    }
  }
}

void softmaxGradientRows(const SoftmaxGradientTask& task) {
  for (int64_t row = 0; row < task.rows; row++) {
    const float* gradient = task.gradient + row * task.columns;
    const float* output = task.output + row * task.columns;
    float* out = task.out + row * task.columns;
    const float sum = laneSum(task.columns, [=](int64_t at, int64_t count) {
      const Vector g = loadSome(gradient + at, count);
      return task.log ? g : mul(g, loadSome(output + at, count));
    });
    if (task.log) {
      mapTwo(gradient, output, out, task.columns,
             [=](Vector g, Vector y) { return sub(g, mul(expOf(y), spread(sum))); });
    } else {
      mapTwo(gradient, output, out, task.columns,
             [=](Vector g, Vector y) { return mul(sub(g, spread(sum)), y); });
    }
  }
}
