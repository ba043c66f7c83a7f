#include "shape_check.h"

namespace ganglion::cpu {

bool ShapeCheck::windowShapes(int images, int rows, uint32_t columns) {
  const uint32_t* sizes = at(images).sizes;
  if (!shape(images, kF32, 4, sizes)) return false;
  constexpr auto kMost = static_cast<int64_t>(kMaxElements);
  constexpr unsigned long long kMostWindows = kMaxElements;
  uint32_t windows[4] = {sizes[0], 0, 0, columns};
  int64_t depth = sizes[3], count = sizes[0];
  for (int axis = 0; axis < 2; axis++) {
    const int64_t size = op_.windows.size[axis], stride = op_.windows.stride[axis];
    const int64_t padding = op_.windows.padding[axis];
    const int64_t left = int64_t{sizes[1 + axis]} + 2 * padding - size;
    const bool held = size >= 1 && stride >= 1 && padding >= 0 && left >= 0;
    if (!held || padding > kMost || depth * size > kMost) {
      return refusal_.because("windows of %lld by %lld in %u and %lld around, axis %d",
                              static_cast<long long>(size), static_cast<long long>(stride),
                              sizes[1 + axis], static_cast<long long>(padding), axis);
    }
    const int64_t along = left / stride + 1;
    if (count > kMost / along) return refusal_.because("more than %llu windows", kMostWindows);
    depth *= size;
    count *= along;
    windows[1 + axis] = static_cast<uint32_t>(along);
  }
  return shape(rows, kF32, 4, windows);
}

// Operands: image, out; or gradient, image, out.
bool ShapeCheck::poolShapes() {
  const bool forward = op_.kind == OpKind::pool2d;
  const int images = forward ? 0 : 2;
  if (!windowShapes(images, forward ? 1 : 0, at(images).sizes[3])) return false;
  for (int axis = 0; axis < 2; axis++) {
    if (op_.windows.padding[axis] < op_.windows.size[axis]) continue;
    return refusal_.because("windows of padding alone, axis %d", axis);
  }
  if (op_.flags != 0 && op_.flags != 1) return refusal_.because("flags %#x", op_.flags);
  if (forward) return true;
  const bool hasImage = op_.operands[1] != -1;
  if (hasImage != (op_.flags == 1)) return refusal_.because("the largest alone has an image");
  return !hasImage || shape(1, kF32, 4, at(images).sizes);
}

// Operands: image, filter, bias, out; or gradient, filter, out; or image, gradient, out.
bool ShapeCheck::convolutionShapes() {
  const bool forward = op_.kind == OpKind::conv2d;
  const bool byFilter = op_.kind == OpKind::shardConv2d;
  const int images = op_.kind == OpKind::conv2dGradient ? 2 : 0;
  const int products = forward ? 3 : (byFilter ? 1 : 0);
  if (!windowShapes(images, products, at(products).sizes[3])) return false;
  const uint32_t* sizes = at(images).sizes;
  const int64_t depth = int64_t{sizes[3]} * op_.windows.size[0] * op_.windows.size[1];
  const uint32_t filter[2] = {static_cast<uint32_t>(depth), at(products).sizes[3]};
  if (byFilter) {
    const uint32_t last = program_.edges[op_.edgesAt + op_.shards];
    if (last == sizes[0]) return shardProducts(2, filter[0], filter[1]);
    return refusal_.because("the last edge is %u, there are %u images", last, sizes[0]);
  }
  if ((op_.flags & ~(forward ? kRelu : 0)) != 0) return refusal_.because("flags %#x", op_.flags);
  if (!shape(1, kF32, 2, filter)) return false;
  return !forward || op_.operands[2] == -1 || shape(2, kF32, 1, filter + 1);
}

}  // namespace ganglion::cpu
