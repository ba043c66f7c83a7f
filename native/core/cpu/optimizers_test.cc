// Optimizers: equal bits to the steps of contract.ts, one f32 operation each, on every level and
// for every remainder of the vector width.
#include "testing/check.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

float* lineIn(std::vector<float>& floats) {
  return floats.data() + -reinterpret_cast<uintptr_t>(floats.data()) % 64 / sizeof(float);
}

float flush(float x) { return std::fabs(x) < 0x1p-126f ? 0 : x; }

// Gives every fifth element these numbers in turn.
void plant(std::vector<float>* into, const std::vector<float>& numbers) {
  for (size_t i = 0; i < into->size(); i += 5) (*into)[i] = numbers[i / 5 % numbers.size()];
}

void sgd(int64_t count) {
  const auto size = static_cast<size_t>(count);
  std::vector<float> p = withSpecials(1, count);
  std::vector<float> g = withSpecials(2, count);
  std::vector<float> v = withSpecials(3, count);
  plant(&p, {0});
  plant(&g, {0});
  plant(&v, {0x1p-126f, -0x1p-126f, 0x1p-125f});
  const float hyper[4] = {0.1f, 0.9f, 0.01f, 0};
  std::vector<float> nextP, nextV;
  for (size_t i = 0; i < size; i++) {
    const float kept = hyper[1] * v[i] + g[i];
    nextV.push_back(flush(kept + hyper[2] * p[i]));
    nextP.push_back(p[i] - hyper[0] * nextV[i]);
  }
  forEachLevel([&](const Level& level) {
    std::vector<float> outP(size), outV(size);
    level.kernels->sgd({p.data(), g.data(), v.data(), hyper, outP.data(), outV.data(), count});
    CHECK(differing(outP, nextP) == 0);
    CHECK(differing(outV, nextV) == 0);
  });
}

// The moments begin so many floats into a line of the cache.
void adamw(int64_t count, size_t firstAt = 0, size_t secondAt = 0) {
  const auto size = static_cast<size_t>(count);
  const std::vector<float> p = withSpecials(1, count);
  std::vector<float> g = withSpecials(2, count);
  std::vector<float> m = withSpecials(3, count);
  std::vector<float> v = withSpecials(4, count);
  for (float& x : v) x = x * x;
  plant(&g, {0});
  plant(&m, {0x1p-126f, -0x1p-126f, 0x1p-125f});
  plant(&v, {0x1p-126f, 0x1p-125f});
  const float hyper[8] = {1e-3f, 0.9f, 0.999f, 1e-8f, 0.01f, 10, 31.638584f, 0};
  const float rest1 = 1.0f - hyper[1];
  const float rest2 = 1.0f - hyper[2];
  const float shrink = hyper[0] * hyper[4];
  std::vector<float> nextP, nextM, nextV;
  for (size_t i = 0; i < size; i++) {
    nextM.push_back(flush(hyper[1] * m[i] + rest1 * g[i]));
    const float squares = hyper[2] * v[i] + rest2 * g[i] * g[i];
    nextV.push_back(nextM[i] == 0 ? flush(squares) : squares);
    const float step = nextM[i] * hyper[5] / (std::sqrt(nextV[i]) * hyper[6] + hyper[3]);
    nextP.push_back(p[i] - shrink * p[i] - hyper[0] * step);
  }
  forEachLevel([&](const Level& level) {
    std::vector<float> outP(size), roomM(size + 32, -7.0f), roomV = roomM;
    float* outM = lineIn(roomM) + firstAt;
    float* outV = lineIn(roomV) + secondAt;
    level.kernels->adamw(
        {p.data(), g.data(), m.data(), v.data(), hyper, outP.data(), outM, outV, count});
    CHECK(differing(outP, nextP) == 0);
    CHECK(differing({outM, outM + size}, nextM) == 0);
    CHECK(differing({outV, outV + size}, nextV) == 0);
    CHECK(outM[size] == -7.0f && outV[size] == -7.0f);
  });
}

}  // namespace

int main() {
  for (int64_t count : {0, 1, 3, 7, 8, 9, 15, 16, 17, 31, 33, 129, 1000}) {
    sgd(count);
    adamw(count);
  }
  // Enough to go past the caches, which only aligned stores can.
  adamw(32771);
  adamw(32771, 1, 0);
  adamw(32771, 0, 1);
  return report();
}
