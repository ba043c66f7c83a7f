/** Stage and update as one program, for a kernel actor that waits for no other's gradients. */
import type { Op, ValueId } from '@ganglion/gpu/contract';

import type { BoundKernel, BoundProgram } from './bindings.js';
import type { KernelPrograms } from './run-programs.js';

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
  const ops = [...stage.program.ops, ...update.program.ops.map((op) => renumbered(op, first))];
  const bindings = bound.stage.bindings.map((set, parity) =>
    [...set, ...bound.update.bindings[parity] ?? []]
      .map((block, id) => (values[id]?.part === undefined ? block : null)));
  return { program: { values, ops }, bindings };
}

function renumbered(op: Op, first: ValueId): Op {
  if (op.kind !== 'adamw' && op.kind !== 'sgd') throw new RangeError(`an update has a ${op.kind}`);
  const { kind, ...operands } = op;
  const moved = Object.entries(operands).map(([name, id]) => [name, first + id]);
  return { kind, ...Object.fromEntries(moved) } as Op; // the same fields
}
