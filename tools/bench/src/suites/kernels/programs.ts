/** Programs of one operation each, of every kind there is, over matrices of n columns. */
import type { DType, Op, Program, ValueSpec } from '@ganglion/gpu/contract';
import { element, expression } from '@ganglion/gpu';

export type OpKind = Op['kind'];

/** Columns that a packed panel has. */
const PANEL = 48;
const SHARDS = 4;
const HEADS = 4;
const IMAGES = 8;
const SIDE = 16;

type Spec = (...shape: readonly number[]) => ValueSpec;
const value = (role: ValueSpec['role'], dtype: DType): Spec => (...shape) =>
  ({ role, dtype, shape });
const [given, found] = [value('input', 'f32'), value('output', 'f32')];
const [numbers, found32] = [value('input', 'i32'), value('output', 'i32')];
const [given16, found16] = [value('input', 'bf16'), value('output', 'bf16')];

const one = (op: Op, ...values: readonly ValueSpec[]): Program => ({ values, ops: [op] });

/** A product of square matrices. */
export function productOf(n: number): Program {
  return one(
    {
      kind: 'matmul', a: 0, b: 1, out: 2, transposeA: false, transposeB: false, activation: 'none',
    },
    given(n, n), given(n, n), found(n, n),
  );
}

/** `n` is a multiple of 16. i32 inputs are to be below n ÷ 4. */
export function programsOf(n: number): Readonly<Record<OpKind, Program>> {
  const [rows, quarter] = [2 * n, n / 4];
  const [whole, result] = [given(rows, n), found(rows, n)];
  const edges = Array.from({ length: SHARDS + 1 }, (_, shard) => (shard * rows) / SHARDS);
  return {
    matmul: productOf(n),
    batchMatmul: one(
      { kind: 'batchMatmul', a: 0, b: 1, out: 2, transposeA: false, transposeB: true },
      given(SHARDS, quarter, n), given(SHARDS, quarter, n), found(SHARDS, quarter, quarter),
    ),
    shardMatmul: one(
      { kind: 'shardMatmul', a: 0, b: 1, out: 2, edges, sum: true },
      given(rows, quarter), given(rows, quarter), found(quarter, quarter),
    ),
    shardColumnSum: one({ kind: 'shardColumnSum', a: 0, out: 1, edges }, whole, found(SHARDS, n)),
    ...movesOf(n),
    ...rowsOf(n),
    ...attentionsOf(n),
    ...convolutionsOf(n),
    ...poolsOf(n),
    map: one({ kind: 'map', expression: GELU, inputs: [0], outs: [1] }, whole, result),
    sgd: one(
      {
        kind: 'sgd', parameter: 0, gradient: 1, velocity: 2, hyper: 3, nextParameter: 4,
        nextVelocity: 5,
      },
      whole, whole, whole, given(4), result, result,
    ),
    adamw: one(
      {
        kind: 'adamw', parameter: 0, gradient: 1, first: 2, second: 3, hyper: 4, nextParameter: 5,
        nextFirst: 6, nextSecond: 7,
      },
      whole, whole, whole, whole, given(8), result, result, result,
    ),
  };
}

const GELU = expression((x) => element.gelu(x));

type Programs<Kinds extends OpKind> = Readonly<Record<Kinds, Program>>;

type Moves = 'pack' | 'gather' | 'shardScatter' | 'view' | 'viewGradient' | 'concat' | 'uniform'
  | 'cast';

function movesOf(n: number): Programs<Moves> {
  const [rows, quarter] = [2 * n, n / 4];
  const edges = [0, n, rows];
  const transposed = { offset: 0, sizes: [n, n], strides: [1, n] } as const;
  return {
    pack: one(
      { kind: 'pack', b: 0, out: 1, transposeB: false },
      given16(n, n), found16(Math.ceil(n / PANEL), n / 2, PANEL, 2),
    ),
    gather: one(
      { kind: 'gather', table: 0, indices: 1, out: 2 },
      given(quarter, n), numbers(rows), found(rows, n),
    ),
    shardScatter: one(
      { kind: 'shardScatter', gradient: 0, indices: 1, out: 2, edges },
      given(rows, n), numbers(rows), found(2, quarter, n),
    ),
    view: one({ kind: 'view', a: 0, out: 1, ...transposed }, given(1, n, n), found(n, n)),
    viewGradient: one(
      { kind: 'viewGradient', gradient: 0, out: 1, ...transposed }, given(n, n), found(1, n, n),
    ),
    concat: one(
      { kind: 'concat', a: 0, b: 1, out: 2, axis: 1 }, given(n, n), given(n, n), found(n, rows),
    ),
    uniform: one(
      { kind: 'uniform', draws: 0, out: 1, seed: 1, stream: 2 }, numbers(rows, 2), found(rows, n),
    ),
    cast: one({ kind: 'cast', a: 0, out: 1 }, given(rows, n), found16(rows, n)),
  };
}

