import { seededRandom } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import { countDeadLetters } from './dead-letters.js';
import { BEHAVIOURS, next, seen, Sender, Taker, upTo, usage } from './fixtures/series.js';
import { f64, reply, u32 } from './kinds.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import { waitingFor } from './mail-account.js';
import { Phase, Signal } from './phases.js';
import { steppedSystem } from './testing/index.js';
import type { SteppedSystem } from './testing/index.js';
import type { ActorThread } from './thread.js';
import { SlotSurvey } from './worker/slot-survey.js';

type Outcome = void | Promise<void> | Generator<number, void>;
interface Self {
  readonly ref: ActorRef;
  stop(): void;
}

let handle: (self: Self, read: () => number) => Outcome;

/** `long` is too long for a hand-off, and otherwise the same. */
const messages = { short: { n: u32 }, long: { n: u32, filler: f64 }, asked: reply(u32) };
const receive = {
  short: (self: Self, message: { readonly n: number }) => handle(self, () => message.n),
  long: (self: Self, message: { readonly n: number }) => handle(self, () => message.n),
  asked: (self: Self, message: { reply(n: number): void }) => {
    seen.push([self.ref.id.index, 'asked']);
    message.reply(0);
  },
};
const Shared = actor(import.meta.url, 'Shared', { state: {}, messages, receive });
const Isolate = actor(import.meta.url, 'Isolate', { init: () => 0, messages, receive });
type Member = ActorRef<typeof Shared>;

/** Actors of worker 0 that have had a turn, and that `restart` starts again. */
async function members(system: SteppedSystem): Promise<readonly Member[]> {
  const { main } = system;
  const all = upTo(5).map((n): Member =>
    (n < 3 ? system.spawn(0, Shared) : system.spawn(0, Isolate)));
  for (const { id } of all) main.words[main.blockOf(id.index) + ActorBlock.plain.restartType] = 1;
  await Promise.all([...all.map((member) => member.ask.asked()), system.settle()]);
  seen.length = 0;
  return all.map((member) => system.on(0, member));
}

function restart({ main: { words, mail }, main }: SteppedSystem, { id }: Member): void {
  const block = main.blockOf(id.index);
  const { idLow, idHigh, phase } = ActorBlock.word;
  if (words[block + phase] === Phase.down)
    mail.notices.signal(words[block + idLow], words[block + idHigh], Signal.start);
}

/** All that can be seen of a random run in which the messages are of one kind. */
async function run(seed: number, kind: 'short' | 'long') {
  const random = seededRandom(seed);
  const checks = seed % 2 === 0 ? 'off' : 'development';
  const system = steppedSystem({ behaviours: [Shared, Isolate], checks });
  const all = await members(system);
  const any = (): Member => all[random.below(all.length)];
  let [sent, handled] = [0, 0];
  const tell = (to: Member): void => {
    if (sent < 1_500) to.tell[kind]({ n: sent++, filler: 0 } as never); // `short` reads `n` alone
  };
  handle = (self, read) => {
    const note = (what: unknown): void => void seen.push([self.ref.id.index, what]);
    const to = any();
    note(read());
    // Mostly one message is on its way: with more, the run queue is seldom empty.
    if (++handled === sent || random.below(3) === 0) tell(to);
    switch (random.below(30)) {
      case 0: return void tell(to);
      case 1: return void tell(any());
      case 2: return note(to.room);
      case 3: return void to.ask.asked().catch(() => undefined);
      case 4: return void self.stop();
      case 5: return Promise.resolve().then(() => note(read()));
      case 6: return (function* steps() { tell(to); yield 2_000; note(read()); })();
      case 7: throw new Error('it fails');
      default: return undefined;
    }
  };
  tell(any());
  for (let round = 0; round < 400; round++) {
    system.workers[0].scheduler.turns.reductions = 1 + random.below(3);
    seen.push(system.step(0, 1 + random.below(40)));
    for (const member of all) restart(system, member);
    await Promise.resolve();
  }
  await system.settle();
  const { relays } = system.workers[0].scheduler.turns;
  const left = all.map((member) => usage(system.memory, member));
  return { seen: [...seen], left, dead: countDeadLetters(system.memory), relays: relays.length };
}

test.each(upTo(8))('HANDOFF-1: nobody can tell hand-offs from messages (seed %d)', async (seed) => {
  const long = await run(seed, 'long');
  const short = await run(seed, 'short');
  expect([long.relays, short.relays]).toEqual([0, 2]);
  expect(short.seen.length).toBeGreaterThan(1_500);
  expect({ ...short, relays: 0 }).toEqual(long);
  expect(short.left).toEqual(short.left.map(() => [0, 0]));
});

test.each([0, 2 ** 32 - 3])('ACTORS-I2: hand-offs have senders, and ids after %d', async (id) => {
  const system = steppedSystem({ behaviours: [Shared, Isolate] });
  const all = await members(system);
  const { words, mail } = system.workers[0].thread;
  const { idSequenceLow, idSequenceHigh, fromLow, toLow } = MessageSlot.plain;
  handle = (_, read) => {
    const at = mail.handoffs.fill() - MessageSlot.offset.inline / 4;
    const sequence = words[at + idSequenceHigh] * 2 ** 32 + (words[at + idSequenceLow] >>> 0);
    seen.push([sequence - id, words[at + fromLow], words[at + toLow]]);
    all[read() + 1]?.tell.short({ n: read() + 1 });
  };
  mail.stamp.own[idSequenceLow - MessageSlot.offset.timestamp / 4] = id;
  all[0].tell.short({ n: 0 });
  expect(system.step(0)).toBe(5);
  expect(seen).toEqual(all.map((to, n) => [n + 1, all[n - 1]?.id.index ?? 0, to.id.index]));
  expect(system.workers[0].scheduler.turns.relays).toHaveLength(2);
});

