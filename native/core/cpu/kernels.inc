// The kernels, written once over a level's primitives: Vector, kWidth, the tile sizes, load, store,
// spread, add, sub, mul, div, fma, squareRoot, magnitude, roundDown, pickGreater(x, y, a, b) =
// x > y ? a : b, allGreater(x, y), atLeast(x, min) and atMost(x, max), which are x beside a NaN,
// larger(x, y) and smaller(x, y), which are NaN where either is and of equal numbers y,
// powerOfTwo(n) for integers -126 <= n <= 127, scaled(x, n) = x 2^n rounded once, for x near 1 and
// integers -150 <= n <= 128, fold(x, each), which takes each(lower half, upper half) until one
// number is left, transposeBlock, transposeVectors of kWidth rows, prefetchBefore, keepApart,
// storeStreaming of an aligned vector, which other threads see after endStreaming. Each level_*.cc
// includes this file in its own anonymous namespace (KERNELS-H2); it includes no standard library.

constexpr bool kPairs = false;

#include "vectors.inc"

#include "poll.inc"

#include "matmul_lookahead.inc"

#include "matmul_tile.inc"

#include "matmul_pack.inc"

#include "matmul_panel.inc"

#include "matmul_turned.inc"

#include "matmul.inc"

#include "matmul_narrow.inc"

#include "matmul_small.inc"

#include "subnormals.inc"

#include "bf16_matmul.inc"

#include "optimizers.inc"

#include "shard_tile.inc"

#include "shard_matmul.inc"

#include "groups.inc"

#include "elementary.inc"

#include "trigonometry.inc"

#include "rows.inc"
#include "columns.inc"

#include "pool.inc"

#include "normalize.inc"

#include "softmax.inc"

#include "map.inc"
#include "map_rows.inc"

#include "attention_rows.inc"

#include "attention.inc"

constexpr KernelTable kTable = {
    .packAFloats = kPackAFloats > kSumScratchFloats ? kPackAFloats : kSumScratchFloats,
    .packBFloats = kPackBFloats,
    .matmul = matmul,
    .bf16Matmul = bf16Matmul,
    .smallProducts = smallProducts,
    .shardMatmul = shardMatmul,
    .columnSum = columnSum,
    .columnMax = columnMax,
    .map = map,
    .softmaxCrossEntropy = softmaxCrossEntropy,
    .argmax = argmax,
    .reduce = reduceRows,
    .softmax = softmaxRows,
    .softmaxGradient = softmaxGradientRows,
    .normalize = normalize,
    .normalizeGradient = normalizeGradient,
    .scatter = scatter,
    .pool = pool,
    .attention = attention,
    .attentionGradient = attentionGradient,
    .sgd = sgd,
    .adamw = adamw,
    .exp = expArray,
    .log = logArray,
    .tanh = tanhArray,
    .erf = erfArray,
    .sin = sinArray,
    .cos = cosArray,
};
