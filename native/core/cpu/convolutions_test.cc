// KERNELS-K7, NUMERICS-N1, -N3, -N4: convolution has the bits of loops written from the contract,
// one fmaf after the other, on every level and for blocks of every kind.
#include "cpu/execute.h"
#include "testing/check.h"
#include "testing/program_words.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

struct Case {
  int32_t images, height, width, channels, filters;
  Windows windows;
  std::vector<int32_t> edges;

  int32_t windowsAlong(int axis) const {
    const int32_t length = axis == 0 ? height : width;
    return (length + 2 * windows.padding[axis] - windows.size[axis]) / windows.stride[axis] + 1;
  }
  int32_t rows() const { return windowsAlong(0); }
  int32_t columns() const { return windowsAlong(1); }
  int32_t depth() const { return windows.size[0] * windows.size[1] * channels; }
  int64_t perImage() const { return int64_t{rows()} * columns(); }
  size_t shards() const { return edges.size() - 1; }

  // The element of the images that is number k of a window; -1 outside of them.
  int64_t element(int64_t window, int32_t k) const {
    const int64_t image = window / perImage();
    const int64_t y = window % perImage() / columns() * windows.stride[0] - windows.padding[0] +
                      k / channels / windows.size[1];
    const int64_t x = window % columns() * windows.stride[1] - windows.padding[1] +
                      k / channels % windows.size[1];
    if (y < 0 || y >= height || x < 0 || x >= width) return -1;
    return ((image * height + y) * width + x) * channels + k % channels;
  }
};

struct Operands {
  std::vector<float> images, filter, bias, gradient;

  float number(const Case& c, int64_t window, int32_t k) const {
    const int64_t element = c.element(window, k);
    return element < 0 ? 0.0f : images[static_cast<size_t>(element)];
  }
  float weight(const Case& c, int32_t k, int32_t j) const {
    return filter[static_cast<size_t>(k * c.filters + j)];
  }
  float upstream(const Case& c, int64_t window, int32_t j) const {
    return gradient[static_cast<size_t>(window * c.filters + j)];
  }
};

std::vector<float> products(const Case& c, const Operands& of) {
  std::vector<float> out;
  for (int64_t window = 0; window < c.images * c.perImage(); window++) {
    for (int32_t j = 0; j < c.filters; j++) {
      float sum = 0;
      for (int32_t k = 0; k < c.depth(); k++) {
        sum = std::fma(of.number(c, window, k), of.weight(c, k, j), sum);
      }
      sum += of.bias[static_cast<size_t>(j)];
      out.push_back(sum < 0 ? 0 : sum);
    }
  }
  return out;
}

std::vector<float> byImage(const Case& c, const Operands& of) {
  std::vector<float> out(of.images.size());
  for (int64_t window = 0; window < c.images * c.perImage(); window++) {
    for (int32_t k = 0; k < c.depth(); k++) {
      const int64_t element = c.element(window, k);
      if (element < 0) continue;
      float sum = 0;
      for (int32_t j = 0; j < c.filters; j++) {
        sum = std::fma(of.upstream(c, window, j), of.weight(c, k, j), sum);
      }
      out[static_cast<size_t>(element)] += sum;
    }
  }
  return out;
}

float chain(const Case& c, const Operands& of, size_t shard, int32_t k, int32_t j) {
  float sum = 0;
  for (int64_t window = c.edges[shard] * c.perImage(); window < c.edges[shard + 1] * c.perImage();
       window++) {
    sum = std::fma(of.number(c, window, k), of.upstream(c, window, j), sum);
  }
  return sum;
}

float tree(const Case& c, const Operands& of, size_t first, size_t count, int32_t k, int32_t j) {
  if (count == 1) return chain(c, of, first, k, j);
  return tree(c, of, first, count / 2, k, j) + tree(c, of, first + count / 2, count / 2, k, j);
}

// Runs operation `kind` on values one after the other, the last of which it writes.
std::vector<float> runOne(const Level& level, OpKind kind,
                          const std::vector<std::pair<std::vector<float>,
                                                      std::initializer_list<int32_t>>>& values,
                          const std::vector<int32_t>& fields) {
  ProgramWords words;
  std::vector<float> memory;
  for (const auto& [elements, sizes] : values) {
    words.value(sizes, 0, static_cast<uint32_t>(memory.size() * sizeof(float)));
    memory.insert(memory.end(), elements.begin(), elements.end());
  }
  words.op(kind, fields);
  Engine engine;
  engine.level = &level;
  engine.arenas.arenas[0] = {reinterpret_cast<char*>(memory.data()), memory.size() * sizeof(float)};
  Message message;
  const std::vector<int32_t> all = words.words();
  if (!CHECK(run(&engine, all.data(), all.size(), &message) == Outcome::done)) {
    printf("  %s\n", message.text);
  }
  return {memory.end() - static_cast<int64_t>(values.back().first.size()), memory.end()};
}

