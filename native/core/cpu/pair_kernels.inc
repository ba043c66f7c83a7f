// kernels.inc for a level whose `fma` takes pairs of bf16 numbers: bf16Matmul and what it needs.

constexpr int kThinRows = 0;
constexpr int kThinVectors[] = {0};
constexpr int kSweepRows = 0;
constexpr bool kPairs = true;

#include "no_hints.inc"

#include "vectors.inc"

#include "poll.inc"

#include "matmul_lookahead.inc"

#include "matmul_tile.inc"

#include "matmul_pack.inc"

#include "matmul_panel.inc"

#include "subnormals.inc"

#include "bf16_matmul.inc"
