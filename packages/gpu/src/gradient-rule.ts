import type { DType, Op, Shape, ValueId } from './contract.js';
import type { DerivativeRead } from './derivative.js';
import { derive } from './derivative.js';
import { readsRows, rowNumbers } from './expression.js';
import { sliceOf } from './gradient-sums.js';
import { mapShape } from './map-shape.js';
import { AS_LARGE, COPY, DIVIDE, RELU_GRADIENT, ROW_SUM } from './named-expressions.js';
import type { RuleContext } from './rule-operands.js';
import { notSupported, RuleOperands } from './rule-operands.js';
import { elementCount, rowsOf, sameShape } from './shape.js';
import { aligned, sumBroadcast } from './sums.js';
import type { Tape, Tensor } from './tensor.js';
import { slice } from './views.js';

/** The gradient rule of every operation (ARCHITECTURE G5), as operations of the same tape. */

/** Dtypes that no gradient goes through. */
const WHOLE: ReadonlySet<DType> = new Set<DType>(['i32', 'u8', 'bool']);

/** Undoes one operation: what flows to its operands. */
export class Rule {
  readonly #context: RuleContext;
  readonly #op: Op;
  readonly #of: RuleOperands;

  constructor(context: RuleContext, op: Op) {
    this.#context = context;
    this.#op = op;
    this.#of = new RuleOperands(context, op);
  }

  /** @param gradient by the first result, as `Flow` has it. */
  undo(gradient: Tensor): void {
    const { tape, tensorOf } = this.#context;
    const op = this.#op;
    const upstream = this.#of.asRows(gradient);
    const isRow = this.#of.out.shape.length === 1 &&
      (op.kind === 'map' ? readsRows(op.expression) : ['softmax', 'normalize'].includes(op.kind));
    if (isRow) this.#of.refuseSamplesOf([1]);
    switch (op.kind) {
      case 'matmul':
        return this.#matmul(op, this.#beforeBias(op, upstream));
      case 'conv2d':
        return this.#conv2d(op, this.#beforeBias(op, upstream));
      case 'pool2d':
        this.#of.toRows(op.image, () => tape.pool2dGradient(upstream, this.#of.rows(op.image), op));
        return;
      case 'pool2dGradient':
        if (op.how === 'max') notSupported(op.kind, 'gradients of gradients');
        return this.#of.toRows(op.gradient, () => tape.pool2d(upstream, op));
      case 'batchMatmul':
        return this.#batchMatmul(op, upstream);
      case 'map':
        return this.#map(op, this.#of.isRepeated ? gradient : upstream);
      case 'softmaxCrossEntropy':
        this.#of.toRows(op.logits, () =>
          this.#of.multiply(this.#of.rows(op.gradient), spread(tape, upstream)));
        return;
      case 'normalize':
        this.#of.toRows(op.a, () => {
          const results = { out: this.#of.rows(op.out), scale: this.#of.rows(op.scale) };
          return tape.normalizeGradient(upstream, { ...results, centered: op.centered });
        });
        return;
      case 'reduce':
        return this.#reduce(op, upstream);
      case 'softmax':
        this.#of.toRows(op.a, () =>
          tape.softmaxGradient(upstream, this.#of.rows(op.out), { log: op.log }));
        return;
      case 'gather':
        return this.#toTable(op, upstream);
      case 'shardScatter':
        return this.#scatter(op, upstream);
      case 'cast':
        return this.#cast(op, upstream);
      case 'view':
        return this.#view(op, upstream);
      case 'concat':
        return this.#concat(op, upstream);
      case 'viewGradient': {
        const [, ...viewed] = tensorOf(op.gradient).shape;
        this.#of.toRows(op.gradient, () => tape.view(upstream, op, viewed));
        return;
      }
      case 'attention':
        return this.#attention(op, upstream);
      default: {
        const isOfGradients = /^shard|Gradient$/.test(op.kind);
        notSupported(op.kind, isOfGradients ? 'gradients of gradients' : 'what it reads');
      }
    }
  }

