/**
 * Mail and notices between threads under every interleaving (ACTORS-P1).
 * @module-tag long
 */
import { createReturnStacks, STACK_CLOSED } from '@ganglion/memory';
import { explore } from '@ganglion/memory/testing';
import type { Outcome, Scenario, ThreadContext } from '@ganglion/memory/testing';
import { describe, expect, it } from 'vitest';
import { idLow } from './actor-id.js';
import type { AnyBehaviour } from './contract.js';
import {
  ACTOR, BLOCK, HIGH, linkOf, LOW, mayEnd, mayRace, memoryOver, mend, OTHER, OWNER, plan,
  send, setup, SLOTS_EACH, threadAt, WORD_COUNT, workerOver,
} from './fixtures/explored-mail.js';
import type { Worker } from './fixtures/explored-mail.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import { Mailboxes } from './mailbox.js';
import { CONTROL_THREAD, MAIN_THREAD, Phase, Report, Signal } from './phases.js';
import { Sleeper } from './sleeper.js';
import { compileSpawn } from './spawn.js';
import type { ActorThread } from './thread.js';

const { plain, word } = ActorBlock;
const { handed } = ThreadBlock.word;

/** Sends numbered messages; notes those that were accepted. */
const sender =
  (thread: number, count: number) =>
  (words: Int32Array, { note }: ThreadContext): void => {
    const mail = new Mailboxes(memoryOver(words), thread, String);
    for (let number = 1; number <= count; number++) {
      if (send(mail, thread * 100 + number)) note(thread * 100 + number);
    }
  };

const owner =
  (steps: number, local: number) =>
  (words: Int32Array, { note }: ThreadContext): void => {
    const { mail, scheduler, tell } = workerOver(words, OWNER, note);
    for (let step = 0; step < steps; step++) {
      // Both ways of sending: SENDER-2.
      if (step < local && step % 2 === 0) send(mail, OWNER * 100 + step + 1);
      else if (step < local) tell(OWNER * 100 + step + 1);
      scheduler.step(100);
    }
    // The run queue is empty now; an actor left scheduled would never run again.
    expect(words[BLOCK + plain.scheduled]).toBe(0);
  };

/** Takes the freed index, if there is one, for a new actor of this thread. */
function respawn(thread: ActorThread): boolean {
  const behaviour = {} as AnyBehaviour; // the stand-in program is the only one
  try {
    const placement = { thread: thread.index, isPinned: false };
    return compileSpawn(thread, behaviour)(undefined, placement).low === NEXT.low;
  } catch {
    return false;
  }
}

/** A second look of the owner, after all threads have stopped. */
function handledLater({ words }: Outcome): number[] {
  const later: number[] = [];
  const { scheduler } = workerOver(words, OWNER, (value) => {
    later.push(value);
  });
  scheduler.step(100);
  return later;
}

const of = (thread: number, values: readonly number[]): number[] =>
  values.filter((value) => Math.floor(value / 100) === thread);

/** A word that nothing else uses: 1 once the second actor exists. */
const SPAWNED = WORD_COUNT - 1;
const NEXT = { low: idLow(ACTOR, 1), high: HIGH };

const scenario = (threads: Scenario['threads']): Scenario => ({
  wordCount: WORD_COUNT,
  setup,
  threads,
  mayRace,
  check(outcome) {
    const { notes, words } = outcome;
    const handled = [...(notes.at(-1) ?? []), ...handledLater(outcome)];
    for (const [thread, sent] of [MAIN_THREAD, OTHER].entries()) {
      expect(of(sent, handled)).toEqual(notes[thread].filter((value) => value > 0));
    }
    expect([words[BLOCK + plain.mailboxHead], words[BLOCK + word.remoteStack]]).toEqual([0, 0]);
    const debt = words[BLOCK + plain.localDebt] + words[BLOCK + word.remoteDebt];
    expect(debt).toBe(0);
  },
});

const ACCEPTED = 1_000;

