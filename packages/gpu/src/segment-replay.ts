import type { Expression, Shape, ValueId } from './contract.js';
import { GpuError } from './errors.js';
import { dropout } from './dropout.js';
import { expression } from './expression.js';
import type { DropoutOp, Segment, SegmentOp } from './segment.js';
import { segmentOperands } from './segment.js';
import { elementCount, formatShape, sameShape } from './shape.js';
import type { Tape, Tensor } from './tensor.js';

/**
 * Links segments that follow each other: their operations in one list on one tape, for a number of
 * rows, with every relu that alone reads a product moved into it. Fusing changes no bits.
 */

/** What `replaySegments` recorded. */
export interface Replayed {
  readonly output: Tensor;
  /** By the numbers of `parameterNumbers`. */
  readonly parameters: readonly Tensor[];
}

/**
 * For each segment the numbers of its parameters among those of the stage, ascending by first use.
 * A parameter that two segments share has one number.
 */
export type ParameterNumbers = readonly (readonly number[])[];

/** Where the random numbers of a stage come from. */
export interface StageDraws {
  /** As `uniform` of a tape takes it. */
  readonly draws: Tensor;
  readonly seed: number;
}

/** Every parameter of every segment is one of its own, in order. */
export function parameterNumbers(segments: readonly Segment[]): ParameterNumbers {
  let next = 0;
  return segments.map(({ parameters }) => parameters.map(() => next++));
}

/** An operation, and the index of the segment that it is recorded with. */
interface Linked {
  readonly op: SegmentOp;
  readonly segment: number;
}

interface Chain {
  readonly ops: readonly Linked[];
  readonly output: ValueId;
}

/**
 * Records the segments one after the other on `tape` for the rows of `input` (rows, …inputShape).
 * The dropouts of a stage are streams 0, 1 and so on of its draws; without draws nothing is
 * dropped.
 * @throws GpuError GPU_SHAPE_MISMATCH where one segment does not fit the next.
 */
export function replaySegments(
  tape: Tape,
  segments: readonly Segment[],
  input: Tensor,
  numbers: ParameterNumbers = parameterNumbers(segments),
  draws?: StageDraws,
): Replayed {
  checkFit(segments, input);
  const parameters: Tensor[] = [];
  const shared = new Map<number, ValueId>();
  const tensors = new Map<ValueId, Tensor>([[0, input]]);
  const ops: Linked[] = [];
  let output: ValueId = 0;
  let next = 1;
  for (const [index, segment] of segments.entries()) {
    const ids = new Map<ValueId, ValueId>([[segment.input, output]]);
    for (const [place, { shape, value, name }] of segment.parameters.entries()) {
      const number = numbers[index]?.[place] ?? -1;
      const known = shared.get(number);
      if (known !== undefined) {
        checkShared(name, shape, tensors.get(known)?.shape ?? []);
        ids.set(value, known);
        continue;
      }
      const parameter = tape.parameter(shape);
      parameters[number] = parameter;
      shared.set(number, next);
      tensors.set(next, parameter);
      ids.set(value, next++);
    }
    for (const op of segment.ops) {
      for (const out of segmentOperands(op).writes) ids.set(out, next++);
      ops.push({ op: renumber(op, ids), segment: index });
    }
    output = idIn(ids, segment.output);
  }
  recordChain(tape, segments, { ops: fuseRelus({ ops, output }), output }, tensors, draws);
  return { output: idIn(tensors, output), parameters };
}

/** Records the operations on what `tensors` has, and puts what they compute there. */
function recordChain(
  tape: Tape,
  segments: readonly Segment[],
  { ops, output }: Chain,
  tensors: Map<ValueId, Tensor>,
  draws: StageDraws | undefined,
): void {
  const dropouts = ops.filter(({ op }) => op.kind === 'dropout').map(({ op }) => op);
  const tensor = (id: ValueId): Tensor => idIn(tensors, id);
  const ofBatch = valuesOfBatch(ops);
  const recordOp = (op: SegmentOp): void => {
    const results = op.kind === 'dropout'
      ? [recordDropout(tape, op, tensor(op.a), dropouts.indexOf(op), draws)]
      : record(tape, op, tensor, ofBatch);
    segmentOperands(op).writes.forEach((id, index) => tensors.set(id, results[index] as Tensor));
  };
  segments.forEach(({ checkpoint = false }, index) => {
    const own = ops.flatMap(({ op, segment }) => (segment === index ? [op] : []));
    const computes = checkpoint && own.some((op) => op.kind !== 'dropout');
    const result = computes ? resultOf({ ops, output }, index) : undefined;
    if (result === undefined) return own.forEach(recordOp);
    tape.checkpoint(() => {
      own.forEach(recordOp);
      return tensor(result);
    });
  });
}

