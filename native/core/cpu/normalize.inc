// Normalised rows and their gradient, in the order of contract.ts.

// Adds each(at, count), vectors of `count` numbers from `at` on with 0 in the other lanes, to the
// lanes of reduce.h.
template <typename Each>
inline void addLanes(Vector (&lanes)[kLaneVectors], int64_t columns, Each each) {
  int64_t at = 0;
  while (at + kSumLanes <= columns) {
    for (int l = 0; l < kLaneVectors; l++, at += kW) lanes[l] = add(lanes[l], each(at, kW));
  }
  for (int l = 0; l < kLaneVectors; l++, at += kW) {
    if (at < columns) lanes[l] = add(lanes[l], each(at, lesser(kW, columns - at)));
  }
}

// The sum of what addLanes adds.
template <typename Each>
inline float laneSum(int64_t columns, Each each) {
  Vector lanes[kLaneVectors];
  for (Vector& lane : lanes) lane = spread(0.0f);
  addLanes(lanes, columns, each);
  return sumOfLanes(lanes);
}

void normalize(const NormalizeTask& task) {
  const auto n = static_cast<float>(task.columns);
  for (int64_t row = 0; row < task.rows; row++) {
    const float* a = task.a + row * task.columns;
    float* out = task.out + row * task.columns;
    float mean = 0;
    if (task.centered) {
      mean = laneSum(task.columns, [=](int64_t at, int64_t count) {
               return loadSome(a + at, count);
             }) / n;
      mapOne(a, out, task.columns, [=](Vector x) { return sub(x, spread(mean)); });
    } else {
      copy(a, out, task.columns);
    }
    const float squares = laneSum(task.columns, [=](int64_t at, int64_t count) {
      const Vector d = loadSome(out + at, count);
      return mul(d, d);
    });
    const float scale = 1.0f / __builtin_sqrtf(squares / n + task.epsilon);
    mapOne(out, out, task.columns, [=](Vector d) { return mul(d, spread(scale)); });
    task.scale[row] = scale;
  }
}

void normalizeGradient(const NormalizeGradientTask& task) {
  const auto n = static_cast<float>(task.columns);
  for (int64_t row = 0; row < task.rows; row++) {
    const float* gradient = task.gradient + row * task.columns;
    const float* output = task.output + row * task.columns;
    float mean = 0;
    if (task.centered) {
      mean = laneSum(task.columns, [=](int64_t at, int64_t count) {
               return loadSome(gradient + at, count);
             }) / n;
    }
    const float slope = laneSum(task.columns, [=](int64_t at, int64_t count) {
                          return mul(loadSome(gradient + at, count), loadSome(output + at, count));
                        }) / n;
    const Vector scale = spread(task.scale[row]);
    mapTwo(gradient, output, task.out + row * task.columns, task.columns, [=](Vector g, Vector y) {
      const Vector c = task.centered ? sub(g, spread(mean)) : g;
      return mul(sub(c, mul(y, spread(slope))), scale);
    });
  }
}

// out = zeros, to which each row of gradient is added in the row that its index names.
void scatter(const ScatterTask& task) {
  Polling polling{task.poll};
  const int64_t rowWork = (task.columns / kW + 1) * kFetchWork;
  for (int64_t row = 0; row < task.count; row++) {
    fill(task.out + row * task.stride, 0, task.columns);
    if (polling.stopsAfter(rowWork)) return;
  }
  for (int64_t row = 0; row < task.rows; row++) {
    const int64_t index = task.indices[row];
    // An index that changed after it was checked must not reach outside.
    if (index < 0 || index >= task.count) continue;
    float* out = task.out + index * task.stride;
    mapTwo(out, task.gradient + row * task.stride, out, task.columns,
           [](Vector sum, Vector x) { return add(sum, x); });
    if (polling.stopsAfter(rowWork)) return;
  }
}
