import { nodeClock, nodeTimers } from '@ganglion/runtime';
import { expect, it } from 'vitest';

import { createRunArena } from './run-arena.js';

it('the arenas of later runs have those of ended ones collected', async () => {
  const timers = nodeTimers(nodeClock()); // the collector knows no virtual time
  const collected: number[] = [];
  const registry = new FinalizationRegistry<number>((run) => collected.push(run));
  // One of the first may go with a collection that was due anyway.
  for (let run = 0; run < 100 && !collected.includes(8); run += 1) {
    registry.register(createRunArena(2 ** 28).memory, run);
    await timers.sleep(30);
  }
  expect(collected).toContain(8);
});
