import type { Op, Program, Slot, ValueId, ValueSpec } from './contract.js';
import { isContiguous, layoutsOf } from './layout.js';
import { elementCount } from './shape.js';
import type { Tensor } from './tensor.js';
import type { View } from './view.js';
import { viewFields } from './view.js';

/** How eager tensors that are views enter a program, and how results become views (EAGER-3). */

/** Where the numbers of an eager tensor are. */
export interface Storage {
  readonly slot: Slot;
  /** Of the slot's first `count` elements. Without it the numbers lie row-major from the start. */
  readonly view?: View & { readonly count: number };
}

/** A program with the slots of its inputs, by value. */
export interface Launch {
  readonly program: Program;
  readonly bindings: readonly Slot[];
}

/** Nobody could read an output that is not among `outputs`. */
export function withOutputs(program: Program, outputs: readonly Tensor[]): Program {
  const kept = new Set(outputs.map(({ id }) => id));
  const isOther = (id: ValueId): boolean => program.values[id]?.role === 'output' && !kept.has(id);
  return { values: asTemporaries(program, isOther), ops: program.ops };
}

/** An input that is a view becomes the result of a `view` of its slot, which is a new input. */
export function bindInputs(program: Program, inputs: ReadonlyMap<ValueId, Storage>): Launch {
  const values = asTemporaries(program, (id) => inputs.get(id)?.view !== undefined);
  const bindings: Slot[] = [];
  const views: Op[] = [];
  for (const [id, { slot, view }] of inputs) {
    if (view === undefined) {
      bindings[id] = slot;
      continue;
    }
    const { dtype } = values[id] as ValueSpec; // of the program
    const a = values.push({ shape: [1, view.count], dtype, role: 'input' }) - 1;
    bindings[a] = slot;
    views.push({ kind: 'view', a, out: id, ...viewFields(view) });
  }
  return { program: { values, ops: [...views, ...program.ops] }, bindings };
}

/** The outputs that are views of inputs, and the program in which they are no outputs. */
export function shareOutputs(
  { program, bindings }: Launch,
): readonly [shared: ReadonlyMap<ValueId, Storage>, rest: Program] {
  const layoutOf = layoutsOf(program);
  const shared = new Map<ValueId, Storage>();
  for (const [id, { role, part }] of program.values.entries()) {
    const layout = role === 'output' && part === undefined ? layoutOf(id) : undefined;
    const slot = layout && bindings[layout.of];
    if (layout === undefined || slot === undefined) continue;
    const count = elementCount(program.values[layout.of]?.shape ?? []);
    const isPlain = isContiguous(layout) && layout.offset === 0;
    shared.set(id, isPlain ? { slot } : { slot, view: { ...viewFields(layout), count } });
  }
  const values = asTemporaries(program, (id) => shared.has(id));
  return [shared, { values, ops: program.ops }];
}

function asTemporaries({ values }: Program, isChosen: (id: ValueId) => boolean): ValueSpec[] {
  return values.map((value, id) =>
    (isChosen(value.part?.of ?? id) ? { ...value, role: 'temporary' } : value));
}
