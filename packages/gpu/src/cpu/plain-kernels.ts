import type { Op, PoolOp, Program } from '../contract.js';
import type { AttendedRows, AttentionInputs, AttentionSize } from './plain-attention.js';
import { attend, attendGradient } from './plain-attention.js';
import { mapStep } from './plain-map.js';
import { poolStep } from './plain-pool.js';
import type { Epilogue, ProductSize, Strided } from './plain-product.js';
import { product } from './plain-product.js';
import type { AdamwVectors, SgdVectors } from './plain-update.js';
import { adamwStep, sgdStep } from './plain-update.js';

/**
 * Products, maps and optimiser steps as a plain runner calls them: in TypeScript here, in
 * WebAssembly where that runs. Both give the same bits.
 */
export interface PlainKernels {
  /** A function for `count` products of at most this size. @throws GpuError GPU_OUT_OF_MEMORY */
  product(largest: ProductSize, count?: number): Product;
  /** Runs a map on views by value id. */
  map(program: Program, op: Op & { kind: 'map' }): (views: readonly Float32Array[]) => void;
  /** The same of a pooling or its gradient. @throws as `product` */
  pool(program: Program, op: PoolOp): (views: readonly Float32Array[]) => void;
  /**
   * Memory for so many numbers each, for factors and results of products of at most this size.
   * Operations share it: what it holds is lost when the next one runs.
   * @throws GpuError GPU_OUT_OF_MEMORY
   */
  memory(lengths: readonly number[], largest: ProductSize): () => readonly Float32Array[];
  /** A function for attention of this size, and one for its gradient. @throws as `product` */
  attention(size: AttentionSize): Attention;
  attentionGradient(size: AttentionSize): AttentionGradient;
  /** A function for sum(length) += x. */
  addition(length: number): (sum: Float32Array, x: Float32Array) => void;
  /** A function for a step over `count` elements, and the same of `adamw`. */
  sgd(count: number): (vectors: SgdVectors) => void;
  adamw(count: number): (vectors: AdamwVectors) => void;
}

/**
 * out[outOffset …](m,n) = epilogue(a(m,k) · b(k,n)), row-major without padding. Where it continues,
 * out holds the chains of earlier k, which go on.
 */
export type Product = (
  a: Strided,
  b: Strided,
  out: Float32Array,
  outOffset: number,
  size: ProductSize,
  epilogue?: Epilogue,
  continues?: boolean,
) => void;

export type Attention = (
  inputs: AttentionInputs,
  out: Float32Array,
  logSum: Float32Array,
) => void;

export type AttentionGradient = (rows: AttendedRows, out: Float32Array) => void;

export const plainKernels: PlainKernels = Object.freeze({
  product: () => product,
  map: mapStep,
  pool: poolStep,
  memory: (lengths: readonly number[]) => {
    const memory = lengths.map((length) => new Float32Array(length));
    return () => memory;
  },
  attention: (size: AttentionSize) => (
    inputs: AttentionInputs,
    out: Float32Array,
    logSum: Float32Array,
  ) => attend(inputs, out, logSum, size),
  attentionGradient: (size: AttentionSize) => (rows: AttendedRows, out: Float32Array) =>
    attendGradient(rows, out, size),
  addition: (length: number) => (sum: Float32Array, x: Float32Array) => addTo(sum, x, length),
  sgd: (count: number) => (vectors: SgdVectors) => sgdStep(vectors, count),
  adamw: (count: number) => (vectors: AdamwVectors) => adamwStep(vectors, count),
});

/** sum(length) += x. */
export function addTo(sum: Float32Array, x: Float32Array, length: number): void {
  for (let i = 0; i < length; i += 1) {
    sum[i] = (sum[i] as number) + (x[i] as number); // in range: validated shapes
  }
}
