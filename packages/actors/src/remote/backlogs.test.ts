/** Large messages of a node that is the test's, for actors whose worker is behind. */
import { msgpackCodec } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { fillHeap, near, Total } from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { inspectActor } from '../inspect.js';
import { ThreadBlock } from '../layouts.js';
import type { ActorRefObject } from '../ref-object.js';
import type { IdWords } from '../spawn.js';
import { Backlogs } from './backlogs.js';
import { FrameKind } from './frame.js';

const HEAP_MIB = 16;
/** The number of `length` among the messages of Total. */
const LENGTH = 5;

/** As the other node names it, and as this one does. */
type Target = IdWords & { readonly ref: ActorRef<typeof Total> };

interface Scene extends Near {
  spawn(worker: number): Promise<Target>;
  /** Asks for the length of so many texts. */
  ask(own: IdWords, times: number, length: number): void;
  queued(own: Target): number;
  /** The numbers of the asks that were answered. */
  answered(): readonly number[];
}

const wordsOf = (ref: ActorRef): IdWords => ref as ActorRefObject;

function scene(): Scene {
  const { link, system } = near({ workers: 2, heapMiB: HEAP_MIB });
  let asks = 0;
  return {
    link, system,
    spawn: async (worker) => {
      const ref = system.spawn(worker, Total);
      await system.settle();
      return { low: wordsOf(ref).low, high: 1 << 16, ref };
    },
    ask: (own, times, length) => {
      const ask = { ...own, detail: LENGTH, fromLow: 5_000 };
      const payload = msgpackCodec().encode('x'.repeat(length));
      for (let n = 0; n < times; n++)
        link.receive(FrameKind.ask, { ...ask, number: asks++, payload });
    },
    queued: ({ low, ref }) => inspectActor(system.main, low, wordsOf(ref).high).mailbox,
    answered: () => link.sent.filter(({ kind, detail }) => kind === FrameKind.reply && detail === 0)
      .map(({ number }) => number),
  };
}

/** Leaves so many segments free. */
function occupy({ system: { main } }: Near, free: number): void {
  while (main.heap.hasFreeSegments(free + 1)) main.heap.allocate(2 ** 20);
}

function stepAllButWorkers({ system: { ends, workers } }: Near): void {
  for (const end of ends) if (!workers.some((worker) => worker === end)) end.step();
}

test('BACKLOG-1: a backlog leaves room for other actors, and for this node', async () => {
  const node = scene();
  const [slow, idle] = [await node.spawn(0), await node.spawn(1)];
  occupy(node, 12);
  node.ask(slow, 60, 300_000);
  expect(node.queued(slow), 'two in each segment, and half of those').toBe(13);
  node.ask(idle, 1, 900_000);
  expect(node.queued(idle)).toBe(1);
  expect(node.system.main.heap.tryAllocate(900_000)).not.toBe(0);
  await node.system.settle();
  expect(node.answered().filter((number) => number < 60)).toEqual([...Array(60).keys()]);
});

test.each([
  [16_000, 64], [17_000, 31], [900_000, 1],
])('BACKLOG-1, -2: of %i bytes, %i take the last segment', async (length, count) => {
  const node = scene();
  const own = await node.spawn(0);
  occupy(node, 1);
  node.ask(own, 64, length);
  expect(node.queued(own)).toBe(count);
  await node.system.settle();
  expect(node.answered()).toHaveLength(64);
});

test('BACKLOG-1: what is small does not wait for it', async () => {
  const node = scene();
  const own = await node.spawn(0);
  node.ask(await node.spawn(1), 1, 1_000); // for a segment of small blocks
  occupy(node, 1);
  node.ask(own, 1, 900_000);
  node.ask(own, 1, 1_000);
  expect(node.queued(own)).toBe(2);
});

test('BACKLOG-1: it is filled up as it is handled, and grows with what comes free', async () => {
  const node = scene();
  const { heap } = node.system.main;
  const own = await node.spawn(0);
  const blocks = [1, 2, 3, 4].map(() => heap.allocate(2 ** 20));
  occupy(node, 7);
  node.ask(own, 20, 900_000);
  expect(node.queued(own)).toBe(4);
  node.system.step(0, 1);
  stepAllButWorkers(node);
  expect(node.answered()).not.toEqual([]);
  expect(node.queued(own)).toBe(4);
  for (const block of blocks) heap.free(block);
  heap.trim();
  stepAllButWorkers(node);
  expect(node.queued(own)).toBe(6);
});

test('BACKLOG-2: one goes that has itself taken the last segment', async () => {
  const node = scene();
  const own = await node.spawn(0);
  const payload = msgpackCodec().encode('x'.repeat(900_000));
  const berth = node.link.handler?.attachments.allocate(payload.length);
  berth?.set(payload);
  fillHeap(node.system, 2 ** 20);
  node.link.receive(FrameKind.ask, { ...own, detail: LENGTH, fromLow: 5_000 }, berth);
  expect(node.queued(own)).toBe(1);
});

test('BACKLOG-2: the next does not wait until the mail of others has ended', async () => {
  const node = scene();
  const own = await node.spawn(0);
  occupy(node, 2);
  node.ask(own, 5, 900_000);
  for (let turn = 0; turn < 30; turn++) {
    while (node.queued(own) < 3) own.ref.tell.add({ by: 1 });
    node.system.step(0, 1);
    stepAllButWorkers(node);
  }
  expect(node.answered()).toHaveLength(5);
});

test('SLEEPER-1: threads that sleep are woken after one has had to wait', async () => {
  const node = scene();
  const [slow, idle] = [await node.spawn(0), await node.spawn(1)];
  const { mail } = node.system.main;
  const sleeping = mail.threadBlock + ThreadBlock.word.sleeping;
  occupy(node, 2);
  mail.words[sleeping] = 1;
  node.ask(slow, 2, 900_000);
  expect(mail.words[sleeping]).toBe(1);
  node.ask(idle, 1, 20_000);
  expect(mail.words[sleeping]).toBe(0);
});

test('backlogs that have ended are forgotten', () => {
  const backlogs = new Backlogs(near().system.main);
  for (let low = 1; low <= 1_000; low++) backlogs.add(low, 20_000, 1, 1);
  expect(backlogs.size).toBeLessThanOrEqual(64);
});
