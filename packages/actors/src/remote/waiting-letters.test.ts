/** More comes back than its sender, or its node, has room for. */
import { expect, test } from 'vitest';
import { idLow } from '../actor-id.js';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { FAR, fillHeap, near, standIn, Total } from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { ref } from '../kinds.js';
import type { IdWords } from '../spawn.js';
import type { SteppedOptions } from '../testing/stepped.js';
import { encodeFrame, FrameKind, readFrame } from './frame.js';
import type { Frame } from './frame.js';
import { UNDONE_BYTES } from './reception.js';
import { AHEAD_MAX, BYTES, LOOKS_MAX, WaitingLetters } from './waiting-letters.js';

const NOTE = 'x'.repeat(5_000);
const WINDOW = 256 + AHEAD_MAX;

const payloads: unknown[] = [];

const Writer = actor(import.meta.url, 'Writer', {
  state: {},
  messages: { write: { to: ref<typeof Total>() }, idle: {} },
  receive: {
    write: (_self, { to }) => {
      to.tell.add({ by: 0 });
      to.tell.note(NOTE);
    },
    idle: () => undefined,
  },
  returned: (_self, { payload }) => void payloads.push(payload),
});

async function afterWriting(options: Partial<SteppedOptions> = {}) {
  payloads.length = 0;
  const node = near({ behaviours: [Total, Writer], slots: 16_384, ...options });
  const { link, system } = node;
  const writer = system.spawn(0, Writer);
  writer.tell.write({ to: await standIn(node, 7) });
  await system.settle();
  const [add, note] = link.sent.filter(({ kind }) => kind === FrameKind.tell);
  const adding = (by: number): Frame =>
    ({ ...add, payload: new Uint8Array(Uint32Array.of(by).buffer) });
  return { ...node, writer, adding, note };
}

/** Nobody announces room. */
async function pass({ system }: Near): Promise<void> {
  for (let look = 0; look < 10; look++) await system.settle().then(() => system.time.run(2));
  await system.settle();
}

const numbered = (length: number): unknown[] => Array.from({ length }, (_, by) => ({ by }));
const idOf = ({ id }: ActorRef): IdWords => ({ low: id.index, high: 0 });

test('WAITING-LETTERS-1: a busy sender leaves slots to others, and gets all in order', async () => {
  const node = await afterWriting();
  const { link, system, adding } = node;
  for (let by = 0; by < 3 * WINDOW; by++) link.receive(FrameKind.bounce, adding(by));
  expect(systemStats(system.main).slots.used).toBe(WINDOW);
  system.step(0);
  link.receive(FrameKind.bounce, adding(3 * WINDOW));
  await pass(node);
  expect(payloads).toEqual(numbered(3 * WINDOW + 1));
  expect(systemStats(system.main).deadLetters.waiting).toBe(3 * WINDOW + 1);
});

test('WAITING-LETTERS-1: so does one whose letters the other node has made', async () => {
  const node = await afterWriting();
  const { link, system, adding } = node;
  const { low, high, fromLow, fromHigh } = adding(0);
  const total = link.sent.find(({ kind }) => kind === FrameKind.behaviour);
  link.receive(FrameKind.behaviour, { ...total });
  for (let by = 0; by < 2 * WINDOW; by++) link.receive(FrameKind.letter, {
    ...adding(by), low: fromLow, high: fromHigh, fromLow: low, fromHigh: high,
    number: 1 + (total?.number ?? 0),
  });
  expect(systemStats(system.main).slots.used).toBe(WINDOW);
  await pass(node);
  expect(payloads).toEqual(numbered(2 * WINDOW));
});

test('WAITING-LETTERS-1: those of a sender that has ended are counted', async () => {
  const node = await afterWriting();
  const { link, system, writer, adding } = node;
  for (let by = 0; by < 2 * WINDOW; by++) link.receive(FrameKind.bounce, adding(by));
  system.exit(writer, 'killed');
  await pass(node);
  const { deadLetters, slots } = systemStats(system.main);
  expect([payloads, deadLetters.waiting, slots.used]).toEqual([[], 2 * WINDOW, 0]);
});

test('WAITING-LETTERS-2: more letters than slots all come', async () => {
  const node = await afterWriting({ slots: 512 });
  for (let by = 0; by < 600; by++) node.link.receive(FrameKind.bounce, node.adding(by));
  await pass(node);
  expect(payloads).toEqual(numbered(600));
});

