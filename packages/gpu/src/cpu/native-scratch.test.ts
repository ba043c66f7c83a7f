import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { createTape } from '../tape.js';
import { BoundProgram, runOnce } from '../testing/index.js';
import { cpu } from './cpu.js';

const kernels = await nativeKernels();
const arena = createHostArena({ id: 43, sizeBytes: 2 ** 26 });

test('scratch beyond its limit is GPU_OUT_OF_MEMORY, and kernels go on', ({ skip }) => {
  if (typeof kernels === 'string') return skip(kernels);
  const backend = cpu({ kernels })({ arenas: [arena], allocator: createAllocator({ arena }) });
  const tape = createTape();
  tape.attention(tape.input([1, 1, 3 * 2 ** 21]), { heads: 1 });
  let thrown: unknown;
  try {
    new BoundProgram(backend, tape.program()).launch();
  } catch (error) {
    thrown = error;
  }
  const next = createTape();
  const { id } = next.output(next.relu(next.input([2])));
  const after = runOnce(backend, next.program(), new Map([[0, [-1, 2]]])).get(id);
  backend.close();
  expect(thrown).toMatchObject({
    code: 'GPU_OUT_OF_MEMORY',
    message: expect.stringContaining('536871936 bytes of scratch for each thread, the limit is ' +
      '536870912'),
    cause: { code: 'NATIVE_OUT_OF_MEMORY' },
  });
  expect(after).toEqual(Float32Array.of(0, 2));
});
