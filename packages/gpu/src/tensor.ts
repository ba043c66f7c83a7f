import type { DType, Expression, Pooling, Program, Shape, ValueId, Windows } from './contract.js';
import type { OperationDefinition } from './operation.js';
import type { View } from './view.js';

/** Symbolic tensors and what can be recorded with them. */

/** A value of one tape. Its memory is bound when the program is launched. */
export interface Tensor {
  readonly id: ValueId;
  readonly shape: Shape;
  readonly dtype: DType;
}

export interface MatmulOptions {
  /** Added to each row of the product; of shape (N). @default undefined */
  readonly bias?: Tensor | undefined;
  /** @default 'none' */
  readonly activation?: 'none' | 'relu' | 'gelu' | 'silu' | 'tanh';
  /** Added after the activation, as by `add`. @default undefined */
  readonly residual?: Tensor | undefined;
  /** @default false */
  readonly transposeA?: boolean;
  /** @default false */
  readonly transposeB?: boolean;
  /** Columns of b where that is what `pack` made of a matrix. @default undefined: it is not */
  readonly packedColumns?: number;
}

/** Which windows of images are multiplied, and what is done to the products. */
export interface WindowProductOptions extends Windows, Pick<MatmulOptions, 'bias'> {
  /** @default 'none' */
  readonly activation?: 'none' | 'relu';
}

export interface ShardOptions {
  /** Over the first axis, 0 … its size. */
  readonly edges: readonly number[];
  /** Whether results are summed over the shards, in the order of the tree. @default false */
  readonly sum?: boolean;
}

export interface NormalizeOptions {
  /** False for RMS norm, which leaves the mean. @default true */
  readonly centered?: boolean;
  /** Added to the variance; from 0. @default 1e-5 */
  readonly epsilon?: number;
}

export interface AttentionOptions {
  readonly heads: number;
  /** Whether a token sees those before it and itself alone, or all. @default true */
  readonly causal?: boolean;
  /**
   * Of scores (batch, heads, tokens, tokens), to which it is broadcast: bool, true where a query
   * sees a key, or f32 numbers that are added. It has no gradient. A query that sees no key has 0.
   * @default undefined
   */
  readonly mask?: Tensor | undefined;
  /** Of the scores before their exponential. @default 1 / √(numbers of a head) */
  readonly factor?: number;
}

/** What `attention` gave, and how, its mask as f32. */
export interface AttentionResults extends Required<Omit<AttentionOptions, 'mask'>> {
  readonly mask?: Tensor | undefined;
  readonly out: Tensor;
  readonly logSum: Tensor;
}

export interface UniformOptions {
  /** An integer from 0 to 2^53 − 1. */
  readonly seed: number;
  /** Tells draws of one row apart, such as those of layers; below 2^32. @default 0 */
  readonly stream?: number;
}

export interface GradientRequest {
  /**
   * What the gradients are of: the sum of all elements of one f32 value or several. Over several
   * shards they depend on the batch.
   */
  readonly losses: Tensor | readonly Tensor[];
  /** Parameters of this tape; over one shard also inputs and computed values, but no parts. */
  readonly of: readonly Tensor[];
  /** Shard edges over the samples of the batch, 0 … samples. @default one shard */
  readonly edges?: readonly number[];
  /**
   * Whether gradients are summed over the shards, in the order of the reduction tree. The number of
   * shards is a power of two then.
   * @default false with `edges`, and else true
   */
  readonly sum?: boolean;
}

/** Whether a view is of each sample of the first axis, or of all elements. */
export type ViewOf = 'samples' | 'all';

