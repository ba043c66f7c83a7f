/** Series and held messages on a worker that dies, and whose successor may (ACTORS-P1). */
import { expect, test } from 'vitest';
import { countDeadLetters } from './dead-letters.js';
import { DyingWorker, NEAR } from './fixtures/dying-worker.js';
import {
  BEHAVIOURS, next, seen, Sender, STOPS, Taker, THROWS, upTo, usage, YIELDS,
} from './fixtures/series.js';

/** Checks the account after the deaths; returns how many there were. */
async function account(numbers: number[], restartType: number, at: number[]): Promise<number> {
  const stage = new DyingWorker(BEHAVIOURS, at);
  const to = stage.spawnOf(Taker, NEAR, {}, restartType);
  // The sender's own message is one, unless it is handled.
  let accepted = 1;
  seen.length = 0;
  next.task = (near) => {
    for (const n of numbers) {
      near.tell.take({ n });
      accepted += 1;
    }
    accepted -= 1;
  };
  stage.spawnOf(Sender, NEAR, {}).tell.run({ to });
  await stage.settle();
  expect(seen, `deaths at ${at.join()}`).toEqual(numbers.filter((n) => seen.includes(n)));
  expect(usage(stage.memory, to), `deaths at ${at.join()}`).toEqual([0, 0]);
  const { inHand, waiting } = countDeadLetters(stage.memory);
  // The message in hand at a death is counted, and may have been seen.
  expect(seen.length + inHand + waiting - accepted, `deaths at ${at.join()}`)
    .toBeOneOf(upTo(1 + stage.deaths));
  expect(inHand, `deaths at ${at.join()}`)
    .toBeLessThanOrEqual(Number(numbers.includes(THROWS)) + stage.deaths);
  return stage.deaths;
}

test.each([
  ['restarts', [1, THROWS, 2, STOPS, 3, 4], 1],
  ['ends', [1, STOPS, 2, 3, 4], 0],
  ['holds one of a series', [YIELDS, 1, 2], 1],
  ['holds the last but one', [1, YIELDS, 2], 1],
  ['holds a single message', [YIELDS], 1],
])(
  'ACTORS-W1, -W4: a worker dies at any access while the receiver %s',
  { tags: 'long', timeout: 120_000 },
  async (_, numbers, restartType) => {
    let access = 1;
    while (await account(numbers, restartType, [access]) > 0) {
      if (access % 3 === 0) await account(numbers, restartType, [access, 1 + (access * 37) % 251]);
      access += 1;
    }
    expect(access).toBeGreaterThan(100);
  },
);
