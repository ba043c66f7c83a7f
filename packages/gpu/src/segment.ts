import type { DType, Expression, Op, Pooling, Shape, ValueId, ViewOp } from './contract.js';
import { dropoutRate } from './dropout.js';
import { GpuError } from './errors.js';
import { expression, readsRows } from './expression.js';
import { checkOptions } from './operand-check.js';
import type { Operands } from './operands.js';
import { operandsOf } from './operands.js';
import { checkShape, formatShape } from './shape.js';
import { createTape } from './tape.js';
import type {
  AttentionOptions, MatmulOptions, NormalizeOptions, Tensor, ViewOf, WindowProductOptions,
} from './tensor.js';
import type { View } from './view.js';

/**
 * What one layer contributes to a stage program (NUMERICS-N8): operations over one batch axis whose
 * size is not known yet. A segment is plain data that survives structured clone and JSON.
 *
 * SEGMENT-1: a segment is recorded with a batch of one row; every value but what depends on
 *   parameters alone has the batch axis first, so replaying it for another number of rows changes
 *   nothing else.
 */

/** Operations that a segment may contain: those that treat every row of the batch alike. */
export type SegmentOp =
  | Extract<Op, { kind: 'matmul' | 'conv2d' | 'map' | 'gather' | 'attention' }>
  | Extract<Op, { kind: 'normalize' | 'softmax' | 'reduce' | 'concat' | 'pool2d' }>
  | (Extract<Op, { kind: 'cast' }> & {
    /** Of the result. */
    readonly dtype: DType;
  })
  | (ViewOp & {
    /** Of the result, without the batch axis. */
    readonly shape: Shape;
  })
  | DropoutOp;

/** `a` with elements that become 0 at random in training, and unchanged where it is evaluated. */
export interface DropoutOp {
  readonly kind: 'dropout';
  readonly a: ValueId;
  readonly out: ValueId;
  readonly rate: number;
}

export interface SegmentParameter {
  readonly name: string;
  readonly shape: Shape;
  readonly value: ValueId;
}

export interface Segment {
  /** Per sample, without the batch axis. */
  readonly inputShape: Shape;
  readonly inputDtype: DType;
  readonly outputShape: Shape;
  /** @default 'f32' */
  readonly outputDtype?: DType;
  readonly parameters: readonly SegmentParameter[];
  readonly input: ValueId;
  readonly output: ValueId;
  readonly ops: readonly SegmentOp[];
  /** Whether gradients compute it again instead of keeping what is inside; changes no bits. */
  readonly checkpoint?: boolean;
}

/** What `build` records with. */
export interface SegmentBuilder {
  /** Names are unique within the segment. */
  parameter(name: string, shape: Shape): Tensor;
  matmul(
    a: Tensor,
    b: Tensor,
    options?: Pick<MatmulOptions, 'bias' | 'activation' | 'residual' | 'transposeB'>,
  ): Tensor;
  map(expression: Expression, inputs: readonly Tensor[]): readonly Tensor[];
  add(a: Tensor, b: Tensor): Tensor;
  relu(a: Tensor): Tensor;
  normalize(a: Tensor, options?: NormalizeOptions): { readonly out: Tensor };
  /** Rows of a parameter (V,N) by indices that are the segment's input. */
  gather(table: Tensor, indices: Tensor): Tensor;
  /** Without a mask. */
  attention(qkv: Tensor, options: Omit<AttentionOptions, 'mask'>): { readonly out: Tensor };
  /**
   * The sum or the largest element of each row of (…,N), as (…); with `columns`, of each column of
   * (B,…,N,C), as (B,…,C).
   */
  reduce(a: Tensor, how: 'sum' | 'max', options?: { readonly columns?: boolean }): Tensor;
  /** The elements of `a` in another dtype, such as whole numbers of samples as f32. */
  cast(a: Tensor, dtype: DType): Tensor;
  /** Softmax of each row of (…,N), or its logarithm. */
  softmax(a: Tensor, options?: { readonly log?: boolean }): Tensor;
  /** As `dropout` of a tape while a model is trained; afterwards `a` itself. */
  dropout(a: Tensor, rate: number): Tensor;
  /** As those of a tape; views.ts and convolution.ts record with them. */
  conv2d(image: Tensor, filter: Tensor, options: WindowProductOptions): Tensor;
  pool2d(image: Tensor, pooling: Pooling): Tensor;
  view(a: Tensor, view: View, shape?: Shape, of?: ViewOf): Tensor;
  concat(a: Tensor, b: Tensor, axis: number): Tensor;
  viewGradient(gradient: Tensor, view: View, shape: Shape): Tensor;
}

