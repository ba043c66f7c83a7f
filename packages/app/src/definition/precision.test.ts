import { operandsOf } from '@ganglion/gpu';
import type { Program } from '@ganglion/gpu/contract';
import { expect, it } from 'vitest';

import { tinyGpt } from '../fixtures/tiny-gpt.js';
import { planRun } from '../store/run-plan.js';
import { referenceRun } from '../testing/reference-run.js';

const f32Gpt = { ...tinyGpt, batch: 6 };
const bf16Gpt = { ...f32Gpt, precision: 'bf16' } as const;

/** Kinds of operations with the dtypes that they read, each once. */
function signatures({ ops, values }: Program, pattern: RegExp): readonly string[] {
  const all = ops.map((op) =>
    [op.kind, ...operandsOf(op).reads.map((id) => values[id]?.dtype)].join(' '));
  return [...new Set(all)].filter((signature) => pattern.test(signature)).toSorted();
}

it('rounds the factors of every product and attention, each once, and nothing else', () => {
  const [kernel] = planRun(bf16Gpt, 1).programs;
  if (kernel === undefined) throw new Error('no kernel');
  const { stage: { program }, update, chunks } = kernel;
  const pattern = /matmul|attention|bf16/i;
  expect(signatures(program, pattern)).toEqual([
    'attention bf16', 'attentionGradient bf16 bf16 f32 f32', 'matmul bf16 bf16',
    'shardMatmul bf16 bf16',
  ]);
  expect(chunks.map(({ forward }) => signatures(forward.program, pattern)))
    .toEqual([['attention bf16', 'matmul bf16 bf16']]);
  expect(signatures(update.program, pattern)).toEqual([]);
  const rounded = program.ops.flatMap((op) => (op.kind === 'cast' ? [op.a] : []));
  expect(new Set(rounded).size).toBe(rounded.length);
});

it('is part of the definition hash', () => {
  expect(planRun(bf16Gpt, 1).definitionHash).not.toBe(planRun(f32Gpt, 1).definitionHash);
});

it('the losses of a GPT in bf16 follow those in f32 within 1 %', async () => {
  const options = { kernels: 1, steps: 20 };
  const { losses } = await referenceRun({ definition: bf16Gpt, ...options });
  const { losses: exact } = await referenceRun({ definition: f32Gpt, ...options });
  const largest = Math.max(...losses.map((loss, step) => Math.abs(loss / (exact[step] ?? 0) - 1)));
  expect(largest).toBeGreaterThan(0);
  expect(largest).toBeLessThan(0.01);
  expect(losses.at(-1)).toBeLessThan(0.7 * (losses[0] ?? 0));
});

it('NUMERICS-N3: bf16 gives one hash in two runs, and for 1, 2 and 3 workers', async () => {
  const runs = await Promise.all([1, 1, 2, 3].map((kernels) =>
    referenceRun({ definition: bf16Gpt, kernels, steps: 3 })));
  expect(new Set(runs.map(({ weightsHash }) => weightsHash)).size).toBe(1);
});