test('SURVEY-3: the slot that a dead worker had in hand may be that of hand-offs', async () => {
  const system = steppedSystem({ behaviours: [Shared, Isolate] });
  const [first, second] = await members(system);
  const [{ thread: living }, { thread: dead }] = system.workers;
  const { inHand, turnSequence } = ThreadBlock.word;
  handle = (_, read) => {
    if (read() === 0) return second.tell.short({ n: 1 });
    dead.words[dead.mail.threadBlock + inHand] = living.words[living.mail.threadBlock + inHand];
    dead.words[dead.mail.threadBlock + turnSequence] |= 1;
    const survey = new SlotSurvey(dead);
    survey.begin();
    return void seen.push([...survey.end().empty]);
  };
  first.tell.short({ n: 0 });
  system.step(0);
  expect([seen, system.workers[0].scheduler.turns.relays.length]).toEqual([[[]], 1]);
});

/** Runs the task in a turn that may make a hand-off to a taker. */
function handing(
  slots: number,
  task: (to: ActorRef<typeof Taker>, system: SteppedSystem) => void,
  times = 1,
) {
  const system = steppedSystem({ behaviours: BEHAVIOURS, slots, workers: 2 });
  const to = system.on(0, system.spawn(0, Taker));
  const sender = system.on(0, system.spawn(0, Sender));
  next.task = () => to.tell.bare();
  sender.tell.run({ to });
  system.step(0);
  seen.length = 0;
  next.task = () => task(to, system);
  for (let time = 0; time < times; time++) sender.tell.run({ to });
  return { system, to };
}

test.each([
  ['buffers', ({ buffers }: ActorThread) => buffers.allocate(0, 1)],
  ['replies', ({ mail }: ActorThread) => mail.reserve(1)],
])('HANDOFF-2: a hand-off has its slot, though %s take all others', (_, take) => {
  const { system, to } = handing(64, (taker, { workers: [{ thread }] }) => {
    taker.tell.take({ n: 1 });
    for (;;) take(thread);
  });
  system.step(0);
  expect(system.exits).toMatchObject([{ text: expect.stringContaining('(option slots)') }]);
  expect([seen, usage(system.memory, to)[1]]).toEqual([[1], 0]);
});

test('HANDOFF-1: a sender that has mail left goes on after its receiver', () => {
  const { system } = handing(64, (taker) => taker.tell.take({ n: seen.push('sent') }), 2);
  system.workers[0].scheduler.turns.reductions = 1;
  system.step(0);
  expect(seen).toEqual(['sent', 1, 'sent', 3]);
});

test('HANDOFF-1: other threads count it as mail', () => {
  const { system } = handing(64, (taker, { main }) => {
    taker.tell.take({ n: 1 });
    seen.push(waitingFor(main, taker.id.index));
  });
  system.step(0);
  expect(seen).toEqual([1, 1]);
});

test('HANDOFF-1: it keeps its sender while tells of others that have waited go out', async () => {
  const system = steppedSystem({ behaviours: [Shared, Isolate], mailboxCapacity: 4 });
  const [sender, receiver, drained] = await members(system);
  const full = system.on(0, system.spawn(1, Shared));
  const { words, mail } = system.workers[0].thread;
  const { fromLow } = MessageSlot.plain;
  for (const member of [full, drained]) while (member.room > 0) member.tell.short({ n: 0 });
  const waited = drained.tellWait.short({ n: 1 });
  handle = (self, read) => {
    const from = words[mail.handoffs.fill() - MessageSlot.offset.inline / 4 + fromLow];
    if (read() === 0 && self.ref.id.index === drained.id.index && drained.room === 4)
      sender.tell.short({ n: 2 });
    if (read() === 1 || read() === 3) seen.push([read(), from]);
    if (read() !== 2) return;
    receiver.tell.short({ n: 3 });
    void full.tellWait.short({ n: 0 });
  };
  system.step(0);
  await waited;
  expect(seen).toEqual([[3, sender.id.index], [1, 0]]);
});

test('HANDOFF-2: without a free slot a tell is refused, and is no hand-off', () => {
  const { system } = handing(64, (taker) => taker.tell.take({ n: 1 }));
  const { slots } = system.workers[0].thread.mail;
  while (slots.take() !== 0);
  system.step(0);
  expect(system.exits).toMatchObject([{ text: expect.stringContaining('no message slot') }]);
  expect(seen).toEqual([]);
});

test('ACTORS-O2: a hand-off comes after older mail of other threads, and before younger', () => {
  for (const order of [[1, 0], [0, 1]]) {
    const { system } = handing(256, (taker, { on }) => {
      for (const worker of order) on(worker, taker).tell.take({ n: worker });
    });
    system.step(0);
    system.step(0);
    expect(seen).toEqual(order);
  }
});