export interface SegmentRecording {
  /** Of one sample, without the batch axis. */
  readonly inputShape: Shape;
  /** @default 'f32' */
  readonly inputDtype?: DType;
  /** @default false */
  readonly checkpoint?: boolean;
  /** Returns the output; its first axis is the batch. */
  readonly build: (builder: SegmentBuilder, input: Tensor) => Tensor;
}

const UNCHANGED = expression((x) => x);

/** What an operation of a segment reads and writes, in the order of its fields. */
export function segmentOperands(op: SegmentOp): Operands {
  return op.kind === 'dropout' ? { reads: [op.a], writes: [op.out] } : operandsOf(op);
}

/** @throws GpuError GPU_SHAPE_MISMATCH or GPU_PROGRAM_INVALID naming the operation. */
export function recordSegment(recording: SegmentRecording): Segment {
  const { inputShape, inputDtype = 'f32', checkpoint = false, build } = recording;
  checkShape([1, ...inputShape], 'segment input');
  const tape = createTape();
  const parameters: SegmentParameter[] = [];
  const dropouts = new Map<ValueId, number>();
  const input = tape.input([1, ...inputShape], inputDtype);
  const builder: SegmentBuilder = {
    parameter(name, shape) {
      if (name === '' || parameters.some((other) => other.name === name)) {
        throw new GpuError('GPU_PROGRAM_INVALID', `segment parameter name "${name}" is taken`);
      }
      const tensor = tape.parameter(shape);
      parameters.push({ name, shape: tensor.shape, value: tensor.id });
      return tensor;
    },
    matmul: (a, b, options) => tape.matmul(a, b, options),
    map: (of, inputs) => tape.map(of, inputs),
    add: (a, b) => tape.add(a, b),
    relu: (a) => tape.relu(a),
    normalize: (a, options) => tape.normalize(a, options),
    gather: (table, indices) => tape.gather(table, indices),
    attention(qkv, options) {
      checkOptions('attention in a segment', options, ['heads', 'causal', 'factor']);
      return tape.attention(qkv, options);
    },
    reduce: (a, how, options) => tape.reduce(a, how, options),
    cast: (a, dtype) => tape.cast(a, dtype),
    softmax: (a, options) => tape.softmax(a, options),
    dropout(a, rate) {
      const [out] = tape.map(UNCHANGED, [a]) as [Tensor]; // a place for it among the operations
      dropouts.set(out.id, dropoutRate(rate));
      return out;
    },
    conv2d: (image, filter, options) => tape.conv2d(image, filter, options),
    pool2d: (image, pooling) => tape.pool2d(image, pooling),
    view(a, view, shape, of) {
      if (of !== 'all') return tape.view(a, view, shape);
      const message = 'a view along axis 0, which is the batch of a segment';
      throw new GpuError('GPU_NOT_SUPPORTED', message);
    },
    concat: (a, b, axis) => tape.concat(a, b, axis),
    viewGradient: (gradient, view, shape) => tape.viewGradient(gradient, view, shape),
  };
  const output = build(builder, input);
  const gives = outputOf(input, output);
  const fixed = new Set(parameters.map(({ value }) => value));
  const { values, ops: recorded } = tape.program();
  const ops = recorded.map((op) => {
    const of = op.kind === 'cast'
      ? { ...op, dtype: values[op.out]?.dtype ?? 'f32' }
      : segmentOp(op, fixed, (id) => values[id]?.shape ?? []);
    const { reads, writes } = operandsOf(op);
    const rate = dropouts.get(writes[0] ?? -1);
    if (reads.every((id) => fixed.has(id))) {
      if (rate !== undefined) refuse('dropout', 'a parameter in the place of the batch');
      for (const id of writes) fixed.add(id);
    }
    if (of.kind !== 'map' || rate === undefined) return of;
    const [[a = -1], [out = -1]] = [of.inputs, of.outs];
    return { kind: 'dropout', a, out, rate } as const;
  });
  if (fixed.has(output.id)) refuse('its output', 'it depends on parameters alone');
  const shapes = { inputShape: [...inputShape], inputDtype, ...gives };
  const segment = { ...shapes, parameters, input: input.id, output: output.id, ops };
  return checkpoint ? { ...segment, checkpoint } : segment;
}

