/**
 * The mail ring under every interleaving, and with a death at every access (ACTORS-P1).
 * @module-tag long
 */
import { explore } from '@ganglion/memory/testing';
import type { Outcome, Scenario } from '@ganglion/memory/testing';
import { expect, test } from 'vitest';
import { idLow } from './actor-id.js';
import { countDeadLetters } from './dead-letters.js';
import { DyingWorker, FAR, NEAR } from './fixtures/dying-worker.js';
import {
  ACTOR, BLOCK, mayEnd, OTHER, OWNER, plan, send, setup, THIRD, threadAt, WORD_COUNT, workerOver,
} from './fixtures/explored-mail.js';
import type { Worker } from './fixtures/explored-mail.js';
import { BEHAVIOURS, seen, Taker, takes, upTo, usage } from './fixtures/series.js';
import { ActorBlock, ThreadBlock } from './layouts.js';
import { Sleeper } from './sleeper.js';

/** Two cells, and an actor is excluded by the third message in its list. */
const CAPACITY = 12;
const { plain, word } = ActorBlock;
const { rings } = plan.sections;
const FAILED = /the check failed/;

type Thread = Scenario['threads'][number];
type Way = 'tell' | 'send';

const over = (words: Int32Array, thread: number, note: (value: number) => void): Worker =>
  workerOver(words, thread, note, CAPACITY);

/** Sends numbered messages in these ways, and notes those that were accepted. */
const sender = (thread: number, ...ways: Way[]): Thread => (words, { note }) => {
  const { mail, tell } = over(words, thread, note);
  for (const [n, way] of ways.entries()) {
    try {
      if (way === 'tell') tell(thread * 100 + n);
      else if (!send(mail, thread * 100 + n)) continue;
    } catch (error) {
      if (error instanceof Error && /has ended/.test(error.message)) continue;
      throw error;
    }
    note(thread * 100 + n);
  }
};

const owner = (act: (worker: Worker) => unknown): Thread =>
  (words, { note }) => void act(over(words, OWNER, note));

/** The actor is admitted at first. Its owner is the last thread. */
function run(threads: Thread[], check: Scenario['check'], preemptions = 2): number {
  return explore({
    wordCount: WORD_COUNT,
    setup(words) {
      setup(words);
      words[BLOCK + word.ring] = OWNER;
    },
    // Plain on purpose: hints, looks that an atomic access follows, and the emptying of a cell.
    mayRace: (at) => mayEnd(at) || at === BLOCK + word.ring ||
      (at >= rings.word && at < rings.word + rings.count * rings.elementWords),
    threads,
    check,
  }, { preemptions }).schedules;
}

/** Once this worker has done the rest, all that was accepted is handled, in each sender's order. */
const handledBy = (thread: number) => ({ words, notes }: Outcome): void => {
  const handled = [...notes[notes.length - 1]];
  if (thread !== OWNER) {
    const giver = over(words, OWNER, () => undefined);
    expect(giver.mail.ring.slotsOf(OWNER)).toEqual([]);
    giver.scheduler.step(100);
  }
  over(words, thread, (value) => void handled.push(value)).scheduler.step(100);
  expect(handled.toSorted((a, b) => Math.floor(a / 100) - Math.floor(b / 100)))
    .toEqual(notes.slice(0, -1).flat());
  expect(words[BLOCK + plain.localDebt] + words[BLOCK + word.remoteDebt]).toBe(0);
};

const step = ({ scheduler }: Worker): number => scheduler.step(100);

/** The seeded bug: a seal that spends no position. */
const unsealed = (rest: (worker: Worker) => unknown) => (worker: Worker): void => {
  worker.mail.ring.seal = () => void worker.mail.ring.drain();
  rest(worker);
};

test('RING-2: a sender that fills the ring, or leaves it and returns, keeps its order', () => {
  for (const ways of [['tell', 'tell', 'tell', 'tell'], ['tell', 'send', 'tell']] as const)
    expect(run([sender(OTHER, ...ways), owner(step)], handledBy(OWNER))).toBeGreaterThan(100);
});

