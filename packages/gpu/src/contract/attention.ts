import type { ValueId } from './program.js';

/** How queries of self-attention see keys. */
export interface AttentionFields {
  readonly heads: number;
  /** Whether query i sees the keys j ≤ i alone, or all. */
  readonly causal: boolean;
  /** Of the products of queries and keys. */
  readonly factor: number;
  /**
   * f32 numbers that are added to the scores, broadcast to (B,heads,T,T) as a `map` does: 0 where
   * a query sees a key, −∞ where not, or a bias.
   */
  readonly mask?: ValueId;
}

/**
 * Self-attention (Vaswani et al. 2017) and its gradient. No matrix of all scores is kept. `qkv` may
 * be bf16, and `gradient` then is too: they mean the same numbers in f32. All else is f32.
 * Of bf16, a `Tuning` may sum in its own order and round the weights of each chain to bf16; and
 * what is not finite at a position may then reach others of its head that do not see it.
 */
export type AttentionOp =
  /**
   * qkv(B,T,3C) holds queries, keys and values side by side; head h has columns h·D to (h + 1)·D of
   * each, D = C / heads. For query i and the keys j that it sees: s_j = (q_i · k_j) · factor, and
   * then + mask_ij where there is one; m the largest, or 0 where that is −∞; e_j = exp(s_j − m);
   * z = Σ e_j, or 1 where that is 0; out(B,T,C)_i = the chain of (e_j / z) · v_j in ascending j;
   * logSum(B,heads,T)_i = m + log z. So a query all of whose scores are −∞ has 0.
   */
  | ({
      readonly kind: 'attention';
      readonly qkv: ValueId;
      readonly out: ValueId;
      readonly logSum: ValueId;
    } & AttentionFields)
  /**
   * The gradient by `qkv` of `attention`, whose results are `output` and `logSum`. With g a row of
   * gradient(B,T,C), o of output and s as there: p_ij = exp(s_ij − logSum_i);
   * t_ij = (p_ij · (g_i · v_j − Σ g_i·o_i)) · factor. out(B,T,3C) has for query i the chain of
   * t_ij · k_j over the keys that it sees, for key j that of t_ij · q_i and for value j that of
   * p_ij · g_i over the queries that see it, each in ascending order.
   * With a mask, p_ij = e_j / z as there, and `logSum` is not read: beside a mask like −10⁹ on all
   * keys of a query, f32 has no place for log z.
   */
  | ({
      readonly kind: 'attentionGradient';
      readonly gradient: ValueId;
      readonly qkv: ValueId;
      readonly output: ValueId;
      readonly logSum: ValueId;
      readonly out: ValueId;
    } & AttentionFields);
