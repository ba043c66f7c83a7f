import type { AttentionOp, ConvolutionOp, DType, Op, Program, Shape, ValueId } from './contract.js';
import { GpuError } from './errors.js';
import { checkExpression, readsRows, rowNumbers } from './expression.js';
import { mapShape } from './map-shape.js';
import { poolSides } from './pool-size.js';
import { isShardCount, MAX_SHARDS } from './reduction-tree.js';
import {
  broadcasts, elementCount, formatShape, lastTwo, onePerRow, packedShape, rowsOf, sameShape,
} from './shape.js';
import {
  checkDtype, checkLabel, checkMask, checkRank, checkStream, factorDtype, headSize, joinedShape,
  leadingAxes, reducedShape,
} from './operand-check.js';
import { countWindows, pooledShape } from './windows.js';
import type { View } from './view.js';
import { checkView } from './view.js';

/** What each operation asks of its values: their shapes and dtypes, and its own fields. */

/** Edges that one operation may have. */
export const MAX_EDGES = 65_537;

/** @throws GpuError GPU_PROGRAM_INVALID for an id that the program has not. */
export function valueAt(program: Program, id: ValueId, where: string): Program['values'][number] {
  const value = program.values[id];
  if (value !== undefined) return value;
  const count = program.values.length;
  throw new GpuError('GPU_PROGRAM_INVALID', `${where}: no value ${id}, the program has ${count}`);
}

/** BACKEND-4 for one operation. */
export class OpCheck {
  readonly #program: Program;
  readonly #where: string;

  constructor(program: Program, where: string) {
    this.#program = program;
    this.#where = where;
  }

  check(op: Op): void {
    switch (op.kind) {
      case 'matmul':
        return this.#matmul(op);
      case 'pack':
        return this.#pack(op);
      case 'batchMatmul':
        return this.#batchMatmul(op);
      case 'shardMatmul':
        return this.#shardMatmul(op);
      case 'shardColumnSum':
        return this.#shardColumnSum(op);
      case 'map':
        return this.#map(op);
      case 'softmaxCrossEntropy':
        return this.#softmaxCrossEntropy(op);
      case 'argmax':
        return this.#argmax(op);
      case 'reduce':
        if (op.how !== 'sum' && op.how !== 'max') {
          this.#refuse(`how is ${String(op.how)}, known are sum and max`);
        }
        return this.#expect('out', op.out,
          reducedShape(`${this.#where}: a`, this.#rows('a', op.a), op.columns === true));
      case 'softmax':
        this.#rows('a', op.a);
        return this.#equal({ a: op.a, out: op.out });
      case 'softmaxGradient':
        this.#rows('gradient', op.gradient);
        return this.#equal({ gradient: op.gradient, output: op.output, out: op.out });
      case 'normalize':
      case 'normalizeGradient':
        return this.#normalize(op);
      case 'gather':
        return this.#gather(op);
      case 'shardScatter':
        return this.#shardScatter(op);
      case 'attention':
      case 'attentionGradient':
        return this.#attention(op);
      case 'conv2d':
      case 'conv2dGradient':
      case 'shardConv2d':
        return this.#convolution(op);
      case 'pool2d':
      case 'pool2dGradient':
        return this.#pool(op);
      case 'view':
        return this.#view(op, op.a, op.out);
      case 'viewGradient':
        this.#dtype('gradient', op.gradient, 'f32');
        return this.#view(op, op.out, op.gradient);
      case 'concat': {
        const [{ shape, dtype }, other] = [this.#value(op.a), this.#value(op.b)];
        this.#dtype('b', op.b, dtype);
        const joined = joinedShape(this.#where, shape, other.shape, op.axis);
        return this.#expect('out', op.out, joined, dtype);
      }
      case 'uniform':
        return this.#uniform(op);
      case 'cast':
        return this.#expect('out', op.out, this.#value(op.a).shape, this.#value(op.out).dtype);
      case 'sgd':
      case 'adamw':
        return this.#update(op);
    }
  }

  #matmul(op: Op & { kind: 'matmul' }): void {
    const dtype = factorDtype(this.#value(op.a));
    const a = op.transposeA ? this.#matrix('a', op.a, dtype) : this.#rows('a', op.a, dtype, 2);
    const [aRows, aColumns] = rowsOf(a);
    const [m, k] = op.transposeA ? [aColumns, aRows] : [aRows, aColumns];
    const n = op.packed === true ? this.#packedColumns(op, k) : this.#columns(op, m, k, dtype);
    if (op.bias !== undefined) this.#expect('bias', op.bias, [n]);
    this.#expect('out', op.out, op.transposeA ? [m, n] : [...a.slice(0, -1), n]);
    this.#activation(op.activation);
  }

  #activation(activation: string): void {
    if (activation === 'none' || activation === 'relu') return;
    this.#refuse(`activation ${activation}, known are none and relu`);
  }

  /** N of op(b) that is (k, N). */
  #columns(op: Op & { kind: 'matmul' }, m: number, k: number, dtype: DType): number {
    const [bRows, bColumns] = this.#matrix('b', op.b, dtype);
    const [kOfB, n] = op.transposeB ? [bColumns, bRows] : [bRows, bColumns];
    if (k === kOfB) return n;
    return this.#fail(`op(a) is (${m}, ${k}) and op(b) is (${kOfB}, ${n}): ${k} is not ${kOfB}`);
  }

  /** N of a packed b of k rows: that of out. */
  #packedColumns(op: Op & { kind: 'matmul' }, k: number): number {
    this.#dtype('a', op.a, 'bf16');
    if (op.transposeB) this.#refuse('a packed b that is transposed: it is transposed by pack');
    const n = this.#value(op.out).shape.at(-1) ?? 0;
    this.#expect('b', op.b, packedShape(k, n), 'bf16');
    return n;
  }

