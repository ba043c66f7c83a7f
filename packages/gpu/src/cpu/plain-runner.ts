import type { AttentionOp, DType, Op, Program, Shape, ValueId, ViewOp } from '../contract.js';
import { GpuError } from '../errors.js';
import { isIdle } from '../idle-op.js';
import { rowMapOf } from '../row-maps.js';
import type { RowOp } from '../row-maps.js';
import { elementCount, lastTwo, rowsOf, stridedIndex } from '../shape.js';
import { rowStride, valueStrides } from '../strided-value.js';
import { attentionSize } from './plain-attention.js';
import { bf16Product, pack, packedLayout, stridedLayout } from './plain-bf16.js';
import type { Held } from './plain-cast.js';
import { castOf } from './plain-cast.js';
import { columnMaxima, columnSums } from './plain-columns.js';
import { convolutionStep } from './plain-convolution.js';
import type { PlainKernels } from './plain-kernels.js';
import { matrixOf } from './plain-product.js';
import { crossEntropyStep, rowMapStep } from './plain-row-maps.js';
import { argmaxRows, badLabel, gatherRows, scatterRows } from './plain-rows.js';
import { shardProducts, shardSum } from './plain-shards.js';
import { uniformRows } from './plain-uniform.js';
import type { ViewSizes } from './plain-view.js';
import { concatRows, viewGradientRows, viewRows } from './plain-view.js';
import type { View } from '../view.js';
import type { CpuRunner, Memory } from './runner.js';

/**
 * Every operation of the contract without native code: each becomes a closure when the program is
 * compiled, and running calls them in order. Products, maps and optimiser steps are the given
 * kernels', all else is plain TypeScript. Trusts the program (VALIDATE-1).
 */

/** Views by value id: a value that has a place has those of its dtype's size. */
interface Views {
  readonly f32: Float32Array[];
  readonly i32: Int32Array[];
  readonly u16: Uint16Array[];
  readonly u8: Uint8Array[];
}

type Step = (views: Views) => void;

/** The views that hold numbers of each dtype, those of bf16 and f16 as their bits. */
const HELD_IN: Readonly<Record<DType, keyof Views>> = Object.freeze({
  f32: 'f32', i32: 'i32', bf16: 'u16', f16: 'u16', u8: 'u8', bool: 'u8',
});

/** @param program validated, its kinds all among OP_KINDS. */
export function createPlainRunner(program: Program, kernels: PlainKernels): CpuRunner {
  const views: Views = {
    f32: program.values.map(() => new Float32Array(0)),
    i32: program.values.map(() => new Int32Array(0)),
    u16: program.values.map(() => new Uint16Array(0)),
    u8: program.values.map(() => new Uint8Array(0)),
  };
  const steps = program.ops.flatMap((op, index) =>
    (isIdle(program, op) ? [] : [new StepBuilder(program, kernels, index).step(op)]));
  return {
    place(id: ValueId, memory: Memory, first: number): void {
      const { dtype } = program.values[id] ?? {};
      if (dtype === 'f32' || dtype === 'i32') {
        views.f32[id] = first === 0 ? memory.f32 : memory.f32.subarray(first / 4);
        views.i32[id] = first === 0 ? memory.i32 : memory.i32.subarray(first / 4);
        return;
      }
      const { buffer, byteOffset, byteLength } = memory.bytes.subarray(first);
      if (dtype === 'u8' || dtype === 'bool') views.u8[id] = memory.bytes.subarray(first);
      else views.u16[id] = new Uint16Array(buffer, byteOffset, Math.floor(byteLength / 2));
    },
    run(): void {
      for (const step of steps) step(views);
    },
  };
}

/** Makes the closure of one operation, with all sizes worked out beforehand. */
class StepBuilder {
  readonly #program: Program;
  readonly #kernels: PlainKernels;
  readonly #index: number;

  constructor(program: Program, kernels: PlainKernels, index: number) {
    this.#program = program;
    this.#kernels = kernels;
    this.#index = index;
  }

