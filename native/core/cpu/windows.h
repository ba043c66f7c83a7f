// The windows of images as rows of numbers, of which a part is made at a time.
#pragma once

#include "decode.h"
#include "pieces.h"

namespace ganglion::cpu {

// Images (B,H,W,C) and their windows, numbered over all images in row-major order.
struct ImageWindows {
  ImageWindows(const Windows& windows, const Value& images);

  // Elements of a row of an image, and of a row of a window.
  int64_t line() const { return width * channels; }
  int64_t wide() const { return each.size[1] * channels; }

  int64_t images, height, width, channels;
  Windows each;
  // Windows of an image.
  int64_t rows, columns;
  // Windows of all images, and numbers of a window.
  int64_t count, depth;
};

// to(part, numbers) = those numbers of those windows; up to 3 floats past them are anything.
void gatherWindows(const ImageWindows& windows, const float* images, Range part, Range numbers,
                   float* to);

// Adds from(part, numbers) to the images, window after window, each number where its window has it.
void addWindows(const ImageWindows& windows, const float* from, Range part, Range numbers,
                float* images);

}  // namespace ganglion::cpu
