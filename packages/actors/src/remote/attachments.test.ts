/** Large payloads between a node and one that is the test's. */
import { msgpackCodec } from '@ganglion/runtime';
import { expect, test, vi } from 'vitest';
import { BulkTraffic } from '../bulk-traffic.js';
import type { ActorRef } from '../contract/ref.js';
import { textOf } from '../errors.js';
import {
  FAR, fillHeap, near, settled, standIn, Total,
} from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { ThreadBlock } from '../layouts.js';
import { Mailboxes } from '../mailbox.js';
import type { ActorRefObject } from '../ref-object.js';
import type { IdWords } from '../spawn.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { encodeFrame, FrameKind } from './frame.js';

/** How many blocks of the heap somebody has. */
function blocksOf({ main }: SteppedSystem): number {
  let count = 0;
  main.memory.blocks.eachLive(undefined, () => void (count += 1));
  return count;
}

/** With an actor that the other node knows. */
async function withTotal(): Promise<Near & { readonly own: IdWords }> {
  const node = near();
  await standIn(node, 7);
  const here = node.system.spawn(0, Total, { sum: 3 });
  await node.system.settle();
  node.link.receive(FrameKind.behaviour, node.link.last(FrameKind.behaviour));
  const { low } = here as ActorRef as ActorRefObject;
  return { ...node, own: { low, high: 1 << 16 } };
}

const text = 'x'.repeat(50_000);
const encoded = msgpackCodec().encode(text);

/** As the other node sends it: into memory that this one gives. */
function attachmentFor({ link }: Near): Uint8Array {
  const berth = link.handler?.attachments.allocate(encoded.length) ?? new Uint8Array();
  berth.set(encoded);
  return berth;
}

test('BULK-1: what leaves and what comes is counted', async () => {
  const node = near();
  const total = await standIn(node, 7);
  const traffic = new BulkTraffic(node.system.main);
  expect(traffic.isHeavy(0)).toBe(false);
  total.tell.note('x'.repeat(600_000));
  await node.system.settle();
  expect([traffic.isHeavy(10), traffic.isHeavy(20)]).toEqual([true, false]);
  node.link.handler?.attachments.allocate(600_000);
  expect(traffic.isHeavy(30)).toBe(true);
});

test('ATTACHMENT-1: leaves without a copy, and frees its block when it arrived', async () => {
  const node = near();
  const { link, system } = node;
  const total = await standIn(node, 7);
  const before = blocksOf(system);
  total.tell.note(text);
  const asked = total.ask.length(text);
  await system.settle();
  expect(link.attachments.map((sent) => msgpackCodec().decode(sent))).toEqual([text, text]);
  const [told, other] = link.attachments;
  expect([told?.buffer, other?.buffer].every((at) => at === system.main.bytes.buffer)).toBe(true);
  expect(blocksOf(system)).toBeGreaterThan(before);
  const { number } = link.last(FrameKind.ask);
  link.receive(FrameKind.reply, { number, payload: new Uint8Array([5, 0, 0, 0]) });
  expect(await settled(system, asked)).toBe(5);
  for (const sent of link.attachments) link.handler?.attachments.free(sent);
  await system.settle();
  expect(blocksOf(system)).toBe(before);
});

test('ATTACHMENT-1: that comes back is a dead letter, and its block is free', async () => {
  const node = near();
  const { link, system } = node;
  const total = await standIn(node, 7);
  const before = blocksOf(system);
  total.tell.note(text);
  await system.settle();
  const { low, high, detail } = link.last(FrameKind.tell);
  const frame = encodeFrame(FrameKind.tell, { low, high, detail });
  const others = fillHeap(system);
  link.handler?.returned('far', frame, 'unknown', link.attachments[0]);
  for (const block of others) system.main.heap.free(block);
  await system.settle();
  expect(systemStats(system.main).deadLetters.unknown).toBe(1);
  expect(blocksOf(system)).toBe(before);
});

test('ATTACHMENT-2: is read where it arrived, by one message only', async () => {
  const node = await withTotal();
  const { link, system, own } = node;
  const before = blocksOf(system);
  const ask = { ...own, detail: 5 };
  link.receive(FrameKind.ask, { ...ask, number: 1 }, attachmentFor(node));
  await system.settle();
  expect(link.last(FrameKind.reply)).toMatchObject({ number: 1, detail: 0 });
  expect(new Uint32Array(link.last(FrameKind.reply).payload.slice().buffer)[0]).toBe(text.length);
  // Frames with one attachment among them: the first has it, the others are nothing.
  const frames = [1, 2].map((number) => encodeFrame(FrameKind.ask, { ...ask, number }));
  const two = Buffer.concat(frames);
  link.handler?.receive('far', two, attachmentFor(node));
  // Nobody takes these.
  link.receive(FrameKind.exit, own, attachmentFor(node));
  link.receive(FrameKind.tell, { ...own, low: own.low + 1 }, attachmentFor(node));
  link.handler?.receive('nobody', two, attachmentFor(node));
  link.handler?.receive('far', new Uint8Array(3), attachmentFor(node));
  await system.settle();
  expect(link.sent.filter(({ kind }) => kind === FrameKind.reply)).toHaveLength(2);
  expect(blocksOf(system)).toBe(before);
});

