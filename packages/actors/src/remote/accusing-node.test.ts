/** A node with a slow link accuses the others of silence, which ask each other meanwhile. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { WholeNodes } from '../fixtures/whole-nodes.js';
import { reply, u32 } from '../kinds.js';

const ASK_MS = 30_000;

export const Busy = actor(import.meta.url, 'Busy', {
  state: {},
  messages: { work: reply(u32) },
  receive: { work: () => new Promise<void>(() => undefined) },
});

test('ROLL-1: asks between healthy nodes wait on, and those to the slow one fail', async () => {
  const scene = new WholeNodes(Busy);
  for (const id of 'abc') {
    void scene.join(id);
    await scene.time.run(3_000);
  }
  const ends: string[] = [];
  for (const [from, to] of ['ab', 'ba', 'ac']) {
    scene.node(from).system.spawnOn(to, Busy).ask.work({ timeoutMs: ASK_MS })
      .catch(({ code }: { readonly code: string }) => ends.push(`${from} asks ${to}: ${code}`));
  }
  await scene.time.run(1_000);
  scene.node('c').host.degrade({ networkMs: 3_000 });
  await scene.time.run(ASK_MS);
  expect(ends.toSorted()).toEqual([
    'a asks b: ACTORS_ASK_TIMEOUT', 'a asks c: ACTORS_UNREACHABLE', 'b asks a: ACTORS_ASK_TIMEOUT',
  ]);
});
