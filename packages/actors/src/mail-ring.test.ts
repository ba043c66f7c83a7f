/** Tells of worker 1 to actors of worker 0. Interleavings and deaths: mail-ring.explore.test.ts. */
import { seededRandom } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { countDeadLetters } from './dead-letters.js';
import { BEHAVIOURS, next, seen, Sender, Taker, takes, upTo, usage } from './fixtures/series.js';
import type { Task } from './fixtures/series.js';
import { ref } from './kinds.js';
import { ActorBlock } from './layouts.js';
import { MAILBOX_CAPACITY } from './limits.js';
import { waitingFor } from './mail-account.js';
import { RingBlock } from './ring-block.js';
import { steppedSystem } from './testing/index.js';

const CELLS = 64;
const TIMERS = 96;
let onEnd: () => void;

const Witness = actor(import.meta.url, 'Witness', {
  init: () => 0,
  messages: { watch: { other: ref() }, note: {}, stall: {} },
  receive: {
    watch: (self, { other }) => void self.monitor(other),
    note: () => void seen.push('note'),
    stall: (self) => {
      for (let n = 0; n < TIMERS; n++) self.after(1, self.ref).note();
      return new Promise<void>(() => {});
    },
  },
  down: () => onEnd(),
  terminate: () => onEnd(),
});

/** A taker that is admitted, as each thread addresses it. */
async function start() {
  const system = steppedSystem({ behaviours: [...BEHAVIOURS, Witness] });
  const taker = system.spawn(0, Taker);
  const [near, far] = [system.on(0, taker), system.on(1, taker)];
  far.tell.bare();
  await system.settle();
  seen.length = 0;
  const inRing = (): number => system.main.mail.ring.countFor(taker.id.index);
  const push = (count: number, tell = (): void => far.tell.bare()): void => {
    for (let n = 0; n < count; n++) {
      system.workers[1].thread.mail.slots.stock();
      tell();
    }
  };
  return { system, taker, near, far, inRing, push, mail: system.workers[0].thread.mail };
}

test('a tell through the ring writes nothing of its actor, and is seen to wait', async () => {
  const { system, taker, far, mail } = await start();
  const block = system.main.blockOf(taker.id.index);
  const words = mail.words.subarray(block, block + ActorBlock.size / 4);
  const before = words.slice();
  takes([1, 2])(far);
  expect(words).toEqual(before);
  expect([waitingFor(system.main, taker.id.index), mail.posts.glance(1)]).toEqual([2, 1]);
  expect([system.workers[0].hasWork, system.step(0), seen]).toEqual([true, 2, [1, 2]]);
});

test('after an ask, or a tell of the main thread, one tell goes through the stack', async () => {
  const { system, taker, far, inRing } = await start();
  for (const other of [() => void far.ask.read(), () => taker.tell.bare()]) {
    const counts: number[] = [];
    for (const send of [other, () => far.tell.bare(), () => far.tell.bare()]) {
      send();
      counts.push(inRing());
      await system.settle();
    }
    expect(counts).toEqual([0, 0, 1]);
  }
});

test('RING-2: what a full ring does not take follows in order, with its payload', async () => {
  const { system, taker, far, mail, inRing } = await start();
  // Or a first tell of each new chunk of slots would take the stack.
  for (const n of upTo(CELLS + 2)) {
    system.workers[1].thread.mail.slots.stock();
    far.tell.wide({ x: n / 2, y: n });
  }
  expect([inRing(), mail.ringCells]).toEqual([CELLS, CELLS]);
  await system.settle();
  expect(seen).toEqual(upTo(CELLS + 2).map((n) => [n / 2, n]));
  expect(usage(system.memory, taker)).toEqual([0, 0]);
});