test('RING-5: two senders that meet at a position lose nothing', () => {
  const threads = [sender(OTHER, 'tell'), sender(THIRD, 'tell', 'tell'), owner(step)];
  expect(run(threads, handledBy(OWNER))).toBeGreaterThan(1_000);
});

test('RING-2: nobody slips into the ring while the stack is taken, unless no seal is made', () => {
  const senders = [sender(OTHER, 'send'), sender(THIRD, 'tell', 'send')];
  expect(run([...senders, owner(step)], handledBy(OWNER))).toBeGreaterThan(1_000);
  expect(() => run([...senders, owner(unsealed(step))], handledBy(OWNER))).toThrow(FAILED);
});

const hand = ({ mail, scheduler }: Worker): void => {
  mail.words[BLOCK + plain.scheduled] = 1;
  scheduler.stealing.hand(ACTOR, OTHER);
};

test('RING-1, ACTORS-O1: an actor that moves leaves nothing behind, unless no seal is made', () => {
  const third = sender(THIRD, 'tell', 'tell');
  expect(run([third, owner(hand)], handledBy(OTHER), 3)).toBeGreaterThan(100);
  expect(() => run([third, owner(unsealed(hand))], handledBy(OTHER))).toThrow(FAILED);
});

const kill: Thread = (words, { note }) => {
  const { thread, scheduler } = over(words, OWNER, note);
  thread.letters.end = (slot) => {
    note(words[thread.payloadWord(slot)]);
    return false;
  };
  scheduler.lives.end(ACTOR, 'killed');
};

test('RING-1, MAILBOX-5: the end of an actor finds a tell, or its sender is refused', () => {
  const accepted = new Set<number>();
  run([sender(OTHER, 'tell', 'tell'), kill], ({ words, notes: [sent, returned] }) => {
    accepted.add(sent.length);
    expect(returned).toEqual(sent);
    expect(words[BLOCK + plain.localDebt] + words[BLOCK + word.remoteDebt]).toBe(0);
  }, 3);
  expect([...accepted].toSorted()).toEqual([0, 1, 2]);
});

test('RING-3, ACTORS-O4: a busy actor gets all credits of its owner\'s end, and no more', () => {
  let most = 0;
  const drains = owner(({ mail, tell }) => {
    tell(1);
    tell(2);
    mail.ring.drain();
    mail.ring.drain();
  });
  run([sender(OTHER, 'tell', 'tell', 'tell', 'tell'), drains], ({ words }) => {
    over(words, OWNER, () => undefined).mail.ring.drain();
    most = Math.max(most, words[BLOCK + plain.localDebt]);
  });
  expect(most).toBe(over(new Int32Array(WORD_COUNT), OWNER, () => undefined).mail.localHalf);
});

test('NOTICE-4: a worker does not sleep on a tell in its ring', () => {
  const sleeps = owner(({ mail }) => new Sleeper({ mail, heap: { trim() {} } }).sleep(() => false));
  const schedules = run([sender(OTHER, 'tell'), sleeps], ({ words }) =>
    expect(words[threadAt(OWNER) + ThreadBlock.word.sleeping]).toBe(0));
  expect(schedules).toBeGreaterThan(10);
});

/** An actor of a worker that is admitted. */
async function admitted(stage: DyingWorker, thread: number) {
  const taker = stage.spawnOf(Taker, thread, {});
  await stage.settle();
  stage.main.words[stage.main.blockOf(taker.id.index) + word.ring] = thread;
  seen.length = 0;
  return taker;
}

/** Calls `account` for a death at every access, and for some of a successor too. */
async function everyDeath(account: (stage: DyingWorker, access: number) => Promise<void>) {
  for (let access = 1; ; access++) {
    for (const deathsAt of [[], [Infinity, 1 + (access * 37) % 151]]) {
      const stage = new DyingWorker(BEHAVIOURS, deathsAt);
      await account(stage, access);
      if (stage.deaths === 0) return access;
    }
  }
}

const ascending = (numbers: readonly unknown[]): unknown[] =>
  [...new Set(numbers)].toSorted((a, b) => Number(a) - Number(b));

