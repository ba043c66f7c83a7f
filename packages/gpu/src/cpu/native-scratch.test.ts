import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { GpuError } from '../errors.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { createTape } from '../tape.js';
import { BoundProgram, runOnce } from '../testing/index.js';
import { cpu } from './cpu.js';

/** 48 such windows on each of 64 threads are 1.5 TiB. The filter's pages are never touched. */
const WINDOW = 2 ** 27;

const kernels = await nativeKernels();

test('scratch that the system refuses is GPU_OUT_OF_MEMORY, and kernels go on', ({ skip }) => {
  if (typeof kernels === 'string') return skip(kernels);
  const arena = createHostArena({ id: 43, sizeBytes: 2 ** 30 });
  const components = { arenas: [arena], allocator: createAllocator({ arena }) };
  const backend = cpu({ kernels, threads: 64, oversubscribe: true })(components);
  const tape = createTape();
  // Where the system promises any memory, this index ends the program before it uses that.
  tape.gather(tape.input([0, 1]), tape.argmax(tape.input([1])));
  const windows = { size: [1, WINDOW], stride: [1, 1], padding: [0, WINDOW / 2 + 23] } as const;
  tape.conv2dGradient(tape.input([1, 1, 48, 1]), tape.input([WINDOW, 1]), windows, [1, 1, 1]);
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
  kernels.setThreads(1, false, false);
  const isGranted = thrown instanceof GpuError && thrown.code === 'GPU_LABEL_OUT_OF_RANGE';
  if (isGranted) return skip('the system promises memory that it has not');
  const cause = { code: 'NATIVE_OUT_OF_MEMORY' };
  expect(thrown).toMatchObject({ code: 'GPU_OUT_OF_MEMORY', cause });
  expect(after).toEqual(Float32Array.of(0, 2));
});
