/**
 * The routines of a worker that empty its ready stack. They do what Notices.takeReady and
 * Scheduler.drainReady do for an actor that has nothing but mail, in the same order.
 *
 * READY-1: the hints of a thread name what its next turn may need from another core: a message, and
 *   the block of its sender, for an answer. A worker that sees work come asks for those lines at
 *   once (PREFETCH-1), and they travel while it goes to the turn. They decide nothing.
 */
import { ActorBlock, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { SIGNAL_BITS_MASK } from '../notices.js';
import { scheduleIdle } from './lists.js';
import { actor, blockOf, indexIn, own, threadWord } from './places.js';
import { prefetchActor, prefetchFreeSlot, prefetchMessage, prefetchThread } from './prefetches.js';
import { headCell } from './ring.js';

/** See the file's header. */
export interface ReadyRoutines {
  /** Sleeper.hasWork so many times, or until it is true: then 1, else 0. */
  glance(looks: number): number;
  /** Lets time pass, and touches nothing that is shared: a cycle or two a round. */
  linger(rounds: number): number;
  /** Takes the ready actors, in order, and fetches their mail ahead. Returns the first, or 0. */
  takeReady(): number;
  /**
   * Schedules the actors from `first` on, up to one that needs more; the one after it is
   * `nextReady` of the private block. Returns its index, negative if it has been received
   * (Notices.receive); 0 after the last.
   */
  scheduleReady(first: number): number;
}

const { ready, remoteStack, signals } = ActorBlock.word;

/**
 * Each link comes from its pusher's core, one after the other. The lines of the mail come at the
 * same time, and not one after the other at the begin of each turn.
 */
export function readyText(mail: Mailboxes): string {
  return `${glanceText(mail)}
    function linger(rounds) {
      while (rounds > 0) rounds -= 1;
      return 0;
    }
    function takeReady() {
      let rest = atomics.exchange(${mail.threadBlock + ThreadBlock.word.readyStack}, 0);
      let turned = 0;
      while (rest !== 0) {
        const block = ${blockOf(mail, 'rest')};
        const below = ${actor.readyNext};
        ${actor.readyNext} = turned;
        const newest = atomics.load(block + ${remoteStack});
        if (newest > 0 && ${actor.owner} === ${mail.thread}) ${prefetchMessage(mail, 'newest')}
        turned = rest;
        rest = below;
      }
      return turned;
    }
    function scheduleReady(first) {
      let index = first;
      while (index !== 0) {
        const block = ${blockOf(mail, 'index')};
        const next = ${actor.readyNext};
        ${own.nextReady} = next;
        if (${actor.owner} !== ${mail.thread}) return index;
        atomics.store(block + ${ready}, 0);
        if ((atomics.load(block + ${signals}) & ${SIGNAL_BITS_MASK}) !== 0) return 0 - index;
        if ((${actor.mailboxHead} | ${actor.remoteStack}) !== 0) {
          ${scheduleIdle('index', 'return 0 - index;')}
        }
        index = next;
      }
      return 0;
    }`;
}

function glanceText(mail: Mailboxes): string {
  const hintSender = threadWord(mail, 'hintSender');
  const hintSlot = threadWord(mail, 'hintSlot');
  const { handed, inbox, readyStack } = ThreadBlock.word;
  const load = (word: number): string => `atomics.load(${mail.threadBlock + word})`;
  return `function glance(looks) {
      ${prefetchFreeSlot(mail)}
      const cell = ${headCell(mail)};
      while (looks > 0) {
        const pushed = atomics.load(cell);
        if (pushed > 0) {
          ${prefetchMessage(mail, '(pushed >> 1)')}
          return 1;
        }
        const top = ${load(readyStack)};
        if (top !== 0) {
          const slot = ${hintSlot};
          const sender = ${indexIn(mail, hintSender)};
          ${prefetchThread(mail)}
          ${prefetchActor(blockOf(mail, 'top'))}
          if (sender > 0 && sender < ${mail.blockCount}) ${prefetchActor(blockOf(mail, 'sender'))}
          ${prefetchMessage(mail, 'slot')}
          return 1;
        }
        if ((${load(inbox)} | ${load(handed)}) !== 0) return 1;
        looks -= 1;
      }
      return 0;
    }`;
}
