// The strip executor (KERNELS-K7): a map runs strip by strip, and every intermediate number of a
// strip stays in a register, an array in the first cache.

constexpr int64_t kMaxStrip = 512;  // 2 KiB: a few of them stay in the first cache

// out[i] = x[i] > y[i] ? a[i] : b[i].
inline void pickArray(const float* x, const float* y, const float* a, const float* b, float* out,
                      int64_t count) {
  int64_t i = 0;
  for (; i + kW <= count; i += kW) {
    store(out + i, pickGreater(load(x + i), load(y + i), load(a + i), load(b + i)));
  }
  for (; i < count; i++) out[i] = x[i] > y[i] ? a[i] : b[i];
}

// Where a strip of numbers lies, or `uniform` one number that stands for all of them, which lies
// there as often as a strip has numbers.
struct Place {
  float* at;
  bool uniform;
};

// mapTwo, which keeps a uniform operand in a register.
template <typename Each>
inline void mapPlaces(Place x, Place y, float* out, int64_t count, Each each) {
  if (x.uniform) {
    const Vector u = spread(*x.at);
    mapOne(y.at, out, count, [=](Vector v) { return each(u, v); });
  } else if (y.uniform) {
    const Vector v = spread(*y.at);
    mapOne(x.at, out, count, [=](Vector u) { return each(u, v); });
  } else {
    mapTwo(x.at, y.at, out, count, each);
  }
}

// Of a function of one element or of two, calls one(each) or two(each), and of an elementary one
// elementary(its function of arrays, each). `each` computes it of vectors and of groups.
template <typename One, typename Elementary, typename Two>
inline void withFunction(ElementFunction function, One one, Elementary elementary, Two two) {
  switch (function) {
    case ElementFunction::copy:
      return one([](auto x) { return x; });
    case ElementFunction::add:
      return two([](auto x, auto y) { return add(x, y); });
    case ElementFunction::subtract:
      return two([](auto x, auto y) { return sub(x, y); });
    case ElementFunction::multiply:
      return two([](auto x, auto y) { return mul(x, y); });
    case ElementFunction::divide:
      return two([](auto x, auto y) { return div(x, y); });
    case ElementFunction::maximum:
      return two([](auto x, auto y) { return larger(x, y); });
    case ElementFunction::minimum:
      return two([](auto x, auto y) { return smaller(x, y); });
    case ElementFunction::squareRoot:
      return one([](auto x) { return squareRoot(x); });
    case ElementFunction::relu:
      return one([](auto x) { return pickGreater(spreadAs(x, 0), x, spreadAs(x, 0), x); });
    case ElementFunction::exp:
      return elementary(expArray, [](auto x) { return expOf(x); });
    case ElementFunction::log:
      return elementary(logArray, [](auto x) { return logOf(x); });
    case ElementFunction::tanh:
      return elementary(tanhArray, [](auto x) { return tanhOf(x); });
    case ElementFunction::erf:
      return elementary(erfArray, [](auto x) { return erfOf(x); });
    case ElementFunction::sin:
      return elementary(sinArray, [](auto x) { return sinOf(x); });
    case ElementFunction::cos:
      return elementary(cosArray, [](auto x) { return turned(x, 1); });
    case ElementFunction::pick:
    case ElementFunction::rowSum:
    case ElementFunction::rowMax:
      return;
  }
}

// Of every function but those of rows.
void runMapStep(const MapStep& step, const Place* places, int64_t count) {
  float* out = places[step.target].at;
  const Place x = places[step.of[0]];
  const Place y = places[step.of[1]];
  if (step.function == ElementFunction::pick) {
    return pickArray(x.at, y.at, places[step.of[2]].at, places[step.of[3]].at, out, count);
  }
  withFunction(
      step.function, [&](auto each) { mapOne(x.at, out, count, each); },
      [&](auto ofArray, auto) { ofArray(x.at, out, count); },
      [&](auto each) { mapPlaces(x, y, out, count, each); });
}

constexpr int64_t kGroupFloats = kGroupVectors * kW;

