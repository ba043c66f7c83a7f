/** Stage and update as one program, for a kernel actor that waits for no other's gradients. */
import type { Op, Program, ValueId } from '@ganglion/gpu/contract';

import type { BoundKernel, BoundProgram } from './bindings.js';
import type { KernelPrograms } from './run-programs.js';

type Update = Extract<Op, { readonly kind: 'adamw' | 'sgd' }>;

/** The update's values follow the stage's; its gradients become parts of the stage's outputs. */
export function wholeStep(
  { stage, update, slices }: KernelPrograms,
  bound: BoundKernel,
): BoundProgram {
  const first = stage.program.values.length;
  const values = [...stage.program.values, ...update.program.values];
  for (const [index, { parameter, end }] of slices.entries()) {
    const [sum] = stage.gradients[parameter] ?? [];
    const [gradient] = update.parameters[index]?.gradients ?? [];
    if (sum === undefined || gradient === undefined) throw new RangeError(`no gradient ${index}`);
    const part = { of: sum.value, offset: sum.offset };
    values[first + gradient] = { shape: [end], dtype: 'f32', role: 'output', part };
  }
  const updates = update.program.ops.map((op) => renumbered(op, first));
  const ops = interleaved(stage.program.ops, updates, values);
  const bindings = bound.stage.bindings.map((set, parity) =>
    [...set, ...bound.update.bindings[parity] ?? []]
      .map((block, id) => (values[id]?.part === undefined ? block : null)));
  return { program: { values, ops }, bindings };
}

/** An update follows the product that makes its gradient, so that kernels may run both as one. */
function interleaved(
  stage: readonly Op[],
  updates: readonly Update[],
  values: Program['values'],
): readonly Op[] {
  const byGradient = new Map(updates.map((op) => [values[op.gradient]?.part?.of, op]));
  const rest = new Set(updates);
  const ops = stage.flatMap((op) => {
    const update = op.kind === 'shardMatmul' ? byGradient.get(op.out) : undefined;
    return update !== undefined && rest.delete(update) ? [op, update] : [op];
  });
  return [...ops, ...rest];
}

function renumbered(op: Op, first: ValueId): Update {
  if (op.kind !== 'adamw' && op.kind !== 'sgd') throw new RangeError(`an update has a ${op.kind}`);
  const { kind, ...operands } = op;
  const moved = Object.entries(operands).map(([name, id]) => [name, first + id]);
  return { kind, ...Object.fromEntries(moved) } as Update; // the same fields
}
