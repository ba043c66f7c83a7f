// Valid operations of each kind, of any sizes.
#pragma once

#include "program_fixture.h"

namespace ganglion::testing {

struct Operand {
  std::vector<int32_t> sizes;
  int32_t dtype = cpu::kF32;
  // With any, it is a part of a value that ends with its last element.
  std::vector<int32_t> strides = {};
};

struct Sample {
  cpu::OpKind kind;
  // Their ids count from 0, through the inputs and on through the outs.
  std::vector<Operand> inputs, outs;
  std::vector<int32_t> fields;
};

inline std::vector<Sample> productSamples(int32_t m, int32_t k, int32_t n) {
  using namespace cpu;
  using enum OpKind;
  const Operand mk{{m, k}}, km{{k, m}}, kn{{k, n}}, nk{{n, k}}, mn{{m, n}}, bias{{n}};
  const Operand shortMk{{m, k}, kBf16}, shortKn{{k, n}, kBf16}, shortNk{{n, k}, kBf16};
  const int32_t panels = (n + kPanelColumns - 1) / kPanelColumns;
  const Operand packed{{panels, (k + 1) / 2, kPanelColumns, 2}, kBf16};
  const Operand spacedMk{{m, k}, kF32, {k + 3, 1}}, spacedKn{{k, n}, kF32, {n + 5, 1}};
  return {
      {matmul, {mk, kn, bias, mn}, {mn}, {0, 1, 4, 2, 3, kRelu}},
      {matmul, {km, kn}, {mn}, {0, 1, 2, -1, -1, kTransposeA}},
      {matmul, {mk, nk, bias}, {mn}, {0, 1, 3, 2, -1, kTransposeB}},
      {matmul, {spacedMk, spacedKn}, {mn}, {0, 1, 2, -1, -1, 0}},
      {matmul, {shortMk, shortKn}, {mn}, {0, 1, 2, -1, -1, 0}},
      {matmul, {{{k, m}, kBf16}, shortKn}, {mn}, {0, 1, 2, -1, -1, kTransposeA}},
      {matmul, {shortMk, shortNk}, {mn}, {0, 1, 2, -1, -1, kTransposeB}},
      {matmul, {shortMk, packed, bias}, {mn}, {0, 1, 3, 2, -1, kPacked}},
      {pack, {shortKn}, {packed}, {0, 1, 0}},
      {pack, {shortNk}, {packed}, {0, 1, 1}},
      {batchMatmul, {{{2, m, k}}, spacedKn}, {{{2, m, n}}}, {0, 1, 2, 0}},
      {batchMatmul, {km, {{2, n, k}}}, {{{2, m, n}}}, {0, 1, 2, kTransposeA | kTransposeB}},
      {shardMatmul, {km, kn}, {{{2, m, n}}}, {0, 1, 2, 0, 3, 0, k / 3, k}},
      {shardMatmul, {km, kn}, {mn}, {0, 1, 2, 1, 3, 0, k / 2, k}},
  };
}

inline std::vector<Sample> rowSamples(int32_t m, int32_t k, int32_t n) {
  using namespace cpu;
  using enum OpKind;
  const Operand mn{{m, n}}, each{{m}}, labels{{m}, kI32}, logits{{m, n + 1}}, table{{k + 1, n}};
  const int32_t half = floatWord(0.5f);
  return {
      {shardColumnSum, {mn}, {{{2, n}}}, {0, 1, 3, 0, m / 2, m}},
      {softmaxCrossEntropy, {logits, labels}, {each, logits}, {0, 1, 2, 3, 0, 0, half}},
      {softmaxCrossEntropy, {logits, labels}, {each, logits}, {0, 1, 2, 3, 1, 0, half}},
      {argmax, {logits}, {labels}, {0, 1}},
      {reduce, {mn}, {each}, {0, 1, k % 2}},
      {reduceColumns, {{{2, m, n}}}, {{{2, n}}}, {0, 1, k % 2}},
      {softmax, {mn}, {mn}, {0, 1, k % 2}},
      {softmaxGradient, {mn, mn}, {mn}, {0, 1, 2, k % 2}},
      {normalize, {mn}, {mn, each}, {0, 1, 2, k % 2, half}},
      {normalizeGradient, {mn, mn, each}, {mn}, {0, 1, 2, 3, k % 2}},
      {gather, {table, labels}, {mn}, {0, 1, 2}},
      {shardScatter, {mn, labels}, {{{2, k + 1, n}}}, {0, 1, 2, 3, 0, m / 2, m}},
  };
}

inline std::vector<Sample> elementSamples(int32_t m, int32_t k, int32_t n) {
  using namespace cpu;
  using enum OpKind;
  const Operand mn{{m, n}}, column{{m, 1}}, spaced{{m, n}, kF32, {n + n / 2, 1}};
  const Operand straight{{2, m, n}}, turned{{2, n, m}};
  const std::vector<int32_t> turn{0, 1, 0, n, m, 1, 1, 1, 1, 1, 1, n, 0, 0, 0, 0, 0};
  constexpr auto kAdd = static_cast<int32_t>(ElementFunction::add);
  constexpr auto kMax = static_cast<int32_t>(ElementFunction::rowMax);
  return {
      {map, {spaced, column}, {mn}, {2, 1, 0, 0, 1, 1, -1, 0, 1, 2, kAdd, 2, 0, 1, 0, 0, 1, 0}},
      {map, {mn}, {mn, column},
       {1, 2, 0, 0, 2, 2, 2, 0, 1, 2, kMax, 2, 0, 0, 0, 0, 1, 0, kAdd, 1, 0, 2, 0, 0, 2, 0}},
      {view, {straight}, {turned}, turn},
      {view, {{{2, m, n}, kU8}}, {{{2, n, m}, kU8}}, turn},
      {viewGradient, {turned}, {straight}, turn},
      {concat, {mn, {{m, k}}}, {{{m, n + k}}}, {0, 1, 2, 1}},
      {uniform, {{{m, 2}, kI32}}, {mn}, {0, 1, 7, 9, 11}},
      {sgd, {mn, mn, mn, {{4}}}, {mn, mn}, {0, 1, 2, 3, 4, 5}},
      {adamw, {mn, mn, mn, mn, {{8}}}, {mn, mn, mn}, {0, 1, 2, 3, 4, 5, 6, 7}},
  };
}

// Two heads of n numbers for m tokens.
inline std::vector<Sample> attentionSamples(int32_t m, int32_t k, int32_t n) {
  using enum cpu::OpKind;
  const int32_t batch = k % 3, causal = k % 2, half = floatWord(0.5f);
  const Operand qkv{{batch, m, 6 * n}}, out{{batch, m, 2 * n}}, sums{{batch, 2, m}};
  const Operand mask{{batch, 2, m, m}};
  return {
      {attention, {qkv}, {out, sums}, {0, -1, 1, 2, 2, causal, half}},
      {attention, {qkv, mask}, {out, sums}, {0, 1, 2, 3, 2, causal, half}},
      {attentionGradient, {out, qkv, out, sums}, {qkv}, {0, 1, 2, 3, -1, 4, 2, causal, half}},
      {attentionGradient, {out, qkv, out, sums, mask}, {qkv}, {0, 1, 2, 3, 4, 5, 2, causal, half}},
  };
}

// From k channels to n, by padded windows of 2 by 2 that are 2 apart across.
inline std::vector<Sample> convolutionSamples(int32_t m, int32_t k, int32_t n) {
  using enum cpu::OpKind;
  const int32_t batch = m % 5, down = m % 4, across = m % 11;
  const Operand images{{batch, down, across, k}}, filter{{4 * k, n}};
  const Operand rows{{batch, down + 1, across / 2 + 1, n}};
  const Operand pooled{{batch, down + 1, across / 2 + 1, k}};
  return {
      {pool2d, {images}, {pooled}, {0, 1, 0, 2, 2, 1, 2, 1, 1}},
      {pool2d, {images}, {pooled}, {0, 1, 1, 2, 2, 1, 2, 1, 1}},
      {pool2dGradient, {pooled}, {images}, {0, -1, 1, 0, 2, 2, 1, 2, 1, 1}},
      {pool2dGradient, {pooled, images}, {images}, {0, 1, 2, 1, 2, 2, 1, 2, 1, 1}},
      {conv2d, {images, filter, {{n}}}, {rows}, {0, 1, 3, 2, cpu::kRelu, 2, 2, 1, 2, 1, 1}},
      {conv2dGradient, {rows, filter}, {images}, {0, 1, 2, 0, 2, 2, 1, 2, 1, 1}},
      {shardConv2d, {images, rows}, {{{1, 4 * k, n}}}, {0, 1, 2, 0, 2, 2, 1, 2, 1, 1, 2, 0, batch}},
      {shardConv2d, {images, rows}, {filter},
       {0, 1, 2, 1, 2, 2, 1, 2, 1, 1, 3, 0, batch / 2, batch}},
  };
}

inline std::vector<Sample> samples(int32_t m, int32_t k, int32_t n) {
  std::vector<Sample> all;
  for (auto of : {productSamples, rowSamples, elementSamples, attentionSamples, convolutionSamples})
    for (const Sample& sample : of(m, k, n)) all.push_back(sample);
  for (int32_t from = cpu::kF32; from <= cpu::kBool; from++) {
    for (int32_t to = cpu::kF32; to <= cpu::kBool; to++)
      all.push_back({cpu::OpKind::cast, {{{n}, from}}, {{{n}, to}}, {0, 1}});
  }
  return all;
}

}  // namespace ganglion::testing
