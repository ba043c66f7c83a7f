import type { PoolOp } from '../contract.js';
import type { KernelBuilder, MemoryOf, Value } from '../kernel/builder.js';
import { LANES } from '../lanes.js';
import { poolSize } from '../pool-size.js';
import { runElementKernel } from './element-kernel.js';
import { laneSum } from './lane-sum.js';
import { larger } from './numbers.js';
import type { Sizes } from './sizes.js';
import { at, ofU32 } from './sizes.js';
import type { Lowering, StepValue } from './step.js';

/**
 * Pooling: a work-item has one channel of one window. For the gradient it finds that window's
 * share, and then a work-item for each element of the images adds those of the windows over it.
 */

type Word = Value<'u32'>;
type Real = Value<'f32'>;
type Axis = 0 | 1;
type Memories<Name extends string> = Readonly<Record<Name, MemoryOf<'f32'>>>;

export function lowerPool(to: Lowering, op: PoolOp & { kind: 'pool2d' }): void {
  const { image, out, how, size } = op;
  run(to, op, how, [{ image }, { out }], (k, of, grid) => {
    const found = how === 'max'
      ? k.add(largest(k, grid, of.image), 0) // of zeros +0
      : k.divide(sum(k, grid, of.image, size[0] * size[1]), k.convert('f32', grid.area));
    k.store(of.out, grid.index, found);
  });
}

export function lowerPoolGradient(to: Lowering, op: PoolOp & { kind: 'pool2dGradient' }): void {
  const { gradient, image, out } = op;
  if (image === undefined) {
    run(to, op, 'averageGradient', [{ gradient }, { out }], (k, of, grid) => {
      const area = k.convert('f32', grid.area);
      k.store(of.out, grid.index, grid.sumOverWindows((window) =>
        k.divide(k.load(of.gradient, window), area)));
    });
    return;
  }
  const [most, shares] = [to.scratchOf(to.shapeOf(gradient)), to.scratchOf(to.shapeOf(gradient))];
  run(to, op, 'shares', [{ image, gradient }, { most, out: shares }], (k, of, grid) => {
    const found = largest(k, grid, of.image);
    const equals = k.variable(k.constant('f32', 0));
    grid.eachElement((element) =>
      k.set(equals, k.add(k.get(equals), oneIfEqual(k, k.load(of.image, element), found))));
    k.store(of.most, grid.index, found);
    k.store(of.out, grid.index, k.divide(k.load(of.gradient, grid.index), k.get(equals)));
  });
  run(to, op, 'maxGradient', [{ image, most, shares }, { out }], (k, of, grid) => {
    const x = k.load(of.image, grid.index);
    k.store(of.out, grid.index, grid.sumOverWindows((window) =>
      k.multiply(oneIfEqual(k, x, k.load(of.most, window)), k.load(of.shares, window))));
  });
}

/** Runs `write` for each element of `out`. */
function run<Read extends string, Written extends string>(
  to: Lowering,
  op: PoolOp,
  name: string,
  [read, written]: readonly [Record<Read, StepValue>, Record<Written | 'out', StepValue>],
  write: (k: KernelBuilder, memories: Memories<Read | Written | 'out'>, grid: Grid) => void,
): void {
  const { height, width, channels, rows, columns, area, size, stride, padding } =
    poolSize(to.program, op);
  const pairs = { length: [height, width], windows: [rows, columns], size, stride, padding };
  const along = Object.entries(pairs).flatMap(([what, pair]) =>
    pair.map((number, axis) => [`${what}${axis}`, number] as const));
  const numbers = { ...Object.fromEntries(along), channels, area, count: to.countOf(written.out) };
  const values: Record<string, StepValue> = { ...read, ...written };
  const buffers = Object.fromEntries(Object.keys(values).map((key) =>
    [key, { type: 'f32', access: key in read ? 'read' : 'write' } as const]));
  const uniforms = { ...ofU32(numbers), count: 'u32' } as const;
  const kernel = { name: `pool_${name}`, buffers, uniforms, values, numbers };
  runElementKernel(to, kernel, (k, parts, index) => {
    const memories = parts.buffers as Memories<Read | Written | 'out'>; // the keys of `values`
    write(k, memories, new Grid(k, parts.uniforms as Sizes, index)); // all are u32
  });
}