  /** The gradient of a product, of that with its bias and activation; the bias gets its own. */
  #beforeBias(op: Op & { kind: 'matmul' | 'conv2d' }, upstream: Tensor): Tensor {
    const { tape } = this.#context;
    const masked = op.activation === 'relu'
      ? tape.map(RELU_GRADIENT, [upstream, this.#of.rows(op.out)])[0] as Tensor // one result
      : upstream;
    if (op.bias !== undefined) {
      this.#of.toParameter(op.bias, () => {
        const matrix = rowsOf(masked.shape);
        return tape.shardColumnSum(this.#of.part(masked, matrix), this.#of.rowEdges(matrix[0]));
      });
    }
    return masked;
  }

  #conv2d(op: Op & { kind: 'conv2d' }, upstream: Tensor): void {
    const { tape, tensorOf, summed } = this.#context;
    this.#of.toParameter(op.filter, () => {
      const [images = 0] = upstream.shape;
      const shards = { edges: this.#of.rowEdges(images), sum: summed.has(op.filter) };
      return tape.shardConv2d(this.#of.rows(op.image), upstream, op, shards);
    });
    this.#of.toRows(op.image, () =>
      tape.conv2dGradient(upstream, tensorOf(op.filter), op, tensorOf(op.image).shape.slice(1)));
  }

  #matmul(op: Op & { kind: 'matmul' | 'batchMatmul' }, upstream: Tensor): void {
    const { tape, summed } = this.#context;
    if (op.kind === 'matmul' && op.packed === true) notSupported(op.kind, 'a packed factor');
    if (op.transposeA) {
      if (this.#of.isOfBatch) this.#of.refuseShards('its left factor transposed');
      this.#toFactors(op, upstream);
      return;
    }
    // A sum over the rows is cut at shard edges; what belongs to a row stays an ordinary product.
    this.#of.toParameter(op.b, () => {
      const a = this.#of.rows(op.a);
      const [left, right] = op.transposeB ? [upstream, a] : [a, upstream];
      return tape.shardMatmul(left, right, this.#of.rowEdges(rowsOf(a.shape)[0]), summed.has(op.b));
    });
    this.#of.toRows(op.a, () =>
      tape.matmul(upstream, this.#of.f32(op.b), { transposeB: !op.transposeB }));
  }

  #batchMatmul(op: Op & { kind: 'batchMatmul' }, upstream: Tensor): void {
    const { shape } = this.#of.out;
    if (this.#of.isOfBatch && shape.length < 3) {
      this.#of.refuseShards('factors without a batch axis');
    }
    // A gradient of a shared matrix for each product has shorter chains, and so less error, but
    // may be far larger than the rows that it is made of.
    const [k = 0, n = 0, more] = this.#context.tensorOf(op.b).shape;
    const isLarge = more === undefined && k * n > (shape.at(-2) ?? 0) * (k + n);
    if (isLarge && !op.transposeA) this.#matmul(op, upstream);
    else this.#toFactors(op, upstream);
  }

  /** Of products for each index of leading axes, to which factors are broadcast. */
  #toFactors(op: Op & { kind: 'matmul' | 'batchMatmul' }, gradient: Tensor): void {
    const { tape, tensorOf, active, shards } = this.#context;
    const { transposeA: ta, transposeB: tb } = op;
    const { shape } = this.#of.out;
    const upstream = this.#of.isRepeated ? this.#of.part(gradient, [shards, ...shape]) : gradient;
    const toFactor = (id: ValueId, product: () => Tensor): void => {
      const matrix = tensorOf(id).shape.slice(-2);
      if (active.has(id)) this.#toBroadcast(id, product(), [...shape.slice(0, -2), ...matrix]);
    };
    toFactor(op.a, () => {
      const b = this.#of.f32(op.b);
      return ta
        ? tape.batchMatmul(b, upstream, { transposeA: tb, transposeB: true })
        : tape.batchMatmul(upstream, b, { transposeB: !tb });
    });
    toFactor(op.b, () => {
      const a = this.#of.f32(op.a);
      return tb
        ? tape.batchMatmul(upstream, a, { transposeA: true, transposeB: ta })
        : tape.batchMatmul(a, upstream, { transposeA: !ta });
    });
  }

  #attention(op: Op & { kind: 'attention' }, upstream: Tensor): void {
    const { tape, tensorOf, active } = this.#context;
    const { heads, causal, factor, mask } = op;
    if (mask !== undefined && active.has(mask)) notSupported(op.kind, 'its mask, detach that');
    this.#of.toRows(op.qkv, () => {
      const results = { out: this.#of.rows(op.out), logSum: this.#of.rows(op.logSum) };
      const added = mask === undefined ? undefined : tensorOf(mask);
      // Of what each sample has, a copy for each shard; all else is broadcast to them anyway.
      const isOfSamples = added?.shape.length === 4 && added.shape[0] !== 1;
      const ofShards = isOfSamples ? this.#of.rows(added.id) : added;
      const how = { heads, causal, factor, mask: ofShards };
      return tape.attentionGradient(upstream, this.#of.rows(op.qkv), { ...results, ...how });
    });
  }

  /** The gradient of what is rounded: gradients are f32, and rounding counts as the identity. */
  #cast(op: Op & { kind: 'cast' }, upstream: Tensor): void {
    const { tensorOf, active, flow } = this.#context;
    if (!active.has(op.a)) return;
    const { dtype } = tensorOf(op.out);
    const { dtype: from } = tensorOf(op.a);
    const whole = [dtype, from].find((name) => WHOLE.has(name));
    if (whole !== undefined) notSupported(op.kind, whole);
    flow(op.a, upstream);
  }

  #view(op: Op & { kind: 'view' }, upstream: Tensor): void {
    const { tape, tensorOf } = this.#context;
    const { shape } = tensorOf(op.a);
    this.#of.refuseSamplesOf(shape);
    const [rows = 1, ...whole] = this.#of.isRepeated ? this.#of.rowsShape(shape) : shape;
    const taken = sliceOf(op, elementCount(whole));
    if (taken !== undefined) return this.#of.toRows(op.a, () => upstream, taken);
    this.#of.toRows(op.a, () =>
      tape.viewGradient(this.#of.part(upstream, [rows, ...op.sizes]), op, whole));
  }

  #concat({ a, b, axis }: Op & { kind: 'concat' }, upstream: Tensor): void {
    const { tape, tensorOf, shards } = this.#context;
    const { shape } = this.#of.out;
    if (axis === 0) this.#of.refuseSamplesOf([1]);
    const between = tensorOf(a).shape[axis] ?? 0;
    // Along the first axis, of all that a shard has.
    const [whole, along] = axis === 0
      ? [this.#of.part(upstream, [this.#of.isRepeated ? shards : 1, ...shape]), 1]
      : [upstream, axis];
    for (const [id, from, to] of [[a, 0, between], [b, between, shape[axis] ?? 0]] as const) {
      this.#of.toRows(id, () => slice(tape, whole, { axis: along, from, to }));
    }
  }

  /** A sum's goes to all of its terms; the largest's is divided among those that are as large. */
  #reduce(op: Op & { kind: 'reduce' }, upstream: Tensor): void {
    const { tape, tensorOf } = this.#context;
    const columns = op.columns === true;
    const axis = upstream.shape.length - Number(columns);
    const over = (each: Tensor): Tensor => this.#of.part(each, each.shape.toSpliced(axis, 0, 1));
    this.#of.toRows(op.a, () => {
      if (op.how === 'sum') {
        const count = tensorOf(op.a).shape.at(columns ? -2 : -1) ?? 1;
        const shape = upstream.shape.toSpliced(axis, 0, count);
        return tape.map(COPY, [over(upstream)], shape)[0] as Tensor; // one result
      }
      const [equal] =
        tape.map(AS_LARGE, [this.#of.rows(op.a), over(this.#of.rows(op.out))]) as [Tensor];
      const equals = tape.reduce(equal, 'sum', { columns });
      return this.#of.multiply(equal, over(tape.map(DIVIDE, [upstream, equals])[0] as Tensor));
    });
  }

  /** The rows of a table: what came back to each, cut at shard edges. */
  #toTable(op: Op & { kind: 'gather' }, upstream: Tensor): void {
    const { tape, tensorOf } = this.#context;
    this.#of.toParameter(op.table, () => {
      if (!this.#of.isOfBatch) this.#of.refuseShards('indices without a batch axis');
      const edges = this.#of.rowEdges(rowsOf(upstream.shape)[0]);
      const [count = 0] = tensorOf(op.table).shape;
      return tape.shardScatter(upstream, tensorOf(op.indices), { count, edges });
    });
  }

  /** Each row has the gradient of the sum that it went to. */
  #scatter(op: Op & { kind: 'shardScatter' }, upstream: Tensor): void {
    const { tape, tensorOf } = this.#context;
    if (op.edges.length > 2) notSupported(op.kind, 'gradients of gradients');
    this.#of.refuseShards('sums of samples');
    const table = this.#of.part(upstream, this.#of.out.shape.slice(1));
    this.#of.toRows(op.gradient, () => tape.gather(table, tensorOf(op.indices)));
  }

  /**
   * Gradients of the inputs as maps of the result's shape, then summed where broadcast. To several
   * shards' gradients, (S, …shape), the numbers that they meet are broadcast.
   */
  #map(op: Op & { kind: 'map' }, ofOut: Tensor): void {
    const { tape, tensorOf, active, shards } = this.#context;
    // A number of a row that was written to all of the row (DERIVATIVE-3).
    const [result = -1] = op.expression.results;
    const isSpread = readsRows(op.expression) && rowNumbers(op.expression)[result] === true &&
      ofOut.shape.at(-1) !== 1;
    const upstream = isSpread ? tape.map(ROW_SUM, [ofOut])[0] as Tensor : ofOut; // one result
    const wanted = [...op.inputs.keys()].filter((input) => active.has(op.inputs[input] ?? -1));
    const { passed, derivatives } = derive(op.expression, wanted);
    const shapeOf = (id: ValueId): Shape => tensorOf(id).shape;
    const shape = mapShape(op.expression, op.inputs.map(shapeOf), op.outs.map(shapeOf));
    const whole = this.#of.isRepeated ? [shards, ...shape] : shape;
    const operand = (read: DerivativeRead): Tensor => {
      if (read === 'upstream') return upstream;
      return read === 'out' ? this.#of.out : tensorOf(op.inputs[read] ?? -1);
    };
    if (passed.length > 0) {
      const own = sameShape(upstream.shape, whole)
        ? upstream
        : tape.map(COPY, [upstream], whole)[0] as Tensor; // one result
      for (const input of passed) this.#toBroadcast(op.inputs[input] ?? -1, own, shape);
    }
    for (const { reads, inputs, expression } of derivatives) {
      tape.map(expression, reads.map(operand), whole).forEach((found, index) =>
        this.#toBroadcast(op.inputs[inputs[index] ?? -1] ?? -1, found, shape));
    }
  }

  /**
   * What came back to each element of an operand is summed: inside a row of the gradient, and where
   * all rows read the same elements over the rows, cut at shard edges.
   * @param gradient of `shape`, to which the operand was broadcast, or (S, …shape).
   */
  #toBroadcast(id: ValueId, gradient: Tensor, shape: Shape): void {
    const { tape, tensorOf, isOfBatch, flow, shards } = this.#context;
    const copies = this.#of.isOfBatch ? 1 : shards;
    const own = tensorOf(id).shape;
    const to = aligned(own, shape.length);
    const [first = 1, ownFirst = 1] = [shape[0], to[0]];
    const isAlike = isOfBatch(id) === this.#of.isOfBatch;
    if (ownFirst === first && (isAlike || first !== 1)) {
      if (!isAlike) this.#of.refuseShards('a parameter in the place of a batch');
      const sizes = { from: shape.slice(1), to: to.slice(1) };
      flow(id, sumBroadcast(tape, gradient, copies * first, sizes));
      return;
    }
    if (isOfBatch(id)) this.#of.refuseShards('a value that is broadcast to all samples');
    const kept = to.findIndex((size) => size !== 1);
    const outer = kept < 0 ? shape.length : kept;
    const from = shape.slice(outer);
    const count = copies * elementCount(shape.slice(0, outer));
    const summed = sumBroadcast(tape, gradient, count, { from, to: to.slice(outer) });
    const rows = this.#of.part(summed, [count, ...own]);
    flow(id, tape.shardColumnSum(rows, this.#of.rowEdges(count)));
  }
}

/** One number for each row, to be broadcast over it. */
function spread(tape: Tape, row: Tensor): Tensor {
  return tape.part(row, 0, [...row.shape, 1]);
}
