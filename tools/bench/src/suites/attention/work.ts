import type { DType, Program, ValueSpec } from '@ganglion/gpu/contract';

/** A sample is so many forward `passes`, and then as many backward. */
export interface AttentionWork {
  readonly batch: number;
  readonly tokens: number;
  readonly heads: number;
  /** Columns of a head. */
  readonly depth: number;
  readonly passes: number;
}

/** Forward binds qkv, output and logSum; backward those, and the gradients of output and of qkv. */
export function programsOf(work: AttentionWork): readonly [forward: Program, backward: Program] {
  const { batch, tokens, heads, depth } = work;
  const rows = (role: ValueSpec['role'], dtype: DType, parts: number): ValueSpec =>
    ({ role, dtype, shape: [batch, tokens, parts * heads * depth] });
  const shared = (role: ValueSpec['role']): readonly ValueSpec[] => [
    rows('input', 'bf16', 3),
    rows(role, 'f32', 1),
    { role, dtype: 'f32', shape: [batch, heads, tokens] },
  ];
  const fields = { qkv: 0, logSum: 2, heads, causal: true, factor: Math.fround(depth ** -0.5) };
  return [
    { values: shared('output'), ops: [{ kind: 'attention', out: 1, ...fields }] },
    {
      values: [...shared('input'), rows('input', 'bf16', 1), rows('output', 'f32', 3)],
      ops: [{ kind: 'attentionGradient', output: 1, gradient: 3, out: 4, ...fields }],
    },
  ];
}