// All steps, group by group: what a step gives the next stays in the processor's registers.
[[gnu::flatten, gnu::noinline]] void runChain(const MapTask& task, const Place* places,
                                              int64_t count) {
  using Numbers = Group<kGroupVectors>;
  const MapStep* end = task.steps + task.stepCount;
  Numbers x = {};
  for (int64_t at = 0; at < count; at += kGroupFloats) {
    for (const MapStep* step = task.steps; step != end; step++) {
      const auto first = [&](int32_t place) {
        float* address = places[place].at + at;
        asm("" : "+r"(address));  // else gcc keeps an offset for each vector
        return address;
      };
      const auto read = [&](int i) { return Numbers::read(first(step->of[i])); };
      if (!step->follows) x = read(0);
      if (step->function == ElementFunction::multiply) [[likely]] {
        const Place y = places[step->of[1]];
        if (y.uniform) x = mul(x, spreadAs(x, *y.at));
        else x = mul(x, read(1));
      } else if (step->function == ElementFunction::pick) {
        x = pickGreater(x, read(1), read(2), read(3));
      } else {
        withFunction(
            step->function, [&](auto each) { x = each(x); }, [&](auto, auto each) { x = each(x); },
            [&](auto each) { x = each(x, read(1)); });
      }
      if (!step->isPassing) x.write(first(step->target));
    }
  }
}

// Rows up to this length share strips with their neighbours. With functions of rows, what is
// one number for a row is then computed for each of its elements, which pays for shorter ones.
constexpr int64_t kShortRow = 128;
constexpr int64_t kShortRowOfFunctions = 48;

// Row r of to(rows,length) is full of from[r * stride].
inline void spreadRows(const float* from, int64_t stride, int64_t rows, int64_t length, float* to) {
  const int64_t reach = partsOf(length, kW) * kW;
  int64_t r = 0;
  // Whole vectors reach into the rows after, which are written later.
  for (; reach <= (rows - r) * length; r++) {
    const Vector x = spread(from[r * stride]);
    for (int64_t i = 0; i < length; i += kW) store(to + r * length + i, x);
  }
  for (; r < rows; r++) fill(to + r * length, from[r * stride], length);
}

// One map on its way: `places` are where the current strip of every place begins.
struct MapRun {
  const MapTask& task;
  bool shares;  // a strip has as many rows as fit, all whole
  int64_t strip;
  Place places[kMaxMapValues + kMaxRegisters];
  float* copies[kMaxMapValues];   // strips of the inputs that are not read in place, or null
  float* rowOuts[kMaxMapValues];  // strips of the outs of one number for each row, or null
  // What shared strips hold in `copies`: a row that all rows read is copied once.
  struct {
    const float* from;
    int64_t rows;
  } copied[kMaxMapValues] = {};
  int streams[kMaxMapValues];  // the places that move through memory
  int streamCount = 0;

  explicit MapRun(const MapTask& given) : task(given) {
    for (int i = 0; i < task.inputCount; i++) places[i] = {};
    const bool areWhole = task.rank > 0 && task.length > 0 && task.to - task.from == task.length;
    setStrip(areWhole && task.length <= (task.passes == 0 ? kShortRow : kShortRowOfFunctions));
    if (shares && strip < 2 * task.length) setStrip(false);
    float* next = task.scratch;
    for (int r = 0; r < task.registerCount; r++, next += strip) {
      const bool constant = r < task.constantCount;
      places[task.inputCount + task.outCount + r] = {next, constant};
      if (constant) fill(next, task.constants[r], strip);
    }
    for (int i = 0; i < task.inputCount; i++) {
      copies[i] = isCopied(i) ? next : nullptr;
      if (isCopied(i)) next += strip;
      else streams[streamCount++] = i;
    }
    for (int o = 0; o < task.outCount; o++) {
      rowOuts[o] = isRowOut(o) ? next : nullptr;
      if (isRowOut(o)) next += strip;
      else streams[streamCount++] = task.inputCount + o;
      places[task.inputCount + o] = {rowOuts[o], !shares};
    }
  }

  bool isRowOut(int o) const { return (task.rowOuts >> o & 1) != 0; }

  // Inputs that a row broadcasts, and those whose rows are not one after the other in a strip.
  bool isCopied(int i) const {
    return task.inStep[i] == 0 || (shares && task.strides[i][task.rank - 1] != task.length);
  }

  void setStrip(bool shared) {
    shares = shared;
    int64_t arrays = task.registerCount;
    for (int i = 0; i < task.inputCount; i++) arrays += isCopied(i) ? 1 : 0;
    for (int o = 0; o < task.outCount; o++) arrays += isRowOut(o) ? 1 : 0;
    const int64_t room = kMapScratchFloats / (arrays > 0 ? arrays : 1) / kSumLanes * kSumLanes;
    const int64_t groups = (task.to - task.from + kSumLanes - 1) / kSumLanes;
    const int64_t needed = (groups > 0 ? groups : 1) * kSumLanes;
    strip = lesser(lesser(kMaxStrip, room), shares ? kMaxStrip : needed);
  }