test('is an answer as well, either way', async () => {
  const node = await withTotal();
  const { link, system, own } = node;
  const total = await standIn(node, 8);
  const before = blocksOf(system);
  const payload = new Uint8Array(Uint32Array.of(text.length).buffer);
  link.receive(FrameKind.ask, { ...own, number: 1, detail: 6, payload });
  const answers = [1, 2].map((length) => total.ask.line({ length }).catch(textOf));
  await system.settle();
  const [sent] = link.attachments;
  expect(msgpackCodec().decode(sent ?? payload)).toBe(text);
  link.handler?.attachments.free(sent ?? payload);
  // The second has failed before its answer comes.
  for (const { kind, number } of link.sent.filter(({ detail }) => detail === 6)) {
    if (kind !== FrameKind.ask) continue;
    if (number === 2) link.handler?.changed({ id: 'far', number: FAR, state: 'suspect' });
    link.receive(FrameKind.reply, { number }, attachmentFor(node));
    await system.settle();
  }
  expect(await answers[0]).toBe(text);
  expect(await answers[1]).toContain('is out of reach');
  expect(blocksOf(system)).toBe(before);
});

test('ATTACHMENT-2: waits in the heap while others are in under an eighth of it', async () => {
  const node = await withTotal();
  const { link, system, own } = node;
  const before = blocksOf(system);
  for (let n = 0; n < 256; n++)
    link.receive(FrameKind.tell, { ...own, payload: new Uint8Array([1, 0, 0, 0]) });
  for (const number of [1, 2])
    link.receive(FrameKind.ask, { ...own, number, detail: 5 }, attachmentFor(node));
  expect(blocksOf(system)).toBe(before + 1); // of 8 segments
  await system.settle();
  const answers = link.sent.filter(({ kind }) => kind === FrameKind.reply);
  expect(answers.map(({ number, detail }) => [number, detail])).toEqual([[1, 0], [2, 0]]);
  expect(blocksOf(system)).toBe(before);
});

test('ATTACHMENT-2, INCOMING-4: stays after its node is gone, until it is handled', async () => {
  const node = await withTotal();
  const { link, system, own } = node;
  const before = blocksOf(system);
  for (let n = 0; n < 256; n++)
    link.receive(FrameKind.tell, { ...own, payload: new Uint8Array([1, 0, 0, 0]) });
  link.receive(FrameKind.tell, { ...own, detail: 2 }, attachmentFor(node));
  expect(blocksOf(system)).toBe(before + 1);
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  expect(blocksOf(system)).toBe(before + 1);
  await system.settle();
  expect(blocksOf(system)).toBe(before);
});

test('INCOMING-1: a node that sends more bytes than are to wait is told to pause', async () => {
  const node = await withTotal();
  const { link, system, own } = node;
  // The small messages that wait count too.
  const large = msgpackCodec().encode('x'.repeat(2 ** 20 - 1_100));
  const sent = (kind: number): number => link.sent.filter((frame) => frame.kind === kind).length;
  for (let n = 0; n < 256; n++)
    link.receive(FrameKind.tell, { ...own, payload: new Uint8Array([1, 0, 0, 0]) });
  for (let n = 0; n < 4; n++) link.receive(FrameKind.tell, { ...own, detail: 2 }, large.slice());
  expect(sent(FrameKind.pause)).toBe(0);
  link.receive(FrameKind.tell, { ...own, detail: 2 }, large.slice());
  expect([sent(FrameKind.pause), sent(FrameKind.resume)]).toEqual([1, 0]);
  await system.settle();
  expect([sent(FrameKind.pause), sent(FrameKind.resume)]).toEqual([1, 1]);
});

test('ATTACHMENT-2: none waits for room that those behind it have', async () => {
  const node = await withTotal();
  const { link, system, own } = node;
  const { heap } = system.main;
  const blocks = fillHeap(system, 2 ** 20);
  const first = msgpackCodec().encode('x'.repeat(900_000));
  expect(link.handler?.attachments.allocate(first.length)).toBeUndefined();
  link.receive(FrameKind.ask, { ...own, number: 0, detail: 5 }, first);
  for (const block of blocks) heap.free(block);
  heap.trim();
  for (let number = 1; number < 300; number++)
    link.receive(FrameKind.ask, { ...own, number, detail: 5 }, attachmentFor(node));
  for (let round = 0; round < 10; round++) {
    await system.settle();
    await system.time.run(100);
  }
  const answered = link.sent.filter(({ kind }) => kind === FrameKind.reply);
  expect(answered.map(({ number }) => number)).toEqual([...Array.from({ length: 300 }).keys()]);
});

test('goes back whole when its actor ends as it is delivered', async () => {
  const node = await withTotal();
  const { link, system, own } = node;
  const before = blocksOf(system);
  const send = vi.spyOn(Mailboxes.prototype, 'send').mockReturnValueOnce(false);
  link.receive(FrameKind.tell, { ...own, detail: 2 }, attachmentFor(node));
  send.mockRestore();
  await system.settle();
  expect(Buffer.compare(link.last(FrameKind.bounce).payload, encoded)).toBe(0);
  expect(blocksOf(system)).toBe(before);
});

test('that finds no room wakes the threads that sleep: they have what others freed', async () => {
  const { link, system, own } = await withTotal();
  fillHeap(system);
  const { mail } = system.main;
  const sleeping = mail.threadBlock + ThreadBlock.word.sleeping;
  mail.words[sleeping] = 1;
  link.receive(FrameKind.tell, { ...own, detail: 2, payload: encoded });
  expect(mail.words[sleeping]).toBe(0);
});
