import { acrossLanes, treeSum } from './across-lanes.js';
import { Block } from './block.js';
import { exp, log } from './elementary.js';
import type { Local } from './frame.js';
import { advance, Frame } from './frame.js';
import type { Binary, Code } from './instructions.js';
import { copyFloat, i32, lanes } from './instructions.js';
import type { WasmFunction } from './module.js';

/**
 * Attention of one head, and its gradient: the bits of ../cpu/plain-attention.ts.
 *
 * WASM-ATTENTION-1: sixteen keys are a block, four vectors, whose dot products with a row are
 *   chains side by side; so keys and values are read from scratch, where a block's numbers of one
 *   dimension are neighbours.
 * WASM-ATTENTION-2: what a block has beyond the keys that a query sees is −∞ among the scores and
 *   so +0 among the shares: it changes no largest score and no sum. Nothing else reads it.
 * WASM-ATTENTION-3: scratch has `attentionScratchBytes`; nothing else is written but the outs.
 */

const LANES = 4;
const FLOAT_BYTES = 4;
const VECTOR_BYTES = LANES * FLOAT_BYTES;
const BLOCK_VECTORS = 4;
const BLOCK_KEYS = BLOCK_VECTORS * LANES;
const BLOCK_BYTES = BLOCK_VECTORS * VECTOR_BYTES;
/** Vectors of a row that are summed in registers together. */
const ROW_VECTORS = 8;
/** More dimensions of a head make too much code. */
const SIZE_MAX = 1_024;

/** Sizes of a head, and in numbers how far a token's queries of all heads are apart. */
export interface HeadSize {
  readonly tokens: number;
  readonly size: number;
  readonly wide: number;
  readonly factor: number;
  readonly causal: boolean;
  /** From score to score of a mask, along queries and keys. */
  readonly mask: readonly [number, number] | undefined;
}

/** Whether there is code for heads of this size. */
export function emitsAttention({ tokens, size }: HeadSize): boolean {
  return tokens > 0 && size > 0 && size % LANES === 0 && size <= SIZE_MAX;
}

export function attentionScratchBytes({ tokens, size }: HeadSize): number {
  return (2 * size + 3) * turnedBytes(tokens);
}

/** Of one dimension of all keys, in whole blocks. */
function turnedBytes(tokens: number): number {
  return Math.ceil(tokens / BLOCK_KEYS) * BLOCK_BYTES;
}

/**
 * `attend(query, mask, out, logSum, scratch)`, addresses of the head's first row of each; `mask` is
 * anything where there is none.
 * @param head one that `emitsAttention`.
 */
export function attentionFunction(head: HeadSize): WasmFunction {
  const frame = new Frame(5);
  const [query, mask, out, logSum, scratch] = frame.params as [Local, Local, Local, Local, Local];
  const emitter = new AttentionEmitter(head, frame);
  const { keys, values, scores, turned, rows } = emitter;
  const block = new Block(frame);
  emitter.place(block, query.get, scratch.get);
  emitter.turn(block, keys.get, turned.keys.get);
  const row = new Block(frame);
  emitter.readMask(row, mask);
  const { most, total } = softmax(emitter, row, query.get);
  row.add(lanes.storeFirst(logSum.get, lanes.add(most, log(row, total))));
  emitter.chains(row, scores, values, out.get);
  row.add(advance(query, rows.query));
  row.add(advance(out, rows.out));
  row.add(advance(logSum, FLOAT_BYTES));
  emitter.eachQuery(block, row.code);
  return { name: 'attend', params: 5, locals: frame.types, body: block.code };
}

/**
 * `attendGradient(query, mask, gradient, output, logSum, out, scratch)`, as those of `attend`; out
 * is 0.
 * @param head one that `emitsAttention`.
 */
