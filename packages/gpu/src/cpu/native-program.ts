import type {
  AttentionFields, ConvolutionOp, DType, Op, PoolOp, Program, ValueId,
} from '../contract.js';
import { GpuError } from '../errors.js';
import { readsRows } from '../expression.js';
import type { ResidualProduct } from '../operands.js';
import { ELEMENT_BYTES } from '../shape.js';
import type { StridedValue } from '../strided-value.js';
import type { View } from '../view.js';
import type { StripFunction } from './map-schedule.js';
import { scheduleMap } from './map-schedule.js';
import { rowOutsOf } from './plain-map.js';

/**
 * Writes programs in the encoding that the native addon runs (native/core/cpu/program.h, which says
 * what each word is). Owns the TypeScript side of that format and nothing else: memory is bound by
 * the caller, meaning is checked by validate.ts, and the addon checks every word again.
 *
 * NATIVE-PROGRAM-1: words are written once; a launch only rewrites the places of bound values.
 * NATIVE-PROGRAM-2: a part has no place of its own; it follows the value that it is a part of.
 */

interface NativeFormat {
  readonly magic: number;
  readonly version: number;
  readonly headerWords: number;
  readonly valueWords: number;
  readonly maxRank: number;
  readonly unbound: number;
  readonly part: number;
  readonly maxWords: number;
  readonly maxValues: number;
  readonly maxOps: number;
  readonly dtypes: Readonly<Record<DType, number>>;
  readonly matmulFlags: Readonly<
    Record<'transposeA' | 'transposeB' | 'relu' | 'packed' | 'amx', number>
  >;
  readonly ops: Readonly<Record<Op['kind'] | 'reduceColumns', number>>;
  readonly functions: Readonly<Record<StripFunction, number>>;
}

/** The numbers of the format. native-program.test.ts compares them with program.h. */
export const NATIVE_FORMAT: NativeFormat = Object.freeze({
  magic: 0x47505247,
  version: 17,
  headerWords: 8,
  valueWords: 16,
  maxRank: 8,
  unbound: -1,
  part: -2,
  maxWords: 1 << 22,
  maxValues: 65_536,
  maxOps: 65_536,
  dtypes: Object.freeze({ f32: 0, i32: 1, u8: 2, bf16: 3, f16: 4, bool: 5 }),
  matmulFlags: Object.freeze({ transposeA: 1, transposeB: 2, relu: 4, packed: 8, amx: 16 }),
  ops: Object.freeze({
    matmul: 1,
    shardMatmul: 2,
    shardColumnSum: 3,
    map: 4,
    softmaxCrossEntropy: 5,
    argmax: 6,
    sgd: 7,
    adamw: 8,
    normalize: 9,
    normalizeGradient: 10,
    gather: 11,
    shardScatter: 12,
    attention: 13,
    attentionGradient: 14,
    reduce: 15,
    softmax: 16,
    softmaxGradient: 17,
    batchMatmul: 18,
    view: 19,
    viewGradient: 20,
    cast: 21,
    uniform: 22,
    pack: 23,
    conv2d: 24,
    conv2dGradient: 25,
    shardConv2d: 26,
    concat: 27,
    reduceColumns: 28,
    pool2d: 29,
    pool2dGradient: 30,
  }),
  functions: Object.freeze({
    copy: 1,
    add: 2,
    subtract: 3,
    multiply: 4,
    divide: 5,
    squareRoot: 6,
    exp: 7,
    log: 8,
    tanh: 9,
    erf: 10,
    relu: 11,
    pick: 12,
    maximum: 13,
    minimum: 14,
    rowSum: 15,
    rowMax: 16,
    sin: 17,
    cos: 18,
  }),
});

/** Words of a value's record, counted from its start. */
const VALUE = { arena: 0, offset: 1, dtype: 2, of: 3, rank: 4, strides: 5, sizes: 8 } as const;

const NONE = -1;

/**
 * The words of a valid program, with every place unbound; `run(words, words.length)` runs them once
 * `bindValue` was called for each value that is not a part.
 * @throws GpuError GPU_NOT_SUPPORTED for more words, values or operations than the addon takes;
 *   rewriting adds values and operations to those that were validated.
 */
