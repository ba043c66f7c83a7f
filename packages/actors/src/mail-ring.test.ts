/** Tells of worker 1 to actors of worker 0. Interleavings and deaths: mail-ring.explore.test.ts. */
import { seededRandom } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { countDeadLetters } from './dead-letters.js';
import { BEHAVIOURS, next, seen, Sender, Taker, takes, upTo, usage } from './fixtures/series.js';
import { ref } from './kinds.js';
import { ActorBlock } from './layouts.js';
import { MAILBOX_CAPACITY } from './limits.js';
import { waitingFor } from './mail-account.js';
import { RingBlock } from './ring-block.js';
import { steppedSystem } from './testing/index.js';

const CELLS = 64;
let onEnd: () => void;

const Witness = actor(import.meta.url, 'Witness', {
  init: () => 0,
  messages: { watch: { other: ref() } },
  receive: { watch: (self, { other }) => void self.monitor(other) },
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
  return { system, taker, near, far, inRing, mail: system.workers[0].thread.mail };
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
