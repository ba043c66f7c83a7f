/**
 * The routines of a worker that empty its ready stack. They do what Notices.takeReady and
 * Scheduler.drainReady do for an actor that has nothing but mail, in the same order.
 *
 * READY-1: the hints of a thread name what its next turn may need from another core: a message, and
 *   the block of its sender, for an answer. Fetched at once, those lines cost one wait, not three.
 *   They may be anybody's by now: what is read there decides nothing.
 */
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { SIGNAL_BITS_MASK } from '../notices.js';
import { schedule } from './lists.js';
import { actor, blockOf, own, slotWord, threadOf } from './places.js';

/** See the file's header. */
export interface ReadyRoutines {
  /** Takes the ready actors, in order, and fetches their mail ahead. Returns the first, or 0. */
  takeReady(): number;
  /**
   * Schedules the actors from `first` on, up to one that needs more; the one after it is
   * `nextReady` of the private block. Returns its index, negative if it has been received
   * (Notices.receive); 0 after the last.
   */
  scheduleReady(first: number): number;
}

const PAYLOAD = MessageSlot.offset.inline / 4;
const { ready, remoteStack, signals } = ActorBlock.word;

/**
 * Each link comes from its pusher's core, one after the other. The lines of the mail come at the
 * same time, and not one after the other at the begin of each turn.
 */
export function readyText(mail: Mailboxes): string {
  const { hintSender, hintSlot } = threadOf(mail);
  return `function takeReady() {
      let rest = atomics.exchange(${mail.threadBlock + ThreadBlock.word.readyStack}, 0);
      {
        const at = ${slotWord(mail, hintSlot)};
        const block = ${blockOf(mail, hintSender)};
        ${own.fetched} = words[at] | words[at + ${PAYLOAD}] | ${actor.idHigh};
      }
      let turned = 0;
      while (rest !== 0) {
        const block = ${blockOf(mail, 'rest')};
        const below = ${actor.readyNext};
        ${actor.readyNext} = turned;
        const newest = atomics.load(block + ${remoteStack});
        if (newest > 0 && ${actor.owner} === ${mail.thread}) {
          const at = ${slotWord(mail, 'newest')};
          ${own.fetched} = words[at] | words[at + ${PAYLOAD}];
        }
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
        if (${actor.scheduled} === 0 && (${actor.mailboxHead} | ${actor.remoteStack}) !== 0) {
          ${schedule('index', 'return 0 - index;')}
        }
        index = next;
      }
      return 0;
    }`;
}
