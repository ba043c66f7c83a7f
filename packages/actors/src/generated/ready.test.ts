/** How a worker without work looks for some. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref, u32 } from '../kinds.js';
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import { steppedSystem } from '../testing/index.js';
import type { ActorThread } from '../thread.js';

const got: number[] = [];

const Receiver = actor(import.meta.url, 'Receiver', {
  state: {},
  messages: { take: { n: u32 } },
  receive: { take: (_self, { n }) => void got.push(n) },
});

const Sender = actor(import.meta.url, 'Sender', {
  state: {},
  messages: { send: { to: ref<typeof Receiver>() } },
  receive: { send: (_self, { to }) => to.tell.take({ n: 0xffff_ffff }) },
});

/** Worker 1 has had a message of an actor of worker 0, and another one waits in the stack. */
async function withMail() {
  const system = steppedSystem({ behaviours: [Receiver, Sender], heapMiB: 4 });
  const [sender, to] = [system.spawn(0, Sender), system.spawn(1, Receiver)];
  sender.tell.send({ to });
  await system.settle();
  got.length = 0;
  const { thread } = system.workers[1];
  thread.mail.ring.exclude(thread.blockOf(to.id.index));
  sender.tell.send({ to });
  system.step(0);
  return { system, thread };
}

/** Looks, and returns the words that this has changed. */
function changedByGlance({ words, mail }: ActorThread): readonly number[] {
  const before = words.slice();
  expect(mail.posts.glance(1)).toBe(1);
  const changed: number[] = [];
  for (let word = 0; word < words.length; word++)
    if (words[word] !== before[word]) changed.push(word);
  return changed;
}

test.each(['readyStack', 'inbox', 'handed'] as const)('a glance sees what is in %s', (name) => {
  const { words, mail } = steppedSystem({ behaviours: [] }).workers[0].thread;
  expect(mail.posts.glance(100)).toBe(0);
  words[mail.threadBlock + ThreadBlock.word[name]] = 1;
  expect(mail.posts.glance(100)).toBe(1);
});

test('PREFETCH-1, PREFETCH-2: prefetches change only the payload of a free slot', async () => {
  const { system, thread } = await withMail();
  const free = thread.mail.slots.take();
  thread.mail.slots.give(free);
  expect(changedByGlance(thread)).toEqual([thread.payloadWord(free)]);
  await system.settle();
  expect(got).toEqual([0xffff_ffff]);
});

test('PREFETCH-2: the stores go to the words that stay small, and to no others', async () => {
  const { thread } = await withMail();
  const { words, mail: { threadBlock, slotBase } } = thread;
  const { hintSender, hintSlot, readyStack, sleeping } = ThreadBlock.word;
  const heirs = [hintSender, readyStack].map((word) =>
    thread.blockOf(words[threadBlock + word]) + ActorBlock.word.heir);
  const slot = slotBase + (words[threadBlock + hintSlot] * MessageSlot.size) / 4;
  const small = [threadBlock + sleeping, ...heirs, slot + MessageSlot.offset.timestamp / 4 + 1];
  thread.mail.posts.glance(1); // clears the free slot
  for (const word of small) words[word] = -1;
  expect(new Set(changedByGlance(thread))).toEqual(new Set(small));
});

test('READY-1: a hint that names no actor leads to no store', async () => {
  const { words, mail } = (await withMail()).thread;
  const behind = mail.blocks + (mail.blockCount * ActorBlock.size) / 4 + ActorBlock.word.heir;
  words[mail.threadBlock + ThreadBlock.word.hintSender] = mail.blockCount;
  words[behind] = -1;
  mail.posts.glance(1);
  expect(words[behind]).toBe(-1);
});
