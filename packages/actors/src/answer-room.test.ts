/** Answers for a node that is the test's, and to which they arrive when it says so. */
import { msgpackCodec } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import type { ActorRef } from './contract/ref.js';
import { fillHeap, near, settled, Total } from './fixtures/near-node.js';
import { ThreadBlock } from './layouts.js';
import type { ActorRefObject } from './ref-object.js';
import { FrameKind } from './remote/frame.js';
import { failedOutcome } from './reply.js';

const HEAP_MIB = 64;
/** Its number among the messages of Total. */
const LINE = 6;
/** Takes a whole segment. */
const LARGE = 600_000;
const SMALL = 1_000;
const [FAILED, [NO_ROOM]] = failedOutcome('ACTORS_HEAP_EXHAUSTED', '');

async function scene() {
  const { link, system } = near({ heapMiB: HEAP_MIB });
  const total = system.spawn(0, Total);
  await system.settle();
  const { low } = total as ActorRef as ActorRefObject;
  let number = 0;
  /** One after the other; the link never looks full, as if all had been taken at once. */
  const ask = async (times: number, length: number): Promise<readonly string[]> => {
    const payload = new Uint8Array(Uint32Array.of(length).buffer);
    const asked = { low, high: 1 << 16, detail: LINE, fromLow: 5_000, payload };
    const outcomes: string[] = [];
    for (let n = 0; n < times; n++) {
      link.receive(FrameKind.ask, { ...asked, number: number++ });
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
  const freeSegments = (): number => HEAP_MIB - system.main.memory.blocks.ownedSegments();
  return { system, total, ask, arrive, freeSegments };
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
  expect(taken).toBeGreaterThan(HEAP_MIB - 6);
  system.workers[0]?.thread.heap.trim();
  expect(freeSegments()).toBe(Math.floor(taken * LARGE / 2 ** 20 / 16));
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

test('ANSWER-ROOM-3: threads are woken for each eighth of the heap that arrives', async () => {
  const { system: { main: { mail } }, ask, arrive } = await scene();
  const sleeping = mail.threadBlock + ThreadBlock.word.sleeping;
  await ask(50, LARGE);
  const wakes = Array.from({ length: 50 }, () => {
    mail.words[sleeping] = 1;
    arrive(1);
    return mail.words[sleeping] === 0;
  });
  expect(wakes.filter((isWoken) => isWoken)).toHaveLength(Math.floor(50 * LARGE / 2 ** 23));
});
