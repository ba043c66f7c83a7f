/** Ganglion's side of the attention suite. Its argument is the work, as JSON. */
import type { Backend, Program, Slot } from '@ganglion/gpu/contract';
import { bf16Bytes, periodic } from '../../child/bf16.js';
import { resultOn, serveOnGpu, upload } from '../../child/gpu.js';
import { ERROR_LIMIT, errorOf, expectedOf, headsOf } from './verify.js';
import type { AttentionWork } from './work.js';
import { programsOf } from './work.js';

const work = JSON.parse(String(process.argv[2])) as AttentionWork;

/** Makes what runs the passes of a sample and gives their seconds. */
function timed(backend: Backend, program: Program, slots: readonly Slot[]): () => number {
  const executable = backend.compile(program);
  return () => {
    const start = performance.now();
    for (let i = 0; i < work.passes; i++) backend.launch(executable, slots);
    backend.synchronize();
    return (performance.now() - start) / 1_000;
  };
}

await serveOnGpu<Record<string, number>>((backend) => {
  const rows = work.batch * work.tokens * work.heads;
  const count = rows * work.depth;
  const [qkv, gradient] = [periodic(1, 3 * count), periodic(2, count)];
  const expected = expectedOf([qkv, gradient].flatMap((values) => headsOf(values, work)));
  const [output, byQkv] = [resultOn(backend, count), resultOn(backend, 3 * count)];
  const shared = [upload(backend, bf16Bytes(qkv)), output.slot, backend.allocate(4 * rows)];
  const programs = programsOf(work);
  const forward = timed(backend, programs[0], shared);
  const backward =
    timed(backend, programs[1], [...shared, upload(backend, bf16Bytes(gradient)), byQkv.slot]);
  return {
    prepare() {
      output.spoil();
      byQkv.spoil();
    },
    run: () => Promise.resolve({ forward: forward(), backward: backward() }),
    judge(figures) {
      const results = [output.read(), byQkv.read()];
      if (!results.every((all) => all.every(Number.isFinite))) return { refused: 'not finite' };
      const error = errorOf(results.flatMap((all) => headsOf(all, work)), expected);
      const check = `error ${error.toExponential(1)}`;
      return error <= ERROR_LIMIT
        ? { completed: work.passes, check, figures }
        : { refused: `wrong attention: ${check}` };
    },
  };
});