type Hand = (giver: Worker) => void;

const shippedHand: Hand = ({ scheduler }) => scheduler.stealing.hand(ACTOR, OTHER);

/** Stealing.hand, with the taker where that stores NONE. */
const handWritingOwner: Hand = ({ mail: { words, notices } }) => {
  const links = { link: plan.sections.handedLinks.word, strideWords: 1 };
  notices.enter(ACTOR);
  Atomics.store(words, BLOCK + word.heir, OTHER);
  Atomics.store(words, BLOCK + word.owner, OTHER);
  createReturnStacks(words, links).push(threadAt(OTHER) + handed, ACTOR);
  notices.leave();
};

/**
 * The owner hands its actor over while mail comes: so many messages from the main thread, from the
 * giver, from the taker before it has the actor and after.
 */
const handOver = (
  { main, giver, taker }: { readonly main: number; readonly giver: number; readonly taker: number },
  hand: Hand = shippedHand,
): Scenario => ({
  wordCount: WORD_COUNT,
  setup(words) {
    setup(words);
    words[BLOCK + plain.scheduled] = 1;
  },
  mayRace,
  threads: [
    sender(MAIN_THREAD, main),
    (words, { note }) => {
      const worker = workerOver(words, OWNER, note);
      worker.tell(OWNER * 100 + 1);
      worker.mail.refill(BLOCK);
      hand(worker);
      for (let sent = OWNER * 100 + 2; sent < OWNER * 100 + 2 + giver; sent++)
        if (send(worker.mail, sent)) note(ACCEPTED + sent);
    },
    (words, { note }) => {
      const { scheduler, mail } = workerOver(words, OTHER, note);
      for (let sent = OTHER * 100 + 1; sent <= OTHER * 100 + taker; sent++) {
        if (send(mail, sent)) note(ACCEPTED + sent);
        scheduler.step(100);
      }
    },
  ],
  check({ words, notes }) {
    const handled = notes[2].filter((value) => value < ACCEPTED);
    const accepted = [...notes[1], ...notes[2]].map((value) => value - ACCEPTED);
    const first = workerOver(words, OTHER, (value) => { handled.push(value); });
    // Entries that came to the giver are forwarded.
    workerOver(words, OWNER, (value) => { handled.push(-value); }).scheduler.step(100);
    first.scheduler.step(100);
    expect(handled.filter((value) => value < 0)).toEqual([]);
    expect(of(MAIN_THREAD, handled)).toEqual(notes[0]);
    expect(of(OWNER, handled)).toEqual([OWNER * 100 + 1, ...of(OWNER, accepted)]);
    expect(of(OTHER, handled)).toEqual(of(OTHER, accepted));
    expect(words[BLOCK + plain.localDebt] + words[BLOCK + word.remoteDebt]).toBe(0);
    expect([words[BLOCK + word.owner], words[BLOCK + word.heir]]).toEqual([OTHER, OTHER]);
  },
});

/** The taker kills the actor while it is handed over. */
const killInTransit = (hand: Hand): Scenario => ({
  wordCount: WORD_COUNT,
  setup,
  mayRace: mayEnd,
  threads: [
    (words, { note }) => hand(workerOver(words, OWNER, note)),
    (words, { note }) => {
      const { mail, scheduler } = workerOver(words, OTHER, note);
      mail.notices.signal(LOW, HIGH, Signal.killed);
      scheduler.step(100);
    },
  ],
  check({ words }) {
    // The taker would make itself the owner of a free block, or of the next actor in it.
    if (words[threadAt(OTHER) + handed] === ACTOR)
      expect(words[BLOCK + word.phase], 'has ended in transit').toBe(Phase.running);
    for (const thread of [OWNER, OTHER])
      workerOver(words, thread, () => undefined).scheduler.step(100);
    expect([words[BLOCK + word.phase], words[BLOCK + word.owner]]).toEqual([Phase.free, 0]);
  },
});

