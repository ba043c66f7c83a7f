// Pooling, cut at rows of windows, and its gradient, cut at images: their windows may overlap.
#include "operations.h"
#include "windows.h"

namespace ganglion::cpu {
namespace {

bool isGradient(const Op& op) { return op.kind == OpKind::pool2dGradient; }

ImageWindows windowsOf(const Engine& engine, const Op& op) {
  return {op.windows, operand(engine.program, op, isGradient(op) ? 2 : 0)};
}

Load loadPool(const Engine& engine, const Op& op) {
  const ImageWindows of = windowsOf(engine, op);
  const double numbers = static_cast<double>(of.count) * static_cast<double>(of.depth);
  if (isGradient(op)) return {0.5 * numbers, of.images, true};
  return {0.2 * numbers, of.images * of.rows, true};
}

void runPool(Engine& engine, const Op& op, const Piece& piece) {
  const auto numbers = [&](int index) {
    return op.operands[index] == -1 ? nullptr : operand(engine.program, op, index).f32();
  };
  const ImageWindows of = windowsOf(engine, op);
  const int image = isGradient(op) ? 1 : 0;
  const int64_t together = isGradient(op) ? of.rows : 1;
  const Range part = piece.of(of.images * of.rows / together);
  engine.level->kernels->pool({
      .gradient = isGradient(op) ? numbers(0) : nullptr,
      .images = numbers(image),
      .out = numbers(image + 1),
      .height = of.height,
      .width = of.width,
      .channels = of.channels,
      .windows = op.windows,
      .rows = of.rows,
      .columns = of.columns,
      .from = part.from * together,
      .to = part.to * together,
      .max = op.flags != 0,
      .poll = pollOf(engine, piece.lane),
  });
}

}  // namespace

const Operation kPool2dOperation{loadPool, runPool};

}  // namespace ganglion::cpu