export interface Tape {
  input(shape: Shape, dtype?: DType): Tensor;
  parameter(shape: Shape): Tensor;
  /** As f32, of factors that are f32 or both bf16. */
  matmul(a: Tensor, b: Tensor, options?: MatmulOptions): Tensor;
  /**
   * A matrix of bf16, or its transpose, in the order in which `matmul` reads it; for a factor of
   * several products. The tensor is an ordinary one of bf16, and can be an output and an input.
   */
  pack(b: Tensor, options?: Pick<MatmulOptions, 'transposeB'>): Tensor;
  /** Products of the last two axes, for each index of the leading axes, which are broadcast. */
  batchMatmul(
    a: Tensor,
    b: Tensor,
    options?: Pick<MatmulOptions, 'transposeA' | 'transposeB'>,
  ): Tensor;
  /**
   * The results of an expression at every index of its inputs, which are broadcast to one shape:
   * aligned at the last axis, sizes are equal or 1. A result that comes of functions of rows alone
   * is one number for each row, of shape (…,1).
   * @param into all results have the shape that the inputs and it are broadcast to.
   */
  map(expression: Expression, inputs: readonly Tensor[], into?: Shape): readonly Tensor[];
  /** `map` of a + b. */
  add(a: Tensor, b: Tensor): Tensor;
  /** `map` of a < 0 ? 0 : a; its gradient at 0 and at NaN is 0. */
  relu(a: Tensor): Tensor;
  /** (S, …), or with `sum` the sum over the shards in the order of the reduction tree. */
  shardMatmul(a: Tensor, b: Tensor, edges: readonly number[], sum?: boolean): Tensor;
  shardColumnSum(a: Tensor, edges: readonly number[]): Tensor;
  argmax(a: Tensor): Tensor;
  /**
   * Losses (…) and the gradient of their sum times `scale` by the logits (…,N). Whatever gradients
   * start at, what goes back through the losses is times `scale`. Rows with the label `ignoreLabel`
   * have a loss and gradients of 0, even of logits that are NaN.
   */
  softmaxCrossEntropy(
    logits: Tensor,
    labels: Tensor,
    options: { readonly scale: number; readonly ignoreLabel?: number | undefined },
  ): { readonly losses: Tensor; readonly gradient: Tensor };
  /**
   * The sum or the largest element of each row of (…,N), as (…); with `columns`, of each column of
   * (B,…,N,C), as (B,…,C).
   */
  reduce(a: Tensor, how: 'sum' | 'max', options?: { readonly columns?: boolean }): Tensor;
  /** Softmax of each row of (…,N), or its logarithm. */
  softmax(a: Tensor, options?: { readonly log?: boolean }): Tensor;
  /** The gradient of `softmax`, as `gradients` records it. */
  softmaxGradient(gradient: Tensor, output: Tensor, options: { readonly log: boolean }): Tensor;
  /** Rows of mean 0 and variance 1, before weights; `scale` is for its gradient. */
  normalize(
    a: Tensor,
    options?: NormalizeOptions,
  ): { readonly out: Tensor; readonly scale: Tensor };
  /** Rows of a table (V,N) of any dtype by i32 indices (…), as (…,N). */
  gather(table: Tensor, indices: Tensor): Tensor;
  /**
   * Self-attention of (B,T,3C), as (B,T,C); `logSum` is for its gradient. Where it is causal, later
   * tokens are left out, not weighted by 0: their NaN reaches no earlier result.
   */
  attention(
    qkv: Tensor,
    options: AttentionOptions,
  ): { readonly out: Tensor; readonly logSum: Tensor };
  /** The gradients of the three above, as `gradients` records them. */
  normalizeGradient(
    gradient: Tensor,
    results: { readonly out: Tensor; readonly scale: Tensor; readonly centered: boolean },
  ): Tensor;
  shardScatter(
    gradient: Tensor,
    indices: Tensor,
    options: { readonly count: number; readonly edges: readonly number[] },
  ): Tensor;
  attentionGradient(
    gradient: Tensor,
    qkv: Tensor,
    results: AttentionResults,
  ): Tensor;
  /** Windows of images (B,H,W,C) times a filter (K,N), as (B,H',W',N); convolution.ts has more. */
  conv2d(image: Tensor, filter: Tensor, options: WindowProductOptions): Tensor;
  /** The gradients of `conv2d` by its image of (B, …shape), and by its filter for each shard. */
  conv2dGradient(gradient: Tensor, filter: Tensor, windows: Windows, shape: Shape): Tensor;
  shardConv2d(image: Tensor, gradient: Tensor, windows: Windows, options: ShardOptions): Tensor;
  /** Each window and channel of images (B,H,W,C) as one number; convolution.ts has more. */
  pool2d(image: Tensor, pooling: Pooling): Tensor;
  /** Its gradient by the image, of which an average needs the shape alone. */
  pool2dGradient(gradient: Tensor, image: Tensor, pooling: Pooling): Tensor;
  /**
   * Elements of each a[b] of (B,…) in another order, as (B, …shape), or elements of all of `a` as
   * `shape`; views.ts names the usual ones. `shape` has as many elements as the view, whose sizes
   * it is unless given. @default of 'samples'
   */
  view(a: Tensor, view: View, shape?: Shape, of?: ViewOf): Tensor;
  /** a and then b along an axis, from 0; their other axes are alike. */
  concat(a: Tensor, b: Tensor, axis: number): Tensor;
  /** The gradient of `view` of an `a` of (B, …shape): elements added where they were read. */
  viewGradient(gradient: Tensor, view: View, shape: Shape): Tensor;
  /**
   * Numbers of [0, 1) as (B, …shape), those of a row by its two numbers of `draws`, i32 (B, 2),
   * such as the step and the sample.
   */
  uniform(draws: Tensor, shape: Shape, options: UniformOptions): Tensor;
  /** The elements of `a` in another dtype. */
  cast(a: Tensor, dtype: DType): Tensor;
  /** Elements of `whole` from `offset` on, as a tensor of `shape`; only for reading. */
  part(whole: Tensor, offset: number, shape: Shape): Tensor;
  /**
   * Records an operation of users; what `defineOperation` returns calls it.
   * @throws GpuError GPU_PROGRAM_INVALID where its result is none of its own operations'
   */
  apply(definition: OperationDefinition, inputs: readonly Tensor[]): Tensor;
  /**
   * What `record` records, to the same numbers, but gradients record it again instead of keeping
   * what it computed: of its operations only the result is read outside (Chen and others 2016,
   * "Training deep nets with sublinear memory cost"). Each time it must record the same, or
   * `gradients` throws: in a loop, let it read a `const` and not the variable that is assigned.
   * @throws GpuError GPU_PROGRAM_INVALID where its result is none of its own operations', or an
   *   input or a parameter is made inside it
   */
  checkpoint(record: () => Tensor): Tensor;
  /** `a` as a number given: no gradient goes back through what is returned, which shares memory. */
  detach(a: Tensor): Tensor;
  /**
   * What `record` records counts as given: no gradient goes back through it. Calls may nest.
   * @throws GpuError GPU_PROGRAM_INVALID where it returns a promise or a generator
   */
  noGrad<Result>(record: () => Result): Result;
  /**
   * Appends the operations that compute, for each tensor of `of`, its gradient per shard: of shape
   * (S, …shape), summed over nothing but the rows of a shard (NUMERICS-N3); or, with `sum`, of its
   * own shape.
   * @throws GpuError GPU_NOT_SUPPORTED where an operation on the way has no gradient rule, or over
   *   several shards mixes the samples of the batch; GPU_PROGRAM_INVALID where no gradient comes
   */
  gradients(request: GradientRequest): readonly Tensor[];
  /** Results are temporaries until they are marked; an output is bound at launch. */
  output(tensor: Tensor): Tensor;
  /** What was recorded so far. The tape may go on. */
  program(): Program;
}