test('RING-5, ACTORS-W4: a worker dies at any access of drains and seals', async () => {
  const accesses = await everyDeath(async (stage, access) => {
    const one = stage.on(stage.far, await admitted(stage, NEAR), Taker);
    const other = stage.on(stage.far, await admitted(stage, NEAR), Taker);
    stage.far.thread.mail.slots.stock();
    takes([0])(one);
    takes([20, 21, 22, 23])(other);
    takes([1])(one);
    expect(stage.main.mail.ring.slotsOf(NEAR)).toHaveLength(4);
    stage.die(access);
    await stage.settle();
    if (stage.deaths === 0) return;
    // Once round the ring, which is in use again two tells after the last death.
    let inRing = 0;
    let n = 2;
    for (let calm = 0; n < 8 || calm < 2; n++) {
      const { deaths } = stage;
      takes([n])(one);
      inRing = stage.main.mail.ring.countFor(one.id.index);
      await stage.settle();
      calm = stage.deaths === deaths ? calm + 1 : 0;
    }
    expect(inRing).toBe(1);
    for (const part of [seen.filter((x) => Number(x) < 20), seen.filter((x) => Number(x) >= 20)])
      expect(part, `at ${access}`).toEqual(ascending(part));
    expect(seen.length + countDeadLetters(stage.memory).inHand).toBeGreaterThanOrEqual(n + 4);
    expect([one, other].flatMap((taker) => usage(stage.memory, taker))).toEqual([0, 0, 0, 0]);
  });
  expect(accesses).toBeGreaterThan(100);
});

test('RING-5, ACTORS-W1: a sender dies at any access of pushes, the last in vain', async () => {
  const accesses = await everyDeath(async (stage, access) => {
    const taker = await admitted(stage, FAR);
    let sent = 2;
    await stage.step((near) => {
      const to = stage.on(near, taker, Taker);
      near.thread.mail.slots.stock();
      takes([0, 1])(to);
      stage.die(access);
      for (; sent < 5; sent++) to.tell.take({ n: sent });
      stage.die(Infinity);
    });
    await stage.settle();
    expect([upTo(sent), upTo(sent + 1)], `at ${access}`).toContainEqual(seen);
    expect(seen.length + countDeadLetters(stage.memory).workerLost).toBeLessThanOrEqual(sent + 1);
    expect(usage(stage.memory, taker)).toEqual([0, 0]);
  });
  expect(accesses).toBeGreaterThan(100);
});

test('RING-1: a successor finishes an exclusion', async () => {
  const stage = new DyingWorker(BEHAVIOURS, []);
  const taker = await admitted(stage, NEAR);
  stage.far.thread.mail.slots.stock();
  takes([1])(stage.on(stage.far, taker, Taker));
  stage.main.words[stage.main.blockOf(taker.id.index) + word.ring] = 0;
  stage.die();
  await stage.step();
  expect(stage.main.mail.ring.slotsOf(NEAR)).toEqual([]);
});

test('ACTORS-W1: what a sender has pushed just before its death is handled', async () => {
  const stage = new DyingWorker(BEHAVIOURS, []);
  const taker = await admitted(stage, FAR);
  stage.beforeWrite = () => {
    if (stage.main.mail.ring.slotsOf(FAR).length > 0) stage.die();
  };
  await stage.step((near) => {
    near.thread.mail.slots.stock();
    takes([1])(stage.on(near, taker, Taker));
  });
  await stage.settle();
  expect([stage.deaths, seen, countDeadLetters(stage.memory).workerLost]).toEqual([1, [1], 0]);
});

test('RING-1: a tell does not reach the next actor of its block, though that is admitted', () => {
  const replaced = owner(({ mail: { ring, words } }) => {
    ring.exclude(BLOCK);
    Atomics.store(words, BLOCK + word.idLow, idLow(ACTOR, 1));
    words[BLOCK + word.ring] = OWNER;
  });
  const schedules = run([sender(OTHER, 'tell'), replaced], ({ words }) =>
    expect(over(words, OWNER, () => undefined).mail.ring.slotsOf(OWNER)).toEqual([]));
  expect(schedules).toBeGreaterThan(10);
});