export function attentionGradientFunction(head: HeadSize): WasmFunction {
  const frame = new Frame(7);
  const [query, mask, gradient, output, logSum, out, scratch] = frame.params as [
    Local, Local, Local, Local, Local, Local, Local,
  ];
  const emitter = new AttentionEmitter(head, frame);
  const { keys, values, scores, changes, turned, rows } = emitter;
  const block = new Block(frame);
  emitter.place(block, query.get, scratch.get);
  emitter.turn(block, keys.get, turned.keys.get);
  emitter.turn(block, values.get, turned.values.get);
  const own = frame.local('i32');
  const toKeys = emitter.beside(block, out.get, 1);
  const toValues = emitter.beside(block, out.get, 2);
  block.add(own.set(out.get));
  const row = new Block(frame);
  const mean = emitter.meanOf(row, gradient.get, output.get);
  const logTotal = row.let(lanes.loadSplat(logSum.get));
  emitter.readMask(row, mask);
  if (head.mask !== undefined) softmax(emitter, row, query.get);
  emitter.eachBlock(row, (each) => {
    const factor = lanes.constant(head.factor);
    const shares = head.mask === undefined
      ? emitter.scored(each, query.get).map((score) =>
          each.let(exp(each, each.let(lanes.subtract(score, logTotal)))))
      : COUNTS.map((vector) => each.let(lanes.load(scores.get, vector * VECTOR_BYTES)));
    const back = emitter.dots(each, gradient.get, turned.values.get);
    shares.forEach((share, vector) => {
      const at = vector * VECTOR_BYTES;
      const change = lanes.multiply(share, lanes.subtract(back[vector] ?? [], mean));
      each.add(lanes.store(scores.get, share, at));
      each.add(lanes.store(changes.get, lanes.multiply(change, factor), at));
    });
  });
  emitter.chains(row, changes, keys, own.get);
  emitter.extendRows(row, changes, query.get, toKeys);
  emitter.extendRows(row, scores, gradient.get, toValues);
  row.add(advance(query, rows.query));
  row.add(advance(own, rows.query));
  for (const address of [gradient, output]) row.add(advance(address, rows.out));
  row.add(advance(logSum, FLOAT_BYTES));
  emitter.eachQuery(block, row.code);
  return { name: 'attendGradient', params: 7, locals: frame.types, body: block.code };
}

/** Leaves the shares of a query in `scores`; returns m and z of the contract. */
function softmax(emitter: AttentionEmitter, row: Block, query: Code): { most: Code; total: Code } {
  const { scores } = emitter;
  const largest = row.variable(lanes.constant(-Infinity));
  emitter.eachBlock(row, (each) => {
    emitter.scored(each, query).forEach((score, vector) => {
      const masked = each.let(emitter.masked(score, vector));
      each.add(lanes.store(scores.get, masked, vector * VECTOR_BYTES));
      each.add(largest.set(larger(masked, largest.get)));
    });
  });
  const most = replaced(row, acrossLanes(row, largest.get, larger), -Infinity, 0);
  const sums = COUNTS.map(() => row.variable(lanes.constant(0)));
  emitter.eachBlock(row, (each) => {
    sums.forEach((sum, vector) => {
      const at = vector * VECTOR_BYTES;
      const less = each.let(lanes.subtract(lanes.load(scores.get, at), most));
      const share = each.let(exp(each, less));
      each.add(lanes.store(scores.get, share, at));
      each.add(sum.set(lanes.add(sum.get, share)));
    });
  });
  const total = replaced(row, treeSum(row, sums.map(({ get }) => get)), 0, 1);
  emitter.eachBlock(row, (each) => {
    sums.forEach((_, vector) => {
      const at = vector * VECTOR_BYTES;
      each.add(lanes.store(scores.get, lanes.divide(lanes.load(scores.get, at), total), at));
    });
  });
  return { most, total };
}

class AttentionEmitter {
  readonly keys: Local;
  readonly values: Local;
  readonly turned: { readonly keys: Local; readonly values: Local };
  /** Of one query, a number for each key. */
  readonly scores: Local;
  readonly changes: Local;
  readonly #biases: Local;
  /** Bytes from token to token. */
  readonly rows: { readonly query: number; readonly out: number };
  readonly #head: HeadSize;
  readonly #frame: Frame;
  readonly #query: Local;
  /** Number of the last key that the query sees. */
  readonly #lastKey: Local;
  readonly #first: Local;

  constructor(head: HeadSize, frame: Frame) {
    const address = (): Local => frame.local('i32');
    this.#head = head;
    this.#frame = frame;
    this.rows = { query: 3 * head.wide * FLOAT_BYTES, out: head.wide * FLOAT_BYTES };
    [this.keys, this.values, this.scores, this.changes, this.#biases] = [
      address(), address(), address(), address(), address(),
    ];
    this.turned = { keys: address(), values: address() };
    this.#query = address();
    this.#lastKey = frame.local('v128');
    this.#first = frame.local('v128');
  }