export function encodeProgram(program: Program, usesAmx = false): Int32Array {
  const ops = program.ops.map((op) => encodeOp(program, op, usesAmx));
  const strided = program.values.flatMap(({ strides }: StridedValue, id) =>
    (strides === undefined ? [] : [{ id, strides }]));
  const stridesAt = recordOf(program.values.length);
  const opsAt = stridesAt + strided.length * NATIVE_FORMAT.maxRank;
  const length = ops.reduce((sum, op) => sum + op.length, opsAt);
  checkFits(program.ops.length, 'operations with its casts', NATIVE_FORMAT.maxOps);
  checkFits(program.values.length, 'values with its views and casts', NATIVE_FORMAT.maxValues);
  checkFits(length, 'words', NATIVE_FORMAT.maxWords);
  const words = new Int32Array(length);
  const { magic, version } = NATIVE_FORMAT;
  words.set([magic, version, program.values.length, program.ops.length, length, strided.length]);
  program.values.forEach((_, id) => encodeValue(words, program, id));
  strided.forEach(({ id, strides }, index) => {
    words[recordOf(id) + VALUE.strides] = index + 1;
    words.set(strides, stridesAt + index * NATIVE_FORMAT.maxRank);
  });
  let at = opsAt;
  for (const op of ops) {
    words.set(op, at);
    at += op.length;
  }
  return words;
}

/**
 * Says where value `id` lies: byte `offset` of arena `arena`. The value's parts follow. Offsets are
 * below 2^32; the addon refuses a place outside its arena when it runs.
 */
export function bindValue(words: Int32Array, id: ValueId, arena: number, offset: number): void {
  const at = recordOf(id);
  words[at + VALUE.arena] = arena;
  words[at + VALUE.offset] = offset | 0;
}

function checkFits(count: number, what: string, limit: number): void {
  if (count <= limit) return;
  const message = `the program takes ${count} ${what}, native kernels take ${limit}`;
  throw new GpuError('GPU_NOT_SUPPORTED', message);
}

function recordOf(id: ValueId): number {
  return NATIVE_FORMAT.headerWords + id * NATIVE_FORMAT.valueWords;
}

function encodeValue(words: Int32Array, program: Program, id: ValueId): void {
  const value = program.values[id];
  if (value === undefined) return;
  const at = recordOf(id);
  const { part, shape, dtype } = value;
  words[at + VALUE.arena] = part === undefined ? NATIVE_FORMAT.unbound : NATIVE_FORMAT.part;
  words[at + VALUE.offset] = part === undefined ? 0 : (part.offset * ELEMENT_BYTES[dtype]) | 0;
  words[at + VALUE.dtype] = NATIVE_FORMAT.dtypes[dtype];
  words[at + VALUE.of] = part === undefined ? NONE : part.of;
  words[at + VALUE.rank] = shape.length;
  words.fill(1, at + VALUE.sizes, at + VALUE.sizes + NATIVE_FORMAT.maxRank);
  words.set(shape, at + VALUE.sizes);
}

function encodeOp(program: Program, op: Op, usesAmx: boolean): readonly number[] {
  const fields = fieldsOf(program, op, usesAmx);
  const kind = op.kind === 'reduce' && op.columns === true ? 'reduceColumns' : op.kind;
  return [NATIVE_FORMAT.ops[kind], fields.length + 2, ...fields];
}

function fieldsOf(program: Program, op: Op, usesAmx: boolean): readonly number[] {
  switch (op.kind) {
    case 'matmul': {
      const flags = matmulFlags(op.transposeA, op.transposeB, op.activation === 'relu');
      const packed = op.packed === true ? NATIVE_FORMAT.matmulFlags.packed : 0;
      const isBf16 = program.values[op.a]?.dtype === 'bf16';
      const amx = usesAmx && isBf16 ? NATIVE_FORMAT.matmulFlags.amx : 0;
      const { bias = NONE, residual = NONE }: ResidualProduct = op;
      return [op.a, op.b, op.out, bias, residual, flags | packed | amx];
    }
    case 'pack':
      return [op.b, op.out, Number(op.transposeB)];
    case 'batchMatmul':
      return [op.a, op.b, op.out, matmulFlags(op.transposeA, op.transposeB, false)];
    case 'shardMatmul':
      return [op.a, op.b, op.out, Number(op.sum), op.edges.length, ...op.edges];
    case 'shardColumnSum':
      return [op.a, op.out, op.edges.length, ...op.edges];
    case 'map':
      return mapFields(program, op);
    case 'argmax':
    case 'cast':
      return [op.a, op.out];
    case 'softmaxCrossEntropy':
      return [op.logits, op.labels, op.losses, op.gradient, ...lossFields(op)];
    case 'reduce':
      return [op.a, op.out, Number(op.how === 'max')];
    case 'softmax':
      return [op.a, op.out, Number(op.log)];
    case 'softmaxGradient':
      return [op.gradient, op.output, op.out, Number(op.log)];
    case 'normalize':
      return [op.a, op.out, op.scale, Number(op.centered), f32Bits(op.epsilon)];
    case 'normalizeGradient':
      return [op.gradient, op.output, op.scale, op.out, Number(op.centered)];
    case 'gather':
      return [op.table, op.indices, op.out];
    case 'shardScatter':
      return [op.gradient, op.indices, op.out, op.edges.length, ...op.edges];
    case 'attention':
      return [op.qkv, op.mask ?? NONE, op.out, op.logSum, ...headFields(op)];
    case 'attentionGradient': {
      const reads = [op.gradient, op.qkv, op.output, op.logSum, op.mask ?? NONE];
      return [...reads, op.out, ...headFields(op)];
    }
    case 'conv2d':
    case 'conv2dGradient':
    case 'shardConv2d':
    case 'pool2d':
    case 'pool2dGradient':
      return imageFields(op);
    case 'view':
      return [op.a, op.out, ...viewFields(op)];
    case 'viewGradient':
      return [op.gradient, op.out, ...viewFields(op)];
    case 'concat':
      return [op.a, op.b, op.out, op.axis];
    case 'uniform':
      return [op.draws, op.out, op.seed | 0, Math.floor(op.seed / 2 ** 32) | 0, op.stream | 0];
    case 'sgd':
      return [op.parameter, op.gradient, op.velocity, op.hyper, op.nextParameter, op.nextVelocity];
    case 'adamw':
      return [
        op.parameter, op.gradient, op.first, op.second, op.hyper,
        op.nextParameter, op.nextFirst, op.nextSecond,
      ];
  }
}