function oneIfEqual(k: KernelBuilder, x: Real, y: Real): Real {
  return k.select(k.equal(x, y), k.constant('f32', 1), 0);
}

function largest(k: KernelBuilder, grid: Grid, image: MemoryOf<'f32'>): Real {
  const most = k.variable(k.constant('f32', -Infinity));
  grid.eachElement((element) => k.set(most, larger(k, k.load(image, element), k.get(most))));
  return k.get(most);
}

/** NUMERICS-N2. */
function sum(k: KernelBuilder, grid: Grid, image: MemoryOf<'f32'>, area: number): Real {
  const lanes = Array.from({ length: LANES }, () => k.variable(k.constant('f32', 0)));
  const withElement = grid.places();
  k.loop({ to: grid.area, step: LANES }, (first) => {
    lanes.slice(0, area).forEach((lane, index) => withElement(k.add(first, index), (element) =>
      k.set(lane, k.add(k.get(lane), k.load(image, element)))));
  });
  return laneSum(k, lanes.map((lane) => k.get(lane)));
}

/** Where a work-item is among the windows, or among the elements of the images. */
class Grid {
  readonly #k: KernelBuilder;
  readonly #sizes: Sizes;
  readonly index: Word;
  readonly area: Word;

  constructor(k: KernelBuilder, sizes: Sizes, index: Word) {
    this.#k = k;
    this.#sizes = sizes;
    this.index = index;
    this.area = at(sizes, 'area');
  }

  /** Of a window: what calls `body` with the element in a place, where the image has one. */
  places(): (place: Word, body: (element: Word) => void) => void {
    const k = this.#k;
    const { position, other } = this.#among('windows', 'length');
    // What is in the padding before wraps around, to beyond the image.
    const start = (axis: Axis): Word =>
      k.subtract(k.multiply(position[axis], this.#of('stride', axis)), this.#of('padding', axis));
    const [top, left, wide] = [start(0), start(1), this.#of('size', 1)];
    return (place, body) => {
      const [y, x] = [k.add(top, k.divide(place, wide)), k.add(left, k.remainder(place, wide))];
      const isInside = k.and(k.less(y, this.#of('length', 0)), k.less(x, this.#of('length', 1)));
      k.when(k.and(isInside, k.less(place, this.area)), () => body(other(y, x)));
    };
  }

  /** Of a window. */
  eachElement(body: (element: Word) => void): void {
    const withElement = this.places();
    this.#k.loop({ to: this.area }, (place) => withElement(place, body));
  }

  /** Of an element: a chain over the windows that have it, in their order. */
  sumOverWindows(term: (window: Word) => Real): Real {
    const k = this.#k;
    const { position, other } = this.#among('length', 'windows');
    const over = (axis: Axis): Readonly<Record<'from' | 'to', Word>> => {
      const place = k.add(position[axis], this.#of('padding', axis));
      const [size, windows] = [this.#of('size', axis), this.#of('windows', axis)];
      const begunBy = (last: Word): Word => k.add(k.divide(last, this.#of('stride', axis)), 1);
      const end = begunBy(place);
      const from = k.select(k.less(place, size), 0, begunBy(k.subtract(place, size)));
      return { from, to: k.select(k.less(end, windows), end, windows) };
    };
    const [down, across, total] = [over(0), over(1), k.variable(k.constant('f32', 0))];
    k.loop(down, (row) => k.loop(across, (column) =>
      k.set(total, k.add(k.get(total), term(other(row, column))))));
    return k.get(total);
  }

  /** Its row and column among `own`, and indices of its image and channel among `others`. */
  #among(own: string, others: string) {
    const k = this.#k;
    const channels = at(this.#sizes, 'channels');
    const [pixel, channel] = [k.divide(this.index, channels), k.remainder(this.index, channels)];
    const line = k.divide(pixel, this.#of(own, 1));
    const top = k.multiply(k.divide(line, this.#of(own, 0)), this.#of(others, 0));
    const [row, column] =
      [k.remainder(line, this.#of(own, 0)), k.remainder(pixel, this.#of(own, 1))];
    const other = (y: Word, x: Word): Word => k.add(
      k.multiply(k.add(k.multiply(k.add(top, y), this.#of(others, 1)), x), channels), channel);
    return { position: [row, column] as const, other };
  }

  #of(name: string, axis: Axis): Word {
    return at(this.#sizes, `${name}${axis}`);
  }
}
