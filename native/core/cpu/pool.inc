// Pooling and its gradient, which read each window where it lies.

// Floats of kCount channels. One alone has a vector too: of floats a choice would be a branch.
template <int kCount>
struct Channels {
  typedef float Numbers __attribute__((vector_size(sizeof(float) * (kCount < 4 ? 4 : kCount))));

  static Numbers read(const float* from) {
    Numbers x = {*from};
    if constexpr (kCount > 1) __builtin_memcpy(&x, from, sizeof x);
    return x;
  }
  static void write(float* to, Numbers x) { __builtin_memcpy(to, &x, kCount * sizeof(float)); }
};

// What an image has of a window along one axis: `count` places from `first` on.
struct WindowSpan {
  int64_t first, count;
};

inline WindowSpan spanOf(const Windows& windows, int axis, int64_t index, int64_t length) {
  const int64_t start = index * windows.stride[axis] - windows.padding[axis];
  const int64_t first = start < 0 ? 0 : start;
  return {first, lesser(start + windows.size[axis], length) - first};
}

// `first` is its first element among those of all images, `result` among those of all windows.
struct Window {
  const WindowSpan &down, &across;
  int64_t first, result;
};

// kGroup vectors of kCount channels of a window.
template <int kCount, int kGroup>
struct WindowPart : Channels<kCount> {
  using Numbers = typename Channels<kCount>::Numbers;
  using Channels<kCount>::read;
  using Channels<kCount>::write;

  const PoolTask& task;
  Window window;

  template <typename Each>
  static void eachVector(int64_t first, Each each) {
#pragma GCC unroll 4
    for (int v = 0; v < kGroup; v++) each(v, first + v * kCount);
  }

  // each(vector, its element in the images, its place). Places count from the first in the image:
  // the padding before would only rotate the lanes of a sum, which its tree does not see.
  template <typename Each>
  void eachPlace(Each each) const {
    for (int64_t i = 0; i < window.down.count; i++) {
      const int64_t place = i * task.windows.size[1];
      for (int64_t j = 0; j < window.across.count; j++) {
        eachVector(window.first + (i * task.width + j) * task.channels,
                   [&](int v, int64_t at) { each(v, at, place + j); });
      }
    }
  }

  int64_t area() const { return int64_t{task.windows.size[0]} * task.windows.size[1]; }

  // All bits of a lane that has met a NaN are set at the end, which is a NaN.
  void findLargest(Numbers (&most)[kGroup]) const {
    using Mask = decltype(Numbers{} != Numbers{});
    Mask broken[kGroup] = {};
    for (Numbers& x : most) x = Numbers{} - __builtin_inff();
    eachPlace([&](int v, int64_t at, int64_t) {
      const Numbers x = read(task.images + at);
      most[v] = most[v] > x ? most[v] : x;
      broken[v] |= x != x;
    });
    eachVector(0, [&](int v, int64_t) { most[v] = Numbers(Mask(most[v]) | broken[v]); });
  }

  void largest() const {
    Numbers most[kGroup];
    findLargest(most);
    eachVector(window.result, [&](int v, int64_t at) { write(task.out + at, most[v] + 0.0f); });
  }

  // `lanes` are +0 before and after. Those that no place reaches change no other: none is -0.
  void average(Numbers (*lanes)[kGroup]) const {
    eachPlace([&](int v, int64_t at, int64_t place) {
      lanes[place & (kSumLanes - 1)][v] += read(task.images + at);
    });
    const auto take = [&](int64_t lane, int v) {
      const Numbers sum = lanes[lane][v];
      lanes[lane][v] = Numbers{};
      return sum;
    };
    // The tree of reduce.h: a lane goes to the one without its highest bit.
    for (int64_t lane = lesser(area(), kSumLanes) - 1; lane > 0; lane--) {
      const int64_t to = lane ^ (1 << (31 - __builtin_clz(static_cast<unsigned>(lane))));
      eachVector(0, [&](int v, int64_t) { lanes[to][v] += take(lane, v); });
    }
    eachVector(window.result, [&](int v, int64_t at) {
      write(task.out + at, take(0, v) / static_cast<float>(area()));
    });
  }

  void largestGradient() const {
    Numbers most[kGroup], share[kGroup] = {};
    findLargest(most);
    const auto asLarge = [&](int v, int64_t at) {
      return most[v] == read(task.images + at) ? Numbers{} + 1.0f : Numbers{};
    };
    eachPlace([&](int v, int64_t at, int64_t) { share[v] += asLarge(v, at); });
    eachVector(window.result,
               [&](int v, int64_t at) { share[v] = read(task.gradient + at) / share[v]; });
    eachPlace([&](int v, int64_t at, int64_t) {
      write(task.out + at, read(task.out + at) + asLarge(v, at) * share[v]);
    });
  }

  void averageGradient() const {
    Numbers share[kGroup];
    eachVector(window.result, [&](int v, int64_t at) {
      share[v] = read(task.gradient + at) / static_cast<float>(area());
    });
    eachPlace([&](int v, int64_t at, int64_t) {
      write(task.out + at, read(task.out + at) + share[v]);
    });
  }
};

// Of a row of windows the channels from `channel` on, as far as they fill parts; gives the next.
// The task is a copy, which no store changes.
template <int kCount, int kGroup>
[[gnu::flatten]] int64_t poolChannels(const PoolTask task, int64_t row, int64_t channel,
                                      Polling& polling) {
  using Part = WindowPart<kCount, kGroup>;
  const int64_t end = task.channels - (task.channels - channel) % (kCount * kGroup);
  if (end == channel || polling.stopped) return end;
  typename Part::Numbers lanes[kSumLanes][kGroup] = {};
  const WindowSpan down = spanOf(task.windows, 0, row % task.rows, task.height);
  const int64_t top = (row / task.rows * task.height + down.first) * task.width;
  for (int64_t column = 0; column < task.columns; column++) {
    const WindowSpan across = spanOf(task.windows, 1, column, task.width);
    for (int64_t c = channel; c < end; c += kCount * kGroup) {
      const Window window{down, across, (top + across.first) * task.channels + c,
                          (row * task.columns + column) * task.channels + c};
      const Part part{{}, task, window};
      if (task.gradient == nullptr) task.max ? part.largest() : part.average(lanes);
      else task.max ? part.largestGradient() : part.averageGradient();
      if (polling.stopsAfter(part.area() * kGroup * kFetchWork)) return end;
    }
  }
  return end;
}

void pool(const PoolTask& task) {
  constexpr int kWide = kWidth < 4 ? 4 : kWidth;
  const int64_t line = task.width * task.channels;
  Polling polling{task.poll};
  int64_t cleared = task.from / task.rows * task.height;
  for (int64_t row = task.from; row < task.to && !polling.stopped; row++) {
    if (task.gradient != nullptr) {
      // Lines are cleared when windows come to them, so that they are still in a cache.
      const WindowSpan down = spanOf(task.windows, 0, row % task.rows, task.height);
      const int64_t reach = (row + 1) % task.rows == 0 ? task.height : down.first + down.count;
      for (; cleared < row / task.rows * task.height + reach; cleared++) {
        fill(task.out + cleared * line, 0, line);
        if (polling.stopsAfter(line)) return;
      }
    }
    int64_t channel = poolChannels<kWide, 4>(task, row, 0, polling);
    channel = poolChannels<kWide, 1>(task, row, channel, polling);
    channel = poolChannels<4, 1>(task, row, channel, polling);
    channel = poolChannels<1, 3>(task, row, channel, polling);
    poolChannels<1, 1>(task, row, channel, polling);
  }
}