function outputOf(input: Tensor, output: Tensor): Pick<Segment, 'outputShape' | 'outputDtype'> {
  const [rows, ...outputShape] = output.shape;
  if (rows !== 1 || output.id === input.id) {
    throw new GpuError(
      'GPU_PROGRAM_INVALID',
      `segment output ${formatShape(output.shape)}: it is computed of the input, and its ` +
        'first axis is the batch',
    );
  }
  return output.dtype === 'f32' ? { outputShape } : { outputShape, outputDtype: output.dtype };
}

/**
 * SEGMENT-1: what has no batch axis stands exactly where none is, or alone.
 * @param fixed parameters, and what depends on them alone.
 */
function segmentOp(
  op: Op,
  fixed: ReadonlySet<ValueId>,
  shapeOf: (id: ValueId) => Shape,
): SegmentOp {
  if (op.kind === 'map') {
    const rank = shapeOf(op.outs[0] ?? -1).length;
    if (op.inputs.some((id) => !fixed.has(id) && shapeOf(id).length !== rank)) {
      return refuse(op.kind, 'the batch is not the first axis of its result');
    }
    if (rank < 2 && readsRows(op.expression) && op.inputs.some((id) => !fixed.has(id))) {
      return refuse(op.kind, 'the batch as a row');
    }
    return op;
  }
  if (isOfRows(op)) {
    const [read = -1] = operandsOf(op).reads;
    if (isView(op)) return { ...op, shape: shapeOf(op.out).slice(1) };
    const isRow = shapeOf(read).length < 2 && !fixed.has(read);
    return isRow ? refuse(op.kind, 'the batch as a row') : op;
  }
  if (op.kind === 'pool2d') return op;
  if (op.kind === 'concat') {
    const isOfBatch = !fixed.has(op.a) || !fixed.has(op.b);
    return isOfBatch && op.axis === 0 ? refuse(op.kind, 'along axis 0, which is the batch') : op;
  }
  if (op.kind === 'gather') {
    return fixed.has(op.table)
      ? op
      : refuse(op.kind, 'a value of the batch in the place of a parameter');
  }
  if (op.kind !== 'matmul' && op.kind !== 'conv2d') {
    return refuse(op.kind, 'it does not treat every row alike');
  }
  const [first = -1, ...others] = operandsOf(op).reads;
  if (others.some((id) => !fixed.has(id))) {
    const what = fixed.has(first) ? 'a parameter in the place of the batch' :
      'a value of the batch in the place of a parameter';
    return refuse(op.kind, what);
  }
  return op.kind === 'matmul' && op.transposeA
    ? refuse(op.kind, 'its left factor transposed')
    : op;
}

function refuse(kind: string, what: string): never {
  throw new GpuError('GPU_NOT_SUPPORTED', `${kind} in a segment: ${what}`);
}

function isView(op: Op): op is ViewOp {
  return op.kind === 'view' || op.kind === 'viewGradient';
}

/** Whether the first operand has the batch and nothing else is read. */
function isOfRows(op: Op): op is Extract<
  Op, { kind: 'softmax' | 'normalize' | 'attention' | 'reduce' | 'view' | 'viewGradient' }
> {
  return isView(op) || ['softmax', 'normalize', 'attention', 'reduce'].includes(op.kind);
}
