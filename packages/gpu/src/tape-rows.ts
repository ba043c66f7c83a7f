import { checkArgument } from './argument-check.js';
import { checkDtype, checkLabel, checkOptions, reducedShape } from './operand-check.js';
import type { ProgramBuilder } from './program-builder.js';
import { formatShape } from './shape.js';
import type { TapeValues } from './tape-values.js';
import type { NormalizeOptions, Tape, Tensor } from './tensor.js';
import { reshape } from './views.js';

/** How a tape records operations along the last axis, and their gradients. */
export class TapeRows {
  readonly #tape: Pick<Tape, 'view'>;
  readonly #builder: ProgramBuilder;
  readonly #values: TapeValues;

  constructor(tape: Pick<Tape, 'view'>, builder: ProgramBuilder, values: TapeValues) {
    this.#tape = tape;
    this.#builder = builder;
    this.#values = values;
  }

  argmax(a: Tensor): Tensor {
    this.#values.own('argmax: a', a);
    if (a.shape.length === 0) return this.argmax(this.#row(a));
    const out = this.#values.result(this.#values.rows('argmax: a', a).slice(0, -1), 'i32');
    this.#builder.push({ kind: 'argmax', a: a.id, out: out.id });
    return out;
  }

  softmaxCrossEntropy(
    logits: Tensor,
    labels: Tensor,
    options: { readonly scale: number; readonly ignoreLabel?: number | undefined },
  ): { readonly losses: Tensor; readonly gradient: Tensor } {
    checkOptions('softmaxCrossEntropy', options, ['scale', 'ignoreLabel']);
    const { scale, ignoreLabel } = options;
    const { shape, dtype } = this.#values.own('softmaxCrossEntropy: logits', logits);
    checkDtype('softmaxCrossEntropy: logits', dtype, 'f32');
    const rows = shape.slice(0, -1);
    const what = `softmaxCrossEntropy of logits ${formatShape(shape)}: labels`;
    this.#values.expect(what, labels, rows, 'i32');
    // Backends need a class, even where there is no row.
    if (shape.length === 0 || (shape.at(-1) === 0 && rows.includes(0))) {
      const ofOneClass = reshape(this.#tape, logits, [...rows, 1], 'all');
      const found = this.softmaxCrossEntropy(ofOneClass, labels, options);
      return { ...found, gradient: reshape(this.#tape, found.gradient, shape, 'all') };
    }
    const losses = this.#values.result(rows);
    const gradient = this.#values.result(shape);
    const ids = { logits: logits.id, labels: labels.id, losses: losses.id, gradient: gradient.id };
    checkLabel('softmaxCrossEntropy', ignoreLabel);
    const ignored = ignoreLabel === undefined ? {} : { ignoreLabel };
    this.#builder.push({ kind: 'softmaxCrossEntropy', ...ids, scale, ...ignored });
    return { losses, gradient };
  }

  reduce(a: Tensor, how: 'sum' | 'max', options: { readonly columns?: boolean } = {}): Tensor {
    this.#values.own('reduce: a', a);
    checkOptions('reduce', options, ['columns']);
    const { columns } = options;
    const shape = reducedShape('reduce: a', a.shape, columns);
    if (a.shape.length === 0) return this.reduce(this.#row(a), how);
    this.#values.rows('reduce: a', a);
    const out = this.#values.result(shape);
    this.#builder.push({ kind: 'reduce', a: a.id, out: out.id, how, ...(columns && { columns }) });
    return out;
  }

  softmax(a: Tensor, options: { readonly log?: boolean } = {}): Tensor {
    this.#values.own('softmax: a', a);
    checkOptions('softmax', options, ['log']);
    if (a.shape.length === 0) {
      return reshape(this.#tape, this.softmax(this.#row(a), options), [], 'all');
    }
    const { log = false } = options;
    const out = this.#values.result(this.#values.rows('softmax: a', a));
    this.#builder.push({ kind: 'softmax', a: a.id, out: out.id, log });
    return out;
  }

  softmaxGradient(gradient: Tensor, output: Tensor, options: { readonly log: boolean }): Tensor {
    checkArgument('softmaxGradient: options', options, 'an object');
    const shape = this.#values.rows('softmaxGradient: output', output);
    this.#values.expect('softmaxGradient: gradient', gradient, shape);
    const out = this.#values.result(shape);
    const ids = { gradient: gradient.id, output: output.id, out: out.id };
    this.#builder.push({ kind: 'softmaxGradient', ...ids, log: options.log });
    return out;
  }

  normalize(a: Tensor, options: NormalizeOptions = {}): { out: Tensor; scale: Tensor } {
    this.#values.own('normalize: a', a);
    checkOptions('normalize', options, ['centered', 'epsilon']);
    if (a.shape.length === 0) {
      const row = this.normalize(this.#row(a), options);
      return { ...row, out: reshape(this.#tape, row.out, [], 'all') };
    }
    const { centered = true, epsilon = 1e-5 } = options;
    const shape = this.#values.rows('normalize: a', a);
    const out = this.#values.result(shape);
    const scale = this.#values.result(shape.slice(0, -1));
    const ids = { a: a.id, out: out.id, scale: scale.id };
    this.#builder.push({ kind: 'normalize', ...ids, centered, epsilon });
    return { out, scale };
  }

  /** A tensor of rank 0 as a row of one element. */
  #row(a: Tensor): Tensor {
    return reshape(this.#tape, a, [1], 'all');
  }

  normalizeGradient(
    gradient: Tensor,
    results: { readonly out: Tensor; readonly scale: Tensor; readonly centered: boolean },
  ): Tensor {
    checkArgument('normalizeGradient: results', results, 'an object');
    this.#values.own('normalizeGradient: results.out', results.out);
    this.#values.own('normalizeGradient: results.scale', results.scale);
    this.#values.expect('normalizeGradient: gradient', gradient, results.out.shape);
    const out = this.#values.result(gradient.shape);
    const ids = { gradient: gradient.id, output: results.out.id, scale: results.scale.id };
    const { centered } = results;
    this.#builder.push({ kind: 'normalizeGradient', ...ids, out: out.id, centered });
    return out;
  }
}
