// EPILOGUE-1: a product and the map after it leave memory as they do one after the other.
#include "cpu/epilogue.h"

#include <random>

#include "testing/check.h"
#include "testing/fusion.h"

using namespace ganglion::cpu;
using namespace ganglion::testing;

namespace {

// What the map multiplies the product by, or where it writes.
enum class Map { byMatrix, byRow, byColumn, byOwnRow, byShifted, overA, overB };

void compare(int32_t m, int32_t k, int32_t n, Map map, bool fuses) {
  const auto floats = static_cast<uint32_t>(std::max({m * k, k * n, m * n}));
  const auto at = [&](uint32_t place) { return 4 * floats * place; };
  ProgramWords program;
  const int32_t a = program.value({m, k}, 0, at(0));
  const int32_t b = program.value({k, n}, 0, at(1));
  const int32_t product = program.value({m, n}, 0, at(2));
  const int32_t other = map == Map::byRow       ? program.value({n}, 0, at(3))
                        : map == Map::byColumn  ? program.value({m, 1}, 0, at(3))
                        : map == Map::byOwnRow  ? program.value({n}, 0, at(2))
                        : map == Map::byShifted ? program.value({m, n}, 0, at(2) + 4)
                                                : program.value({m, n}, 0, at(3));
  const uint32_t place = map == Map::overA ? 0 : map == Map::overB ? 1 : 4;
  program.op(OpKind::matmul, {a, b, product, -1, -1, 0});
  program.map(ElementFunction::multiply, {product, other}, program.value({m, n}, 0, at(place)));
  const std::vector<float> before = randomFloats(1, 5 * floats);
  const bool isSame = runsAsApart(program, before, [&](const DecodedProgram& decoded) {
    CHECK(hasEpilogue(decoded, 0, 1) == fuses);
  });
  if (!isSame) printf("  %d x %d x %d, map %d\n", m, k, n, static_cast<int>(map));
}

// Maps that need more of the product than their own element, or that it would compute otherwise.
void unfitMaps() {
  enum Unfit { ofRows, larger, reordered, ofBf16 };
  constexpr int32_t m = 200, k = 60, n = 50;
  constexpr uint32_t kBytes = 4 * m * k;
  constexpr auto kSum = static_cast<int32_t>(ElementFunction::rowSum);
  constexpr auto kAdd = static_cast<int32_t>(ElementFunction::add);
  for (const Unfit unfit : {ofRows, larger, reordered, ofBf16}) {
    ProgramWords p;
    const int32_t dtype = unfit == ofBf16 ? kBf16 : kF32;
    const int32_t product = p.value({2, m / 2, n}, 0, kBytes);
    p.op(OpKind::matmul,
         {p.value({2, m / 2, k}, 0, 0, dtype), p.value({k, n}, 0, 0, dtype), product, -1, -1, 0});
    const int32_t read =
        unfit == reordered ? p.strided({2, m / 2, n}, {n, 2 * n, 1}, product) : product;
    const int32_t out = p.value({unfit == larger ? 2 : 1, 2, m / 2, n}, 0, 2 * kBytes);
    if (unfit == ofRows) {
      p.op(OpKind::map,
           {1, 1, 0, 1, 2, 2, 0, read, out, kSum, 2, 0, 0, 0, 0, 1, 0, kAdd, 1, 0, 2, 0, 0, 2, 0});
    } else p.map(ElementFunction::relu, {read}, out);
    const auto look = [](const DecodedProgram& decoded) { CHECK(!hasEpilogue(decoded, 0, 1)); };
    if (!runsAsApart(p, randomFloats(1, 4 * m * k), look)) printf("  unfit map %d\n", unfit);
  }
}

// Random steps over the product, a row and a constant, into two outs and two registers. As an
// epilogue they pass numbers on in the processor's registers, and apart through their places.
void compareChain(uint32_t seed) {
  constexpr int32_t m = 56, k = 128, n = 128, kSteps = 9, kConstant = 4, kOne = 0x3f800000;
  constexpr int32_t kTargets[] = {2, 3, 5, 6};
  constexpr uint32_t kBytes = 4 * k * n;
  std::mt19937 random(seed);
  ProgramWords program;
  const int32_t a = program.value({m, k}, 0, 0);
  const int32_t b = program.value({k, n}, 0, kBytes);
  const auto matrix = [&](uint32_t i) { return program.value({m, n}, 0, (4 + i) * kBytes / 2); };
  const int32_t product = matrix(0);
  std::vector<int32_t> fields{2, 2, 1, 3, kSteps, 1, -1};
  fields.insert(fields.end(), {product, program.value({n}, 0, 0), matrix(1), matrix(2), kOne});
  std::vector<int32_t> written{0, 1, kConstant};
  for (int32_t step = 0; step < kSteps; step++) {
    const auto function = static_cast<int32_t>(1 + random() % 16);
    const bool isOfRow = function >= static_cast<int32_t>(ElementFunction::rowSum);
    const int32_t target = kTargets[step == 4 ? 0 : step == kSteps - 1 ? 1 : random() % 4];
    fields.insert(fields.end(), {isOfRow ? function + 2 : function, target});
    for (int32_t i = 0; i < kStepReads; i++) {
      fields.push_back(random() % 3 == 0 ? written.back() : written[random() % written.size()]);
    }
    fields.insert(fields.end(), {1, 0});
    written.push_back(target);
  }
  program.op(OpKind::matmul, {a, b, product, -1, -1, 0});
  program.op(OpKind::map, fields);
  // Tiles of so small a product ask for the map's arrays only where another is upcoming.
  program.op(OpKind::matmul, {program.value({1, k}, 0, 0), b,
                              program.value({1, n}, 0, 7 * kBytes / 2), -1, -1, 0});
  const auto look = [](const DecodedProgram& decoded) { CHECK(hasEpilogue(decoded, 0, 1)); };
  if (!runsAsApart(program, randomFloats(seed, 4 * k * n), look)) printf("  chain %u\n", seed);
}

}  // namespace

int main() {
  // Among them: several blocks of columns, of k and of rows, and a block of more than one poll.
  const int32_t sizes[][3] = {{1, 1, 1},    {1, 9, 1030},  {5, 0, 7},  {9, 60, 1030},
                              {13, 520, 9}, {301, 60, 49}, {530, 1, 500}};
  for (const auto& [m, k, n] : sizes) {
    for (const Map map : {Map::byMatrix, Map::byRow, Map::byColumn}) compare(m, k, n, map, true);
  }
  for (const Map map : {Map::byOwnRow, Map::byShifted, Map::overA, Map::overB}) {
    compare(100, 40, 49, map, false);
  }
  // A narrow product, in several bands.
  compare(3001, 40, 2, Map::byMatrix, true);
  // Tiles ask for the map's arrays.
  compare(1030, 33, 97, Map::byMatrix, true);
  compare(0, 3, 5, Map::byMatrix, false);
  unfitMaps();
  for (uint32_t seed = 1; seed <= 60; seed++) compareChain(seed);
  return report();
}
