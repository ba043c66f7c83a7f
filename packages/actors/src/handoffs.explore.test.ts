/** Hand-offs on a worker that dies, and whose successor may (ACTORS-P1). */
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { countDeadLetters } from './dead-letters.js';
import { DyingWorker, NEAR } from './fixtures/dying-worker.js';
import { upTo, usage } from './fixtures/series.js';
import { ref, u32 } from './kinds.js';

const HOPS = 4;
/** What the runner of the second hop does after its tell. */
const ENDINGS = ['returns', 'tells again', 'throws', 'stops', 'yields'] as const;
const AGAIN = 100;

let ending: (typeof ENDINGS)[number] = 'returns';
let sent: number[] = [];
let seen: number[] = [];

function* twoTurns(): Generator<number, void> {
  yield 2_000;
}

const passes = { pass: { n: u32 } };
const Runner = actor(import.meta.url, 'Runner', {
  state: { next: ref<typeof passes>() },
  messages: { ...passes, link: { next: ref<typeof passes>() } },
  receive: {
    link: (self, { next }) => void (self.state.next = next),
    pass: (self, { n }) => {
      seen.push(n);
      for (const next of n === 2 && ending === 'tells again' ? [3, AGAIN] : [n + 1]) {
        if (n >= HOPS || self.state.next === undefined) return undefined;
        self.state.next.tell.pass({ n: next });
        sent.push(next);
      }
      if (n !== 2) return undefined;
      if (ending === 'throws') throw new Error('it fails');
      if (ending === 'stops') self.stop();
      return ending === 'yields' ? twoTurns() : undefined;
    },
  },
});

/** Checks the account after deaths at these accesses from now; returns how many there were. */
async function account(first: number, second?: number): Promise<number> {
  const stage = new DyingWorker([Runner], second === undefined ? [] : [Infinity, second]);
  const runners = upTo(HOPS + 1).map(() => stage.spawnOf(Runner, NEAR, {}));
  for (const [n, next] of runners.slice(1).entries()) runners[n].tell.link({ next });
  runners[HOPS].tell.link({ next: runners[0] });
  await stage.settle();
  [sent, seen] = [[0], []];
  runners[0].tell.pass({ n: 0 });
  stage.die(first);
  await stage.settle();
  const { inHand } = countDeadLetters(stage.memory);
  const lost = sent.filter((n) => !seen.includes(n));
  const thrown = Number(ending === 'throws' && sent.includes(3));
  const faults = Object.entries({
    twice: new Set(seen).size < seen.length,
    lost: lost.length > Math.min(stage.deaths, inHand - thrown),
    // A death ends the message of its turn, and the one that a generator holds.
    refused: inHand > thrown + Number(ending === 'yields') + stage.deaths,
    kept: runners.some((runner) => usage(stage.memory, runner).some(Boolean)),
    noHandoff: stage.deaths === 0 && stage.near.scheduler.turns.relays.length === 0,
  }).filter(([, isFault]) => isFault);
  expect(faults, `deaths at ${first}, ${second}`).toEqual([]);
  return stage.deaths;
}

test.each(ENDINGS)(
  'HANDOFF-3, ACTORS-W4: a worker dies at any access while a sender %s',
  { tags: 'long', timeout: 120_000 },
  async (how) => {
    ending = how;
    let access = 1;
    while (await account(access) > 0) {
      if (access % 2 === 0) await account(access, 1 + (access * 37) % 251);
      access += 1;
    }
    expect(access).toBeGreaterThan(100);
  },
);