test('WAITING-LETTERS-2: more payloads than the heap holds all come', async () => {
  const node = await afterWriting();
  const { link, system, note } = node;
  const count = 100;
  for (let letter = 0; letter < count; letter++) link.receive(FrameKind.bounce, note);
  fillHeap(system);
  for (let letter = 0; letter < 10 * count; letter++) link.receive(FrameKind.bounce, note);
  await pass(node);
  await pass(node);
  expect(payloads.filter((payload) => payload === NOTE)).toHaveLength(11 * count);
  expect(systemStats(system.main).slots.used).toBe(0);
});

test('WAITING-LETTERS-2: none waits beyond the limit, or for a sender that has ended', async () => {
  const { system, writer } = await afterWriting();
  const waiting = new WaitingLetters(system.main);
  const frame = { kind: FrameKind.bounce, payload: new Uint8Array(BYTES.max / 4) } as Frame;
  const posts: boolean[] = [];
  let hasRoom = false;
  const offer = (sender: IdWords): void => waiting.offer('far', sender, frame, (_, mayWait) => {
    posts.push(mayWait);
    return hasRoom || !mayWait;
  });
  writer.tell.idle();
  for (let letter = 0; letter < 4; letter++) offer(idOf(writer));
  expect(posts.splice(0)).toEqual([true, false]);
  hasRoom = true;
  waiting.retry(() => undefined);
  offer(idOf(writer));
  offer({ low: idLow(writer.id.index, 1), high: 0 });
  expect(posts.slice(3)).toEqual([true, false]);
});

test('WAITING-LETTERS-3: senders take turns, and an error costs its letter alone', async () => {
  const { system } = await afterWriting();
  const waiting = new WaitingLetters(system.main);
  const frame = readFrame(encodeFrame(FrameKind.bounce, {}));
  const [posted, failed]: string[][] = [[], []];
  let hasRoom = false;
  for (const name of ['a', 'b']) {
    const sender = idOf(system.spawn(0, Writer));
    for (let letter = 0; letter <= LOOKS_MAX; letter++) waiting.offer(name, sender, frame, () => {
      if (hasRoom && letter === 0) throw new Error('malformed');
      return hasRoom && posted.push(name) > 0;
    });
  }
  hasRoom = true;
  const retries = Array.from({ length: 3 }, () => {
    waiting.retry((node, text) => failed.push(`${node} ${text}`));
    return posted.splice(0).join('');
  });
  expect(retries).toEqual(['a'.repeat(LOOKS_MAX - 1), 'b'.repeat(LOOKS_MAX - 1), 'ab']);
  expect([failed, waiting.waits]).toEqual([['a malformed', 'b malformed'], false]);
});

test('RECEPTION-4: what a link gives back at once takes several steps', async () => {
  const node = await afterWriting();
  const { link, system, adding } = node;
  const frames = Array.from({ length: 3_000 }, (_, by) => encodeFrame(FrameKind.tell, adding(by)));
  for (const frame of frames) link.handler?.returned('far', frame, 'unknown');
  expect(systemStats(system.main).deadLetters.unknown)
    .toBe(Math.ceil(UNDONE_BYTES / frames[0].length));
  await pass(node);
  expect(payloads).toEqual(numbered(frames.length));
});

test.for([
  { ends: ['gone'] }, { ends: ['gone', 'alive'] },
] as const)('RECEPTION-4: none is lost for later starts of the node: $ends', async ({ ends }) => {
  const node = await afterWriting();
  const { link, adding } = node;
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  const frames = Array.from({ length: 3_000 }, (_, by) => encodeFrame(FrameKind.tell, adding(by)));
  for (const frame of frames) link.handler?.returned('far', frame, 'unknown');
  for (const [n, end] of ends.entries()) for (const state of ['suspect', end] as const)
    link.handler?.changed({ id: 'far', number: FAR + 1 + n, state });
  await pass(node);
  expect(payloads).toEqual(numbered(frames.length));
});

test('RECEPTION-4: and needs no time to pass', async () => {
  const node = near();
  const { link, system } = node;
  (await standIn(node, 7)).tell.add({ by: 1 });
  await system.settle();
  const frame = encodeFrame(FrameKind.tell, link.last(FrameKind.tell));
  for (let letter = 0; letter < 3_000; letter++) link.handler?.returned('far', frame, 'unknown');
  await system.settle();
  expect(systemStats(system.main).deadLetters.unknown).toBe(3_000);
});
