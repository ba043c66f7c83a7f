// Maps with functions of rows: rows that fit one strip take every step once; a longer one is
// passed over several times, and every pass computes anew what it needs (map-schedule.ts).

// A function of a row on its way: the lanes of its sum, or the largest element so far.
struct RowNumber {
  float lanes[kSumLanes];
  float most;
};

inline void beginRow(RowNumber* number) {
  for (float& lane : number->lanes) lane = 0;
  number->most = -__builtin_inff();
}

inline void addToRow(const MapStep& step, const float* from, int64_t count, RowNumber* number) {
  if (step.function == ElementFunction::rowMax) {
    const float most = largest(from, count);
    number->most = most > number->most || most != most ? most : number->most;
    return;
  }
  Vector lanes[kLaneVectors];
  for (int lane = 0; lane < kLaneVectors; lane++) lanes[lane] = load(number->lanes + lane * kW);
  addLanes(lanes, count, [=](int64_t at, int64_t some) { return loadSome(from + at, some); });
  for (int lane = 0; lane < kLaneVectors; lane++) store(number->lanes + lane * kW, lanes[lane]);
}

inline float endOfRow(const MapStep& step, const RowNumber& number) {
  if (step.function == ElementFunction::rowMax) return number.most + 0.0f;  // of zeros +0
  Vector lanes[kLaneVectors];
  for (int lane = 0; lane < kLaneVectors; lane++) lanes[lane] = load(number.lanes + lane * kW);
  return sumOfLanes(lanes);
}

struct MapRows {
  const MapTask& task;
  MapRun run;
  RowNumber numbers[kMaxRowFunctions];

  explicit MapRows(const MapTask& given) : task(given), run(given) {}

  // As those of a MapRun.
  int64_t rows(const int64_t* firsts, int64_t first, int64_t most) {
    if (!run.shares) {
      row(firsts, first);
      return 1;
    }
    const int64_t count = run.placeRows(firsts, first * task.length, most);
    for (int s = 0; s < task.stepCount; s++) {
      const MapStep& step = task.steps[s];
      if (step.row >= 0) reduceShared(step, count);
      else runMapStep(step, run.places, count * task.length);
    }
    for (int o = 0; o < task.outCount; o++) {
      if (run.rowOuts[o] == nullptr) continue;
      for (int64_t r = 0; r < count; r++) task.outs[o][first + r] = run.rowOuts[o][r * task.length];
    }
    return count;
  }

  void reduceShared(const MapStep& step, int64_t count) {
    float found[kMaxStrip];
    const bool max = step.function == ElementFunction::rowMax;
    reduceRows({run.places[step.of[0]].at, found, count, task.length, max});
    spreadRows(found, 1, count, task.length, run.places[step.target].at);
  }

  void row(const int64_t* firsts, int64_t row) {
    run.spreadInputs(firsts);
    if (task.length <= run.strip) {
      whole(firsts, row);
    } else {
      for (int32_t p = 0; p < task.passes; p++) pass(p, firsts, row);
    }
    for (int o = 0; o < task.outCount; o++) {
      if (run.rowOuts[o] != nullptr) task.outs[o][row] = *run.rowOuts[o];
    }
  }

  void whole(const int64_t* firsts, int64_t row) {
    run.placeStrip(firsts, row * task.length, 0);
    for (int s = 0; s < task.stepCount; s++) {
      const MapStep& step = task.steps[s];
      if (step.row >= 0) {
        beginRow(&numbers[step.row]);
        addToRow(step, run.places[step.of[0]].at, task.length, &numbers[step.row]);
        spreadOver(step, endOfRow(step, numbers[step.row]));
      } else if (step.ofRows) {
        runOfRow(step);
      } else {
        runMapStep(step, run.places, task.length);
      }
    }
  }

  void pass(int32_t p, const int64_t* firsts, int64_t row) {
    bool strips = false;
    for (int s = 0; s < task.stepCount; s++) {
      const MapStep& step = task.steps[s];
      if ((step.passes >> p & 1) == 0) continue;
      if (step.row >= 0) beginRow(&numbers[step.row]);
      if (step.ofRows) runOfRow(step);
      else strips = true;
    }
    for (int64_t from = 0; from < task.length && strips; from += run.strip) {
      run.placeStrip(firsts, row * task.length, from);
      stripOf(p, lesser(run.strip, task.length - from));
    }
    for (int s = 0; s < task.stepCount; s++) {
      const MapStep& step = task.steps[s];
      if (step.row < 0 || (step.passes >> p & 1) == 0) continue;
      spreadOver(step, endOfRow(step, numbers[step.row]));
    }
  }

  void stripOf(int32_t p, int64_t count) {
    for (int s = 0; s < task.stepCount; s++) {
      const MapStep& step = task.steps[s];
      if ((step.passes >> p & 1) == 0 || step.ofRows) continue;
      if (step.row < 0) {
        runMapStep(step, run.places, count);
      } else {
        addToRow(step, run.places[step.of[0]].at, count, &numbers[step.row]);
      }
    }
  }

  // Of one number, which its place then holds as often as a strip has numbers.
  void runOfRow(const MapStep& step) {
    runMapStep(step, run.places, 1);
    spreadOver(step, *run.places[step.target].at);
  }

  void spreadOver(const MapStep& step, float number) {
    fill(run.places[step.target].at, number, run.strip);
    run.places[step.target].uniform = true;
  }
};

template <typename Run>
inline void runRows(const MapTask& task) {
  Run run(task);
  MapIndex index{task};
  index.start(task.firstRow);
  for (int64_t row = task.firstRow; row < task.lastRow;) {
    const int64_t rows = run.rows(index.firsts, row, lesser(index.left(), task.lastRow - row));
    index.advance(rows);
    row += rows;
  }
}

void map(const MapTask& task) {
  if (task.firstRow >= task.lastRow) return;
  if (task.passes > 0) runRows<MapRows>(task);
  else if (task.from < task.to) runRows<MapRun>(task);
}
