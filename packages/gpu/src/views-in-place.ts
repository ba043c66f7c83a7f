import type { Op, Program, Shape, ValueId, ValueSpec } from './contract.js';
import { readerCounts } from './operands.js';
import { elementCount, sameShape } from './shape.js';
import { stridesOf } from './view.js';

/**
 * Views that are read where their elements lie, without a copy. No bits change, and values keep
 * their numbers.
 *
 * INPLACE-1: a temporary view of elements that follow each other becomes a part of its source.
 * INPLACE-2: a product of a view that exchanges the last two axes reads the source, transposed.
 */

type ViewOp = Extract<Op, { kind: 'view' }>;
type Values = readonly ValueSpec[];

/** @param program valid. */
export function viewsInPlace(program: Program): Program {
  if (!program.ops.some(({ kind }) => kind === 'view')) return program;
  const values = [...program.values];
  const transposes = new Map<ValueId, ValueId>();
  const ops: Op[] = [];
  for (const op of program.ops) {
    if (op.kind === 'view' && specOf(values, op.out).role === 'temporary') {
      const { shape } = specOf(values, op.out);
      if (isContiguous(values, op)) {
        values[op.out] = partOf(values, op.a, op.offset, shape);
        continue;
      }
      if (shape.length >= 2 && hasStrides(values, op, exchanged(stridesOf(exchanged(shape))))) {
        transposes.set(op.out, values.push(partOf(values, op.a, op.offset, exchanged(shape))) - 1);
      }
    }
    ops.push(withTransposes(op, values, transposes));
  }
  for (const [id, { part, shape }] of values.entries()) {
    if (part !== undefined) values[id] = partOf(values, part.of, part.offset, shape);
  }
  const readers = readerCounts({ values, ops });
  const isNeeded = (op: Op): boolean =>
    op.kind !== 'view' || !transposes.has(op.out) || readers.has(op.out);
  return { values, ops: ops.filter(isNeeded) };
}

/** Whether the view has elements, and they follow each other in its source. */
export function isContiguous(values: Values, op: ViewOp): boolean {
  return hasStrides(values, op, stridesOf(specOf(values, op.out).shape));
}

/** Whether the view has elements, and these strides lead along its result's axes in the source. */
function hasStrides(values: Values, op: ViewOp, strides: Shape): boolean {
  const [batch = 1, ...sample] = specOf(values, op.a).shape;
  const { shape } = specOf(values, op.out);
  const walked = joinedAxes([batch, ...op.sizes], [elementCount(sample), ...op.strides]);
  return elementCount(shape) > 0 && sameShape(walked, joinedAxes(shape, strides));
}

/** Size and stride of as few axes as reach the same elements in the same order. */
function joinedAxes(sizes: Shape, strides: Shape): Shape {
  const axes: (readonly [size: number, stride: number])[] = [];
  for (const [axis, size] of sizes.entries()) {
    if (size === 1) continue;
    const stride = strides[axis] ?? 0;
    const outer = axes.at(-1)?.[1] === size * stride ? axes.pop() : undefined;
    axes.push([size * (outer?.[0] ?? 1), stride]);
  }
  return axes.flat();
}

function withTransposes(op: Op, values: Values, transposes: ReadonlyMap<ValueId, ValueId>): Op {
  if (op.kind !== 'matmul' && op.kind !== 'batchMatmul') return op;
  const [a, b] = [op.a, op.b].map((id) =>
    op.kind === 'batchMatmul' || specOf(values, id).shape.length === 2
      ? transposes.get(id)
      : undefined);
  return {
    ...op,
    ...(a !== undefined && { a, transposeA: !op.transposeA }),
    ...(b !== undefined && { b, transposeB: !op.transposeB }),
  };
}

/** A part of a part is one of the whole. */
function partOf(values: Values, of: ValueId, offset: number, shape: Shape): ValueSpec {
  const { dtype, role, part } = specOf(values, of);
  if (part === undefined) return { shape, dtype, role, part: { of, offset } };
  return partOf(values, part.of, part.offset + offset, shape);
}

function exchanged(shape: Shape): Shape {
  return [...shape.slice(0, -2), ...shape.slice(-2).toReversed()];
}

function specOf(values: Values, id: ValueId): ValueSpec {
  return values[id] as ValueSpec; // the program is valid
}
