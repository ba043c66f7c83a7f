import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { far, near, standIn } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { u32 } from '../kinds.js';
import { ActorBlock, MessageSlot } from '../layouts.js';
import { TIMER_MESSAGE } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import { SPAN_MAX } from '../serial.js';
import { FrameKind } from './frame.js';
import type { PlainTell } from './frame.js';
import { sendRepeats } from './repeats.js';

/** A stand-in with the tells 0 to 3, of which the first is in hand. */
async function scene() {
  const node = near();
  const total = await standIn(node, 7);
  for (let by = 0; by < 4; by++) total.tell.add({ by });
  const { main } = node.system;
  const { words, mail } = main;
  const { low, high } = total as ActorRef as ActorRefObject;
  const block = main.blockOf(low);
  mail.refill(block);
  const first = mail.take(block);
  const third = mail.nextSlot(words[block + ActorBlock.plain.mailboxHead]);
  const sent: number[] = [];
  const repeat = (tell: PlainTell, count: number): void =>
    void sent.push(...tell.words.subarray(tell.word, tell.word + count));
  const send = (most: number): object => {
    const tell = { low, high, detail: 0, words, word: main.payloadWord(first), bytes: 4 };
    const count = sendRepeats(mail, block, { repeat }, tell, { most, span: SPAN_MAX });
    const { used } = systemStats(main).slots;
    const left: number[] = [];
    for (let slot = mail.take(block); slot !== 0; slot = mail.take(block))
      left.push(words[main.payloadWord(slot)]);
    return { count, sent, left, used };
  };
  const headerOf = (slot: number): Int32Array =>
    words.subarray(main.payloadWord(slot) - MessageSlot.offset.inline / 4);
  return { send, first: headerOf(first), third: headerOf(third) };
}

test('repeats leave their slots and their mailbox, up to a limit', async () => {
  expect((await scene()).send(9)).toEqual({ count: 3, sent: [1, 2, 3], left: [], used: 1 });
  expect((await scene()).send(2)).toEqual({ count: 2, sent: [1, 2], left: [3], used: 2 });
});

test('MAILBOX-6: the slot of a repeat that was sent has no target', async () => {
  const { send, third } = await scene();
  send(9);
  expect(third[MessageSlot.plain.toLow]).toBe(0);
});

test.each(['message', 'askThread', 'fromLow', 'fromHigh', 'toLow', 'toHigh'] as const)(
  'REPEAT-1: a tell with another %s is none',
  async (field) => {
    const { send, third } = await scene();
    third[MessageSlot.plain[field]] += 1;
    expect(send(9)).toMatchObject({ sent: [1], left: [2, 3] });
  },
);

test('REPEAT-1: the message of a timer is none, also behind another', async () => {
  const { send, first, third } = await scene();
  for (const header of [first, third]) header[MessageSlot.plain.message] |= TIMER_MESSAGE;
  expect(send(9)).toMatchObject({ sent: [1], left: [2, 3] });
});

test('REPEAT-2: the mailbox has all its room again, and takes more', async () => {
  const node = near();
  const total = await standIn(node, 7);
  const { room } = total;
  node.link.sent.length = 0;
  for (let round = 0; round < 2; round++) {
    for (let by = 0; by < room; by++) total.tell.add({ by });
    await node.system.settle();
  }
  expect([total.room, node.link.sent.length]).toEqual([room, 2 * room]);
});

test.each([0, 1, 3, 33, 64])('a mailbox of tells with %i fields leaves whole', async (size) => {
  const names = Array.from({ length: size }, (_, field) => `f${field}`);
  const Sink = actor(import.meta.url, `Sink${size}`, {
    state: {},
    messages: { put: Object.fromEntries(names.map((name) => [name, u32])) },
    receive: { put: () => undefined },
  });
  const { system, link } = near({ behaviours: [Sink] });
  const sink = system.spawnOn('far', Sink);
  await system.settle();
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  const tells = Array.from({ length: sink.room }, (_, n) => names.map((__, at) => 100 * n + at));
  for (const fields of tells)
    sink.tell.put(Object.fromEntries(names.map((name, at) => [name, fields[at]])));
  await system.settle();
  const sent = link.sent.filter(({ kind }) => kind === FrameKind.tell);
  expect(sent.map(({ payload }) => [...new Int32Array(payload.buffer)])).toEqual(tells);
  expect([sink.room, systemStats(system.main).slots.used]).toEqual([160, 0]);
});
