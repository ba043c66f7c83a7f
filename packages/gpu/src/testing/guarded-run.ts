import { strict as assert } from 'node:assert';
import type { Backend, Program, Slot, ValueId } from '../contract.js';
import { byteLength } from '../shape.js';
import type { Elements } from './elements.js';
import { decode, encode } from './elements.js';

export type Inputs = ReadonlyMap<ValueId, ArrayLike<number>>;

/** NaN in every type that has one, so that not even a factor of 0 hides it. */
const LEFT_OVER = 0xff;

/**
 * Launches one executable once for each of `launches`, on the same slots, and returns the outputs
 * of each. New memory often holds zeros, so outputs are soiled first, as are `spareBytes` after
 * every value. Fails where a launch changes a byte that is not an output's.
 */
export function runGuarded(
  backend: Backend,
  program: Program,
  launches: readonly Inputs[],
  spareBytes: number,
): Map<ValueId, Elements>[] {
  const executable = backend.compile(program);
  const slots: Slot[] = [];
  const bound = program.values.flatMap(({ role, part, shape, dtype }, id) => {
    if (role === 'temporary' || part !== undefined) return [];
    const size = byteLength(shape, dtype);
    const slot = backend.allocate(size + spareBytes);
    slots[id] = slot;
    return [{ id, role, dtype, size, slot, before: new Uint8Array(size + spareBytes) }];
  });
  const results = launches.map((inputs) => {
    for (const { id, dtype, slot, before } of bound) {
      before.fill(LEFT_OVER).set(encode(dtype, inputs.get(id) ?? []));
      backend.write(slot, before);
    }
    backend.launch(executable, slots);
    const outputs = new Map<ValueId, Elements>();
    for (const { id, role, dtype, size, slot, before } of bound) {
      const after = new Uint8Array(before.length);
      backend.read(slot, after);
      const written = role === 'output' ? size : 0;
      for (let at = written; at < after.length; at += 1) {
        if (after[at] === before[at]) continue;
        assert.fail(`byte ${at} of the slot of value ${id}, ${role} of ${size} bytes, was written`);
      }
      if (role === 'output') outputs.set(id, decode(dtype, after.subarray(0, size)));
    }
    return outputs;
  });
  executable.release();
  for (const { slot } of bound) backend.free(slot);
  return results;
}
