import { checkArgument, finishedResult } from './argument-check.js';
import type { Recording } from './checkpoint.js';
import { checkSame } from './checkpoint.js';
import type { DType, Expression, Program, Shape, ValueId } from './contract.js';
import type { Span } from './defined-gradient.js';
import { GpuError } from './errors.js';
import { appendGradients } from './gradients.js';
import type { Group } from './groups.js';
import { definedIn } from './groups.js';
import { ACTIVATIONS, ADD, RELU } from './named-expressions.js';
import { readsRows, rowNumbers } from './expression.js';
import { operandsOf } from './operands.js';
import {
  checkDtype, checkF32, checkOptions, checkStream, factorDtype, leadingAxes, mismatch,
} from './operand-check.js';
import type { OperationDefinition } from './operation.js';
import { ProgramBuilder } from './program-builder.js';
import { checkShards } from './reduction-tree.js';
import {
  broadcastShape, checkShape, formatShape, lastTwo, onePerRow, packedShape, rowsOf,
} from './shape.js';
import { TapeAttentions } from './tape-attentions.js';
import { TapeConvolutions } from './tape-convolutions.js';
import { nameOperands } from './tape-mismatches.js';
import { TapeRows } from './tape-rows.js';
import { TapeValues } from './tape-values.js';
import { TapeViews } from './tape-views.js';
import type { GradientRequest, MatmulOptions, Tape, Tensor, UniformOptions } from './tensor.js';
import { reshape } from './views.js';

const TRANSPOSES = ['transposeA', 'transposeB'];
const BIAS_RULE = ': one number for each column of the product';
const MATMUL_OPTIONS = ['bias', 'activation', 'residual', ...TRANSPOSES, 'packedColumns'];

/**
 * Records operations on symbolic tensors as a program. A tape computes nothing; a backend runs what
 * it recorded. Shapes are checked when an operation is recorded.
 */
export function createTape(): Tape {
  return nameOperands(new RecordingTape());
}

class RecordingTape implements Tape {
  readonly #builder = new ProgramBuilder();
  readonly #values = new TapeValues(this.#builder);
  readonly #groups: Group[] = [];
  readonly #convolutions = new TapeConvolutions(this.#builder, this.#values);
  readonly conv2d: Tape['conv2d'] = (...of) => this.#convolutions.conv2d(...of);
  readonly conv2dGradient: Tape['conv2dGradient'] = (...of) =>
    this.#convolutions.conv2dGradient(...of);
  readonly shardConv2d: Tape['shardConv2d'] = (...of) => this.#convolutions.shardConv2d(...of);
  readonly pool2d: Tape['pool2d'] = (...of) => this.#convolutions.pool2d(...of);
  readonly pool2dGradient: Tape['pool2dGradient'] = (...of) =>
    this.#convolutions.pool2dGradient(...of);
  readonly #attentions = new TapeAttentions(this, this.#builder, this.#values);
  readonly attention: Tape['attention'] = (...of) => this.#attentions.attention(...of);
  readonly attentionGradient: Tape['attentionGradient'] = (...of) =>
    this.#attentions.attentionGradient(...of);
  readonly #rows = new TapeRows(this, this.#builder, this.#values);
  readonly argmax: Tape['argmax'] = (...of) => this.#rows.argmax(...of);
  readonly softmaxCrossEntropy: Tape['softmaxCrossEntropy'] = (...of) =>
    this.#rows.softmaxCrossEntropy(...of);
  readonly reduce: Tape['reduce'] = (...of) => this.#rows.reduce(...of);
  readonly softmax: Tape['softmax'] = (...of) => this.#rows.softmax(...of);
  readonly softmaxGradient: Tape['softmaxGradient'] = (...of) =>
    this.#rows.softmaxGradient(...of);
  readonly normalize: Tape['normalize'] = (...of) => this.#rows.normalize(...of);
  readonly normalizeGradient: Tape['normalizeGradient'] = (...of) =>
    this.#rows.normalizeGradient(...of);
  readonly #views = new TapeViews(this.#builder, this.#values);
  readonly part: Tape['part'] = (...of) => this.#views.part(...of);
  readonly view: Tape['view'] = (...of) => this.#views.view(...of);
  readonly viewGradient: Tape['viewGradient'] = (...of) => this.#views.viewGradient(...of);
  readonly concat: Tape['concat'] = (...of) => this.#views.concat(...of);

  input(shape: Shape, dtype: DType = 'f32'): Tensor {
    checkShape(shape, 'input');
    return this.#values.tensor(this.#builder.value(shape, 'input', dtype));
  }

  parameter(shape: Shape): Tensor {
    checkShape(shape, 'parameter');
    return this.#values.tensor(this.#builder.value(shape, 'parameter'));
  }

