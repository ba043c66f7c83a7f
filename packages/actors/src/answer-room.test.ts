/** Answers for a node that is the test's, and to which they arrive when it says so. */
import { msgpackCodec } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import type { ActorRef } from './contract/ref.js';
import { fillHeap, near, settled, Total } from './fixtures/near-node.js';
import { SystemBlock, ThreadBlock } from './layouts.js';
import type { ActorRefObject } from './ref-object.js';
import { FrameKind } from './remote/frame.js';
import { failedOutcome } from './reply.js';

const HEAP_MIB = 64;
/** Its number among the messages of Total. */
const LINE = 6;
/** Takes a whole segment. */
const LARGE = 600_000;
/** Is copied by the control thread. */
const SMALL = 15_000;
const [FAILED, [NO_ROOM]] = failedOutcome('ACTORS_HEAP_EXHAUSTED', '');

async function scene() {
  const { link, system } = near({ heapMiB: HEAP_MIB, slots: 16_384 });
  const total = system.spawn(0, Total);
  await system.settle();
  const own = total as ActorRef as ActorRefObject;
  let number = 0;
  const receive = (length: number, low = own.low): void => link.receive(FrameKind.ask, {
    low, high: 1 << 16, detail: LINE, fromLow: 5_000, number: number++,
    payload: new Uint8Array(Uint32Array.of(length).buffer),
  });
  /** One after the other; the link never looks full, as if all had been taken at once. */
  const ask = async (times: number, length: number): Promise<readonly string[]> => {
    const outcomes: string[] = [];
    for (let n = 0; n < times; n++) {
      receive(length);
      await system.settle();
      const { detail, payload: answer } = link.last(FrameKind.reply);
      if (detail === FAILED) outcomes.push(answer[0] === NO_ROOM ? 'noRoom' : 'failed');
      else outcomes.push(msgpackCodec().decode(answer) === 'x'.repeat(length) ? 'whole' : 'wrong');
    }
    return outcomes;
  };
  const arrive = (count: number): void => {
    for (const sent of link.attachments.splice(0, count)) link.handler?.attachments.free(sent);
  };
  /** But the last (LAST-SEGMENT-1). */
  const freeSegments = (): number => HEAP_MIB - 1 - system.main.memory.blocks.ownedSegments();
  const { mail, memory } = system.main;
  const sleeping = mail.threadBlock + ThreadBlock.word.sleeping;
  /** Whether the main thread is woken by that. */
  const wakes = (action: () => void): boolean => {
    mail.words[sleeping] = 1;
    action();
    return mail.words[sleeping] === 0;
  };
  const counted = () =>
    mail.words[memory.region.plan.sections.system.word + SystemBlock.word.answerGranules];
  return { system, total, receive, ask, arrive, freeSegments, wakes, counted };
}

test.for([SMALL, LARGE])('ANSWER-ROOM-1: no room for %i bytes fails the ask', async (length) => {
  const { system, total, ask } = await scene();
  const blocks = fillHeap(system);
  expect(await ask(2, length)).toEqual(['noRoom', 'noRoom']);
  expect(await settled(system, total.ask.get())).toBe(0);
  for (const block of blocks) system.main.heap.free(block);
  expect(await ask(1, length)).toEqual(['whole']);
});

test('ANSWER-ROOM-1: an answer that no block could hold is its handler\'s fault', async () => {
  const { ask } = await scene();
  expect(await ask(1, 2 ** 20)).toEqual(['failed']);
});

test('ANSWER-ROOM-1: on one node the handler still hears of a full heap', async () => {
  const { system, total } = await scene();
  fillHeap(system);
  await expect(settled(system, total.ask.line({ length: SMALL })))
    .rejects.toMatchObject({ code: 'ACTORS_EXITED' });
});

test('ANSWER-ROOM-2: large ones leave room, which small ones may use', async () => {
  const { ask, freeSegments, system } = await scene();
  const outcomes = await ask(HEAP_MIB, LARGE);
  const taken = outcomes.indexOf('noRoom');
  expect(outcomes).toEqual(outcomes.map((_, at) => (at < taken ? 'whole' : 'noRoom')));
  expect(taken).toBeGreaterThan(HEAP_MIB - 7);
  system.workers[0]?.thread.heap.trim();
  expect(freeSegments()).toBe(Math.round(taken / 16));
  expect(await ask(1, SMALL)).toEqual(['whole']);
});

test('ANSWER-ROOM-2: those that have arrived count no more', async () => {
  const { system, ask, arrive, freeSegments } = await scene();
  await ask(HEAP_MIB, LARGE);
  arrive(HEAP_MIB);
  system.workers[0]?.thread.heap.trim();
  while (freeSegments() > 2) system.main.heap.allocate(2 ** 20);
  expect(await ask(3, LARGE)).toEqual(['whole', 'whole', 'noRoom']);
});

test('ANSWER-ROOM-2: nor does one whose block goes to an asker on the same node', async () => {
  const { system, counted } = await scene();
  system.main.names.register('total', system.spawn(0, Total));
  const looped = system.actorOn('near', 'total', Total);
  const line = await settled(system, looped.ask.line({ length: LARGE }));
  expect([line.length, counted()]).toEqual([LARGE, 0]);
});

test('ANSWER-ROOM-3: threads are woken for each eighth of the heap that arrives', async () => {
  const { ask, arrive, wakes } = await scene();
  await ask(50, LARGE);
  const woken = Array.from({ length: 50 }, () => wakes(() => arrive(1)));
  expect(woken.filter((isWoken) => isWoken)).toHaveLength(Math.floor(50 / (HEAP_MIB / 8)));
});

test('ANSWER-ROOM-3: and by an answer that finds no room, but by no other', async () => {
  const { system, receive, wakes } = await scene();
  const answer = (): boolean => {
    receive(LARGE);
    return wakes(() => system.step(0));
  };
  expect(answer()).toBe(false);
  fillHeap(system);
  expect(answer()).toBe(true);
});

test.for([
  [LARGE, 4], [SMALL, 2],
])('ANSWER-ROOM-4: answers of %i bytes leave %i MiB while none is taken', async (figures) => {
  const [length = 0, spared] = figures;
  const { system, receive, arrive, freeSegments, counted } = await scene();
  const askable = () => (system.spawn(0, Total) as ActorRef as ActorRefObject).low;
  const actors = Array.from({ length: length === LARGE ? 1 : 42 }, askable);
  await system.settle();
  for (const low of actors) for (let n = 0; n < 100; n++) receive(length, low);
  while (system.step(0) > 0);
  system.workers[0]?.thread.heap.trim();
  expect(freeSegments()).toBe(spared);
  await system.settle();
  arrive(HEAP_MIB);
  expect(counted()).toBe(0);
});
