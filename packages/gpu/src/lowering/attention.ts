import type { AttentionOp } from '../contract.js';
import type { Term } from '../expression.js';
import { element, expression } from '../expression.js';
import type { Matrices, Part } from './attention-heads.js';
import { Heads } from './attention-heads.js';
import type { Lowering, StepValue } from './step.js';

/**
 * Attention and its gradient, as products and maps of some queries at a time: the operations of the
 * contract under the names that it gives them.
 */

const { add, divide, exp, log, multiply, pick, rowMax, rowSum, subtract } = element;

const LARGEST_F32 = 2 ** 128 - 2 ** 104;

type Of = (whose: 'all' | 'queries', value?: StepValue) => Matrices;

export function lowerAttention(to: Lowering, op: AttentionOp): void {
  const heads = new Heads(to, op);
  const run = op.kind === 'attention' ? forward(heads, op) : backward(heads, op);
  for (const part of heads.parts()) run(part);
}

function score({ factor }: AttentionOp, product: Term, mask: Term | undefined): Term {
  const scaled = multiply(product, factor);
  return mask === undefined ? scaled : add(scaled, mask);
}

/** The shares and the logarithm of the sum; of a query all of whose scores are −∞, 0 and 0. */
function softmax(s: Term): readonly [Term, Term] {
  const largest = rowMax(s);
  const m = pick(-LARGEST_F32, largest, 0, largest);
  const e = exp(subtract(s, m));
  const sum = rowSum(e); // 0, or 1 and more
  const z = pick(0.5, sum, 1, sum);
  return [divide(e, z), add(m, log(z))];
}

function forward(heads: Heads, op: AttentionOp & { kind: 'attention' }): (part: Part) => void {
  const turned = heads.turned(['keys']);
  const [products, shares] = [heads.scores(), heads.scores()];
  const of = op.mask === undefined
    ? expression((product) => softmax(score(op, product, undefined)))
    : expression((product, mask) => softmax(score(op, product, mask)));
  return (part) => {
    const queries = heads.numbers({ value: op.qkv, three: 'queries' }, part, 'queries');
    const values = heads.numbers({ value: op.qkv, three: 'values' }, part, 'all');
    const out = heads.numbers({ value: op.out }, part, 'queries');
    const [scored, shared] = [products, shares].map((value) => heads.scored(value, part));
    heads.multiply(part, [queries, turned(0, part), scored], 'keysAcross');
    heads.map(part, of, [heads.scoreInput(part, products), ...heads.maskInputs(part)], [
      { value: shares, isOfRow: false },
      { value: op.logSum, isOfRow: true, first: heads.firstRow(part) },
    ]);
    heads.multiply(part, [shared, values, out], 'keysInSteps');
  };
}

function backward(
  heads: Heads,
  op: AttentionOp & { kind: 'attentionGradient' },
): (part: Part) => void {
  const { qkv, gradient, logSum } = op;
  const turned = heads.turned(['keys', 'values']);
  const means = heads.dots(gradient, op.output);
  const [products, changes, ps, ts] =
    [heads.scores(), heads.scores(), heads.scores(), heads.scores()];
  const slopes = (p: Term, change: Term, mean: Term): readonly Term[] =>
    [p, multiply(multiply(p, subtract(change, mean)), op.factor)];
  const of = op.mask === undefined
    ? expression((product, change, mean, sum) =>
        slopes(exp(subtract(score(op, product, undefined), sum)), change, mean))
    : expression((product, change, mean, mask) =>
        slopes(softmax(score(op, product, mask))[0], change, mean));
  return (part) => {
    const [queries, keys, values] = (['queries', 'keys', 'values'] as const).map((three) =>
      (whose: 'all' | 'queries', value = qkv) => heads.numbers({ value, three }, part, whose)) as
      [Of, Of, Of]; // of three
    const g = heads.numbers({ value: gradient }, part, 'queries');
    const [scored, changed, p, t] = [products, changes, ps, ts].map((value) =>
      heads.scored(value, part)) as [Matrices, Matrices, Matrices, Matrices]; // of four
    heads.multiply(part, [queries('queries'), turned(0, part), scored], 'keysAcross');
    heads.multiply(part, [g, turned(1, part), changed], 'keysAcross');
    heads.map(part, of, [
      heads.scoreInput(part, products), heads.scoreInput(part, changes),
      heads.queryInput(part, means),
      ...(op.mask === undefined ? [heads.queryInput(part, logSum)] : heads.maskInputs(part)),
    ], [{ value: ps, isOfRow: false }, { value: ts, isOfRow: false }]);
    heads.multiply(part, [t, keys('all'), queries('queries', op.out)], 'keysInSteps');
    heads.multiply(part, [t, queries('queries'), keys('all', op.out)], 'queriesInSteps');
    heads.multiply(part, [p, g, values('all', op.out)], 'queriesInSteps');
  };
}
