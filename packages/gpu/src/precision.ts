import type { DType, Op, Program, ValueId } from './contract.js';

/** Programs whose products read their factors in another dtype. Values keep their ids. */

/** The dtype in which products and attention read their factors. */
export type Precision = 'f32' | 'bf16';

/**
 * Mixed precision (Micikevicius et al. 2018; Kalamkar et al. 2019): with 'bf16' the factors of
 * `matmul`, `shardMatmul`, `attention` and its gradient are rounded. Their sums and results, and
 * all other operations, stay f32. bf16 has the exponents of f32, so no loss is scaled.
 */
export function autocast(program: Program, precision: Precision): Program {
  if (precision === 'f32') return program;
  return castFactors(program, precision, (op, cast) =>
    op.kind === 'matmul' ? { ...op, a: cast(op.a), b: cast(op.b) } : replaceWidenable(op, cast));
}

/** `op` with other factors, where it is one whose bf16 factors mean the same numbers in f32. */
export function replaceWidenable(op: Op, replace: (factor: ValueId) => ValueId): Op {
  if (op.kind === 'shardMatmul') return { ...op, a: replace(op.a), b: replace(op.b) };
  if (op.kind === 'attention') return { ...op, qkv: replace(op.qkv) };
  if (op.kind !== 'attentionGradient') return op;
  return { ...op, gradient: replace(op.gradient), qkv: replace(op.qkv) };
}

/** For a backend of whose kernels only `matmul` reads bf16. Changes no result. */
export function widenFactors(program: Program): Program {
  return castFactors(program, 'f32', replaceWidenable);
}

/** A factor is cast once, before the first operation that reads it, into a new temporary. */
function castFactors(
  program: Program,
  dtype: DType,
  replaceFactors: typeof replaceWidenable,
): Program {
  const values = [...program.values];
  const ops: Op[] = [];
  const casts = new Map<ValueId, ValueId>();
  const cast = (a: ValueId): ValueId => {
    const value = values[a];
    if (value === undefined || value.dtype === dtype) return a;
    const known = casts.get(a);
    if (known !== undefined) return known;
    const out = values.push({ shape: value.shape, dtype, role: 'temporary' }) - 1;
    ops.push({ kind: 'cast', a, out });
    casts.set(a, out);
    return out;
  };
  for (const op of program.ops) ops.push(replaceFactors(op, cast));
  return casts.size === 0 ? program : { values, ops };
}
