import type { Program, Shape, ValueId } from './contract.js';
import { elementCount, MAX_RANK } from './shape.js';
import type { View } from './view.js';
import { stridesOf } from './view.js';

/** Where the elements of views lie: a view of a view is one of the first source, if it can be. */

/** A value's elements, row-major, as a view of all of `of`, which is no part. No size is 0 or 1. */
export interface Layout extends View {
  readonly of: ValueId;
}

/** Of the results of `view` operations and of parts. Those without elements have none. */
export function layoutsOf({ values, ops }: Program): (id: ValueId) => Layout | undefined {
  const views = new Map<ValueId, Layout>();
  const within = (id: ValueId, view: View): Layout | undefined => {
    if (elementCount(view.sizes) === 0) return undefined;
    const { of, offset } = values[id]?.part ?? { of: id, offset: 0 };
    const direct = { ...view, offset: offset + view.offset };
    const source = views.get(of);
    const through = source && compose(source, direct);
    const layout = through ? { ...source, ...joinAxes(through) } : { of, ...joinAxes(direct) };
    return layout.sizes.length < MAX_RANK ? layout : undefined;
  };
  for (const op of ops) {
    if (op.kind !== 'view') continue;
    const [batch = 1, ...sample] = values[op.a]?.shape ?? [];
    const [sizes, strides] = [[batch, ...op.sizes], [elementCount(sample), ...op.strides]];
    const layout = within(op.a, { offset: op.offset, sizes, strides });
    if (layout !== undefined) views.set(op.out, layout);
  }
  return (id) => {
    const value = values[id];
    return value?.part === undefined ? views.get(id) : within(id, rowMajor(value.shape));
  };
}

export function isContiguous({ strides }: Layout): boolean {
  return strides.length <= 1 && (strides[0] ?? 1) === 1;
}

/** A stride for each axis of `shape`, 0 where its size is 1; undefined if one needs two. */
export function stridesAlong(layout: Layout, shape: Shape): Shape | undefined {
  const strides = compose(layout, rowMajor(shape))?.strides;
  return strides?.length === shape.length ? strides : undefined;
}

function rowMajor(shape: Shape): View {
  return { offset: 0, sizes: shape, strides: stridesOf(shape) };
}

/**
 * `view` of the elements that `source` lists. Each of its axes must move along one axis of the
 * source and stay inside it; one that covers several is split.
 */
function compose(source: View, view: View): View | undefined {
  const axes = stridesOf(source.sizes).map((unit, axis) => {
    const size = source.sizes[axis] ?? 1;
    const index = Math.floor(view.offset / unit) % size;
    return { unit, size, stride: source.strides[axis] ?? 0, lowest: index, highest: index };
  });
  const offset = axes.reduce((sum, { lowest, stride }) => sum + lowest * stride, source.offset);
  const [sizes, strides]: [number[], number[]] = [[], []];
  const add = (size: number, stride: number): boolean => {
    const along = size === 1 ? undefined : axes.find(({ unit }) => unit <= Math.abs(stride));
    if (along === undefined) {
      sizes.push(size);
      strides.push(0);
      return true;
    }
    const step = stride / along.unit;
    const lap = along.size / Math.abs(step);
    if (Number.isInteger(lap) && size > lap && size % lap === 0) {
      return add(size / lap, stride * lap) && add(lap, stride);
    }
    along[step < 0 ? 'lowest' : 'highest'] += (size - 1) * step;
    sizes.push(size);
    strides.push(step * along.stride);
    return Number.isInteger(step) && along.lowest >= 0 && along.highest < along.size;
  };
  const fits = view.sizes.every((size, axis) => add(size, view.strides[axis] ?? 0));
  return fits ? { offset, sizes, strides } : undefined;
}

/** As few axes as reach the same elements in the same order. */
export function joinAxes({ offset, sizes, strides }: View): View {
  const axes: (readonly [size: number, stride: number])[] = [];
  for (const [axis, size] of sizes.entries()) {
    if (size === 1) continue;
    const stride = strides[axis] ?? 0;
    const outer = axes.at(-1)?.[1] === size * stride ? axes.pop() : undefined;
    axes.push([size * (outer?.[0] ?? 1), stride]);
  }
  return { offset, sizes: axes.map(([size]) => size), strides: axes.map(([, stride]) => stride) };
}
