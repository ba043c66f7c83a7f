/** The routine that takes the repeats of a tell out of a mailbox (../remote/repeats.ts). */
import { SlotList } from '@ganglion/memory';
import { MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { TIMER_MESSAGE } from '../phases.js';
import { PrivateBlock } from '../private-block.js';
import { SERIAL } from '../serial.js';
import { actor, giveSlot, header, slotWord } from './places.js';

const PAYLOAD = MessageSlot.offset.inline / 4;
const REPEATS = PrivateBlock.offset.repeats / 4;
const { message, fromLow, fromHigh, toLow, toHigh } = MessageSlot.plain;

/** Above the bits of a slot's number. */
export const COUNT_SHIFT: number = Math.log2(SlotList.one);

/** See the file's header. */
export interface RepeatRoutines {
  /**
   * Takes up to `most` repeats of the tell at word `first`, and lays their fields, `size` words
   * each, into `repeats` of the private block. Returns their count above COUNT_SHIFT, and below it
   * the last one's slot if the pool has yet to be given that.
   * @param most no more than 127, nor than fit into `repeats`
   * @param span their serials are less than so much above the first's
   */
  takeRepeats(block: number, first: number, size: number, most: number, span: number): number;
}

/** The text of the RepeatRoutines. */
export function repeatsText(mail: Mailboxes): string {
  const differences = [fromLow, fromHigh, toLow, toHigh]
    .map((word) => `(words[at + ${word}] ^ words[first + ${word}])`);
  return `function takeRepeats(block, first, size, most, span) {
    const message = words[first + ${message}] & ${~TIMER_MESSAGE};
    let count = 0;
    while (count < most && ${actor.mailboxHead} !== 0) {
      const slot = ${actor.mailboxHead};
      const at = ${slotWord(mail, 'slot')};
      if (((${header.message} ^ message) | ${header.askThread} | ${differences.join(' | ')}) !== 0)
        return count << ${COUNT_SHIFT};
      const gap = (words[at + ${SERIAL}] - words[first + ${SERIAL}]) | 0;
      if (gap < 0 || gap >= span) return count << ${COUNT_SHIFT};
      let word = 0;
      while (word < size) {
        own[count * size + word + ${REPEATS}] = words[at + word + ${PAYLOAD}];
        word += 1;
      }
      count += 1;
      ${actor.mailboxHead} = ${header.next};
      if (${header.next} === 0) ${actor.mailboxTail} = 0;
      ${actor.localDebt} -= 1;
      ${header.toLow} = 0;
      ${giveSlot(mail, `return count << ${COUNT_SHIFT} | slot;`)}
    }
    return count << ${COUNT_SHIFT};
  }`;
}