/** Places that a step may read; missing ones are written as 0. */
const STEP_READS = 4;

function mapFields(program: Program, op: Op & { kind: 'map' }): readonly number[] {
  const { expression, inputs, outs } = op;
  const rowOuts = rowOutsOf(program, op);
  const { constants, registers, steps, passes } = scheduleMap(expression, rowOuts);
  return [
    inputs.length, outs.length, constants.length, registers, steps.length, passes,
    readsRows(expression) ? rowOuts.reduce((mask, is, out) => mask | (Number(is) << out), 0) : NONE,
    ...inputs, ...outs, ...constants.map(f32Bits),
    ...steps.flatMap(({ function: name, target, of, passes: taken, ofRows }) => [
      NATIVE_FORMAT.functions[name], target,
      ...of, ...new Array<number>(STEP_READS - of.length).fill(0), taken, Number(ofRows),
    ]),
  ];
}

/** Sizes and strides that a view's words have. */
const VIEW_AXES = 7;

function viewFields({ offset, sizes, strides }: View): readonly number[] {
  const missing = VIEW_AXES - sizes.length;
  const fill = (x: number): number[] => new Array<number>(missing).fill(x);
  return [offset, ...sizes, ...fill(1), ...strides, ...fill(0)];
}

/** Whether a label is ignored, which, and the scale. */
function lossFields(op: Op & { kind: 'softmaxCrossEntropy' }): readonly number[] {
  const { scale, ignoreLabel } = op;
  return [Number(ignoreLabel !== undefined), ignoreLabel ?? 0, f32Bits(scale)];
}

function headFields({ heads, causal, factor }: AttentionFields): readonly number[] {
  return [heads, Number(causal), f32Bits(factor)];
}

function imageFields(op: ConvolutionOp | PoolOp): readonly number[] {
  const windows = [...op.size, ...op.stride, ...op.padding];
  switch (op.kind) {
    case 'conv2d': {
      const relu = matmulFlags(false, false, op.activation === 'relu');
      return [op.image, op.filter, op.out, op.bias ?? NONE, relu, ...windows];
    }
    case 'conv2dGradient':
      return [op.gradient, op.filter, op.out, 0, ...windows];
    case 'pool2d':
      return [op.image, op.out, Number(op.how === 'max'), ...windows];
    case 'pool2dGradient':
      return [op.gradient, op.image ?? NONE, op.out, Number(op.how === 'max'), ...windows];
    case 'shardConv2d': {
      const ids = [op.image, op.gradient, op.out];
      return [...ids, Number(op.sum), ...windows, op.edges.length, ...op.edges];
    }
  }
}

function matmulFlags(transposeA: boolean, transposeB: boolean, relu: boolean): number {
  const { matmulFlags: flag } = NATIVE_FORMAT;
  return (
    (transposeA ? flag.transposeA : 0) | (transposeB ? flag.transposeB : 0) | (relu ? flag.relu : 0)
  );
}

function f32Bits(x: number): number {
  return new Int32Array(Float32Array.of(x).buffer)[0] as number; // one element, always there
}
