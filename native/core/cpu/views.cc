// Views, their gradients and concatenations: copies, so what counts is that neighbouring elements
// go together. They need no instruction set, and no bits depend on one: copies keep theirs, sums
// have one order.
#include <algorithm>
#include <cstring>
#include <type_traits>

#include "operations.h"

namespace ganglion::cpu {
namespace {

// Elements of f32 in a line of the cache.
constexpr int64_t kBand = 16;
// Elements that are a multiple of so many apart share few sets of the caches.
constexpr int64_t kAliasedStep = 256;

// A view with as many axes joined as lie one after another. The last is a run of elements.
struct ViewLoop {
  explicit ViewLoop(const View& view);

  // Calls each(first element of the run) for the rows of a piece, which follow each other.
  template <typename Each>
  void eachRow(Range rows, Each each) const;

  // Whether rows begin beside each other, as in a transpose, and would each fetch their lines anew.
  // Then neighbouring rows go together; they share no element.
  bool hasBands() const {
    return rank > 0 && strides[rank - 1] == 1 && sizes[rank - 1] >= kBand && length >= kBand &&
           step > 0 && step % kAliasedStep == 0;
  }

  // Calls each(first element in its sample, row, count) for up to kBand such rows at a time.
  template <typename Each>
  void eachBand(Range rows, Each each) const;

