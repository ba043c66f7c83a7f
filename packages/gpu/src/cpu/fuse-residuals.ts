import type { Op, Program, ValueId } from '../contract.js';
import type { ResidualProduct } from '../operands.js';
import { readerCounts } from '../operands.js';
import { sameShape } from '../shape.js';
import { isStrided } from '../strided-value.js';

/**
 * For native kernels: x + an f32 product of the same shape, which nothing else reads, is one
 * operation in the place of the addition. Each tile gets x while it is in the first cache. No bits
 * change; products of bf16 are left out, as they would take subnormal numbers of x as 0.
 * @param program valid; its values are those of the result.
 */
export function fuseResiduals(program: Program): Program {
  const { values } = program;
  const readers = readerCounts(program);
  const products = new Map<ValueId, ResidualProduct>();
  const kept = new Set<Op>();
  const fused = (op: Op): ResidualProduct | undefined => {
    const [x, y, out] = additionOf(op);
    if (x === undefined || y === undefined || out === undefined || x === y) return undefined;
    const [shape = [], ...others] = [out, x, y].map((id) => values[id]?.shape ?? []);
    const product = products.get(y) ?? products.get(x);
    if (product === undefined || others.some((other) => !sameShape(other, shape))) return undefined;
    if (isStrided(values[x]) || isStrided(values[y])) return undefined;
    kept.delete(product);
    return { ...product, residual: product.out === y ? x : y, out };
  };
  for (const op of program.ops) {
    kept.add(fused(op) ?? op);
    if (op.kind !== 'matmul' || values[op.a]?.dtype !== 'f32') continue;
    if (values[op.out]?.role === 'temporary' && readers.get(op.out) === 1) products.set(op.out, op);
  }
  return { values, ops: [...kept] };
}

/** Both terms and the sum of a map that only adds two inputs. */
function additionOf(op: Op): readonly (ValueId | undefined)[] {
  if (op.kind !== 'map' || op.outs.length !== 1) return [];
  const { steps, results: [result = -1] } = op.expression;
  const last = steps[result];
  if (last?.kind !== 'add') return [];
  const terms = last.of.map((number) => steps[number])
    .map((step) => (step?.kind === 'input' ? op.inputs[step.index] : undefined));
  return [...terms, ...op.outs];
}