type Rows = 'softmaxCrossEntropy' | 'argmax' | 'reduce' | 'softmax' | 'softmaxGradient'
  | 'normalize' | 'normalizeGradient';

function rowsOf(n: number): Programs<Rows> {
  const rows = 2 * n;
  const [whole, result, scale] = [given(rows, n), found(rows, n), given(rows)];
  return {
    softmaxCrossEntropy: one(
      { kind: 'softmaxCrossEntropy', logits: 0, labels: 1, losses: 2, gradient: 3, scale: 1 },
      whole, numbers(rows), found(rows), result,
    ),
    argmax: one({ kind: 'argmax', a: 0, out: 1 }, whole, found32(rows)),
    reduce: one({ kind: 'reduce', a: 0, out: 1, how: 'sum' }, whole, found(rows)),
    softmax: one({ kind: 'softmax', a: 0, out: 1, log: false }, whole, result),
    softmaxGradient: one(
      { kind: 'softmaxGradient', gradient: 0, output: 1, out: 2, log: false }, whole, whole, result,
    ),
    normalize: one(
      { kind: 'normalize', a: 0, out: 1, scale: 2, centered: true, epsilon: 1e-5 },
      whole, result, found(rows),
    ),
    normalizeGradient: one(
      { kind: 'normalizeGradient', gradient: 0, output: 1, scale: 2, out: 3, centered: true },
      whole, whole, scale, result,
    ),
  };
}

function attentionsOf(n: number): Programs<'attention' | 'attentionGradient'> {
  const [tokens, wide] = [n / 2, n / 4];
  const [qkv, sums] = [given(2, tokens, 3 * wide), [2, HEADS, tokens]] as const;
  const fields = { heads: HEADS, causal: true, factor: Math.fround(1 / Math.sqrt(wide / HEADS)) };
  return {
    attention: one(
      { kind: 'attention', qkv: 0, out: 1, logSum: 2, ...fields },
      qkv, found(2, tokens, wide), found(...sums),
    ),
    attentionGradient: one(
      { kind: 'attentionGradient', gradient: 0, qkv: 1, output: 2, logSum: 3, out: 4, ...fields },
      given(2, tokens, wide), qkv, given(2, tokens, wide), given(...sums),
      found(2, tokens, 3 * wide),
    ),
  };
}

function poolsOf(n: number): Programs<'pool2d' | 'pool2dGradient'> {
  const images = [IMAGES, SIDE, SIDE, n / 16] as const;
  const pooling = { how: 'max', size: [3, 3], stride: [1, 1], padding: [1, 1] } as const;
  return {
    pool2d: one(
      { kind: 'pool2d', image: 0, out: 1, ...pooling },
      given(...images), found(...images),
    ),
    pool2dGradient: one(
      { kind: 'pool2dGradient', gradient: 0, image: 1, out: 2, ...pooling },
      given(...images), given(...images), found(...images),
    ),
  };
}

function convolutionsOf(n: number): Programs<'conv2d' | 'conv2dGradient' | 'shardConv2d'> {
  const channels = n / 16;
  const images = [IMAGES, SIDE, SIDE, channels] as const;
  const depth = 3 * 3 * channels;
  const windows = { size: [3, 3], stride: [1, 1], padding: [1, 1] } as const;
  const edges = [0, IMAGES / 2, IMAGES];
  return {
    conv2d: one(
      { kind: 'conv2d', image: 0, filter: 1, out: 2, activation: 'relu', ...windows },
      given(...images), given(depth, channels), found(...images),
    ),
    conv2dGradient: one(
      { kind: 'conv2dGradient', gradient: 0, filter: 1, out: 2, ...windows },
      given(...images), given(depth, channels), found(...images),
    ),
    shardConv2d: one(
      { kind: 'shardConv2d', image: 0, gradient: 1, out: 2, edges, sum: true, ...windows },
      given(...images), given(...images), found(depth, channels),
    ),
  };
}