/** The input of a chain, and all that is computed of it. */
function valuesOfBatch(ops: readonly Linked[]): ReadonlySet<ValueId> {
  const found = new Set<ValueId>([0]);
  for (const { op } of ops) {
    const { reads, writes } = segmentOperands(op);
    if (reads.some((id) => found.has(id))) for (const id of writes) found.add(id);
  }
  return found;
}

/** What the rest of a chain reads of the values that a segment writes. */
function resultOf({ ops, output }: Chain, index: number): ValueId | undefined {
  const later = new Set(ops.flatMap(({ op, segment }) =>
    (segment > index ? segmentOperands(op).reads : [])));
  return ops.flatMap(({ op, segment }) => (segment === index ? segmentOperands(op).writes : []))
    .find((id) => id === output || later.has(id));
}

function checkShared(name: string, shape: Shape, first: Shape): void {
  if (sameShape(shape, first)) return;
  const message = `parameter ${name} is ${formatShape(shape)}, it shares ${formatShape(first)}`;
  throw new GpuError('GPU_SHAPE_MISMATCH', message);
}

function checkFit(segments: readonly Segment[], input: Tensor): void {
  let found = input.shape.slice(1);
  segments.forEach((segment, index) => {
    if (!sameShape(found, segment.inputShape)) {
      throw new GpuError(
        'GPU_SHAPE_MISMATCH',
        `segment ${index} takes ${formatShape(segment.inputShape)} per sample, it is given ` +
          formatShape(found),
      );
    }
    const dtype = index === 0 ? input.dtype : segments[index - 1]?.outputDtype ?? 'f32';
    if (segment.inputDtype !== dtype) {
      const message = `segment ${index} takes ${segment.inputDtype}, it is given ${dtype}`;
      throw new GpuError('GPU_DTYPE_MISMATCH', message);
    }
    found = [...segment.outputShape];
  });
}

function idIn<T>(map: ReadonlyMap<ValueId, T>, id: ValueId): T {
  const found = map.get(id);
  if (found !== undefined) return found;
  throw new GpuError('GPU_PROGRAM_INVALID', `a segment reads value ${id} before it is written`);
}

function renumber(op: SegmentOp, ids: ReadonlyMap<ValueId, ValueId>): SegmentOp {
  const of = (id: ValueId): ValueId => idIn(ids, id);
  if (op.kind === 'map') return { ...op, inputs: op.inputs.map(of), outs: op.outs.map(of) };
  if (op.kind === 'normalize') {
    return { ...op, a: of(op.a), out: of(op.out), scale: of(op.scale) };
  }
  if (op.kind === 'gather') {
    return { ...op, table: of(op.table), indices: of(op.indices), out: of(op.out) };
  }
  if (op.kind === 'attention') {
    return { ...op, qkv: of(op.qkv), out: of(op.out), logSum: of(op.logSum) };
  }
  if (op.kind === 'view' || op.kind === 'reduce') return { ...op, a: of(op.a), out: of(op.out) };
  if (op.kind === 'cast') return { ...op, a: of(op.a), out: of(op.out) };
  if (op.kind === 'softmax' || op.kind === 'dropout') {
    return { ...op, a: of(op.a), out: of(op.out) };
  }
  if (op.kind === 'concat') return { ...op, a: of(op.a), b: of(op.b), out: of(op.out) };
  if (op.kind === 'viewGradient') return { ...op, gradient: of(op.gradient), out: of(op.out) };
  if (op.kind === 'pool2d') return { ...op, image: of(op.image), out: of(op.out) };
  const bias = op.bias === undefined ? {} : { bias: of(op.bias) };
  if (op.kind === 'conv2d') {
    return { ...op, image: of(op.image), filter: of(op.filter), out: of(op.out), ...bias };
  }
  return { ...op, a: of(op.a), b: of(op.b), out: of(op.out), ...bias };
}

