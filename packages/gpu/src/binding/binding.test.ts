import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { cpu } from '../cpu/cpu.js';
import { BoundProgram } from '../testing/index.js';
import { addOp, input, output, single } from '../testing/operations.js';

/** More sets of slots than an executable keeps bindings for, so that these are bound anew. */
const SETS = 20;

test('a binding that is used again is checked again, and a refusal leaves none half made', () => {
  const arena = createHostArena({ id: 1, sizeBytes: 2 ** 20 });
  const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
  const program = single(addOp(0, 0, 1), input(1), output(1));
  const executable = backend.compile(program);
  const sets = Array.from({ length: SETS }, () => new BoundProgram(backend, program));
  const both = backend.allocate(4);
  for (const [n, set] of sets.entries()) {
    for (const each of sets) backend.launch(executable, [each.slot(0), each.slot(1)]);
    expect(() => backend.launch(executable, [both, both])).toThrow('shares memory');
    set.write(0, [n + 1]);
    backend.launch(executable, [set.slot(0), set.slot(1)]);
    expect([...set.read(1)]).toEqual([2 * (n + 1)]);
  }
  backend.close();
  for (const use of [() => backend.allocate(4), () => backend.compile(program)])
    expect(use).toThrow('backend is closed');
});
