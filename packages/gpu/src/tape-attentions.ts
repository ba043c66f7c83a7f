import { checkArgument } from './argument-check.js';
import { LOGARITHM } from './named-expressions.js';
import { checkDtype, checkMask, checkOptions, factorDtype, headSize } from './operand-check.js';
import type { ProgramBuilder } from './program-builder.js';
import type { TapeValues } from './tape-values.js';
import type { AttentionOptions, AttentionResults, Tape, Tensor } from './tensor.js';

/** How a tape records attention and its gradient. */
export class TapeAttentions implements Pick<Tape, 'attention' | 'attentionGradient'> {
  readonly #tape: Pick<Tape, 'cast' | 'map' | 'noGrad'>;
  readonly #builder: ProgramBuilder;
  readonly #values: TapeValues;

  constructor(
    tape: Pick<Tape, 'cast' | 'map' | 'noGrad'>,
    builder: ProgramBuilder,
    values: TapeValues,
  ) {
    this.#tape = tape;
    this.#builder = builder;
    this.#values = values;
  }

  attention(qkv: Tensor, options: AttentionOptions): { out: Tensor; logSum: Tensor } {
    checkOptions('attention', options, ['heads', 'causal', 'mask', 'factor']);
    const { heads, causal = true, mask, factor } = options;
    const { shape, dtype } = this.#values.own('attention: qkv', qkv);
    checkDtype('attention: qkv', dtype, factorDtype(qkv));
    const size = headSize('attention', shape, heads);
    const [batch = 0, tokens = 0, wide = 0] = shape;
    const added = mask === undefined ? {} : { mask: this.#added(mask, batch, heads, tokens).id };
    const out = this.#values.result([batch, tokens, wide / 3]);
    const logSum = this.#values.result([batch, heads, tokens]);
    const ids = { qkv: qkv.id, out: out.id, logSum: logSum.id, ...added };
    const scaled = factor ?? 1 / Math.sqrt(Math.max(size, 1));
    this.#builder.push({ kind: 'attention', ...ids, heads, causal, factor: scaled });
    return { out, logSum };
  }

  attentionGradient(gradient: Tensor, qkv: Tensor, results: AttentionResults): Tensor {
    checkArgument('attentionGradient: results', results, 'an object');
    this.#values.own('attentionGradient: qkv', qkv);
    this.#values.own('attentionGradient: results.out', results.out);
    this.#values.own('attentionGradient: results.logSum', results.logSum);
    if (results.mask !== undefined) this.#values.own('attentionGradient: mask', results.mask);
    const { heads, causal, mask, factor } = results;
    this.#values.expect('attentionGradient: gradient', gradient, results.out.shape, qkv.dtype);
    const out = this.#values.result(qkv.shape);
    const reads = { gradient: gradient.id, qkv: qkv.id, output: results.out.id };
    const ids = { ...reads, logSum: results.logSum.id, out: out.id };
    const added = mask === undefined ? {} : { mask: mask.id };
    this.#builder.push({ kind: 'attentionGradient', ...ids, ...added, heads, causal, factor });
    return out;
  }

  /** What is added to the scores: of a bool its logarithm, 0 and −∞. */
  #added(mask: Tensor, batch: number, heads: number, tokens: number): Tensor {
    const { shape, dtype } = this.#values.own('attention: mask', mask);
    checkMask('attention', shape, [batch, heads, tokens, tokens]);
    if (dtype === 'bool') {
      return this.#tape.noGrad(() =>
        this.#tape.map(LOGARITHM, [this.#tape.cast(mask, 'f32')])[0] as Tensor); // one result
    }
    checkDtype('attention: mask', dtype, 'f32');
    return mask;
  }
}
