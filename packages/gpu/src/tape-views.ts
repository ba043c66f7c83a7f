import { checkArgument } from './argument-check.js';
import type { Shape } from './contract.js';
import { checkCount, checkDtype, joinedShape, mismatch } from './operand-check.js';
import type { ProgramBuilder } from './program-builder.js';
import { checkShape, elementCount, formatShape } from './shape.js';
import type { TapeValues } from './tape-values.js';
import type { Tape, Tensor, ViewOf } from './tensor.js';
import type { View } from './view.js';
import { checkView, viewFields } from './view.js';

/** How a tape records parts, views and concatenations. */
export class TapeViews implements Pick<Tape, 'part' | 'view' | 'viewGradient' | 'concat'> {
  readonly #builder: ProgramBuilder;
  readonly #values: TapeValues;

  constructor(builder: ProgramBuilder, values: TapeValues) {
    this.#builder = builder;
    this.#values = values;
  }

  part(whole: Tensor, offset: number, shape: Shape): Tensor {
    checkShape(shape, 'part');
    const count = elementCount(this.#values.own('part: whole', whole).shape);
    const end = offset + elementCount(shape);
    if (!Number.isSafeInteger(offset) || offset < 0 || end > count) {
      mismatch(`part: elements ${offset} to ${end} of ${formatShape(whole.shape)}`);
    }
    const { part } = this.#builder.spec(whole.id);
    const of = part?.of ?? whole.id;
    const tensor = this.#values.tensor(this.#builder.part(of, (part?.offset ?? 0) + offset, shape));
    // A result of noGrad may have a gradient all the same: as that of an operation of users.
    const isDetached = part !== undefined && this.#values.isConstant(whole.id);
    if (isDetached) this.#values.markConstant(tensor.id);
    return tensor;
  }

  view(a: Tensor, view: View, into?: Shape, of: ViewOf = 'samples'): Tensor {
    checkArgument('view: view', view, 'a view');
    checkArgument('view: of', of, "'samples' or 'all'");
    const shape = into ?? view.sizes;
    const { shape: whole, dtype } = this.#values.own('view: a', a);
    const source = of === 'all' ? this.part(a, 0, [1, elementCount(whole)]) : a;
    const [batch, ...inner] = source.shape;
    if (batch === undefined) return mismatch('view: (), it needs a first axis');
    checkView(view, inner, (message) => mismatch(`view of ${formatShape(whole)}: ${message}`));
    checkCount('view', view, shape);
    const out = this.#values.result(of === 'all' ? shape : [batch, ...shape], dtype);
    this.#builder.push({ kind: 'view', a: source.id, out: out.id, ...viewFields(view) });
    return out;
  }

  viewGradient(gradient: Tensor, view: View, shape: Shape): Tensor {
    checkArgument('viewGradient: view', view, 'a view');
    checkShape(shape, 'viewGradient');
    const { shape: viewed, dtype } = this.#values.own('viewGradient: gradient', gradient);
    checkDtype('viewGradient', dtype, 'f32');
    const [batch, ...inner] = viewed;
    if (batch === undefined) return mismatch('viewGradient: (), it needs a first axis');
    checkView(view, shape, (message) =>
      mismatch(`viewGradient in ${formatShape(shape)}: ${message}`));
    checkCount('viewGradient', view, inner);
    const out = this.#values.result([batch, ...shape]);
    const ids = { gradient: gradient.id, out: out.id };
    this.#builder.push({ kind: 'viewGradient', ...ids, ...viewFields(view) });
    return out;
  }

  concat(a: Tensor, b: Tensor, axis: number): Tensor {
    const { shape, dtype } = this.#values.own('concat: a', a);
    checkDtype('concat: b', this.#values.own('concat: b', b).dtype, dtype);
    const out = this.#values.result(joinedShape('concat', shape, b.shape, axis), dtype);
    this.#builder.push({ kind: 'concat', a: a.id, b: b.id, out: out.id, axis });
    return out;
  }
}
