/** A program with memory of a backend, filled once; its results are read after each sample. */
import { byteLength } from '@ganglion/gpu';
import type { Backend, Program, Slot, ValueSpec } from '@ganglion/gpu/contract';
import { mix, unit } from '../../child/elements.js';

export interface BoundProgram {
  launch(): void;
  /** Writes bytes over the results that are none of them. */
  spoil(): void;
  /** Of every output, in order. */
  results(): readonly Uint8Array[];
}

/** Numbers below `indices` for i32, and of [0, 1) for others. */
export function bindProgram(backend: Backend, program: Program, indices: number): BoundProgram {
  const sizes = program.values.map(({ shape, dtype, role, part }) =>
    (role === 'temporary' || part !== undefined ? 0 : byteLength(shape, dtype)));
  const slots: readonly Slot[] = sizes.map((size) => backend.allocate(size));
  const outputs = program.values.flatMap(({ role }, id) => role === 'output' ? [id] : []);
  program.values.forEach((value, id) => {
    if (value.role !== 'input' || value.part !== undefined) return;
    backend.write(slots[id] as Slot, elements(value, id, indices));
  });
  const executable = backend.compile(program);
  return {
    launch: () => backend.launch(executable, slots),
    spoil: () => {
      for (const id of outputs) {
        backend.write(slots[id] as Slot, new Uint8Array(sizes[id] as number).fill(0xff));
      }
    },
    results: () => outputs.map((id) => {
      const bytes = new Uint8Array(sizes[id] as number);
      backend.read(slots[id] as Slot, bytes);
      return bytes;
    }),
  };
}

function elements({ shape, dtype }: ValueSpec, seed: number, indices: number): Uint8Array {
  const count = shape.reduce((product, size) => product * size, 1);
  const each = <T>(make: (index: number) => T): T[] =>
    Array.from({ length: count }, (_, index) => make(index));
  if (dtype === 'i32') {
    return new Uint8Array(Int32Array.from(each((i) => mix(seed, i) % indices)).buffer);
  }
  const reals = Float32Array.from(each((i) => unit(seed, i)));
  if (dtype === 'f32') return new Uint8Array(reals.buffer);
  const words = new Uint32Array(reals.buffer); // bf16 is the upper half
  return new Uint8Array(Uint16Array.from(words, (word) => word >>> 16).buffer);
}