test.each([2 ** 31, 2 ** 32])('positions go on past %d', async (edge) => {
  const { system, far, inRing, mail: { words, rings, thread } } = await start();
  const ring = rings + (thread * RingBlock.size) / 4;
  const cells = ring + RingBlock.offset.cells / 4;
  words[ring + RingBlock.word.head] = words[ring + RingBlock.word.tail] = edge - CELLS;
  words.fill(1 - edge / CELLS, cells, cells + CELLS);
  for (const n of upTo(3 * CELLS)) {
    system.workers[1].thread.mail.slots.stock();
    takes([n])(far);
    expect([inRing(), system.step(0)]).toEqual([1, 1]);
  }
  expect(seen).toEqual(upTo(3 * CELLS));
});

test.each(upTo(24))('RING-3, ACTORS-O4: the bound is exact (%d)', async (seed) => {
  const { system, taker, near, far, mail } = await start();
  const random = seededRandom(seed);
  const refusals: object[] = [];
  let queued = 0;
  const tell = (to: typeof near, count: number): void => {
    try {
      for (let n = 0; n < count; n++, queued++) {
        system.workers[1].thread.mail.slots.stock();
        to.tell.take({ n: queued });
      }
    } catch (error) {
      refusals.push({ error, isEarly: queued < MAILBOX_CAPACITY / (to === near ? 1 : 2) });
    }
  };
  const fill = (): void => {
    tell(random.below(2) === 0 ? near : far, random.below(60));
    if (random.below(2) === 0) mail.ring.drain();
    tell(near, random.below(2) * random.below(60));
    for (const to of [far, near]) tell(to, MAILBOX_CAPACITY);
  };
  // Within a turn tells make series.
  next.task = fill;
  if (seed % 2 === 0) fill();
  else system.spawn(0, Sender).tell.run({ to: taker });
  await system.settle();
  expect([queued, seen.length]).toEqual([MAILBOX_CAPACITY, MAILBOX_CAPACITY]);
  const full = { error: { code: 'ACTORS_MAILBOX_FULL' }, isEarly: false };
  expect(refusals).toMatchObject([full, full]);
});

test('ACTORS-O4: the room of the owner counts what is in the ring', async () => {
  const { near, far } = await start();
  takes([1, 2])(far);
  expect(near.room).toBe(MAILBOX_CAPACITY - 2);
});

test('RING-1: the mail of an actor that ends is returned', async () => {
  const { system, taker, far } = await start();
  takes([1, 2])(far);
  system.workers[0].scheduler.lives.end(taker.id.index, 'killed');
  expect([countDeadLetters(system.memory).waiting, usage(system.memory, taker)])
    .toEqual([2, [0, 0]]);
});

test('RING-4: a send outside of a turn comes after what is in the ring', async () => {
  const { system, near, far } = await start();
  takes([1])(far);
  takes([2])(near);
  await system.settle();
  expect(seen).toEqual([1, 2]);
});

test('RING-4: what follows from a later message in a stack does not overtake', async () => {
  const { system, taker, far } = await start();
  const [first, second] = upTo(2).map(() => system.spawn(0, Sender));
  // The other worker sends in the midst of a run of turns.
  next.task = () => {
    takes([1])(far);
    system.on(1, second).tell.run({ to: far });
    next.task = takes([2]);
  };
  for (const sender of [first, second]) sender.tell.run({ to: taker });
  await system.settle();
  expect(seen).toEqual([1, 2, 2]);
});

test.each(['signal', 'news'])('RING-4: what follows from a %s does not overtake', async (way) => {
  const { system, near, far } = await start();
  const [witness, other] = [system.spawn(0, Witness), system.spawn(1, Taker)];
  witness.tell.watch({ other });
  await system.settle();
  onEnd = () => takes([2])(near);
  takes([1])(far);
  system.exit(way === 'signal' ? witness : other, 'shutdown');
  system.step(1);
  await system.settle();
  expect(seen).toEqual([1, 2]);
});

