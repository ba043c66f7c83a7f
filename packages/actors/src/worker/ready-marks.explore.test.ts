/** An actor that is stolen may still be in the ready stack of its giver (NOTICE-2). */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { DyingWorker, FAR, NEAR } from '../fixtures/dying-worker.js';
import type { StageWorker } from '../fixtures/dying-worker.js';
import { u32 } from '../kinds.js';

let handled: number[] = [];

const Noter = actor(import.meta.url, 'Noter', {
  state: {},
  messages: { note: { n: u32 } },
  receive: { note: (_self, message) => void handled.push(message.n) },
});

/** Hands over an actor that is in the giver's ready stack, on top of one that stays. */
async function stolen(stage: DyingWorker, giver: StageWorker, taker: number) {
  const { thread, scheduler } = giver;
  const [stays, moved] = [0, 1].map(() => stage.spawnOf(Noter, thread.index, {}));
  const asGiver = async (run: () => void): Promise<void> =>
    (giver === stage.near ? stage.step(run) : run());
  handled = [];
  await asGiver(() => stage.on(giver, moved, Noter).tell.note({ n: 1 }));
  stays.tell.note({ n: 2 });
  moved.tell.note({ n: 3 });
  await asGiver(() => scheduler.stealing.hand(thread.mail.runQueue.pop(), taker));
  return moved;
}

test('ACTORS-W1: a giver that dies anywhere in its ready stack leaves no actor deaf', async () => {
  for (let access = 1, hasDied = true; hasDied; access++) {
    const stage = new DyingWorker([Noter], []);
    const moved = await stolen(stage, stage.near, FAR);
    stage.far.scheduler.step(100);
    stage.die(access);
    await stage.step(({ scheduler }) => scheduler.drainReady());
    hasDied = stage.deaths > 0;
    stage.die(Infinity);
    await stage.settle();
    moved.tell.note({ n: 4 });
    await stage.settle();
    expect([access, handled.toSorted()]).toEqual([access, [1, 2, 3, 4]]);
  }
});

test("ACTORS-W1: a thief's successor leaves an actor in its giver's ready stack", async () => {
  const stage = new DyingWorker([Noter], []);
  const moved = await stolen(stage, stage.far, NEAR);
  await stage.step();
  stage.die();
  await stage.step();
  moved.tell.note({ n: 4 });
  await stage.settle();
  expect(handled.toSorted()).toEqual([1, 2, 3, 4]);
});