void checkCase(const Case& c) {
  const int64_t windows = c.images * c.perImage();
  const Operands of{randomFloats(1, int64_t{c.images} * c.height * c.width * c.channels),
                    randomFloats(2, int64_t{c.depth()} * c.filters), randomFloats(3, c.filters),
                    randomFloats(4, windows * c.filters)};
  std::vector<float> apart, sum;
  for (size_t shard = 0; shard < c.shards(); shard++) {
    for (int32_t k = 0; k < c.depth(); k++) {
      for (int32_t j = 0; j < c.filters; j++) apart.push_back(chain(c, of, shard, k, j));
    }
  }
  for (int32_t k = 0; k < c.depth(); k++) {
    for (int32_t j = 0; j < c.filters; j++) sum.push_back(tree(c, of, 0, c.shards(), k, j));
  }
  const std::vector<float> forward = products(c, of), back = byImage(c, of);
  const Windows& w = c.windows;
  const std::vector<int32_t> window{w.size[0],   w.size[1],    w.stride[0],
                                    w.stride[1], w.padding[0], w.padding[1]};
  const auto with = [&](std::vector<int32_t> fields, bool hasEdges) {
    fields.insert(fields.end(), window.begin(), window.end());
    if (!hasEdges) return fields;
    fields.push_back(static_cast<int32_t>(c.edges.size()));
    fields.insert(fields.end(), c.edges.begin(), c.edges.end());
    return fields;
  };
  const auto unwritten = [](const std::vector<float>& of) {
    return std::vector<float>(of.size(), -7.0f);
  };
  forEachLevel([&](const Level& level) {
    const auto same = [&](const char* what, const std::vector<float>& found,
                          const std::vector<float>& expected) {
      if (CHECK(differing(found, expected) == 0)) return;
      printf("  %s, %s: %d of %dx%dx%d to %d\n", level.name, what, c.images, c.height, c.width,
             c.channels, c.filters);
    };
    const std::initializer_list<int32_t> images{c.images, c.height, c.width, c.channels};
    const std::initializer_list<int32_t> rows{c.images, c.rows(), c.columns(), c.filters};
    const std::initializer_list<int32_t> filter{c.depth(), c.filters};
    const auto shards = static_cast<int32_t>(c.shards());
    same("conv2d", runOne(level, OpKind::conv2d,
                          {{of.images, images}, {of.filter, filter}, {of.bias, {c.filters}},
                           {unwritten(forward), rows}}, with({0, 1, 3, 2, kRelu}, false)), forward);
    same("conv2dGradient", runOne(level, OpKind::conv2dGradient,
                                  {{of.gradient, rows}, {of.filter, filter},
                                   {unwritten(back), images}}, with({0, 1, 2, 0}, false)), back);
    same("shardConv2d", runOne(level, OpKind::shardConv2d,
                               {{of.images, images}, {of.gradient, rows},
                                {unwritten(apart), {shards, c.depth(), c.filters}}},
                               with({0, 1, 2, 0}, true)), apart);
    same("its sum", runOne(level, OpKind::shardConv2d,
                           {{of.images, images}, {of.gradient, rows}, {unwritten(sum), filter}},
                           with({0, 1, 2, 1}, true)), sum);
  });
}

}  // namespace

int main() {
  checkCase({1, 1, 1, 1, 1, {{1, 1}, {1, 1}, {0, 0}}, {0, 1}});
  checkCase({3, 7, 5, 2, 3, {{3, 2}, {2, 1}, {0, 0}}, {0, 1, 3}});
  checkCase({2, 5, 6, 3, 17, {{3, 3}, {1, 1}, {1, 1}}, {0, 0, 1, 1, 2}});
  checkCase({2, 2, 1, 1, 2, {{2, 3}, {1, 2}, {4, 3}}, {0, 2}});         // windows of zeros alone
  checkCase({2, 9, 1, 1, 5, {{3, 1}, {1, 1}, {0, 0}}, {0, 1, 2}});      // rows of one element
  checkCase({2, 4, 4, 67, 9, {{3, 3}, {1, 1}, {1, 1}}, {0, 1, 2}});     // 603 numbers of a window
  checkCase({1, 3, 3, 130, 3, {{3, 3}, {1, 1}, {1, 1}}, {0, 1}});       // 1170, packed again
  checkCase({2, 4, 7, 1214, 2, {{3, 3}, {1, 1}, {1, 1}}, {0, 2}});      // 10926, added in 3 parts
  checkCase({4, 52, 51, 1, 2, {{3, 3}, {1, 1}, {1, 1}}, {0, 1, 2, 3, 4}});  // several blocks
  checkCase({8, 4, 3, 2, 401, {{2, 2}, {1, 1}, {0, 1}}, {0, 1, 2, 3, 4, 5, 6, 7, 8}});
  CHECK(Workspace::liveBytes() == 0);
  return report();
}
