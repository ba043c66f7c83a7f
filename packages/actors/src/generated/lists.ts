/** Statements for the owner of the actor at `block`: its mail and its run queue. */
import { ActorBlock, MessageSlot } from '../layouts.js';
import { FRONT_ENTRIES, PrivateBlock, TOP_ENTRIES } from '../private-block.js';
import type { Mailboxes } from '../mailbox.js';
import { actor, header, own, slotWord, threadWord } from './places.js';
import { prefetchActor, prefetchMessage } from './prefetches.js';

const PAYLOAD = MessageSlot.offset.inline / 4;

/**
 * Appends slots that are linked in order (Mailboxes.appendList). Without a branch: where many
 * actors talk, no processor can guess whether a list is empty.
 */
export function appendList(mail: Mailboxes, first: string, last: string): string {
  const head = `(block + ${ActorBlock.plain.mailboxHead})`;
  const link = `(${slotWord(mail, 'tail')} + ${MessageSlot.plain.next})`;
  return `const tail = ${actor.mailboxTail};
    const ifEmpty = (tail - 1) >> 31;
    words[${head} & ifEmpty | ${link} & (ifEmpty ^ -1)] = ${first};
    ${actor.mailboxTail} = ${last};`;
}

/**
 * Turns the stack from `newest` round and appends it (MAILBOX-6), and fetches ahead (JUMP-1). The
 * pointer of the oldest message names one that was handled, and is in use again.
 */
export function appendStack(mail: Mailboxes): string {
  const refilling = threadWord(mail, 'refilling');
  return `${refilling} = newest;
    let turned = 0;
    let rest = newest;
    while (rest !== 0) {
      const at = ${slotWord(mail, 'rest')};
      const below = ${header.next};
      prefetchRead(at + ${PAYLOAD});
      const jump = ${header.askTicket};
      if (jump > 0 && jump <= ${mail.slotCount} && below !== 0 && ${header.askThread} === 0)
        prefetchRead(${slotWord(mail, 'jump')});
      ${header.next} = turned;
      ${own.arrived} += 1;
      turned = rest;
      rest = below;
    }
    ${appendList(mail, 'turned', 'newest')}
    ${refilling} = 0;`;
}

/** Takes in the mail of other threads, if there is some (for Mailboxes.refill). */
export function refill(mail: Mailboxes): string {
  return `const seen = ${actor.remoteStack};
  if (seen > 0) {
    ${prefetchActor('block')}
    ${prefetchMessage(mail, 'seen')}
    const newest = atomics.exchange(block + ${ActorBlock.word.remoteStack}, 0);
    ${appendStack(mail)}
  }`;
}

/** Gives back the credit of a message that is taken in hand (Mailboxes.take). Not for routines. */
export function giveCredit({ batch }: Mailboxes): string {
  return `const debt = (${actor.localDebt} - 1) | 0;
    ${actor.localDebt} = debt;
    if (debt < ${0 - batch}) mail.returnCredits(block);`;
}

/** The entry at a position of the run queue's front (RUN-QUEUE-2). */
export function frontAt(position: string): string {
  return `own[(${position} & ${FRONT_ENTRIES - 1}) + ${PrivateBlock.offset.front / 4}]`;
}

/** The entry at a position of the run queue's top (RUN-QUEUE-3). */
export function topAt(position: string): string {
  return `own[(${position} & ${TOP_ENTRIES - 1}) + ${PrivateBlock.offset.top / 4}]`;
}

/**
 * Mailboxes.schedule of an actor that is idle, if the front or the top takes it; or else
 * `otherwise` returns. At the front it does not branch on whether it is idle, as `appendList`.
 */
export function scheduleIdle(index: string, otherwise: string): string {
  return `const scheduled = ${actor.scheduled};
    const end = ${own.frontTail};
    if (${actor.isNew} === 0 && ((end - ${own.frontHead}) | 0) < ${own.frontLimit}) {
      const isIdle = (scheduled - 1) >> 31 & 1;
      ${frontAt('end')} = ${index};
      ${own.frontTail} = end + isIdle;
      ${actor.scheduled} = scheduled | isIdle;
    } else if (scheduled === 0) {
      const count = ${own.topCount};
      if (${actor.isNew} === 0 || count >= ${own.topLimit}) ${otherwise}
      ${actor.isNew} = 0;
      ${own.frontLimit} = 0;
      ${topAt('count')} = ${index};
      ${own.topCount} = count + 1;
      ${actor.scheduled} = 1;
    }`;
}