  step(op: Op): Step {
    switch (op.kind) {
      case 'matmul':
        return this.#matmul(op);
      case 'pack': {
        const [rows, columns] = this.#matrix(op.b);
        const size = op.transposeB ? { k: columns, n: rows } : { k: rows, n: columns };
        return ({ u16 }) => pack(at(u16, op.b), at(u16, op.out), size, op.transposeB);
      }
      case 'batchMatmul':
        return this.#batchMatmul(op);
      case 'shardMatmul':
        return this.#shardMatmul(op);
      case 'shardColumnSum':
        return this.#shardColumnSum(op);
      case 'map':
        return onF32(this.#kernels.map(this.#program, op));
      case 'softmaxCrossEntropy':
        return this.#softmaxCrossEntropy(op);
      case 'argmax': {
        const [m, n] = this.#matrix(op.a);
        return ({ f32, i32 }) => argmaxRows(at(f32, op.a), at(i32, op.out), m, n);
      }
      case 'reduce':
        return op.columns === true ? this.#columns(op) : this.#rows(op);
      case 'normalize':
      case 'normalizeGradient':
      case 'softmax':
      case 'softmaxGradient':
        return this.#rows(op);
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
        return onF32(convolutionStep(this.#program, op, this.#kernels));
      case 'pool2d':
      case 'pool2dGradient':
        return onF32(this.#kernels.pool(this.#program, op));
      case 'view':
      case 'viewGradient':
        return this.#view(op);
      case 'concat':
        return this.#concat(op);
      case 'uniform':
        return this.#uniform(op);
      case 'cast':
        return this.#cast(op);
      case 'sgd':
      case 'adamw':
        return this.#update(op);
    }
  }

  #matmul(op: Op & { kind: 'matmul' }): Step {
    const [aRows, aColumns] = this.#matrix(op.a);
    const [aRow, bRow] = [op.a, op.b].map((id) => rowStride(this.#program, id));
    const [m, n] = this.#matrix(op.out);
    const size = { m, n, k: op.transposeA ? aRows : aColumns };
    const rectified = op.activation === 'relu';
    if (this.#dtype(op.a) === 'bf16') {
      const ofB = op.packed === true ? packedLayout(size.k) : stridedLayout(bRow, op.transposeB);
      const run = bf16Product(this.#kernels, size, [stridedLayout(aRow, !op.transposeA), ofB]);
      return ({ f32, u16 }) => {
        const bias = op.bias === undefined ? undefined : at(f32, op.bias);
        run(at(u16, op.a), at(u16, op.b), at(f32, op.out), { bias, relu: rectified });
      };
    }
    const product = this.#kernels.product(size);
    return ({ f32 }) => {
      const a = matrixOf(at(f32, op.a), 0, aRow, op.transposeA);
      const b = matrixOf(at(f32, op.b), 0, bRow, op.transposeB);
      const bias = op.bias === undefined ? undefined : at(f32, op.bias);
      product(a, b, at(f32, op.out), 0, size, { bias, relu: rectified });
    };
  }

  #batchMatmul(op: Op & { kind: 'batchMatmul' }): Step {
    const shapeOf = (id: ValueId): Shape => this.#program.values[id]?.shape ?? [];
    const [aRow, bRow] = [op.a, op.b].map((id) => rowStride(this.#program, id));
    const [m, k] = lastTwo(shapeOf(op.a), op.transposeA);
    const [, n] = lastTwo(shapeOf(op.b), op.transposeB);
    const leading = shapeOf(op.out).slice(0, -2);
    const [aAt, bAt] = [op.a, op.b].map((id) =>
      stridedIndex(valueStrides(this.#program, id, leading.length + 2), leading));
    const count = elementCount(leading);
    const size = { m, n, k };
    const product = this.#kernels.product(size, count);
    return ({ f32 }) => {
      for (let i = 0; i < count; i += 1) {
        const a = matrixOf(at(f32, op.a), aAt(i), aRow, op.transposeA);
        const b = matrixOf(at(f32, op.b), bAt(i), bRow, op.transposeB);
        product(a, b, at(f32, op.out), i * m * n, size);
      }
    };
  }

  #shardMatmul(op: Op & { kind: 'shardMatmul' }): Step {
    const [, m] = this.#matrix(op.a);
    const [, n] = this.#matrix(op.b);
    const size = { edges: op.edges, m, n };
    const run = op.sum ? shardSum(this.#kernels, size) : shardProducts(this.#kernels, size);
    return ({ f32 }) => run({ a: at(f32, op.a), b: at(f32, op.b) }, at(f32, op.out));
  }

  #shardColumnSum(op: Op & { kind: 'shardColumnSum' }): Step {
    const [, ...rest] = this.#program.values[op.a]?.shape ?? [];
    const n = elementCount(rest);
    const ranges = shardsOf(op.edges);
    return ({ f32 }) => {
      ranges.forEach((rows, shard) => {
        columnSums(at(f32, op.a), rows, n, at(f32, op.out), shard * n);
      });
    };
  }

  #softmaxCrossEntropy(op: Op & { kind: 'softmaxCrossEntropy' }): Step {
    const [m, n] = this.#matrix(op.logits);
    const run = crossEntropyStep(this.#kernels, op, [m, n]);
    return ({ f32, i32 }) => {
      const labels = at(i32, op.labels);
      this.#checkLabels(op.kind, labels, m, n, op.ignoreLabel);
      run(f32, labels);
    };
  }

  #rows(op: RowOp): Step {
    return onF32(rowMapStep(this.#kernels, rowMapOf(op, (id) => this.#matrix(id))));
  }

  #columns({ a, out, how }: Op & { kind: 'reduce' }): Step {
    const [matrices, n] = this.#matrix(out);
    const rows = this.#program.values[a]?.shape.at(-2) ?? 0;
    const reduce = how === 'sum' ? columnSums : columnMaxima;
    return ({ f32 }) => {
      for (let i = 0; i < matrices; i += 1) {
        reduce(at(f32, a), { from: i * rows, to: (i + 1) * rows }, n, at(f32, out), i * n);
      }
    };
  }

  #gather(op: Op & { kind: 'gather' }): Step {
    const [count, n] = this.#matrix(op.table);
    const rows = this.#count(op.indices);
    const held = HELD_IN[this.#dtype(op.table)];
    return (views) => {
      const indices = at(views.i32, op.indices);
      this.#checkLabels(op.kind, indices, rows, count);
      const [table, out] = [at<Held>(views[held], op.table), at<Held>(views[held], op.out)];
      gatherRows(table, indices, out, { rows, n });
    };
  }

  #shardScatter(op: Op & { kind: 'shardScatter' }): Step {
    const [rows, n] = this.#matrix(op.gradient);
    const [, count = 0] = this.#program.values[op.out]?.shape ?? [];
    const ranges = shardsOf(op.edges);
    return ({ f32, i32 }) => {
      const indices = at(i32, op.indices);
      this.#checkLabels(op.kind, indices, rows, count);
      const out = at(f32, op.out).fill(0, 0, ranges.length * count * n);
      ranges.forEach((range, shard) => {
        scatterRows(at(f32, op.gradient), indices, out, shard * count * n, { ...range, n });
      });
    };
  }

  #checkLabels(
    kind: Op['kind'],
    labels: Int32Array,
    rows: number,
    count: number,
    ignored?: number,
  ): void {
    const bad = badLabel(labels, rows, count, ignored);
    if (bad < 0) return;
    throw new GpuError(
      'GPU_LABEL_OUT_OF_RANGE',
      `operation ${this.#index} (${kind}): label ${labels[bad]} of row ${bad} is outside ` +
        `[0, ${count})`,
    );
  }

  #attention(op: AttentionOp): Step {
    const size = attentionSize(this.#program, op);
    const inputs = (f32: Float32Array[]) =>
      ({ qkv: at(f32, op.qkv), mask: op.mask === undefined ? undefined : at(f32, op.mask) });
    if (op.kind === 'attention') {
      const attend = this.#kernels.attention(size);
      return ({ f32 }) => attend(inputs(f32), at(f32, op.out), at(f32, op.logSum));
    }
    const attendGradient = this.#kernels.attentionGradient(size);
    return ({ f32 }) => {
      const [gradient, output] = [at(f32, op.gradient), at(f32, op.output)];
      const rows = { ...inputs(f32), gradient, output, logSum: at(f32, op.logSum) };
      attendGradient(rows, at(f32, op.out));
    };
  }

  #view(op: ViewOp): Step {
    if (op.kind === 'viewGradient') {
      const sizes = this.#viewSizes(op.out, op);
      return ({ f32 }) => viewGradientRows(at(f32, op.gradient), at(f32, op.out), op, sizes);
    }
    const [sizes, held] = [this.#viewSizes(op.a, op), HELD_IN[this.#dtype(op.a)]];
    return (views) =>
      viewRows(at<Held>(views[held], op.a), at<Held>(views[held], op.out), op, sizes);
  }

  #viewSizes(wholeId: ValueId, { sizes }: View): ViewSizes {
    const [batch = 0, ...whole] = this.#program.values[wholeId]?.shape ?? [];
    return { batch, whole: elementCount(whole), viewed: elementCount(sizes) };
  }

  #concat({ a, b, out, axis }: Op & { kind: 'concat' }): Step {
    const held = HELD_IN[this.#dtype(a)];
    const shapeOf = (id: ValueId): Shape => this.#program.values[id]?.shape ?? [];
    const rows = elementCount(shapeOf(a).slice(0, axis));
    const [n, m] = [elementCount(shapeOf(a).slice(axis)), elementCount(shapeOf(b).slice(axis))];
    return (views) => {
      const of = (id: ValueId): Held => at<Held>(views[held], id);
      concatRows(of(a), of(b), of(out), { rows, n, m });
    };
  }

  #uniform(op: Op & { kind: 'uniform' }): Step {
    const [rows = 0, ...inner] = this.#program.values[op.out]?.shape ?? [];
    const size = { rows, n: elementCount(inner) };
    return ({ f32, i32 }) => uniformRows(at(i32, op.draws), at(f32, op.out), size, op);
  }

  #cast(op: Op & { kind: 'cast' }): Step {
    const [from, to] = [this.#dtype(op.a), this.#dtype(op.out)];
    const [read, write] = [HELD_IN[from], HELD_IN[to]];
    const [cast, count] = [castOf(from, to), this.#count(op.a)];
    return (views) => cast(at<Held>(views[read], op.a), at<Held>(views[write], op.out), count);
  }

  #update(op: Op & { kind: 'sgd' | 'adamw' }): Step {
    const count = this.#count(op.parameter);
    const shared = (f32: Float32Array[]) => ({
      parameter: at(f32, op.parameter),
      gradient: at(f32, op.gradient),
      hyper: at(f32, op.hyper),
      nextParameter: at(f32, op.nextParameter),
    });
    if (op.kind === 'sgd') {
      const step = this.#kernels.sgd(count);
      return ({ f32 }) => {
        const [velocity, nextVelocity] = [at(f32, op.velocity), at(f32, op.nextVelocity)];
        step({ ...shared(f32), velocity, nextVelocity });
      };
    }
    const step = this.#kernels.adamw(count);
    return ({ f32 }) => {
      const [first, second] = [at(f32, op.first), at(f32, op.second)];
      const [nextFirst, nextSecond] = [at(f32, op.nextFirst), at(f32, op.nextSecond)];
      step({ ...shared(f32), first, second, nextFirst, nextSecond });
    };
  }

  #dtype(id: ValueId): DType {
    return this.#program.values[id]?.dtype ?? 'f32';
  }

  #matrix(id: ValueId): readonly [number, number] {
    return rowsOf(this.#program.values[id]?.shape ?? []);
  }

  #count(id: ValueId): number {
    return elementCount(this.#program.values[id]?.shape ?? [0]);
  }
}

function onF32(run: (views: readonly Float32Array[]) => void): Step {
  return ({ f32 }) => run(f32);
}

function at<T>(views: readonly T[], id: ValueId): T {
  return views[id] as T; // VALIDATE-1: the id is one of the program's
}

function shardsOf(edges: readonly number[]): { readonly from: number; readonly to: number }[] {
  return edges.slice(1).map((to, shard) => ({ from: edges[shard] ?? 0, to }));
}