  #pack(op: Op & { kind: 'pack' }): void {
    const [rows, columns] = this.#matrix('b', op.b, 'bf16');
    const [k, n] = op.transposeB ? [columns, rows] : [rows, columns];
    this.#expect('out', op.out, packedShape(k, n), 'bf16');
  }

  #batchMatmul(op: Op & { kind: 'batchMatmul' }): void {
    const [a, b] = [this.#rows('a', op.a, 'f32', 2), this.#rows('b', op.b, 'f32', 2)];
    const leading = leadingAxes(this.#where, a, b);
    const [m, k] = lastTwo(a, op.transposeA);
    const [kOfB, n] = lastTwo(b, op.transposeB);
    if (k !== kOfB) {
      this.#fail(`op(a) is (${m}, ${k}) and op(b) is (${kOfB}, ${n}): ${k} is not ${kOfB}`);
    }
    this.#expect('out', op.out, [...leading, m, n]);
  }

  #shardMatmul(op: Op & { kind: 'shardMatmul' }): void {
    const dtype = factorDtype(this.#value(op.a));
    const [rows, k] = rowsOf(this.#rows('a', op.a, dtype, 2));
    const [bRows, n] = rowsOf(this.#rows('b', op.b, dtype, 2));
    if (rows !== bRows) this.#fail(`a has ${rows} rows and b has ${bRows}`);
    this.#shardProducts(op, rows, [k, n]);
  }

  /** Products of `shape`, one for each shard of `rows` or their sum. */
  #shardProducts(
    op: Op & { kind: 'shardMatmul' | 'shardConv2d' },
    rows: number,
    shape: Shape,
  ): void {
    this.#edges(op.edges, rows);
    const shards = op.edges.length - 1;
    if (op.sum && !isShardCount(shards)) {
      this.#refuse(`a sum over ${shards} shards, it is over a power of two up to ${MAX_SHARDS}`);
    }
    this.#expect('out', op.out, op.sum ? shape : [shards, ...shape]);
  }

  #shardColumnSum(op: Op & { kind: 'shardColumnSum' }): void {
    const [rows, ...rest] = this.#value(op.a).shape;
    if (rows === undefined) return this.#fail('a is (), it needs rows');
    this.#dtype('a', op.a, 'f32');
    this.#edges(op.edges, rows);
    this.#expect('out', op.out, [op.edges.length - 1, ...rest]);
  }

  #map({ expression, inputs, outs }: Op & { kind: 'map' }): void {
    checkExpression(expression, (message) => this.#refuse(message));
    const { inputs: taken, results } = expression;
    if (inputs.length !== taken || outs.length !== results.length) {
      this.#refuse(`${inputs.length} inputs and ${outs.length} outs of an expression of ${taken} ` +
        `inputs and ${results.length} results`);
    }
    if (readsRows(expression)) this.#rows('out 0', outs[0] ?? -1);
    const shapeOf = (id: ValueId): Shape => this.#value(id).shape;
    const shape = mapShape(expression, inputs.map(shapeOf), outs.map(shapeOf));
    const perRow = rowNumbers(expression);
    outs.forEach((id, index) => {
      const isRow = perRow[results[index] ?? -1] === true && shapeOf(id).at(-1) === 1;
      this.#expect(`out ${index}`, id, isRow ? onePerRow(shape) : shape);
    });
    inputs.forEach((id, index) => {
      this.#dtype(`input ${index}`, id, 'f32');
      const found = this.#value(id).shape;
      if (broadcasts(found, shape)) return;
      this.#fail(`input ${index} is ${formatShape(found)}, that does not fit ` +
        `${formatShape(shape)}: aligned at the last axis, a size is equal or 1`);
    });
  }

  #softmaxCrossEntropy(op: Op & { kind: 'softmaxCrossEntropy' }): void {
    const shape = this.#rows('logits', op.logits);
    const rows = shape.slice(0, -1);
    if (shape.at(-1) === 0) this.#fail(`logits is ${formatShape(shape)}: a class is needed`);
    this.#expect('labels', op.labels, rows, 'i32');
    this.#expect('losses', op.losses, rows);
    this.#expect('gradient', op.gradient, shape);
    this.#finite('scale', op.scale);
    checkLabel(this.#where, op.ignoreLabel);
  }

  #argmax(op: Op & { kind: 'argmax' }): void {
    const shape = this.#rows('a', op.a);
    if (shape.at(-1) === 0) {
      this.#fail(`a is ${formatShape(shape)}: a row of no elements has no largest one`);
    }
    this.#expect('out', op.out, shape.slice(0, -1), 'i32');
  }

  #normalize(op: Op & { kind: 'normalize' | 'normalizeGradient' }): void {
    const shape = this.#rows('out', op.out);
    if (op.kind === 'normalize') {
      this.#equal({ out: op.out, a: op.a });
      const { epsilon } = op;
      const isSize = Number.isFinite(epsilon) && epsilon >= 0;
      if (!isSize) this.#refuse(`epsilon ${epsilon} is not a number from 0`);
      this.#finite('epsilon', epsilon);
    } else this.#equal({ out: op.out, gradient: op.gradient, output: op.output });
    this.#expect('scale', op.scale, shape.slice(0, -1));
  }

  #gather(op: Op & { kind: 'gather' }): void {
    const { dtype } = this.#value(op.table);
    const [, columns] = this.#matrix('table', op.table, dtype);
    const { shape } = this.#value(op.indices);
    this.#dtype('indices', op.indices, 'i32');
    this.#expect('out', op.out, [...shape, columns], dtype);
  }

  #shardScatter(op: Op & { kind: 'shardScatter' }): void {
    const shape = this.#rows('gradient', op.gradient);
    const [rows, columns] = rowsOf(shape);
    this.#expect('indices', op.indices, shape.slice(0, -1), 'i32');
    this.#edges(op.edges, rows);
    const found = this.#value(op.out).shape;
    this.#expect('out', op.out, [op.edges.length - 1, found[1] ?? -1, columns]);
  }

  #attention(op: AttentionOp): void {
    const { shape } = this.#value(op.qkv);
    const [batch = 0, tokens = 0, wide = 0] = shape;
    const { heads, factor } = op;
    headSize(this.#where, shape, heads);
    this.#finite('factor', factor);
    const narrow = [batch, tokens, wide / 3];
    const dtype = factorDtype(this.#value(op.qkv));
    this.#dtype('qkv', op.qkv, dtype);
    if (op.mask !== undefined) {
      checkMask(this.#where, this.#value(op.mask).shape, [batch, heads, tokens, tokens]);
      this.#dtype('mask', op.mask, 'f32');
    }
    this.#expect('logSum', op.logSum, [batch, heads, tokens]);
    if (op.kind === 'attention') return this.#expect('out', op.out, narrow);
    this.#expect('gradient', op.gradient, narrow, dtype);
    this.#expect('output', op.output, narrow);
    this.#expect('out', op.out, shape);
  }

  #convolution(op: ConvolutionOp): void {
    const images = op.kind === 'conv2dGradient' ? op.out : op.image;
    const { shape, depth } = countWindows(op, this.#value(images).shape, (message) =>
      this.#fail(message));
    this.#dtype(images === op.out ? 'out' : 'image', images, 'f32');
    const products = op.kind === 'conv2d' ? op.out : op.gradient;
    const n = this.#value(products).shape.at(-1) ?? 0;
    this.#expect(products === op.out ? 'out' : 'gradient', products, [...shape, n]);
    if (op.kind === 'shardConv2d') return this.#shardProducts(op, shape[0] ?? 0, [depth, n]);
    this.#expect('filter', op.filter, [depth, n]);
    if (op.kind === 'conv2dGradient') return;
    if (op.bias !== undefined) this.#expect('bias', op.bias, [n]);
    this.#activation(op.activation);
  }

  #pool(op: Op & { kind: 'pool2d' | 'pool2dGradient' }): void {
    const [images, pooled] = poolSides(op);
    const { shape } = this.#value(images);
    const name = op.kind === 'pool2d' ? 'out' : 'gradient';
    this.#expect(name, pooled, pooledShape(this.#where, op, shape));
    this.#dtype('out', op.out, 'f32');
    if (op.image !== undefined) this.#expect('image', op.image, shape);
    if (op.kind === 'pool2d' || (op.image !== undefined) === (op.how === 'max')) return;
    this.#refuse('the gradient of max has an image, that of an average has none');
  }

  #view(view: View, wholeId: ValueId, viewedId: ValueId): void {
    const { shape: [batch, ...inner], dtype } = this.#value(wholeId);
    const { shape: viewed } = this.#value(viewedId);
    this.#dtype('the view', viewedId, dtype);
    if (batch === undefined) return this.#fail('a view of (), it needs a first axis');
    checkView(view, inner, (message) => this.#fail(message));
    if (batch * elementCount(view.sizes) === elementCount(viewed)) return;
    this.#fail(`${batch} views of ${formatShape(view.sizes)} elements in ${formatShape(viewed)}`);
  }

  #uniform(op: Op & { kind: 'uniform' }): void {
    checkStream(this.#where, op.seed, op.stream);
    const { shape } = this.#value(op.out);
    if (shape.length === 0) this.#fail('out is (), it needs a first axis');
    this.#expect('draws', op.draws, [shape[0] ?? 0, 2], 'i32');
    this.#expect('out', op.out, shape);
  }

  #update(op: Op & { kind: 'sgd' | 'adamw' }): void {
    const { hyper, kind, ...rest } = op;
    this.#equal(rest);
    this.#expect('hyper', hyper, [kind === 'sgd' ? 4 : 8]);
  }

  #equal(operands: Readonly<Record<string, ValueId>>): void {
    const entries = Object.entries(operands);
    const first = entries[0];
    if (first === undefined) return;
    const shape = this.#value(first[1]).shape;
    for (const [name, id] of entries) this.#expect(name, id, shape);
  }

  /** The shape of a value (…,N). */
  #rows(name: string, id: ValueId, dtype: DType = 'f32', least: 1 | 2 = 1): Shape {
    const { shape } = this.#value(id);
    checkRank(`${this.#where}: ${name}`, shape, least);
    this.#dtype(name, id, dtype);
    return shape;
  }

  #matrix(name: string, id: ValueId, dtype: DType = 'f32'): readonly [number, number] {
    const { shape } = this.#value(id);
    const [rows, columns] = shape;
    if (shape.length !== 2 || rows === undefined || columns === undefined) {
      this.#fail(`${name} is ${formatShape(shape)}, a matrix has two dimensions`);
    }
    this.#dtype(name, id, dtype);
    return [rows, columns];
  }

  #expect(name: string, id: ValueId, shape: Shape, dtype: DType = 'f32'): void {
    const found = this.#value(id).shape;
    if (!sameShape(found, shape)) {
      this.#fail(`${name} is ${formatShape(found)}, needed is ${formatShape(shape)}`);
    }
    this.#dtype(name, id, dtype);
  }

  #dtype(name: string, id: ValueId, dtype: DType): void {
    checkDtype(`${this.#where}: ${name}`, this.#value(id).dtype, dtype);
  }

  #edges(edges: readonly number[], rows: number): void {
    if (edges.length > MAX_EDGES) this.#refuse(`${edges.length} edges, the limit is ${MAX_EDGES}`);
    const ascends = edges.every((edge, index) => {
      const previous = index === 0 ? 0 : (edges[index - 1] ?? Number.NaN);
      return Number.isSafeInteger(edge) && edge >= previous;
    });
    if (edges.length >= 2 && ascends && edges[0] === 0 && edges.at(-1) === rows) return;
    this.#fail(`edges ${formatShape(edges)} do not ascend from 0 to ${rows} rows`);
  }

  #value(id: ValueId): Program['values'][number] {
    return valueAt(this.#program, id, this.#where);
  }

  #fail(message: string): never {
    throw new GpuError('GPU_SHAPE_MISMATCH', `${this.#where}: ${message}`);
  }

  /** Kernels get the number in f32. */
  #finite(name: string, value: number): void {
    if (Number.isFinite(value) && Number.isFinite(Math.fround(value))) return;
    this.#refuse(`${name} ${value} is not a finite number in f32`);
  }

  #refuse(message: string): never {
    throw new GpuError('GPU_PROGRAM_INVALID', `${this.#where}: ${message}`);
  }
}
