#include "windows.h"

#include <algorithm>

namespace ganglion::cpu {
namespace {

constexpr int64_t kGroup = 4;

int64_t countOf(const Windows& windows, int axis, int64_t length) {
  return (length + 2 * int64_t{windows.padding[axis]} - windows.size[axis]) / windows.stride[axis] +
         1;
}

// One window after another.
struct Cursor {
  Cursor(const ImageWindows& of, int64_t window)
      : windows(of), column(window % of.columns), row(window / of.columns % of.rows),
        image(window / of.columns / of.rows) {}

  // The first row, and the first element of a row, of the image that the window has; either may be
  // outside.
  int64_t top() const { return row * windows.each.stride[0] - windows.each.padding[0]; }
  int64_t left() const {
    return (column * windows.each.stride[1] - windows.each.padding[1]) * windows.channels;
  }

  // No further than to the start of the next row.
  void skip(int64_t count) {
    column += count;
    if (column < windows.columns) return;
    column = 0;
    if (++row < windows.rows) return;
    row = 0;
    image++;
  }

  const ImageWindows& windows;
  int64_t column, row, image;
};

// Calls each(element, number, length) for neighbouring numbers of a window that are in the image.
template <typename Each>
inline void eachRun(const Cursor& at, Range numbers, Each each) {
  const ImageWindows& w = at.windows;
  const int64_t wide = w.wide(), line = w.line(), top = at.top(), left = at.left();
  const int64_t first = std::max<int64_t>(-left, 0), last = std::min(wide, line - left);
  const int64_t end = std::min((numbers.to + wide - 1) / wide, w.height - top);
  for (int64_t i = std::max(numbers.from / wide, -top); i < end; i++) {
    const int64_t from = std::max(first, numbers.from - i * wide);
    const int64_t to = std::min(last, numbers.to - i * wide);
    const int64_t element = (at.image * w.height + top + i) * line + left + from;
    if (from < to) each(element, i * wide + from, to - from);
  }
}

// Runs are short, so that a call for each would cost more than what it does.
inline void copyRun(const float* from, int64_t length, float* __restrict to) {
  int64_t i = 0;
  for (; i + kGroup <= length; i += kGroup) __builtin_memcpy(to + i, from + i, 4 * kGroup);
  for (; i < length; i++) to[i] = from[i];
}

inline void addRun(const float* from, int64_t length, float* __restrict to) {
  int64_t i = 0;
  for (; i + kGroup <= length; i += kGroup) {
    for (int64_t j = i; j < i + kGroup; j++) to[j] = to[j] + from[j];
  }
  for (; i < length; i++) to[i] = to[i] + from[i];
}

// Rows of windows that are wholly in the image, in whole groups: what goes past a row is
// overwritten by the next, and past the last kGroup - 1 floats at most.
struct WholeWindows {
  const float* from;  // the first row of the first window
  int64_t step;       // from window to window
  int64_t line;       // from row to row
  int64_t wide;       // floats of a whole row
  Range numbers;
};

// kGroups for each row, or as many as it needs where that is 0.
template <int kGroups>
float* copyWhole(const WholeWindows& of, int64_t count, float* to) {
  const int64_t skipped = of.numbers.from / of.wide;
  for (int64_t window = 0; window < count; window++) {
    const float* from = of.from + window * of.step + skipped * of.line;
    int64_t first = of.numbers.from - skipped * of.wide;
    for (int64_t rest = of.numbers.size(); rest > 0; from += of.line, first = 0) {
      const int64_t length = std::min(of.wide - first, rest);
      const int64_t groups = kGroups > 0 ? kGroups : (length + kGroup - 1) / kGroup;
      for (int64_t i = 0; i < groups; i++) {
        __builtin_memcpy(to + i * kGroup, from + first + i * kGroup, 4 * kGroup);
      }
      to += length;
      rest -= length;
    }
  }
  return to;
}

float* copyWhole(const WholeWindows& of, int64_t count, float* to) {
  const bool isWhole = of.numbers.from == 0 && of.numbers.to % of.wide == 0;
  switch (isWhole ? (of.wide + kGroup - 1) / kGroup : 0) {
    case 1:
      return copyWhole<1>(of, count, to);
    case 2:
      return copyWhole<2>(of, count, to);
    case 3:
      return copyWhole<3>(of, count, to);
    default:
      return copyWhole<0>(of, count, to);
  }
}

}  // namespace

ImageWindows::ImageWindows(const Windows& windows, const Value& images)
    : images(images.sizes[0]), height(images.sizes[1]), width(images.sizes[2]),
      channels(images.sizes[3]), each(windows), rows(countOf(windows, 0, height)),
      columns(countOf(windows, 1, width)), count(this->images * rows * columns),
      depth(int64_t{windows.size[0]} * windows.size[1] * channels) {}

void gatherWindows(const ImageWindows& windows, const float* images, Range part, Range numbers,
                   float* to) {
  if (numbers.size() == 0) return;
  const int64_t wide = windows.wide(), line = windows.line();
  const int64_t elements = windows.images * windows.height * line;
  const int64_t step = windows.each.stride[1] * windows.channels;
  Cursor at(windows, part.from);
  for (int64_t window = part.from; window < part.to;) {
    const int64_t top = at.top(), left = at.left(), bottom = top + windows.each.size[0];
    const int64_t element = (at.image * windows.height + top) * line + left;
    // As many windows side by side as are wholly in the image, and whose last groups are.
    int64_t whole = 0;
    if (top >= 0 && bottom <= windows.height && left >= 0) {
      const int64_t last = element + (windows.each.size[0] - 1) * line + wide + kGroup;
      const int64_t room = std::min(line - left - wide, elements - last);
      whole = room < 0 ? 0 : std::min(room / step + 1, part.to - window);
    }
    if (whole > 0) {
      to = copyWhole({images + element, step, line, wide, numbers}, whole, to);
      window += whole;
      at.skip(whole);
      continue;
    }
    std::fill_n(to, numbers.size(), 0.0f);
    eachRun(at, numbers, [=](int64_t from, int64_t number, int64_t length) {
      copyRun(images + from, length, to + number - numbers.from);
    });
    to += numbers.size();
    window++;
    at.skip(1);
  }
}

void addWindows(const ImageWindows& windows, const float* from, Range part, Range numbers,
                float* images) {
  Cursor at(windows, part.from);
  for (int64_t window = part.from; window < part.to; window++, at.skip(1), from += numbers.size()) {
    eachRun(at, numbers, [=](int64_t element, int64_t number, int64_t length) {
      addRun(from + (number - numbers.from), length, images + element);
    });
  }
}

}  // namespace ganglion::cpu