  // Makes rows that follow each other along the last axis, of which there are `most`; returns how
  // many. `firsts[i]` is where input i has the first element of row `first`.
  int64_t rows(const int64_t* firsts, int64_t first, int64_t most) {
    const int64_t out = first * task.length;
    if (!shares) {
      row(firsts, out);
      return 1;
    }
    const int64_t rows = placeRows(firsts, out, most);
    runSteps(rows * task.length);
    return rows;
  }

  // Those that fit a strip which they share.
  int64_t placeRows(const int64_t* firsts, int64_t out, int64_t most) {
    const int64_t rows = lesser(most, strip / task.length);
    for (int i = 0; i < task.inputCount; i++) {
      const float* from = task.inputs[i] + firsts[i];
      // Inputs are read only: no step has them as its target.
      places[i] = {copies[i] == nullptr ? const_cast<float*>(from) : copies[i], false};
      if (copies[i] == nullptr || (copied[i].from == from && copied[i].rows >= rows)) continue;
      copied[i] = {from, rows};
      copyRows(i, from, rows);
    }
    for (int o = 0; o < task.outCount; o++) {
      if (rowOuts[o] == nullptr) places[task.inputCount + o] = {task.outs[o] + out, false};
    }
    return rows;
  }

  void copyRows(int input, const float* from, int64_t rows) const {
    const int64_t stride = task.strides[input][task.rank - 1];
    float* to = copies[input];
    if (task.inStep[input] == 0) return spreadRows(from, stride, rows, task.length, to);
    for (int64_t r = 0; r < rows; r++, to += task.length) {
      for (int64_t i = 0; i < task.length; i++) to[i] = from[r * stride + i];
    }
  }

  void row(const int64_t* firsts, int64_t out) {
    spreadInputs(firsts);
    for (int64_t from = task.from; from < task.to; from += strip) {
      placeStrip(firsts, out, from);
      runSteps(lesser(strip, task.to - from));
    }
  }

  // The inputs that a row broadcasts.
  void spreadInputs(const int64_t* firsts) {
    for (int i = 0; i < task.inputCount; i++) {
      if (task.inStep[i] != 0) continue;
      fill(copies[i], task.inputs[i][firsts[i]], lesser(strip, task.to - task.from));
      places[i] = {copies[i], true};
    }
  }

  void placeStrip(const int64_t* firsts, int64_t out, int64_t from) {
    for (int i = 0; i < task.inputCount; i++) {
      if (task.inStep[i] == 0) continue;
      places[i] = {const_cast<float*>(task.inputs[i]) + firsts[i] + from, false};
    }
    for (int o = 0; o < task.outCount; o++) {
      if (rowOuts[o] == nullptr) places[task.inputCount + o] = {task.outs[o] + out + from, false};
    }
  }

  // Most steps of a chain touch registers alone, and memory would stand still meanwhile: so each
  // step asks for its share of the next strip.
  void runSteps(int64_t count) {
    // Narrower groups do not repay choosing a function for each.
    const bool chains = kGroupFloats >= 64 && task.fetched && count % kGroupFloats == 0;
    if (chains) return runChain(task, places, count);
    constexpr int64_t kFetch = 4 * kLineFloats;
    const int64_t share =
        task.fetched ? 0 : partsOf(streamCount * partsOf(count, kFetch), task.stepCount);
    int stream = 0;
    int64_t at = count;
    for (int s = 0; s < task.stepCount; s++) {
      for (int64_t i = 0; i < share && at < 2 * count; i++) {
        prefetchRow(places[streams[stream]].at + at, kFetch);
        stream = stream + 1 == streamCount ? 0 : stream + 1;
        if (stream == 0) at += kFetch;
      }
      runMapStep(task.steps[s], places, count);
    }
  }
};

// The index of a row, and where each input's row begins.
struct MapIndex {
  const MapTask& task;
  int64_t index[kMaxRank] = {};
  int64_t firsts[kMaxMapValues] = {};

  void move(int axis, int64_t by) {
    index[axis] += by;
    for (int i = 0; i < task.inputCount; i++) firsts[i] += by * task.strides[i][axis];
  }

  void start(int64_t row) {
    for (int axis = task.rank - 1; axis >= 0; axis--) {
      move(axis, row % task.sizes[axis]);
      row /= task.sizes[axis];
    }
  }

  // By rows of which none but the last ends the last axis.
  void advance(int64_t rows) {
    for (int axis = task.rank - 1; axis >= 0; axis--) {
      move(axis, axis == task.rank - 1 ? rows : 1);
      if (index[axis] < task.sizes[axis]) return;
      move(axis, -task.sizes[axis]);
    }
  }

  // Rows up to the end of the last axis.
  int64_t left() const {
    return task.rank == 0 ? 1 : task.sizes[task.rank - 1] - index[task.rank - 1];
  }
};
