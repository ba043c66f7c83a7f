import type { DType, Op, Program, Shape, ValueId } from './contract.js';
import type { Layout } from './layout.js';
import { isContiguous, layoutsOf, stridesAlong } from './layout.js';
import { operandsOf } from './operands.js';
import { elementCount, rowsOf } from './shape.js';
import type { StridedValue } from './strided-value.js';
import { stridesOf, viewFields } from './view.js';

/**
 * Views that are read where their elements lie, without a copy. No bits change, and values keep
 * their numbers.
 *
 * INPLACE-1: a temporary view of elements that follow each other becomes a part of its source.
 * INPLACE-2: a product reads a view in place whose rows, or whose columns, are contiguous.
 * INPLACE-3: a map reads a view in place that has a stride from 0 for each of its axes.
 * INPLACE-4: a view is copied once, and only if it is an output or some reader needs the copy.
 */

/** What the kernels of a backend read in place. */
export interface ViewSupport {
  /** Others than f32 only where they are contiguous, or transposed as a whole. */
  readonly dtypes: readonly DType[];
  /** The largest stride along the innermost axis of a map's input. */
  readonly mapStepMax: number;
}

type Product = Extract<Op, { kind: 'matmul' | 'batchMatmul' }>;

/** @param program valid. */
export function viewsInPlace(program: Program, support: ViewSupport): Program {
  if (!program.ops.some(({ kind }) => kind === 'view')) return program;
  const views = new Views(program, support);
  const ops = program.ops.map((op) => views.readBy(op));
  return withoutUnreadViews({ values: views.values(), ops });
}

class Views {
  readonly #values: StridedValue[];
  readonly #layouts: readonly (Layout | undefined)[];
  readonly #support: ViewSupport;

  constructor(program: Program, support: ViewSupport) {
    const layoutOf = layoutsOf(program);
    this.#support = support;
    this.#values = [...program.values];
    this.#layouts = program.values.map((_, id) => layoutOf(id));
  }

  /** INPLACE-1; a part of what has become a part is one of the whole. */
  values(): readonly StridedValue[] {
    return this.#values.map((value, id) => {
      const own = this.#contiguous(id);
      if (own !== undefined) return this.#part(own, value.shape);
      const whole = this.#contiguous(value.part?.of ?? -1);
      if (whole === undefined) return value;
      const offset = whole.offset + (value.part?.offset ?? 0);
      return { ...value, ...this.#part({ of: whole.of, offset }, value.shape) };
    });
  }

  readBy(op: Op): Op {
    if (op.kind === 'map') return { ...op, inputs: op.inputs.map((id) => this.#input(id)) };
    if (op.kind === 'matmul' || op.kind === 'batchMatmul') {
      const [a, transposeA] = this.#factor(op, op.a, op.transposeA);
      const [b, transposeB] = this.#factor(op, op.b, op.transposeB);
      return { ...op, a, b, transposeA, transposeB };
    }
    if (op.kind !== 'view') return op;
    const layout = this.#layouts[op.out];
    if (layout === undefined || layout.of === (this.#spec(op.a).part?.of ?? op.a)) return op;
    const all = [1, elementCount(this.#spec(layout.of).shape)];
    return { ...op, ...viewFields(layout), a: this.#add({ of: layout.of, offset: 0 }, all) };
  }

  #input(id: ValueId): ValueId {
    const { shape } = this.#spec(id);
    const layout = this.#strided(id);
    if (layout === undefined || (layout.strides.at(-1) ?? 0) > this.#support.mapStepMax) return id;
    const strides = stridesAlong(layout, shape);
    return strides === undefined ? id : this.#add(layout, shape, strides);
  }

  #factor({ kind }: Product, id: ValueId, transposed: boolean): readonly [ValueId, boolean] {
    const { shape, dtype } = this.#spec(id);
    const layout = this.#strided(id);
    // To `matmul` all axes but the last are one.
    const sizes = kind === 'matmul' ? rowsOf(shape) : shape;
    const strides = layout && stridesAlong(layout, sizes);
    if (layout === undefined || strides === undefined) return [id, transposed];
    const [[rows, columns], [row = 0, column = 0]] = [sizes.slice(-2), strides.slice(-2)];
    if (dtype === 'f32' && (column === 1 || columns === 1)) {
      const leading = kind === 'matmul'
        ? stridesOf(shape.slice(0, -1)).map((stride) => stride * row)
        : strides.slice(0, -1);
      return [this.#add(layout, shape, [...leading, 1]), transposed];
    }
    if (sizes.length < shape.length || (row !== 1 && rows !== 1)) return [id, transposed];
    const turned = [...shape.slice(0, -2), ...shape.slice(-2).toReversed()];
    if (shape.length === 2 && column === rows) return [this.#add(layout, turned), !transposed];
    if (dtype !== 'f32') return [id, transposed];
    return [this.#add(layout, turned, [...strides.slice(0, -2), column, 1]), !transposed];
  }

  #contiguous(id: ValueId): Layout | undefined {
    const layout = this.#layoutOf(id);
    return layout !== undefined && isContiguous(layout) ? layout : undefined;
  }

  #strided(id: ValueId): Layout | undefined {
    const layout = this.#layoutOf(id);
    if (layout === undefined || isContiguous(layout)) return undefined;
    return layout.strides.every((stride) => stride >= 0) ? layout : undefined;
  }

  #layoutOf(id: ValueId): Layout | undefined {
    const value = this.#values[id];
    const isSupported = value?.role === 'temporary' && this.#support.dtypes.includes(value.dtype);
    return isSupported ? this.#layouts[id] : undefined;
  }

  #add(start: Pick<Layout, 'of' | 'offset'>, shape: Shape, strides?: Shape): ValueId {
    return this.#values.push({ ...this.#part(start, shape), ...(strides && { strides }) }) - 1;
  }

  #part({ of, offset }: Pick<Layout, 'of' | 'offset'>, shape: Shape): StridedValue {
    const { dtype, role } = this.#spec(of);
    return { shape, dtype, role, part: { of, offset } };
  }

  #spec(id: ValueId): StridedValue {
    return this.#values[id] as StridedValue; // the program is valid
  }
}

/** INPLACE-4. */
function withoutUnreadViews({ values, ops }: Program): Program {
  const read = new Set<ValueId>();
  const isNeeded = (id: ValueId): boolean =>
    values[id]?.part === undefined && (values[id]?.role === 'output' || read.has(id));
  const kept: Op[] = [];
  for (const op of ops.toReversed()) {
    if (op.kind === 'view' && !isNeeded(op.out)) continue;
    for (const id of operandsOf(op).reads) read.add(values[id]?.part?.of ?? id);
    kept.push(op);
  }
  return { values, ops: kept.toReversed() };
}
