/** What another worker sees in the midst of an exit. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { DyingWorker, FAR, NEAR } from '../fixtures/dying-worker.js';
import { ref } from '../kinds.js';

/** Monitors after whose making the actor ran, and that were not told since. */
const untold = new Set<number>();

const Watcher = actor(import.meta.url, 'Watcher', {
  state: {},
  messages: { watch: { other: ref() } },
  receive: {
    watch: (self, { other }) => {
      const monitor = self.monitor(other);
      if (other.running) untold.add(monitor);
      else self.demonitor(monitor);
    },
  },
  down: (_self, { monitor }) => void untold.delete(monitor),
});

test('LIVES-6: who monitors an actor and then finds it running is told of its exit', async () => {
  const stage = new DyingWorker([Watcher], []);
  const [other, watcher] = [stage.spawnOf(Watcher, NEAR, {}), stage.spawnOf(Watcher, FAR, {})];
  const { index } = other.id;
  let left = 10;
  stage.beforeWrite = () => {
    if (left-- <= 0) return;
    watcher.tell.watch({ other });
    stage.far.scheduler.step(100);
  };
  await stage.step(({ scheduler }) => scheduler.lives.end(index, 'killed'));
  stage.far.scheduler.step(100);
  expect([other.running, [...untold]]).toEqual([false, []]);
});