  int64_t offset;
  int rank = 0;
  int64_t sizes[kMaxViewAxes], strides[kMaxViewAxes];
  int64_t rows = 1, length = 1, step = 1;
};

ViewLoop::ViewLoop(const View& view) : offset(view.offset) {
  for (int axis = 0; axis < kMaxViewAxes; axis++) {
    const int64_t size = view.sizes[axis], stride = view.strides[axis];
    if (size == 1) continue;
    if (rank > 0 && strides[rank - 1] == stride * size) {
      sizes[rank - 1] *= size;
      strides[rank - 1] = stride;
      continue;
    }
    sizes[rank] = size;
    strides[rank] = stride;
    rank++;
  }
  if (rank > 0) {
    rank--;
    length = sizes[rank];
    step = strides[rank];
  }
  for (int axis = 0; axis < rank; axis++) rows *= sizes[axis];
}

template <typename Each>
void ViewLoop::eachRow(Range part, Each each) const {
  int64_t index[kMaxViewAxes] = {};
  int64_t at = offset, rest = part.from;
  for (int axis = rank - 1; axis >= 0; axis--) {
    index[axis] = rest % sizes[axis];
    rest /= sizes[axis];
    at += index[axis] * strides[axis];
  }
  for (int64_t row = part.from; row < part.to; row++) {
    each(at);
    for (int axis = rank - 1; axis >= 0; axis--) {
      at += strides[axis];
      if (++index[axis] < sizes[axis]) break;
      at -= sizes[axis] * strides[axis];
      index[axis] = 0;
    }
  }
}

template <typename Each>
void ViewLoop::eachBand(Range part, Each each) const {
  for (int64_t row = part.from, count; row < part.to; row += count) {
    count = std::min({kBand, sizes[rank - 1] - row % sizes[rank - 1], part.to - row});
    eachRow({row % rows, row % rows + 1}, [&](int64_t at) { each(at, row, count); });
  }
}

// put(to[j][i], from[i][j]) for i < rows and j < columns; the steps lead from row to row. Through
// a tile, so that each line is met once.
template <typename Element, typename Put>
void transpose(const Element* from, int64_t fromStep, Element* to, int64_t toStep, int64_t rows,
               int64_t columns, Put put) {
  const auto turn = [=](int64_t row, int64_t column, auto height, auto width) {
    Element tile[kBand][kBand];
    for (int64_t i = 0; i < height; i++) {
      for (int64_t j = 0; j < width; j++) tile[i][j] = from[(row + i) * fromStep + column + j];
    }
    for (int64_t j = 0; j < width; j++) {
      for (int64_t i = 0; i < height; i++) put(to[(column + j) * toStep + row + i], tile[i][j]);
    }
  };
  constexpr std::integral_constant<int64_t, kBand> kWhole;
  for (int64_t row = 0; row < rows; row += kBand) {
    for (int64_t column = 0; column < columns; column += kBand) {
      if (row + kBand <= rows && column + kBand <= columns) turn(row, column, kWhole, kWhole);
      else turn(row, column, std::min(kBand, rows - row), std::min(kBand, columns - column));
    }
  }
}

// What no piece cuts asks for the interrupt after so many elements, of which one that lies far from
// the last takes 20 ns, or after so many bytes that follow each other.
constexpr int64_t kPollElements = 1 << 15;
constexpr int64_t kPollBytes = 1 << 21;

// Calls each(range) for `most` of `count` at a time, until the call is interrupted.
template <typename Each>
void inStretches(const Poll& poll, int64_t count, int64_t most, Each each) {
  for (int64_t from = 0; from < count && !poll.stopped(poll.lanes, poll.lane); from += most) {
    each(Range{from, std::min(count, from + most)});
  }
}

template <typename Element>
void copyRun(const Element* from, int64_t step, int64_t length, Element* to) {
  if (step == 1) {
    std::copy_n(from, length, to);
    return;
  }
  for (int64_t i = 0; i < length; i++) to[i] = from[i * step];
}

inline void addRun(const float* from, int64_t step, int64_t length, float* to) {
  if (step == 1) {
    for (int64_t i = 0; i < length; i++) to[i] = to[i] + from[i];
    return;
  }
  for (int64_t i = 0; i < length; i++) to[i * step] = to[i * step] + from[i];
}

Load loadView(const Engine& engine, const Op& op) {
  const ViewLoop loop(engine.program.views[op.viewAt]);
  const Value& out = operand(engine.program, op, 1);
  const int64_t rows = operand(engine.program, op, 0).sizes[0] * loop.rows;
  return {0.5 * static_cast<double>(out.elements) + 3 * static_cast<double>(rows), rows, false};
}

template <typename Element>
void copyLongRuns(const ViewLoop& loop, const Value& a, const Value& out, Range part,
                  const Poll& poll) {
  const int64_t most = loop.step == 1 ? kPollBytes / int64_t{sizeof(Element)} : kPollElements;
  for (int64_t row = part.from; row < part.to; row++) {
    const auto* from = reinterpret_cast<const Element*>(a.data) + row / loop.rows * a.inner();
    auto* to = reinterpret_cast<Element*>(out.data) + row * loop.length;
    loop.eachRow({row % loop.rows, row % loop.rows + 1}, [&](int64_t at) {
      inStretches(poll, loop.length, most, [&](Range some) {
        copyRun(from + at + some.from * loop.step, loop.step, some.size(), to + some.from);
      });
    });
  }
}

// Inlined, it slows short runs.
template <typename Element>
[[gnu::noinline]] void copyBands(ViewLoop loop, const Value& a, const Value& out, Range part) {
  loop.eachBand(part, [&](int64_t at, int64_t row, int64_t count) {
    const auto* from = reinterpret_cast<const Element*>(a.data) + row / loop.rows * a.inner();
    auto* to = reinterpret_cast<Element*>(out.data) + row * loop.length;
    transpose(from + at, loop.step, to, loop.length, loop.length, count,
              [](Element& place, Element x) { place = x; });
  });
}

template <typename Element>
void copyView(const ViewLoop& loop, const Value& a, const Value& out, Range part,
              const Poll& poll) {
  if (loop.length > kPollElements) return copyLongRuns<Element>(loop, a, out, part, poll);
  if (loop.hasBands()) return copyBands<Element>(loop, a, out, part);
  auto* to = reinterpret_cast<Element*>(out.data) + part.from * loop.length;
  while (part.from < part.to) {
    const auto* from = reinterpret_cast<const Element*>(a.data) + part.from / loop.rows * a.inner();
    const int64_t first = part.from % loop.rows;
    const int64_t count = std::min(loop.rows - first, part.size());
    loop.eachRow({first, first + count}, [&](int64_t at) {
      copyRun(from + at, loop.step, loop.length, to);
      to += loop.length;
    });
    part.from += count;
  }
}

void runView(Engine& engine, const Op& op, const Piece& piece) {
  const ViewLoop loop(engine.program.views[op.viewAt]);
  const Value& a = operand(engine.program, op, 0);
  const Value& out = operand(engine.program, op, 1);
  const Range part = piece.of(a.sizes[0] * loop.rows);
  const Poll poll = pollOf(engine, piece.lane);
  if (out.width() == 4) copyView<uint32_t>(loop, a, out, part, poll);
  else if (out.width() == 2) copyView<uint16_t>(loop, a, out, part, poll);
  else copyView<uint8_t>(loop, a, out, part, poll);
}

Load loadViewGradient(const Engine& engine, const Op& op) {
  const Value& gradient = operand(engine.program, op, 0);
  const Value& out = operand(engine.program, op, 1);
  const auto elements = static_cast<double>(gradient.elements + out.elements);
  return {elements, out.sizes[0], false};
}

// A sample is not cut into pieces, since its sums have one order. Inlined, it slows small ones.
[[gnu::noinline]] void addLargeSample(const ViewLoop& loop, const float* from, float* to,
                                      int64_t inner, const Poll& poll) {
  inStretches(poll, inner, kPollElements,
              [&](Range some) { std::fill_n(to + some.from, some.size(), 0.0f); });
  if (loop.length == 0) return;
  if (loop.hasBands() && loop.length <= kPollElements) {
    return inStretches(poll, loop.rows, kPollElements / loop.length * kBand, [&](Range some) {
      loop.eachBand(some, [&](int64_t at, int64_t row, int64_t count) {
        transpose(from + row * loop.length, loop.length, to + at, loop.step, count, loop.length,
                  [](float& sum, float x) { sum = sum + x; });
      });
    });
  }
  // Rows that are cut are taken one at a time, so the order is that of a small sample.
  inStretches(poll, loop.rows, std::max(kPollElements / loop.length, int64_t{1}), [&](Range rows) {
    inStretches(poll, loop.length, kPollElements, [&](Range some) {
      loop.eachRow(rows, [&](int64_t at) {
        addRun(from, loop.step, some.size(), to + at + some.from * loop.step);
        from += some.size();
      });
    });
  });
}

void runViewGradient(Engine& engine, const Op& op, const Piece& piece) {
  const ViewLoop loop(engine.program.views[op.viewAt]);
  const Value& gradient = operand(engine.program, op, 0);
  const Value& out = operand(engine.program, op, 1);
  const Range part = piece.of(out.sizes[0]);
  if (std::max(out.inner(), loop.rows * loop.length) > kPollElements) {
    for (int64_t b = part.from; b < part.to; b++) {
      addLargeSample(loop, gradient.f32() + b * loop.rows * loop.length,
                     out.f32() + b * out.inner(), out.inner(), pollOf(engine, piece.lane));
    }
    return;
  }
  for (int64_t b = part.from; b < part.to; b++) {
    float* to = out.f32() + b * out.inner();
    const float* from = gradient.f32() + b * loop.rows * loop.length;
    std::fill_n(to, out.inner(), 0.0f);
    if (gradient.elements == 0) continue;
    loop.eachRow({0, loop.rows}, [&](int64_t at) {
      addRun(from, loop.step, loop.length, to + at);
      from += loop.length;
    });
  }
}

// Rows are what lies before the axis.
int64_t concatRows(const Value& a, int32_t axis) {
  int64_t rows = 1;
  for (int32_t i = 0; i < axis; i++) rows *= a.sizes[i];
  return rows;
}

Load loadConcat(const Engine& engine, const Op& op) {
  const int64_t rows = concatRows(operand(engine.program, op, 0), op.flags);
  const auto elements = static_cast<double>(operand(engine.program, op, 2).elements);
  return {0.5 * elements + 3 * static_cast<double>(rows), rows, false};
}

void copyLong(char* to, const char* from, size_t bytes, const Poll& poll) {
  inStretches(poll, static_cast<int64_t>(bytes), kPollBytes,
              [&](Range some) { std::copy_n(from + some.from, some.size(), to + some.from); });
}

void runConcat(Engine& engine, const Op& op, const Piece& piece) {
  const Value& a = operand(engine.program, op, 0);
  const Value& b = operand(engine.program, op, 1);
  const auto rows = static_cast<uint64_t>(concatRows(a, op.flags));
  const size_t bytes = a.bytes / rows, more = b.bytes / rows;
  const Range part = piece.of(static_cast<int64_t>(rows));
  const auto join = [&](auto copy) {
    for (auto row = static_cast<size_t>(part.from); row < static_cast<size_t>(part.to); row++) {
      char* out = operand(engine.program, op, 2).data + row * (bytes + more);
      copy(out, a.data + row * bytes, bytes);
      copy(out + bytes, b.data + row * more, more);
    }
  };
  if (bytes + more <= kPollBytes) {
    return join([](char* to, const char* from, size_t size) { memcpy(to, from, size); });
  }
  const Poll poll = pollOf(engine, piece.lane);
  join([&](char* to, const char* from, size_t size) { copyLong(to, from, size, poll); });
}

}  // namespace

const Operation kConcatOperation{loadConcat, runConcat};
const Operation kViewOperation{loadView, runView};
const Operation kViewGradientOperation{loadViewGradient, runViewGradient};

}  // namespace ganglion::cpu