  matmul(a: Tensor, b: Tensor, options: MatmulOptions = {}): Tensor {
    checkOptions('matmul', options, MATMUL_OPTIONS);
    const out = this.#activated(a, b, options);
    if (options.residual === undefined) return out;
    return this.#sum('matmul', out, this.#values.own('matmul: residual', options.residual));
  }

  #activated(a: Tensor, b: Tensor, options: MatmulOptions): Tensor {
    const { activation: name = 'none' } = options;
    if (name === 'none' || name === 'relu') return this.#product(a, b, options, name);
    if (!Object.hasOwn(ACTIVATIONS, name)) {
      const known = ['none', 'relu', ...Object.keys(ACTIVATIONS)].join(', ');
      throw new GpuError('GPU_OPTION_INVALID', `matmul: activation ${name}, known are ${known}`);
    }
    const product = this.#product(a, b, options, 'none');
    return this.map(ACTIVATIONS[name], [product])[0] as Tensor; // one result
  }

  #product(a: Tensor, b: Tensor, options: MatmulOptions, activation: 'none' | 'relu'): Tensor {
    const { bias, transposeA = false, transposeB = false } = options;
    const dtype = factorDtype(this.#values.own('matmul: a', a));
    const rows = transposeA ? [] : this.#values.rows('matmul: a', a, dtype, 2);
    const [m, k] = transposeA ? this.#values.matrix('matmul: a', a, true, dtype) : rowsOf(rows);
    const [kOfB, n] = options.packedColumns === undefined
      ? this.#values.matrix('matmul: b', b, transposeB, dtype)
      : [k, options.packedColumns];
    checkDepths('matmul', [a, k], [b, kOfB]);
    const packed = options.packedColumns !== undefined;
    if (packed) this.#values.expect('matmul: packed b', b, packedShape(k, n), 'bf16');
    if (bias !== undefined) this.#values.expect('matmul: bias', bias, [n], 'f32', BIAS_RULE);
    const out = this.#values.result(transposeA ? [m, n] : [...rows.slice(0, -1), n]);
    const operands = { a: a.id, b: b.id, out: out.id };
    const flags = { transposeA, transposeB, activation };
    const added = { ...(bias === undefined ? {} : { bias: bias.id }), ...(packed && { packed }) };
    this.#builder.push({ kind: 'matmul', ...operands, ...flags, ...added });
    return out;
  }

  pack(b: Tensor, options: Pick<MatmulOptions, 'transposeB'> = {}): Tensor {
    checkOptions('pack', options, ['transposeB']);
    const { transposeB = false } = options;
    const [k, n] = this.#values.matrix('pack', b, transposeB, 'bf16');
    const out = this.#values.result(packedShape(k, n), 'bf16');
    this.#builder.push({ kind: 'pack', b: b.id, out: out.id, transposeB });
    return out;
  }

  batchMatmul(
    a: Tensor,
    b: Tensor,
    options: Pick<MatmulOptions, 'transposeA' | 'transposeB'> = {},
  ): Tensor {
    checkOptions('batchMatmul', options, TRANSPOSES);
    const { transposeA = false, transposeB = false } = options;
    const shape = this.#values.rows('batchMatmul: a', a, 'f32', 2);
    const other = this.#values.rows('batchMatmul: b', b, 'f32', 2);
    const leading = leadingAxes('batchMatmul', shape, other);
    const [m, k] = lastTwo(shape, transposeA);
    const [kOfB, n] = lastTwo(other, transposeB);
    checkDepths('batchMatmul', [a, k], [b, kOfB]);
    const out = this.#values.result([...leading, m, n]);
    const ids = { a: a.id, b: b.id, out: out.id };
    this.#builder.push({ kind: 'batchMatmul', ...ids, transposeA, transposeB });
    return out;
  }

  map(expression: Expression, inputs: readonly Tensor[], into: Shape = []): readonly Tensor[] {
    checkArgument('map: expression', expression, 'an expression');
    checkArgument('map: inputs', inputs, 'a list');
    checkShape(into, 'map');
    if (inputs.length !== expression.inputs) {
      const message = `map: ${inputs.length} tensors, the expression takes ${expression.inputs}`;
      throw new GpuError('GPU_PROGRAM_INVALID', message);
    }
    inputs.forEach((tensor, index) => {
      const what = `map: input ${index}`;
      checkDtype(what, this.#values.own(what, tensor).dtype, 'f32');
    });
    const shapes = inputs.map((tensor) => tensor.shape);
    const shape = broadcastShape([...shapes, into]) ??
      mismatch(`map: ${shapes.map(formatShape).join(' and ')} do not fit each other: aligned at ` +
        'the last axis, sizes are equal or 1');
    if (readsRows(expression) && shape.length === 0) {
      return this.map(expression, inputs, [1]).map((row) => reshape(this, row, [], 'all'));
    }
    const perRow = rowNumbers(expression);
    const outs = expression.results.map((result) =>
      this.#values.result(perRow[result] === true && into.length === 0 ? onePerRow(shape) : shape));
    const ids = { inputs: inputs.map(({ id }) => id), outs: outs.map(({ id }) => id) };
    this.#builder.push({ kind: 'map', expression, ...ids });
    return outs;
  }

  add(a: Tensor, b: Tensor): Tensor {
    return this.#sum('add', this.#values.own('add: a', a), this.#values.own('add: b', b));
  }

  #sum(what: string, a: Tensor, b: Tensor): Tensor {
    if (broadcastShape([a.shape, b.shape]) === undefined) {
      mismatch(`${what}: ${formatShape(b.shape)} is added to ${formatShape(a.shape)}: aligned at ` +
        'the last axis, sizes are equal or 1');
    }
    for (const operand of [a, b]) checkF32(what, operand);
    return this.map(ADD, [a, b])[0] as Tensor; // one result
  }

  relu(a: Tensor): Tensor {
    checkF32('relu', this.#values.own('relu: a', a));
    return this.map(RELU, [a])[0] as Tensor; // one result
  }

  shardMatmul(a: Tensor, b: Tensor, edges: readonly number[], sum = false): Tensor {
    this.#values.own('shardMatmul: a', a);
    checkArgument('shardMatmul: edges', edges, 'a list');
    const [rows, k] = rowsOf(this.#values.rows('shardMatmul: a', a, factorDtype(a), 2));
    const [rowsOfB, n] = rowsOf(this.#values.rows('shardMatmul: b', b, factorDtype(a), 2));
    if (rows !== rowsOfB) mismatch(`shardMatmul: a has ${rows} rows and b has ${rowsOfB}`);
    if (sum) checkShards(edges.length - 1);
    const out = this.#values.result(sum ? [k, n] : [edges.length - 1, k, n]);
    const ids = { a: a.id, b: b.id, out: out.id };
    this.#builder.push({ kind: 'shardMatmul', ...ids, edges: [...edges], sum });
    return out;
  }

  shardColumnSum(a: Tensor, edges: readonly number[]): Tensor {
    checkArgument('shardColumnSum: edges', edges, 'a list');
    const [, ...rest] = this.#values.own('shardColumnSum: a', a).shape;
    const out = this.#values.result([edges.length - 1, ...rest]);
    this.#builder.push({ kind: 'shardColumnSum', a: a.id, out: out.id, edges: [...edges] });
    return out;
  }

  gather(table: Tensor, indices: Tensor): Tensor {
    this.#values.own('gather: table', table);
    const [, columns] = this.#values.matrix('gather: table', table, false, table.dtype);
    const { shape, dtype } = this.#values.own('gather: indices', indices);
    checkDtype('gather: indices', dtype, 'i32');
    const out = this.#values.result([...shape, columns], table.dtype);
    this.#builder.push({ kind: 'gather', table: table.id, indices: indices.id, out: out.id });
    return out;
  }

  shardScatter(
    gradient: Tensor,
    indices: Tensor,
    options: { readonly count: number; readonly edges: readonly number[] },
  ): Tensor {
    checkArgument('shardScatter: options', options, 'an object');
    const { count, edges } = options;
    checkArgument('shardScatter: edges', edges, 'a list');
    const shape = this.#values.rows('shardScatter: gradient', gradient);
    this.#values.expect('shardScatter: indices', indices, shape.slice(0, -1), 'i32');
    const out = this.#values.result([edges.length - 1, count, shape.at(-1) ?? 0]);
    const ids = { gradient: gradient.id, indices: indices.id, out: out.id };
    this.#builder.push({ kind: 'shardScatter', ...ids, edges: [...edges] });
    return out;
  }

  cast(a: Tensor, dtype: DType): Tensor {
    const { shape } = this.#values.own('cast: a', a);
    const out = this.#values.result(shape, dtype);
    this.#builder.push({ kind: 'cast', a: a.id, out: out.id });
    return out;
  }

  uniform(draws: Tensor, shape: Shape, options: UniformOptions): Tensor {
    checkShape(shape, 'uniform');
    checkOptions('uniform', options, ['seed', 'stream']);
    const { seed, stream = 0 } = options;
    checkStream('uniform', seed, stream);
    const { shape: found, dtype } = this.#values.own('uniform: draws', draws);
    const [batch = 0, numbers] = found;
    if (found.length !== 2 || numbers !== 2) {
      mismatch(`uniform: draws is ${formatShape(found)}, needed is (batch, 2)`);
    }
    checkDtype('uniform: draws', dtype, 'i32');
    const out = this.#values.result([batch, ...shape]);
    this.#builder.push({ kind: 'uniform', draws: draws.id, out: out.id, seed, stream });
    return out;
  }

  apply(definition: OperationDefinition, inputs: readonly Tensor[]): Tensor {
    checkArgument('apply: forward', definition?.forward, 'a function');
    checkArgument('apply: backward', definition.backward, 'a function');
    checkArgument('apply: inputs', inputs, 'a list');
    for (const input of inputs) this.#values.own(`${definition.name}: an input`, input);
    const { name } = definition;
    const [span] = this.#span(name, () => definition.forward(this, ...inputs));
    if (!this.#values.isGiving) this.#groups.push({ ...span, definition, inputs });
    return span.result;
  }

  checkpoint(record: () => Tensor): Tensor {
    checkArgument('checkpoint: record', record, 'a function');
    const name = 'checkpoint';
    const first = this.#builder.valueCount;
    const [span, within] = this.#span(name, record);
    const before = this.#recording(span.from, first, span.result);
    for (const { role, part } of before.values) {
      if (part !== undefined || (role !== 'input' && role !== 'parameter')) continue;
      const message = `${name}: a value of role ${role} is made inside it, and would be made again`;
      throw new GpuError('GPU_PROGRAM_INVALID', message);
    }
    const again = (): Tensor => {
      const [from, next] = [this.#builder.ops.length, this.#builder.valueCount];
      // Gradients may be asked for within `noGrad`.
      const result = this.#values.own(`${name}: its result`, this.#values.giving(false, record));
      checkSame(before, this.#recording(from, next, result));
      return result;
    };
    if (!this.#values.isGiving) this.#groups.push({ ...span, again, defined: definedIn(within) });
    return span.result;
  }

  /** Since operation `from` and value `first`. */
  #recording(from: number, first: ValueId, { id: result }: Tensor): Recording {
    const length = this.#builder.valueCount - first;
    const values = Array.from({ length }, (_, at) => this.#builder.spec(first + at));
    return { ops: this.#builder.ops.slice(from), values, first, result };
  }

  /** What `record` records, as one group, and the groups inside it, which the tape forgets. */
  #span(name: string, record: () => Tensor): readonly [Span, readonly Group[]] {
    const from = this.#builder.ops.length;
    const recorded = finishedResult(`${name}: its function`, record());
    const result = this.#values.own(`${name}: its result`, recorded);
    const own = this.#builder.ops.slice(from);
    if (!own.some((op) => operandsOf(op).writes.includes(result.id))) {
      const message = `${name}: its result is of none of the operations it recorded`;
      throw new GpuError('GPU_PROGRAM_INVALID', message);
    }
    const first = this.#groups.findLastIndex((earlier) => earlier.from < from) + 1;
    const within = this.#groups.splice(first);
    return [{ name, result, from, to: from + own.length }, within];
  }

  detach(a: Tensor): Tensor {
    const detached = this.part(a, 0, this.#values.own('detach: a', a).shape);
    this.#values.markConstant(detached.id);
    return detached;
  }

  noGrad<Result>(record: () => Result): Result {
    checkArgument('noGrad: record', record, 'a function');
    return finishedResult('noGrad: its function', this.#values.giving(true, record));
  }

  gradients(request: GradientRequest): readonly Tensor[] {
    checkOptions('gradients', request, ['losses', 'of', 'edges', 'sum']);
    const { losses, of, edges = [] } = request;
    checkArgument('gradients: of', of, 'a list');
    checkArgument('gradients: edges', edges, 'a list');
    for (const tensor of [losses, of].flat()) this.#values.own('gradients: a value', tensor);
    return appendGradients(this, {
      ops: this.#builder.ops,
      tensorOf: (id) => this.#values.known(id),
      partOf: (id) => this.#builder.spec(id).part,
      isInput: (id) => this.#builder.spec(id).role === 'input',
      isConstant: (id) => this.#values.isConstant(id),
      groups: this.#groups,
    }, request);
  }

  output(tensor: Tensor): Tensor {
    this.#builder.markOutput(this.#values.own('output: a', tensor).id);
    return tensor;
  }

  program(): Program {
    return this.#builder.build();
  }
}

/** With the size of the axis that a product sums over. */
type Factor = readonly [tensor: Tensor, depth: number];

function checkDepths(what: string, [a, k]: Factor, [b, kOfB]: Factor): void {
  if (k === kOfB) return;
  mismatch(`${what}: ${formatShape(a.shape)} · ${formatShape(b.shape)}: ${k} is not ${kOfB}, and ` +
    'the axes that are summed over have one size');
}
