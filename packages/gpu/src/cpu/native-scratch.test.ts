import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { nativeKernels, nativeWorkspaceBytes } from '../fixtures/native-kernels.js';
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

test('the scratch of a gradient by an image does not grow with its windows', async ({ skip }) => {
  if (typeof kernels === 'string') return skip(kernels);
  const backend = cpu({ kernels })({ arenas: [arena], allocator: createAllocator({ arena }) });
  const depth = 2 ** 18; // 48 such windows are 48 MiB
  const tape = createTape();
  const windows = { size: [1, depth], stride: [1, 1], padding: [0, depth / 2 + 23] } as const;
  tape.conv2dGradient(tape.input([1, 1, 48, 1]), tape.input([depth, 1]), windows, [1, 1, 1]);
  const before = await nativeWorkspaceBytes();
  new BoundProgram(backend, tape.program()).launch();
  backend.close();
  expect(await nativeWorkspaceBytes() - before).toBeLessThan(5 * 2 ** 20);
});
