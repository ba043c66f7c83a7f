/** Statements that add a tell to a series (../series.ts), and that handle one. */
import { MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { SERIES } from '../phases.js';
import { LAST_SHIFT, POSITION, SERIES_MAX, seriesMax } from '../series.js';
import { giveCredit } from './lists.js';
import { actor, blockOf, header, own, slotIn, slotWord, stamped, threadWord } from './places.js';

const PAYLOAD = MessageSlot.offset.inline / 4;
const LAST_BITS = (SERIES_MAX - 1) << LAST_SHIFT;
const SEQUENCE = stamped(MessageSlot.plain.idSequenceLow);

/**
 * Statements that add a tell for `low`, `high` to the slot that was posted last, to `low`, and
 * return whether they did (SERIES-1).
 * @param writes statements that write the payload at word `at`
 */
export function joinOf(mail: Mailboxes, message: number, stride: number, writes: string): string {
  const most = seriesMax(stride);
  return `const block = ${blockOf(mail, 'low')};
    const slot = ${slotIn(mail, own.seriesSlot)};
    const at = ${slotWord(mail, 'slot')};
    const word = ${own.seriesWord};
    const position = ((word >> ${LAST_SHIFT}) & ${SERIES_MAX - 1}) + 1;
    const debt = ${actor.localDebt};
    const sequence = (${SEQUENCE} + 1) | 0;
    const differs = (${header.toHigh} ^ high) | (${actor.mailboxTail} ^ slot) |
      ${actor.remoteStack} | ${actor.ring} | ((word & ${~(SERIES | LAST_BITS)}) ^ ${message});
    if (differs !== 0 || position >= ${most} || debt >= ${mail.localHalf} || sequence === 0)
      return false;
    const payload = at + ${PAYLOAD} + position * ${stride};
    { const at = payload; ${writes} }
    ${SEQUENCE} = sequence;
    ${actor.localDebt} = debt + 1;
    ${own.seriesWord} = ${header.message} = ${SERIES | message} | (position << ${LAST_SHIFT});
    return true;`;
}

/** One message in the loop over a series. */
export interface SeriesStatements {
  readonly stride: number;
  /** Runs its handler for the payload at word `payload`. */
  readonly handle: string;
  /** Follows when it has ended. */
  readonly after: string;
}

/**
 * Statements that handle the series at word `at` of the actor at `block`, up to its last message,
 * which they leave alone in the slot (SERIES-2). They return the `reductions` that are left;
 * those are `spent` at that position.
 */
export function seriesOf(mail: Mailboxes, { stride, handle, after }: SeriesStatements): string {
  return `const last = (${header.message} >> ${LAST_SHIFT}) & ${SERIES_MAX - 1};
    let position = words[at + ${POSITION}] & ${SERIES_MAX - 1};
    const spent = (reductions + position) | 0;
    const end = spent < last ? spent : last;
    if (position < end) do {
      ${giveCredit(mail)}
      ${own.handled} += 1;
      const payload = at + ${PAYLOAD} + position * ${stride};
      position = (position + 1) & ${SERIES_MAX - 1};
      const reductions = (spent - position) | 0;
      ${handle}
      words[at + ${POSITION}] = position;
      ${after}
    } while (position < end && ${threadWord(mail, 'isLookDue')} === 0);
    if (position < last) return 0;
    for (let word = at + ${PAYLOAD}; word < at + ${PAYLOAD + stride}; word++)
      words[word] = words[word + last * ${stride}];
    ${header.message} &= ${~(SERIES | LAST_BITS)};
    ${header.idSequenceLow} += last;
    return (spent - position) | 0;`;
}