test('RING-4, ACTORS-O2: a worker that takes an actor has what that has told before', async () => {
  const { system, far, inRing, mail } = await start();
  const sender = system.spawn(1, Sender);
  takes([1])(far);
  system.workers[1].scheduler.stealing.hand(sender.id.index, mail.thread);
  system.workers[0].scheduler.stealing.takeHanded();
  expect(inRing()).toBe(0);
});

test.each([
  ['of a full ring', CELLS, 'exclude'], ['by a drain that excludes', CELLS / 2, 'drain'],
] as const)('RING-1: a seal %s spends a position', async (_, count, how) => {
  const { system, taker, push, mail } = await start();
  push(count);
  mail.ring[how](system.main.blockOf(taker.id.index));
  const ring = mail.rings + (mail.thread * RingBlock.size) / 4;
  expect([RingBlock.word.head, RingBlock.word.tail].map((word) => mail.words[ring + word]))
    .toEqual([count + 1, count + 1]);
});

test('RING-3: an actor without the credits for it is not admitted', async () => {
  const { system, taker, near, push, inRing, mail } = await start();
  takes(upTo(CELLS))(near);
  push(1);
  mail.refill(system.main.blockOf(taker.id.index));
  push(1);
  expect(inRing()).toBe(0);
});

test('RING-3: timers take no credit that is kept for the ring', async () => {
  const { system, push } = await start();
  const witness = system.on(1, system.spawn(0, Witness));
  witness.tell.stall();
  await system.settle();
  await system.time.run(50);
  expect(waitingFor(system.main, witness.id.index)).toBe(TIMERS);
  expect(() => push(MAILBOX_CAPACITY, () => witness.tell.note())).toThrow(/mailbox/);
  expect(waitingFor(system.main, witness.id.index)).toBeLessThanOrEqual(MAILBOX_CAPACITY);
});

test('SCHEDULER-3: a tell that is drained between two downs does not overtake a kill', async () => {
  const { system, taker, near, far } = await start();
  const witness = system.spawn(0, Witness);
  const others = upTo(2).map(() => system.spawn(1, Taker));
  for (const other of others) system.on(1, witness).tell.watch({ other });
  await system.settle();
  next.task = () => {
    system.on(0, witness).tell.note();
    for (const other of others) system.exit(other, 'killed');
    system.step(1);
  };
  onEnd = () => {
    onEnd = () => takes([2])(near);
    system.exit(witness, 'killed');
    system.on(1, witness).tell.note();
    takes([1])(far);
  };
  system.spawn(0, Sender).tell.run({ to: taker });
  await system.settle();
  expect(seen).toEqual([1, 2]);
});

test('RUN-QUEUE-3: an actor that a drain puts on the top is not lost', async () => {
  const { system, taker, far, mail } = await start();
  const [sender, child] = [system.spawn(0, Sender), system.spawn(0, Taker)];
  // As of an actor that had its first turn by a stale entry of its index.
  mail.words[system.main.blockOf(taker.id.index) + ActorBlock.plain.isNew] = 1;
  next.task = (to) => {
    takes([1, 2])(to);
    takes([3])(system.on(1, child));
    takes([4])(far);
  };
  sender.tell.run({ to: child });
  await system.settle();
  expect(seen).toEqual([1, 2, 3, 4]);
});

test('HANDOFF-1: who has made a hand-off gets the mail that it has drained', async () => {
  const { system, taker, far, mail } = await start();
  const [first, second] = upTo(2).map(() => system.spawn(0, Sender));
  next.task = () => undefined;
  for (const sender of [first, second]) system.on(1, sender).tell.run({ to: far });
  await system.settle();
  const tasks: Task[] = [
    (to) => system.on(0, second).tell.run({ to }),
    (to) => {
      takes([1])(to);
      system.on(1, second).tell.run({ to: far });
      mail.ring.drain();
    },
    takes([2]),
  ];
  next.task = (to) => tasks.shift()?.(to);
  first.tell.run({ to: taker });
  await system.settle();
  expect(seen).toEqual([1, 2]);
});