/**
 * A worker sends and may die, while the main thread sends and the owner runs.
 * @param fates gets what became of the message of a worker that died
 */
const dyingSender = (way: 'send' | 'tell', fates: Set<string>): Scenario => ({
  wordCount: WORD_COUNT,
  setup,
  mayRace,
  threads: [
    sender(MAIN_THREAD, 1),
    way === 'send'
      ? sender(OTHER, 1)
      : (words, { note }) => workerOver(words, OTHER, note).tell(OTHER * 100 + 1),
    owner(1, 0),
  ],
  check({ words, notes, died }) {
    // The main thread has no successor; an owner's is in worker/succession.explore.test.ts.
    if (died[0] || died[2]) return;
    const ends = [...notes[2]];
    const worker = workerOver(words, OWNER, (value) => { ends.push(value); });
    let stacked = words[BLOCK + word.remoteStack];
    while (stacked !== 0 && stacked !== OTHER * SLOTS_EACH) stacked = words[linkOf(stacked)];
    if (died[1]) mend(worker, OTHER);
    worker.scheduler.step(100);
    // The mailbox is still heard.
    send(new Mailboxes(memoryOver(words), CONTROL_THREAD, String), CONTROL_THREAD * 100 + 1);
    worker.scheduler.step(100);
    const own = OTHER * 100 + 1;
    const fate = ends.filter((value) => Math.abs(value) === own)
      .map((value) => (value > 0 ? 'handled' : 'refused')).join() || 'unsent';
    if (died[1]) fates.add(fate);
    if (!died[1] || stacked !== 0) expect(fate).toBe('handled');
    expect(ends.filter((value) => Math.abs(value) !== own))
      .toEqual([MAIN_THREAD * 100 + 1, CONTROL_THREAD * 100 + 1]);
    // MAILBOX-6: no whole message is left, so one that is unsent had never been whole.
    const slot = plan.sections.slots.word + (OTHER * SLOTS_EACH * MessageSlot.size) / 4;
    expect(words[slot + MessageSlot.plain.toLow]).toBe(0);
    expect(words[BLOCK + plain.localDebt] + words[BLOCK + word.remoteDebt]).toBe(0);
  },
});

function takeReports(words: Int32Array, note: (value: number) => void): void {
  const mail = new Mailboxes(memoryOver(words), CONTROL_THREAD, String);
  mail.notices.takeReports((index, bits) => note(index * 10 + bits));
}

