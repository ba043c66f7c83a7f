/**
 * The check of the attention suite, as in peers/pytorch/attention.py: the last head of the last
 * sequence against f64.
 */
import type { AttentionWork } from './work.js';

/** Probabilities and results may be rounded to bf16, each by 2^-8 of itself at most. */
export const ERROR_LIMIT = 0.01;

/** Of one head: (tokens, depth). */
type Matrix = readonly (readonly number[])[];

const sum = (terms: readonly number[]): number => terms.reduce((total, term) => total + term, 0);
const dot = (x: readonly number[], y: readonly number[] = []): number =>
  x.reduce((total, term, at) => total + term * Number(y[at]), 0);
const transposed = (x: Matrix): Matrix =>
  (x[0] ?? []).map((_, column) => x.map((row) => Number(row[column])));
const rowsByRows = (x: Matrix, y: Matrix): Matrix => x.map((a) => y.map((b) => dot(a, b)));
const product = (x: Matrix, y: Matrix): Matrix => rowsByRows(x, transposed(y));

/** The checked head of each part of (batch, tokens, parts, heads, depth). */
export function headsOf(values: Float32Array, work: AttentionWork): readonly Matrix[] {
  const { batch, tokens, heads, depth } = work;
  const parts = values.length / (batch * tokens * heads * depth);
  return Array.from({ length: parts }, (_, part) => Array.from({ length: tokens }, (__, token) => {
    const end = (((batch - 1) * tokens + token) * parts + part + 1) * heads * depth;
    return [...values.subarray(end - depth, end)];
  }));
}

/** The output, and the gradients of queries, keys and values, where `g` is that of the output. */
export function expectedOf([q = [], k = [], v = [], g = []]: readonly Matrix[]): readonly Matrix[] {
  const factor = Number(q[0]?.length) ** -0.5;
  const p = rowsByRows(q, k).map((scores, i) => {
    const weights = scores.map((score, j) => (j <= i ? Math.exp(score * factor) : 0));
    const total = sum(weights);
    return weights.map((weight) => weight / total);
  });
  const t = rowsByRows(g, v).map((row, i) => {
    const mean = dot(row, p[i]);
    return row.map((term, j) => Number(p[i]?.[j]) * (term - mean) * factor);
  });
  return [product(p, v), product(t, k), product(transposed(t), q), product(transposed(p), g)];
}

/** The largest relative error of a matrix in the Frobenius norm; NaN where an element is. */
export function errorOf(found: readonly Matrix[], expected: readonly Matrix[]): number {
  return Math.max(...expected.map((matrix, index) => {
    const [exact, given] = [matrix.flat(), found[index]?.flat()];
    const differences = exact.map((value, at) => value - Number(given?.[at]));
    return Math.sqrt(dot(differences, differences) / dot(exact, exact));
  }));
}
