/** Statements for the owner of the actor at `block`: its mail and its run queue. */
import { ActorBlock, MessageSlot } from '../layouts.js';
import { FRONT_ENTRIES, PrivateBlock, TOP_ENTRIES } from '../private-block.js';
import type { Mailboxes } from '../mailbox.js';
import { actor, header, own, slotWord, threadOf } from './places.js';
import { prefetchActor, prefetchMessage } from './prefetches.js';

const PAYLOAD = MessageSlot.offset.inline / 4;

/** Appends slots that are linked in order (Mailboxes.appendList). */
export function appendList(mail: Mailboxes, first: string, last: string): string {
  return `const tail = ${actor.mailboxTail};
    if (tail === 0) ${actor.mailboxHead} = ${first};
    else words[${slotWord(mail, 'tail')} + ${MessageSlot.plain.next}] = ${first};
    ${actor.mailboxTail} = ${last};`;
}

/**
 * Turns the stack from `newest` round and appends it (MAILBOX-6), and fetches ahead (JUMP-1). The
 * pointer of the oldest message names one that was handled, and is in use again.
 */
export function appendStack(mail: Mailboxes): string {
  const { refilling } = threadOf(mail);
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
      turned = rest;
      rest = below;
    }
    ${appendList(mail, 'turned', 'newest')}
    ${refilling} = 0;`;
}

/** Takes in the mail of other threads, if there is some (Mailboxes.refill). */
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

/** Mailboxes.schedule, if the front or the top takes the actor; or else `otherwise` returns. */
export function schedule(index: string, otherwise: string): string {
  return `if (${actor.isNew} === 0) {
      const end = ${own.frontTail};
      if (((end - ${own.frontHead}) | 0) >= ${own.frontLimit}) ${otherwise}
      ${frontAt('end')} = ${index};
      ${own.frontTail} = end + 1;
    } else {
      const end = ${own.topCount};
      if (end >= ${own.topLimit}) ${otherwise}
      ${actor.isNew} = 0;
      ${own.frontLimit} = 0;
      ${topAt('end')} = ${index};
      ${own.topCount} = end + 1;
    }
    ${actor.scheduled} = 1;`;
}
