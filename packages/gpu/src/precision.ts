import type { DType, Op, Program, ValueId } from './contract.js';

/** Programs whose products read their factors in another dtype. Values keep their ids. */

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
