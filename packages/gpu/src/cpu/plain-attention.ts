import type { AttentionOp, Program } from '../contract.js';
import { expF32, logF32 } from '../elementary.js';
import { broadcastStrides } from '../shape.js';
import { laneSum } from './plain-rows.js';

/**
 * Attention in plain TypeScript, in the order of operations that the contract states; a
 * chain is fround(sum + fround(a · b)). Shapes were validated; `as number` stands where an index is
 * in range.
 */

const f = Math.fround;

/** Sizes of one operation: qkv is (batch, tokens, 3 · heads · size). */
export interface AttentionSize {
  readonly batch: number;
  readonly tokens: number;
  readonly heads: number;
  readonly size: number;
  readonly factor: number;
  readonly causal: boolean;
  /** From score to score of a mask, along samples, heads, queries and keys. */
  readonly mask?: readonly number[];
}

/** What attention reads. */
export interface AttentionInputs {
  readonly qkv: Float32Array;
  readonly mask?: Float32Array | undefined;
}

/** One head of one sample: where its rows lie. */
export interface Head {
  readonly tokens: number;
  readonly size: number;
  readonly factor: number;
  /** First number of the first query; keys and values lie `wide` and 2 · `wide` further. */
  readonly query: number;
  /** Numbers of all heads. */
  readonly wide: number;
  /** First number of the head's first row of out. */
  readonly out: number;
  /** First number of the head's sums. */
  readonly sums: number;
  /** First number of the head's mask. */
  readonly mask: number;
}

export function attentionSize(program: Program, op: AttentionOp): AttentionSize {
  const [batch = 0, tokens = 0, wide = 0] = program.values[op.qkv]?.shape ?? [];
  const { heads, factor, causal, mask } = op;
  const size = { batch, tokens, heads, size: wide / 3 / heads, factor, causal };
  if (mask === undefined) return size;
  return { ...size, mask: broadcastStrides(program.values[mask]?.shape ?? [], 4) };
}

export function eachHead(size: AttentionSize, visit: (head: Head) => void): void {
  const wide = size.heads * size.size;
  const [ofSample = 0, ofHead = 0] = size.mask ?? [];
  for (let sample = 0; sample < size.batch; sample += 1) {
    for (let head = 0; head < size.heads; head += 1) {
      const row = sample * size.tokens;
      visit({
        tokens: size.tokens,
        size: size.size,
        factor: f(size.factor),
        query: row * 3 * wide + head * size.size,
        wide,
        out: row * wide + head * size.size,
        sums: (sample * size.heads + head) * size.tokens,
        mask: sample * ofSample + head * ofHead,
      });
    }
  }
}

/** The chain of x[from …] · y[to …], `count` long. */
function dot(x: Float32Array, from: number, y: Float32Array, to: number, count: number): number {
  let sum = 0;
  for (let d = 0; d < count; d += 1) {
    sum = f(sum + f((x[from + d] as number) * (y[to + d] as number)));
  }
  return sum;
}

/** The chains out[to …] += factor · x[from …], one step of each. */
function extend(
  out: Float32Array,
  to: number,
  factor: number,
  x: Float32Array,
  from: number,
  count: number,
): void {
  for (let d = 0; d < count; d += 1) {
    out[to + d] = (out[to + d] as number) + f(factor * (x[from + d] as number));
  }
}

/** A function for the scores of query i with the first keys, as the contract has them. */
function scoresOf(
  qkv: Float32Array,
  mask: Float32Array | undefined,
  { mask: strides = [] }: AttentionSize,
): (head: Head, i: number, scores: Float32Array, keys: number) => void {
  const [, , ofQuery = 0, ofKey = 0] = strides;
  return (head, i, scores, keys) => {
    const { wide } = head;
    const query = head.query + i * 3 * wide;
    for (let j = 0; j < keys; j += 1) {
      const key = head.query + j * 3 * wide + wide;
      scores[j] = f(dot(qkv, query, qkv, key, head.size) * head.factor);
      if (mask === undefined) continue;
      scores[j] = (scores[j] as number) +
        (mask[head.mask + i * ofQuery + j * ofKey] as number);
    }
  };
}

/** Softmax of the first scores in place; returns m + log z. */
function share(scores: Float32Array, keys: number): number {
  let largest = -Infinity;
  for (let j = 0; j < keys; j += 1) {
    if ((scores[j] as number) > largest) largest = scores[j] as number;
  }
  if (largest === -Infinity) largest = 0;
  for (let j = 0; j < keys; j += 1) scores[j] = expF32(f((scores[j] as number) - largest));
  const total = laneSum(keys, (j) => scores[j] as number);
  const sum = total === 0 ? 1 : total;
  for (let j = 0; j < keys; j += 1) scores[j] = (scores[j] as number) / sum;
  return largest + logF32(sum);
}

export function attend(
  { qkv, mask }: AttentionInputs,
  out: Float32Array,
  logSum: Float32Array,
  size: AttentionSize,
): void {
  const scores = new Float32Array(size.tokens);
  const score = scoresOf(qkv, mask, size);
  eachHead(size, (head) => {
    const { wide, size: count } = head;
    for (let i = 0; i < head.tokens; i += 1) {
      const keys = size.causal ? i + 1 : head.tokens;
      score(head, i, scores, keys);
      logSum[head.sums + i] = share(scores, keys);
      const to = head.out + i * wide;
      out.fill(0, to, to + count);
      for (let j = 0; j < keys; j += 1) {
        const value = head.query + j * 3 * wide + 2 * wide;
        extend(out, to, scores[j] as number, qkv, value, count);
      }
    }
  });
}

/** What `attendGradient` reads. */
export interface AttendedRows extends AttentionInputs {
  readonly gradient: Float32Array;
  readonly output: Float32Array;
  readonly logSum: Float32Array;
}

export function attendGradient(rows: AttendedRows, out: Float32Array, size: AttentionSize): void {
  const { gradient, qkv, mask, output, logSum } = rows;
  const scores = new Float32Array(size.tokens);
  const score = scoresOf(qkv, mask, size);
  out.fill(0, 0, 3 * size.batch * size.tokens * size.heads * size.size);
  eachHead(size, (head) => {
    const { wide, size: count } = head;
    for (let i = 0; i < head.tokens; i += 1) {
      const query = head.query + i * 3 * wide;
      const own = head.out + i * wide;
      const keys = size.causal ? i + 1 : head.tokens;
      score(head, i, scores, keys);
      if (mask !== undefined) share(scores, keys);
      const mean = laneSum(count, (d) =>
        f((gradient[own + d] as number) * (output[own + d] as number)));
      for (let j = 0; j < keys; j += 1) {
        const key = head.query + j * 3 * wide + wide;
        const s = scores[j] as number;
        const p = mask === undefined ? expF32(f(s - (logSum[head.sums + i] as number))) : s;
        const change = f(dot(gradient, own, qkv, key + wide, count) - mean);
        const t = f(f(p * change) * head.factor);
        extend(out, query, t, qkv, key, count);
        extend(out, key, t, qkv, query, count);
        extend(out, key + wide, p, gradient, own, count);
      }
    }
  });
}
