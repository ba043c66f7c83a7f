/** The routines of a thread for its list of free slots (PLACES-2). */
import { Handoff } from '../handoffs.js';
import type { Mailboxes } from '../mailbox.js';
import { giveSlot, header, own, slotWord, takeSlot, threadWord } from './places.js';

/** See the file's header. */
export interface SlotRoutines {
  /** Mailboxes.reserve; 0 if that has to do it. */
  takeSlot(): number;
  /** Mailboxes.release; 0 if that has to do it. */
  giveSlot(slot: number): number;
}

/** The text of the SlotRoutines. */
export function slotsText(mail: Mailboxes): string {
  const releasing = threadWord(mail, 'releasing');
  return `function takeSlot() {
      const free = ${own.freeSlots};
      if (free === 0 || ${own.handoff} !== ${Handoff.closed}) return 0;
      ${takeSlot(mail)}
      return slot;
    }
    function giveSlot(slot) {
      const at = ${slotWord(mail, 'slot')};
      ${releasing} = slot;
      ${header.toLow} = 0;
      ${giveSlot(mail, 'return 0;')}
      ${releasing} = 0;
      return 1;
    }`;
}