function fuseRelus({ ops, output }: Chain): readonly Linked[] {
  const uses = new Map<ValueId, number>([[output, 1]]);
  for (const { op } of ops) {
    for (const id of segmentOperands(op).reads) uses.set(id, (uses.get(id) ?? 0) + 1);
  }
  const fused: Linked[] = [];
  const products = new Map<ValueId, number>();
  for (const { op, segment } of ops) {
    const [product] = op.kind === 'map' ? op.inputs : [];
    const [out] = op.kind === 'map' ? op.outs : [];
    const at = product === undefined ? undefined : products.get(product);
    const before = at === undefined ? undefined : fused[at];
    const joins = op.kind === 'map' && isRelu(op.expression) && uses.get(product ?? -1) === 1;
    if (joins && at !== undefined && out !== undefined && isProduct(before?.op)) {
      fused[at] = { segment: before.segment, op: { ...before.op, activation: 'relu', out } };
      continue;
    }
    if (isProduct(op) && op.activation === 'none') products.set(op.out, fused.length);
    fused.push({ op, segment });
  }
  return fused;
}

function isProduct(
  op: SegmentOp | undefined,
): op is Extract<SegmentOp, { kind: 'matmul' | 'conv2d' }> {
  return op?.kind === 'matmul' || op?.kind === 'conv2d';
}

function isRelu({ inputs, steps, results }: Expression): boolean {
  const isOneStep = inputs === 1 && results.length === 1 && steps.length === 2;
  return isOneStep && steps[0]?.kind === 'input' && steps[results[0] ?? -1]?.kind === 'relu';
}

function recordDropout(
  tape: Tape,
  { rate }: DropoutOp,
  a: Tensor,
  stream: number,
  draws: StageDraws | undefined,
): Tensor {
  if (draws === undefined || rate === 0) return a;
  return dropout(tape, a, draws.draws, { rate, seed: draws.seed, stream });
}

function record(
  tape: Tape,
  op: Exclude<SegmentOp, DropoutOp>,
  tensor: (id: ValueId) => Tensor,
  ofBatch: ReadonlySet<ValueId>,
): readonly Tensor[] {
  if (op.kind === 'map') return tape.map(op.expression, op.inputs.map(tensor));
  if (op.kind === 'normalize') {
    const { centered, epsilon } = op;
    const { out, scale } = tape.normalize(tensor(op.a), { centered, epsilon });
    return [out, scale];
  }
  if (op.kind === 'gather') return [tape.gather(tensor(op.table), tensor(op.indices))];
  if (op.kind === 'attention') {
    const { heads, causal, factor } = op;
    const { out, logSum } = tape.attention(tensor(op.qkv), { heads, causal, factor });
    return [out, logSum];
  }
  if (op.kind === 'reduce') {
    return [tape.reduce(tensor(op.a), op.how, { columns: op.columns === true })];
  }
  if (op.kind === 'cast') return [tape.cast(tensor(op.a), op.dtype)];
  if (op.kind === 'softmax') return [tape.softmax(tensor(op.a), { log: op.log })];
  if (op.kind === 'concat') {
    const [a, b] = [tensor(op.a), tensor(op.b)];
    if (ofBatch.has(op.a) === ofBatch.has(op.b)) return [tape.concat(a, b, op.axis)];
    if (ofBatch.has(op.a)) return [tape.concat(a, beside(tape, b, a), op.axis)];
    return [tape.concat(beside(tape, a, b), b, op.axis)];
  }
  if (op.kind === 'view') return [tape.view(tensor(op.a), op, op.shape)];
  if (op.kind === 'viewGradient') return [tape.viewGradient(tensor(op.gradient), op, op.shape)];
  if (op.kind === 'pool2d') return [tape.pool2d(tensor(op.image), op)];
  const bias = op.bias === undefined ? undefined : tensor(op.bias);
  if (op.kind === 'conv2d') {
    const { size, stride, padding, activation } = op;
    const options = { size, stride, padding, bias, activation };
    return [tape.conv2d(tensor(op.image), tensor(op.filter), options)];
  }
  const { activation, transposeB } = op;
  return [tape.matmul(tensor(op.a), tensor(op.b), { bias, activation, transposeB })];
}

const FIRST = expression((a, _other) => a);

/**
 * `a`, one row that depends on parameters alone, copied for each sample of `batch`. The map is
 * given elements of the batch so that its result is of the batch too, and gradients are cut at
 * shard edges (GRADIENTS-3).
 */
function beside(tape: Tape, a: Tensor, batch: Tensor): Tensor {
  const [[, ...inner], [samples = 1]] = [a.shape, batch.shape];
  const each = elementCount(batch.shape) < samples
    ? a
    : tape.detach(tape.part(batch, 0, [samples, ...inner.map(() => 1)]));
  return tape.map(FIRST, [a, each], [samples, ...inner])[0] as Tensor; // one result
}
