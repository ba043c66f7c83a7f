/** Doubts are settled while the successor and all others run again (WORKERS-2). */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { countDeadLetters } from '../dead-letters.js';
import { settleDoubt } from '../doubt.js';
import { usage } from '../fixtures/series.js';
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

test('ACTORS-W4: the message in doubt is refused when its block has the next actor', () => {
  const stepped = steppedSystem({ behaviours: [Idler], maxActors: 1 });
  const [owner, { thread: { mail, words, memory, index: dead } }] = stepped.workers;
  const ended = stepped.spawn(0, Idler);
  const { low, high } = ended as unknown as ActorRefObject; // its id's words
  const slot = mail.open(low, high, 0, 0);
  words[mail.slotBase + (slot * MessageSlot.size) / 4 + MessageSlot.plain.toLow] = low;
  mail.notices.leave();
  stepped.exit(ended, 'killed');
  stepped.step(0);
  const next = stepped.spawn(0, Idler);
  lookAfter(owner.thread, owner.scheduler, { dead, lives: 1, actor: next.id.index, slot });
  expect([usage(memory, next), countDeadLetters(memory).workerLost]).toEqual([[0, 0], 1]);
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

/** An idle actor of worker 0, in doubt after a death of worker 1. */
function inDoubt() {
  const stepped = steppedSystem({ behaviours: [Idler] });
  const [{ thread, scheduler }, { thread: { index: dead } }] = stepped.workers;
  const to = stepped.spawn(0, Idler);
  stepped.step(0);
  return { stepped, thread, scheduler, to, doubt: { dead, lives: 0, actor: to.id.index, slot: 0 } };
}

test('WORKERS-5: a doubt stays while a living sender keeps the credits from being counted', () => {
  const { stepped: { main, memory }, thread, scheduler, to, doubt } = inDoubt();
  thread.words[thread.blockOf(doubt.actor) + ActorBlock.word.remoteDebt] += 1;
  main.mail.notices.enter(doubt.actor);
  expect(lookAfter(thread, scheduler, doubt)).toBe(false);
  main.mail.notices.leave();
  expect([lookAfter(thread, scheduler, doubt), usage(memory, to)]).toEqual([true, [0, 0]]);
});

test('NOTICE-2: the mark of a successor that sends during the look is not cleared', () => {
  const { stepped, thread, to, doubt } = inDoubt();
  const { notices } = thread.mail;
  stepped.on(1, to).tell.idle();
  settleDoubt(thread, doubt);
  stepped.exit(to, 'shutdown');
  expect([notices.takeReady(), notices.nextReady(doubt.actor)]).toEqual([doubt.actor, 0]);
});

test("NOTICE-2: nor is one that a successor has put into the stack of the actor's giver", () => {
  const { stepped, thread, scheduler, to, doubt } = inDoubt();
  const [, taker] = stepped.workers;
  stepped.on(0, to).tell.idle();
  stepped.on(1, to).tell.idle();
  scheduler.stealing.hand(thread.mail.runQueue.pop(), taker.thread.index);
  expect(lookAfter(taker.thread, taker.scheduler, doubt)).toBe(true);
  stepped.exit(to, 'shutdown');
  const stacks = [thread, taker.thread].map(({ mail }) => mail.notices.takeReady());
  expect(stacks).toEqual([doubt.actor, 0]);
});
