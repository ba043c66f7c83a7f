import { BLOCK_BYTES_MAX } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { DyingWorker } from './fixtures/dying-worker.js';
import { ThreadBlock } from './layouts.js';
import { Sleeper } from './sleeper.js';
import { steppedSystem } from './testing/index.js';

test('SLEEPER-1: a thread that sleeps leaves no free part of the heap to itself', async () => {
  const { main, workers } = steppedSystem({ behaviours: [] });
  const heap = workers[0]?.thread.heap;
  if (heap === undefined) throw new RangeError('a stepped system has workers');
  const blocks: number[] = [];
  const fill = (): void => {
    for (;;) blocks.push(main.heap.allocate(BLOCK_BYTES_MAX));
  };
  expect(fill).toThrow(expect.objectContaining({ code: 'ACTORS_HEAP_EXHAUSTED' }));
  // The worker has read the messages: their blocks go back to the main thread, who sent them.
  for (const block of blocks) heap.free(block);
  expect(() => heap.allocate(1)).toThrow(
    expect.objectContaining({ code: 'ACTORS_HEAP_EXHAUSTED' }),
  );
  await new Sleeper(main).sleep(() => true);
  for (const _ of blocks) expect(heap.allocate(BLOCK_BYTES_MAX)).toBeGreaterThan(0);
});

test('a successor wakes a thread whose waker died before it had notified', async () => {
  const stage = new DyingWorker([], []);
  const { words, mail } = stage.main;
  const slept = new Sleeper(stage.main).sleep(() => false).then(() => 'woken');
  // As far as `wake` had come: to all others the thread is awake now.
  words[mail.threadBlock + ThreadBlock.word.sleeping] = 0;
  stage.die();
  await stage.step();
  const stillAsleep = Atomics.notify(words, mail.threadBlock + ThreadBlock.word.sleeping);
  expect([stage.deaths, stillAsleep, await slept]).toEqual([1, 0, 'woken']);
});
