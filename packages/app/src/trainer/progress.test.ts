import { createHostArena } from '@ganglion/memory';
import { expect, it, vi } from 'vitest';

import type { RunEvent } from '../contract.js';
import { small } from '../fixtures/small.js';
import { planRun } from '../store/run-plan.js';
import { Store } from '../store/store.js';
import { Progress } from './progress.js';

/** After four steps. Each takes 50 ms, and has its number as its loss. */
async function setUp(): Promise<{
  progress: Progress; reports: number[][]; take(to: number): Promise<void>;
}> {
  const plan = planRun(small, 1);
  const store = Store.create(createHostArena({ id: 0, sizeBytes: plan.sizeBytes }), plan.blocks, 0);
  const reports: number[][] = [];
  const onEvent = (event: RunEvent): void => {
    if (event.kind === 'progress') reports.push([event.progress.step, event.progress.loss]);
  };
  const clock = { monotonicMs: () => 50 * store.committed };
  const progress = new Progress({ definition: small, plan, store, clock, observer: { onEvent } });
  const take = async (to: number): Promise<void> => {
    for (let step = store.committed + 1; step <= to; step += 1) {
      await Promise.resolve();
      store.keepLoss(step, step);
      store.commitSpare(step - 1, step);
    }
  };
  await progress.during(take(4), 4);
  return { progress, reports, take };
}

it('reports five times a second within a piece, and at its end', async () => {
  const { progress, reports, take } = await setUp();
  const piece = async (): Promise<string> => {
    for (const step of [8, 12]) {
      await take(step);
      await vi.waitFor(() => expect(reports.at(-1)?.[0]).toBe(step));
    }
    await take(14);
    return 'done';
  };
  expect(await progress.during(piece(), 14)).toBe('done');
  expect(reports).toEqual([[4, 2.5], [8, 6.5], [12, 10.5], [14, 13.5]]);
});

it('waits no more when a piece ends early, or fails', async () => {
  const { progress, reports, take } = await setUp();
  await progress.during(take(5), 100);
  await progress.during(take(5), 100);
  await expect(progress.during(Promise.reject(new Error('lost')), 100)).rejects.toThrow('lost');
  expect(reports).toEqual([[4, 2.5], [5, 5]]);
});
