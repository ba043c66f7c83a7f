/** Letters that come back from another node late, or when there is no room. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { far, fillHeap, near, standIn, Total } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { ref } from '../kinds.js';
import { ThreadBlock } from '../layouts.js';
import { CONTROL_THREAD, reasonNumber } from '../phases.js';
import { KEPT } from './ended-stand-ins.js';
import { FrameKind } from './frame.js';

const letters: unknown[] = [];
/** Whom the last was for. */
let receiver: ActorRef | undefined;

const Writer = actor(import.meta.url, 'Writer', {
  state: {},
  messages: { write: { to: ref<typeof Total>() }, introduce: { to: ref<typeof Total>() } },
  receive: {
    write: (_self, { to }) => to.tell.note('x'.repeat(5_000)),
    introduce: (_self, { to }) => to.tell.friend({ who: to }),
  },
  returned: (_self, { message, payload, to }) => {
    letters.push([message, payload]);
    receiver = to;
  },
});

async function afterWriting(): Promise<ReturnType<typeof near>> {
  const node = near({ behaviours: [Total, Writer], slots: 256 });
  node.system.spawn(0, Writer).tell.write({ to: await standIn(node, 7) });
  await node.system.settle();
  letters.length = 0;
  return node;
}

test('LETTER-3: with a full heap a letter comes without its payload', async () => {
  const { link, system } = await afterWriting();
  fillHeap(system);
  link.receive(FrameKind.bounce, link.last(FrameKind.tell));
  await system.settle();
  expect(letters).toEqual([['note', undefined]]);
  expect(systemStats(system.main).deadLetters.waiting).toBe(1);
});

test('SURVEY-3: the control thread does not claim to be giving back a letter', async () => {
  const { link, system } = await afterWriting();
  link.receive(FrameKind.bounce, link.last(FrameKind.tell));
  await system.settle();
  const { words, mail } = system.main;
  const control = mail.threads + CONTROL_THREAD * ThreadBlock.size / 4;
  expect([letters.length, words[control + ThreadBlock.word.releasing]]).toEqual([1, 0]);
});

test('LETTER-3, RECEPTION-2: one without a slot is counted, and closes no connection', async () => {
  const { link, system } = await afterWriting();
  while (system.main.mail.slots.take() !== 0);
  for (let n = 0; n < 300; n++) link.receive(FrameKind.bounce, link.last(FrameKind.tell));
  await system.time.run(10).then(system.settle);
  expect(letters.length).toBeLessThan(300);
  expect(system.events).toContainEqual(expect.objectContaining({ kind: 'nodeRefused' }));
  expect([systemStats(system.main).deadLetters.waiting, link.refused]).toEqual([300, []]);
});

test.for([
  { kind: 'bounce', counted: 1 },
  { kind: 'letter', counted: 0 },
] as const)('LETTER-3: a $kind whose reference finds no block has no payload', async (given) => {
  const node = near({ behaviours: [Total, Writer], maxActors: 2 });
  const { link, system } = node;
  system.spawn(0, Writer).tell.introduce({ to: await standIn(node, 7) });
  await system.settle();
  letters.length = 0;
  const told = link.last(FrameKind.tell);
  const { low, high } = far(9);
  const stranger = { ...told, payload: new Uint8Array(Int32Array.of(low, high).buffer) };
  const total = link.sent.find(({ kind }) => kind === FrameKind.behaviour);
  link.receive(FrameKind.behaviour, { ...total });
  link.receive(FrameKind[given.kind], given.kind === 'bounce' ? stranger : {
    ...stranger, low: told.fromLow, high: told.fromHigh, fromLow: told.low, fromHigh: told.high,
    number: 1 + (total?.number ?? 0),
  });
  await system.settle();
  expect(letters).toEqual([['friend', undefined]]);
  expect(systemStats(system.main).deadLetters.waiting).toBe(given.counted);
});

test('LETTERS-3: mail that waits here when its actor ends is told of with the node', async () => {
  const node = near();
  const { link, system } = node;
  const total = await standIn(node, 7);
  link.receive(FrameKind.pause, far(7));
  total.tell.add({ by: 1 });
  await system.settle();
  link.receive(FrameKind.end, { ...far(7), detail: reasonNumber('normal') });
  await system.settle();
  expect(system.events).toMatchObject([{ kind: 'deadLetter', receiver: 'Total#7 on far' }]);
});

test('a letter of an actor that has no stand-in here is of one that has ended', async () => {
  const { link, system } = await afterWriting();
  const told = link.last(FrameKind.tell);
  const { low: fromLow, high: fromHigh } = far(9);
  link.receive(FrameKind.letter, { low: told.fromLow, high: told.fromHigh, fromLow, fromHigh });
  await system.settle();
  expect(() => receiver?.tell).toThrow(expect.objectContaining({ code: 'ACTORS_EXITED' }));
});

test.for([
  { when: 'right after', ms: 0, letter: ['note', 'x'.repeat(5_000)] },
  { when: 'long after', ms: KEPT.ms, letter: ['', undefined] },
])('LETTER-3, ENDED-1: a letter comes $when a burst of ends', async ({ ms, letter }) => {
  const node = near({ behaviours: [Total, Writer] });
  const { link, system } = node;
  system.spawn(0, Writer).tell.write({ to: await standIn(node, 7) });
  await system.settle();
  letters.length = 0;
  const told = link.last(FrameKind.tell);
  for (let low = 7; low <= 7 + KEPT.least; low++) {
    if (low > 7) await standIn(node, low);
    link.receive(FrameKind.end, { ...far(low), detail: reasonNumber('normal') });
  }
  await system.time.run(ms);
  link.receive(FrameKind.bounce, told);
  await system.settle();
  expect([letters, receiver?.alive]).toEqual([[letter], false]);
  const { deadLetters, slots } = systemStats(system.main);
  expect([deadLetters.waiting, slots.used]).toEqual([1, 0]);
});

test('a message that comes back with a sender of no behaviour makes no stand-in', async () => {
  const node = near();
  const { link, system } = node;
  (await standIn(node, 7)).tell.add({ by: 1 });
  await system.settle();
  const { used } = systemStats(system.main).actors;
  const told = link.last(FrameKind.tell);
  for (const number of [100, 2 ** 30])
    link.receive(FrameKind.bounce, { ...told, number, fromLow: 9, fromHigh: told.high });
  await system.settle();
  const { actors, deadLetters } = systemStats(system.main);
  expect([actors.used, deadLetters.waiting]).toEqual([used, 2]);
});
