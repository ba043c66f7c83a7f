import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { steppedSystem } from '../testing/index.js';

const Lingerer = actor(import.meta.url, 'Lingerer', {
  init: () => 0,
  messages: {},
  receive: {},
  terminate: () => new Promise<void>(() => undefined),
});

test.each([
  ['waits for a terminate', 'shutdown', 0], ['does not wait for one that was killed', 'killed', 1],
] as const)('LIVES-5: the end of a worker %s', async (_what, second, ends) => {
  const system = steppedSystem({ behaviours: [Lingerer] });
  const lingerer = system.spawn(0, Lingerer);
  await system.settle();
  for (const reason of ['shutdown', second] as const) {
    system.exit(lingerer, reason);
    await system.settle();
  }
  const onEnd = vi.fn<() => void>();
  void system.workers[0].scheduler.lives.endAll('shutdown').then(onEnd);
  await system.settle();
  expect(onEnd).toHaveBeenCalledTimes(ends);
});
