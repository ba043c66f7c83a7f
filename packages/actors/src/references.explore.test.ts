/** A series of values by reference on a worker that dies, and whose successor may (ACTORS-P1). */
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { countDeadLetters } from './dead-letters.js';
import { DyingWorker, NEAR } from './fixtures/dying-worker.js';
import { upTo, usage } from './fixtures/series.js';
import { ref, value } from './kinds.js';

/** The first fills the worker's list of slots, and stays alone in its own. */
const NUMBERS = upTo(4);
let seen: number[];
let accepted: number;
let heldAt: number;

function* twoTurns(): Generator<number, void> {
  yield 2_000;
}

const Box = actor(import.meta.url, 'Box', {
  init: () => ({}),
  messages: { put: value<number>() },
  receive: {
    put: (_, message) => {
      seen.push(message.value);
      return message.value === heldAt ? twoTurns() : undefined;
    },
  },
});

const Sender = actor(import.meta.url, 'Sender', {
  state: {},
  messages: { run: { to: ref<typeof Box>() } },
  receive: {
    run: (_, { to }) => {
      for (const n of NUMBERS) {
        to.tell.put(n);
        accepted += 1;
      }
      accepted -= 1;
    },
  },
});

/** Checks the account after the deaths; returns how many there were. */
async function account(at: number[]): Promise<number> {
  const stage = new DyingWorker([Box, Sender], at);
  const to = stage.spawnOf(Box, NEAR, undefined);
  // The sender's own message is one, unless it is handled.
  [seen, accepted] = [[], 1];
  stage.spawnOf(Sender, NEAR, {}).tell.run({ to });
  await stage.settle();
  const { inHand, waiting, workerLost } = countDeadLetters(stage.memory);
  expect([seen, usage(stage.memory, to)], `deaths at ${at.join()}`)
    .toEqual([upTo(seen.length), [0, 0]]);
  // The message in hand at a death is counted, and may have been seen.
  expect(seen.length + inHand + waiting + workerLost - accepted, `deaths at ${at.join()}`)
    .toBeOneOf(upTo(1 + stage.deaths));
  return stage.deaths;
}

test.each([1, 2])(
  'ACTORS-O7, -W4: a worker dies at any access, and a handler holds value %d of a series',
  { tags: 'long', timeout: 120_000 },
  async (held) => {
    heldAt = held;
    let access = 1;
    while (await account([access]) > 0) {
      if (access % 3 === 0) await account([access, 1 + (access * 37) % 251]);
      access += 1;
    }
    expect([access > 100, seen]).toEqual([true, NUMBERS]);
  },
);

test('of a series that is held at a death, one was in hand and the rest is lost', async () => {
  const stage = new DyingWorker([Box, Sender], []);
  [seen, accepted, heldAt] = [[], 0, 1];
  stage.spawnOf(Sender, NEAR, {}).tell.run({ to: stage.spawnOf(Box, NEAR, undefined) });
  await stage.step(({ scheduler }) => void scheduler.step(3));
  stage.die();
  await stage.settle();
  expect([seen, countDeadLetters(stage.memory)])
    .toMatchObject([[0, 1], { inHand: 1, workerLost: 2 }]);
});
