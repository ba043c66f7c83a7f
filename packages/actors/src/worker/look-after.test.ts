/** Doubts are settled while the successor and all others run again (WORKERS-2). */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import type { ActorRefObject } from '../ref-object.js';
import { steppedSystem } from '../testing/index.js';
import { lookAfter } from './look-after.js';

const Idler = actor(import.meta.url, 'Idler', {
  state: {},
  messages: { idle: {} },
  receive: { idle: () => undefined },
});

test.each([
  ['the dead thread is refused', 1, false],
  ['its successor is left to that', 0, true],
])('ACTORS-W4: in the slot in doubt, an unlinked message of %s', (_, lives, isKept) => {
  const stepped = steppedSystem({ behaviours: [Idler] });
  const [owner, { thread: { mail, words, memory, index: dead } }] = stepped.workers;
  const { low, high, id } = stepped.spawn(0, Idler) as unknown as ActorRefObject; // its id's words
  const slot = mail.open(low, high, 0, 0);
  words[mail.slotBase + (slot * MessageSlot.size) / 4 + MessageSlot.plain.toLow] = low;
  lookAfter(owner.thread, owner.scheduler, { dead, lives, actor: id.index, slot });
  expect(memory.slots.isTaken(slot)).toBe(isKept);
});

test('ACTORS-O1: an actor in doubt that a living worker hands over is taken once', () => {
  const stepped = steppedSystem({ behaviours: [Idler] });
  const [{ thread: { mail, words, index: dead } }, { thread, scheduler }] = stepped.workers;
  const { index } = stepped.spawn(0, Idler).id;
  const doubt = { dead, lives: 0, actor: index, slot: 0 };
  // Stealing.hand, up to its push.
  mail.notices.enter(index);
  words[thread.blockOf(index) + ActorBlock.word.heir] = thread.index;
  words[thread.blockOf(index) + ActorBlock.word.owner] = 0;
  lookAfter(thread, scheduler, doubt);
  words[thread.mail.threadBlock + ThreadBlock.word.handed] = index;
  mail.notices.leave();
  expect(lookAfter(thread, scheduler, doubt)).toBe(true);
  expect(thread.mail.runQueue.size).toBe(1);
});
