import { createActorSystem } from '@ganglion/actors';
import { killWorker } from '@ganglion/actors/testing';
import { expect, onTestFinished, test } from 'vitest';

const url = new URL('../dist/fixtures/porters.js', import.meta.url).href;
const { filled, Scale, Shelf, sumOf } =
  (await import(url)) as typeof import('./fixtures/porters.js');

async function start(): ReturnType<typeof createActorSystem> {
  const system = await createActorSystem({
    workers: 2, maxActors: 100, heapMiB: 8, onEvent: () => undefined,
  });
  onTestFinished(() => system.stop());
  return system;
}

test('SHARES-1: three threads let go of each of more buffers than the heap holds', async () => {
  const system = await start();
  const scales = [0, 1].map((worker) => system.spawn(Scale, {}, { worker }));
  for (let n = 0; n < 5_000; n++) {
    const block = filled(system, 2_049, 1);
    for (const scale of scales) await scale.tellWait.weigh({ times: 1, block: block.share() });
    block.free();
  }
  for (const scale of scales)
    await expect.poll(() => scale.ask.total(), { timeout: 10_000 }).toBe(5_000 * 2_049);
});

test('OWNED-1: the buffers of a worker that is killed are free', async () => {
  const system = await start();
  const shelf = system.spawn(Shelf, undefined, { worker: 0 });
  const block = filled(system, 10, 1);
  shelf.tell.keep({ block: block.share() });
  expect(await shelf.ask.sums()).toEqual([10]);
  const change = (): number => {
    block.write((bytes) => bytes.fill(2));
    return sumOf(block);
  };
  expect(change).toThrow('is shared');
  killWorker(system, 0);
  await expect.poll(change, { timeout: 10_000 }).toBe(20);
});
