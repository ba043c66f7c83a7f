import { checkArgument } from './argument-check.js';
import type { Pooling, Shape, Windows } from './contract.js';
import { checkDtype, checkOptions, mismatch } from './operand-check.js';
import type { ProgramBuilder } from './program-builder.js';
import { checkShards } from './reduction-tree.js';
import { checkShape } from './shape.js';
import type { TapeValues } from './tape-values.js';
import type { ShardOptions, Tape, Tensor, WindowProductOptions } from './tensor.js';
import type { WindowCounts } from './windows.js';
import { countWindows, pooledShape, windowFields } from './windows.js';

type OfWindows = 'conv2d' | 'conv2dGradient' | 'shardConv2d' | 'pool2d' | 'pool2dGradient';

/** How a tape records convolutions, pooling and their gradients. */
export class TapeConvolutions implements Pick<Tape, OfWindows> {
  readonly #builder: ProgramBuilder;
  readonly #values: TapeValues;

  constructor(builder: ProgramBuilder, values: TapeValues) {
    this.#builder = builder;
    this.#values = values;
  }

  conv2d(image: Tensor, filter: Tensor, options: WindowProductOptions): Tensor {
    checkOptions('conv2d', options, ['size', 'stride', 'padding', 'bias', 'activation']);
    const { bias, activation = 'none' } = options;
    const { shape, depth } = this.#windowsOf('conv2d', image, options);
    const n = this.#filter('conv2d', filter, depth);
    if (bias !== undefined) this.#values.expect('conv2d: bias', bias, [n]);
    const out = this.#values.result([...shape, n]);
    const ids = { image: image.id, filter: filter.id, out: out.id };
    const added = bias === undefined ? {} : { bias: bias.id };
    this.#builder.push({ kind: 'conv2d', ...ids, ...added, activation, ...windowFields(options) });
    return out;
  }

  conv2dGradient(gradient: Tensor, filter: Tensor, windows: Windows, inner: Shape): Tensor {
    const what = 'conv2dGradient';
    checkShape(inner, what);
    const images = [this.#values.own(`${what}: gradient`, gradient).shape[0] ?? 0, ...inner];
    checkShape(images, what);
    const { shape, depth } = countsOf(what, windows, images);
    const n = this.#filter(what, filter, depth);
    this.#values.expect(`${what}: gradient`, gradient, [...shape, n]);
    const out = this.#values.result(images);
    const ids = { gradient: gradient.id, filter: filter.id, out: out.id };
    this.#builder.push({ kind: what, ...ids, ...windowFields(windows) });
    return out;
  }

  shardConv2d(
    image: Tensor,
    gradient: Tensor,
    windows: Windows,
    options: ShardOptions,
  ): Tensor {
    checkOptions('shardConv2d', options, ['edges', 'sum']);
    const { edges, sum = false } = options;
    checkArgument('shardConv2d: edges', edges, 'a list');
    const what = 'shardConv2d';
    const { shape, depth } = this.#windowsOf(what, image, windows);
    const n = this.#values.own(`${what}: gradient`, gradient).shape.at(-1) ?? 0;
    this.#values.expect(`${what}: gradient`, gradient, [...shape, n]);
    if (sum) checkShards(edges.length - 1);
    const out = this.#values.result(sum ? [depth, n] : [edges.length - 1, depth, n]);
    const ids = { image: image.id, gradient: gradient.id, out: out.id };
    this.#builder.push({ kind: what, ...ids, edges: [...edges], sum, ...windowFields(windows) });
    return out;
  }

  pool2d(image: Tensor, pooling: Pooling): Tensor {
    const out = this.#values.result(this.#pooled('pool2d', image, pooling));
    const fields = { image: image.id, out: out.id, how: pooling.how };
    this.#builder.push({ kind: 'pool2d', ...fields, ...windowFields(pooling) });
    return out;
  }

  pool2dGradient(gradient: Tensor, image: Tensor, pooling: Pooling): Tensor {
    const kind = 'pool2dGradient';
    this.#values.expect(`${kind}: gradient`, gradient, this.#pooled(kind, image, pooling));
    const out = this.#values.result(image.shape);
    const { how } = pooling;
    const ids = { gradient: gradient.id, ...(how === 'max' && { image: image.id }), out: out.id };
    this.#builder.push({ kind, ...ids, how, ...windowFields(pooling) });
    return out;
  }

  #pooled(what: string, image: Tensor, pooling: Pooling): Shape {
    checkArgument(`${what}: pooling`, pooling, 'an object');
    const { shape, dtype } = this.#values.own(`${what}: image`, image);
    checkDtype(`${what}: image`, dtype, 'f32');
    return pooledShape(what, pooling, shape);
  }

  #windowsOf(what: string, image: Tensor, windows: Windows): WindowCounts {
    const { shape, dtype } = this.#values.own(`${what}: image`, image);
    checkDtype(`${what}: image`, dtype, 'f32');
    return countsOf(what, windows, shape);
  }

  /** Columns of a filter for windows of `depth` numbers. */
  #filter(what: string, filter: Tensor, depth: number): number {
    const [, n] = this.#values.matrix(`${what}: filter`, filter);
    this.#values.expect(`${what}: filter`, filter, [depth, n], 'f32',
      ': a row for each number of a window, rows · columns · channels');
    return n;
  }
}

function countsOf(what: string, windows: Windows, images: Shape): WindowCounts {
  checkArgument(`${what}: windows`, windows, 'an object');
  return countWindows(windows, images, (message) => mismatch(`${what}: ${message}`));
}