  /** Sets the addresses of keys and values, and of what lies in scratch. */
  place(block: Block, query: Code, scratch: Code): void {
    const { size, tokens, wide } = this.#head;
    const bytes = turnedBytes(tokens);
    block.add(this.keys.set(beyond(query, wide * FLOAT_BYTES)));
    block.add(this.values.set(beyond(query, 2 * wide * FLOAT_BYTES)));
    block.add(this.turned.keys.set(scratch));
    block.add(this.turned.values.set(beyond(scratch, size * bytes)));
    block.add(this.scores.set(beyond(scratch, 2 * size * bytes)));
    block.add(this.changes.set(beyond(scratch, (2 * size + 1) * bytes)));
    block.add(this.#biases.set(beyond(scratch, (2 * size + 2) * bytes)));
  }

  /** The address of what lies by `places` queries of all heads after `base`. */
  beside(block: Block, base: Code, places: number): Local {
    const address = this.#frame.local('i32');
    block.add(address.set(beyond(base, places * this.rows.out)));
    return address;
  }

  /** to[d][j] = from[j][d]. */
  turn(block: Block, from: Code, to: Code): void {
    const { size, tokens } = this.#head;
    const bytes = turnedBytes(tokens);
    const [source, target] = [this.#copy(block, from), this.#copy(block, to)];
    const row = this.#frame.repeat(i32.constant(size), [
      ...copyFloat(target.get, source.get),
      ...advance(source, FLOAT_BYTES),
      ...advance(target, bytes),
    ]);
    block.add(this.#frame.repeat(i32.constant(tokens), [
      ...row,
      ...advance(source, this.rows.query - size * FLOAT_BYTES),
      ...advance(target, FLOAT_BYTES - size * bytes),
    ]));
  }

  /** Puts a query's numbers of the mask beside each other; `mask` goes on to the next query. */
  readMask(row: Block, mask: Local): void {
    if (this.#head.mask === undefined) return;
    const [ofQuery, ofKey] = this.#head.mask;
    const [source, target] = [this.#copy(row, mask.get), this.#copy(row, this.#biases.get)];
    row.add(this.#frame.repeat(this.#keyCount, [
      ...copyFloat(target.get, source.get),
      ...advance(source, ofKey * FLOAT_BYTES),
      ...advance(target, FLOAT_BYTES),
    ]));
    row.add(advance(mask, ofQuery * FLOAT_BYTES));
  }

  /** Scores of a query with the keys of a block. */
  scored(each: Block, query: Code): readonly Code[] {
    return this.dots(each, query, this.turned.keys.get).map((dot, vector) => {
      const score = each.let(lanes.multiply(dot, lanes.constant(this.#head.factor)));
      if (this.#head.mask === undefined) return score;
      return each.let(lanes.add(score, lanes.load(this.#biases.get, vector * VECTOR_BYTES)));
    });
  }

  /** Runs `row` for every query. */
  eachQuery(block: Block, row: Code): void {
    block.add(this.#query.set(i32.constant(0)));
    const { causal, tokens } = this.#head;
    block.add(this.#lastKey.set(lanes.constant(causal ? 0 : tokens - 1)));
    block.add(this.#frame.repeat(i32.constant(tokens), [
      ...row,
      ...advance(this.#query, 1),
      ...(causal ? this.#lastKey.set(lanes.add(this.#lastKey.get, lanes.constant(1))) : []),
    ]));
  }

  /**
   * Code for each block with keys that the query sees. Scores, changes, biases and what is turned
   * are at the block's, and come back.
   */
  eachBlock(row: Block, emit: (each: Block) => void): void {
    const blocks = i32.shiftRight(i32.add(this.#keyCount, i32.constant(BLOCK_KEYS - 1)), 4);
    const moved = [
      this.scores, this.changes, this.#biases, this.turned.keys, this.turned.values,
    ];
    const kept = moved.map(({ get }) => this.#copy(row, get));
    row.add(this.#first.set(lanes.constant(0)));
    const each = new Block(this.#frame);
    emit(each);
    for (const address of moved) each.add(advance(address, BLOCK_BYTES));
    each.add(this.#first.set(lanes.add(this.#first.get, lanes.constant(BLOCK_KEYS))));
    row.add(this.#frame.repeat(blocks, each.code));
    moved.forEach((address, index) => row.add(address.set(kept[index]?.get ?? [])));
  }

  /** −∞ for keys that the query does not see (WASM-ATTENTION-2). */
  masked(score: Code, vector: number): Code {
    const numbers = lanes.add(this.#first.get, lanes.each(COUNTS.map((n) => n + LANES * vector)));
    return lanes.choose(
      lanes.above(numbers, this.#lastKey.get), lanes.constant(-Infinity), score);
  }

  /** The chains of a row with the keys of a block. */
  dots(each: Block, left: Code, turned: Code): readonly Code[] {
    const { size, tokens } = this.#head;
    const sums = COUNTS.map(() => each.variable(lanes.constant(0)));
    const [a, b] = [this.#copy(each, left), this.#copy(each, turned)];
    const step = new Block(this.#frame);
    const x = step.let(lanes.loadSplat(a.get));
    sums.forEach((sum, vector) => {
      const y = lanes.load(b.get, vector * VECTOR_BYTES);
      step.add(sum.set(lanes.add(sum.get, lanes.multiply(x, y))));
    });
    step.add(advance(a, FLOAT_BYTES));
    step.add(advance(b, turnedBytes(tokens)));
    each.add(this.#frame.repeat(i32.constant(size), step.code));
    return sums.map(({ get }) => get);
  }

  /** to = the chains of factor[j] · from[j] over the keys that the query sees. */
  chains(row: Block, factors: Local, from: Local, to: Code): void {
    this.#eachPart((at, vectors) => {
      const sums = vectors.map(() => row.variable(lanes.constant(0)));
      const [factor, source] = [this.#copy(row, factors.get), this.#copy(row, from.get)];
      const step = new Block(this.#frame);
      const x = step.let(lanes.loadSplat(factor.get));
      sums.forEach((sum, vector) => {
        const y = lanes.load(source.get, at + vector * VECTOR_BYTES);
        step.add(sum.set(lanes.add(sum.get, lanes.multiply(x, y))));
      });
      this.#eachKey(row, step, factor, source);
      sums.forEach((sum, vector) => row.add(lanes.store(to, sum.get, at + vector * VECTOR_BYTES)));
    });
  }

  /** to[j] += factor[j] · x for the keys that the query sees. */
  extendRows(row: Block, factors: Local, x: Code, to: Local): void {
    this.#eachPart((at, vectors) => {
      const held = vectors.map((vector) => row.let(lanes.load(x, at + vector * VECTOR_BYTES)));
      const [factor, target] = [this.#copy(row, factors.get), this.#copy(row, to.get)];
      const step = new Block(this.#frame);
      const by = step.let(lanes.loadSplat(factor.get));
      held.forEach((y, vector) => {
        const offset = at + vector * VECTOR_BYTES;
        const sum = lanes.add(lanes.load(target.get, offset), lanes.multiply(by, y));
        step.add(lanes.store(target.get, sum, offset));
      });
      this.#eachKey(row, step, factor, target);
    });
  }

  /** Σ x·y over a row, in the order of NUMERICS-N2. */
  meanOf(row: Block, x: Code, y: Code): Code {
    const sums = COUNTS.map(() => row.variable(lanes.constant(0)));
    for (let vector = 0; vector < this.#head.size / LANES; vector += 1) {
      const at = vector * VECTOR_BYTES;
      const sum = sums[vector % BLOCK_VECTORS] as Local; // one of four
      const product = lanes.multiply(lanes.load(x, at), lanes.load(y, at));
      row.add(sum.set(lanes.add(sum.get, product)));
    }
    return treeSum(row, sums.map(({ get }) => get));
  }

  /** Runs `step` for each key that the query sees. */
  #eachKey(row: Block, step: Block, factor: Local, rows: Local): void {
    step.add(advance(factor, FLOAT_BYTES));
    step.add(advance(rows, this.rows.query));
    row.add(this.#frame.repeat(this.#keyCount, step.code));
  }

  /** Of the keys that the query sees. */
  get #keyCount(): Code {
    const { causal, tokens } = this.#head;
    return causal ? i32.add(this.#query.get, i32.constant(1)) : i32.constant(tokens);
  }

  /** Parts of a row: bytes before each, and its vectors. */
  #eachPart(emit: (at: number, vectors: readonly number[]) => void): void {
    const count = this.#head.size / LANES;
    for (let first = 0; first < count; first += ROW_VECTORS) {
      const vectors = [...Array(Math.min(ROW_VECTORS, count - first)).keys()];
      emit(first * VECTOR_BYTES, vectors);
    }
  }

  #copy(block: Block, address: Code): Local {
    const local = this.#frame.local('i32');
    block.add(local.set(address));
    return local;
  }
}

const COUNTS = [0, 1, 2, 3] as const;

function beyond(address: Code, bytes: number): Code {
  return i32.add(address, i32.constant(bytes));
}

/** x > y ? x : y; both are pushed twice. */
const larger: Binary = (x, y) => lanes.choose(lanes.above(x, y), x, y);

/** x, or `by` in lanes that are `what`. */
function replaced(block: Block, x: Code, what: number, by: number): Code {
  return block.let(lanes.choose(lanes.equal(x, lanes.constant(what)), lanes.constant(by), x));
}
