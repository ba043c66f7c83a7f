import { createActorSystem } from '@ganglion/actors';
import { expect, onTestFinished, test } from 'vitest';

const url = new URL('../../dist/fixtures/nomad.js', import.meta.url).href;
const { Camp } = (await import(url)) as typeof import('../fixtures/nomad.js');

const ROUNDS = 50;
const ATTEMPTS_MAX = 50;

test('idle workers steal actors that have a snapshot, and no note is lost', async () => {
  const system = await createActorSystem({ workers: 3, heapMiB: 8, onEvent: () => undefined });
  onTestFinished(() => system.stop());
  const camp = system.spawn(Camp, {}, { worker: 0 });
  const all = Array.from({ length: ROUNDS }, (_, n) => ROUNDS - n);
  const workers = new Set<string>();
  for (let attempt = 0; attempt < ATTEMPTS_MAX && workers.size < 2; attempt++) {
    const nomads = await camp.ask.found({ size: 24 });
    for (const nomad of nomads) nomad.tell.work({ left: ROUNDS });
    for (const nomad of nomads) {
      await expect.poll(() => nomad.ask.lines(), { timeout: 20_000 }).toHaveLength(ROUNDS);
      const lines = await nomad.ask.lines();
      expect(lines.map((line) => Number.parseInt(line, 10))).toEqual(all);
      for (const line of lines) workers.add(line.slice(-1));
    }
  }
  expect(workers.size).toBeGreaterThan(1);
});