describe('mail between threads', { timeout: 60_000 }, () => {
  it('ACTORS-O2, NOTICE-1: two senders and an owner lose nothing and keep each order', () => {
    const { schedules } = explore(
      scenario([sender(MAIN_THREAD, 2), sender(OTHER, 1), owner(3, 0)]),
      { preemptions: 1 },
    );
    expect(schedules).toBeGreaterThan(100);
  });

  it('ACTORS-O2: a sender and an owner that sends to itself', () => {
    const { schedules } = explore(
      scenario([sender(MAIN_THREAD, 2), sender(OTHER, 0), owner(2, 2)]),
      { preemptions: 1 },
    );
    expect(schedules).toBeGreaterThan(100);
  });

  it('ACTORS-O4: what is accepted arrives, and every credit comes back', () => {
    const refused = new Set<number>();
    const tight = scenario([sender(MAIN_THREAD, 4), sender(OTHER, 4), owner(2, 2)]);
    explore(
      {
        ...tight,
        check(outcome) {
          refused.add(8 - outcome.notes[0].length - outcome.notes[1].length);
          tight.check(outcome);
        },
      },
      { preemptions: 1 },
    );
    expect(Math.max(...refused)).toBe(3);
  });

  it('NOTICE-3, SCHEDULER-1, SPAWN-2: the next actor of an index gets its mail only', () => {
    const ends = new Set<string>();
    const { schedules } = explore({
      wordCount: WORD_COUNT,
      setup,
      mayRace: mayEnd,
      threads: [
        (words, { note }) => {
          const mail = new Mailboxes(memoryOver(words), MAIN_THREAD, String);
          send(mail, 101);
          if (Atomics.load(words, SPAWNED) === 1 && send(mail, 901, NEXT)) note(901);
        },
        (words, { note }) => {
          const { scheduler } = workerOver(words, OWNER, note);
          for (let step = 0; step < 2; step++) scheduler.step(100);
        },
        (words, { note }) => {
          const { mail, scheduler, thread } = workerOver(words, OTHER, note);
          mail.notices.signal(LOW, HIGH, Signal.killed);
          if (!respawn(thread)) return;
          Atomics.store(words, SPAWNED, 1);
          scheduler.step(100);
        },
      ],
      check({ words, notes }) {
        const sent = notes[0].join();
        const [, first, later] = notes.map((values) => [...values]);
        // The first owner may have to forward it (ACTORS-O3).
        workerOver(words, OWNER, (value) => { first.push(value); }).scheduler.step(100);
        workerOver(words, OTHER, (value) => { later.push(value); }).scheduler.step(100);
        ends.add(`${words[SPAWNED]} ${first.join()} ${sent}`);
        expect(later.join()).toBe(sent);
        expect(first.every((value) => value === 101)).toBe(true);
        // MAILBOX-5: nothing waits in the block of an actor that has ended.
        expect(words[BLOCK + word.remoteStack]).toBe(words[SPAWNED] === 1 ? 0 : STACK_CLOSED);
        expect(words[BLOCK + plain.mailboxHead]).toBe(0);
        expect(words[BLOCK + plain.localDebt] + words[BLOCK + word.remoteDebt]).toBe(0);
      },
    }, { preemptions: 2 });
    expect(schedules).toBeGreaterThan(500);
    expect([...ends].toSorted()).toEqual(['0  ', '0 101 ', '1  ', '1  901', '1 101 ']);
  });

  it('ACTORS-O1, STEALING-1: an actor that is handed over keeps its mail and each order', () => {
    const runs = [
      { senders: { main: 1, giver: 0, taker: 1 }, preemptions: 2, atLeast: 1_000 },
      { senders: { main: 0, giver: 1, taker: 1 }, preemptions: 1, atLeast: 100 },
      { senders: { main: 1, giver: 0, taker: 2 }, preemptions: 1, atLeast: 100 },
    ];
    for (const { senders, preemptions, atLeast } of runs) {
      const { schedules } = explore(handOver(senders), { preemptions });
      expect(schedules).toBeGreaterThan(atLeast);
    }
  });

  it('catches a giver that still takes mail after it handed over (against ACTORS-O1)', () => {
    const seeded = handOver({ main: 1, giver: 0, taker: 1 }, (giver) => {
      shippedHand(giver);
      giver.mail.take(BLOCK);
    });
    expect(() => explore(seeded, { preemptions: 2 })).toThrow(/the check failed|threw/);
  });

  // Each order holds even so, by MAILBOX-2. But the plain look at `owner` (MAILBOX-4) then lets the
  // taker at the local end with nothing that orders it after the giver.
  it('ACTORS-P1: catches a giver that writes the new owner (against ACTORS-O1)', () => {
    const seeded = handOver({ main: 0, giver: 0, taker: 1 }, handWritingOwner);
    expect(() => explore(seeded, { preemptions: 1 }))
      .toThrow(`threads 1 and 2 race for word ${BLOCK + plain.mailboxTail}`);
  });

  it('ACTORS-O1, -P1: an actor in transit is not ended, unless the giver writes the owner', () => {
    expect(explore(killInTransit(shippedHand)).schedules).toBeGreaterThan(20);
    expect(() => explore(killInTransit(handWritingOwner))).toThrow('has ended in transit');
  });

  it.each(['send', 'tell'] as const)('ACTORS-W1, -W4, -P1: a %s that dies at any access', (way) => {
    const fates = new Set<string>();
    const bounds = { preemptions: 1, deaths: 1 };
    const { schedules } = explore(dyingSender(way, fates), bounds);
    expect(schedules).toBeGreaterThan(1_000);
    expect([...fates].toSorted()).toEqual(['handled', 'refused', 'unsent']);
  });

  it('NOTICE-4: a thread that sleeps has nothing to do', () => {
    let slept = 0;
    const { schedules } = explore(
      {
        wordCount: WORD_COUNT,
        setup,
        mayRace,
        threads: [
          sender(MAIN_THREAD, 1),
          (words) => {
            const mail = new Mailboxes(memoryOver(words), OTHER, String);
            mail.pushInbox(OWNER, 60);
          },
          (words, { note }) => {
            const { mail, scheduler } = workerOver(words, OWNER, note);
            scheduler.step(100);
            const heap = { trim: () => undefined };
            void new Sleeper({ mail, heap }).sleep(() => !scheduler.idle);
          },
        ],
        check({ words }) {
          const at = threadAt(OWNER);
          const asleep = words[at + ThreadBlock.word.sleeping] === 1;
          slept += asleep ? 1 : 0;
          const work = words[at + ThreadBlock.word.readyStack] + words[at + ThreadBlock.word.inbox];
          expect(asleep && work !== 0).toBe(false);
        },
      },
      { preemptions: 2 },
    );
    expect(slept).toBeGreaterThan(0);
    expect(schedules).toBeGreaterThan(100);
  });

  it('ACTORS-O5: every report reaches the control thread, joined or one by one', () => {
    const seen = new Set<string>();
    explore(
      {
        wordCount: WORD_COUNT,
        mayRace,
        threads: [
          (words) => {
            const { notices } = new Mailboxes(memoryOver(words), OWNER, String);
            notices.report(ACTOR, Report.started);
            notices.report(ACTOR, Report.exited);
            notices.report(2, Report.started);
          },
          (words, { note }) => {
            takeReports(words, note);
            takeReports(words, note);
          },
        ],
        check({ words, notes }) {
          const taken = [...notes[1]];
          takeReports(words, (value) => taken.push(value));
          seen.add(taken.filter((value) => value < 20).join());
          expect(taken.filter((value) => value >= 20)).toEqual([21]);
        },
      },
      { preemptions: 3 },
    );
    expect([...seen].toSorted()).toEqual(['11,12', '13']);
  });

  it.each([true, false])('NOTICE-2, SPAWN-2: a late mark hides no actor (starts: %s)', (starts) => {
    const { schedules } = explore({
      wordCount: WORD_COUNT,
      mayRace,
      threads: [
        (words) => new Mailboxes(memoryOver(words), MAIN_THREAD, String).notices.makeReady(ACTOR),
        (words) => {
          const { notices } = new Mailboxes(memoryOver(words), OTHER, String);
          Atomics.store(words, BLOCK + word.owner, OWNER);
          notices.announce(ACTOR, starts);
        },
      ],
      check({ words }) {
        const { notices } = new Mailboxes(memoryOver(words), OWNER, String);
        expect(notices.takeReady()).toBe(ACTOR);
        expect(notices.nextReady(ACTOR)).toBe(0);
      },
    }, { preemptions: 3 });
    expect(schedules).toBeGreaterThan(5);
  });

  it('catches an owner that looks before it clears the mark (against NOTICE-1)', () => {
    const seeded = scenario([
      sender(MAIN_THREAD, 2),
      sender(OTHER, 0),
      (words, { note }) => {
        const { mail, scheduler } = workerOver(words, OWNER, note);
        scheduler.drainReady = () => {
          if (mail.notices.takeReady() === ACTOR) scheduler.lookAt(ACTOR);
        };
        for (let step = 0; step < 2; step++) {
          scheduler.step(100);
          Atomics.store(words, BLOCK + word.ready, 0);
        }
      },
    ]);
    expect(() => explore(seeded, { preemptions: 2 })).toThrow(/the check failed/);
  });
});
