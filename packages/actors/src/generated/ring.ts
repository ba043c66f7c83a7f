/** The statements that push to a mail ring (../mail-ring.ts), and the routines that drain one. */
import { ActorBlock, MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { RingBlock } from '../ring-block.js';
import { appendList, scheduleIdle } from './lists.js';
import { actor, blockOf, header, indexIn, own, slotWord } from './places.js';
import { prefetchMessage } from './prefetches.js';

/** Of the thread's own ring. */
export interface RingRoutines {
  /** Asks for the lines of all its messages at once, and returns how many there are. */
  fetchRing(): number;
  /**
   * Takes `ringLeft` positions of the private block, or seals before. Returns 0 then; or, to be
   * called again, an actor that has got mail and that Mailboxes.schedule has to schedule.
   */
  drainRing(): number;
  /** Empties the cell at the head, and goes on. */
  passCell(): number;
}

const PAYLOAD = MessageSlot.offset.inline / 4;
const RING_WORDS = RingBlock.size / 4;
const CELLS = RingBlock.offset.cells / 4;
const { head: HEAD, tail: TAIL } = RingBlock.word;
const { word } = ActorBlock;

const load = (field: number): string => `atomics.load(block + ${field})`;

function lapOf({ ringCells }: Mailboxes, position: string): string {
  return `((${position} >> ${Math.log2(ringCells)}) & ${2 ** 32 / ringCells - 1})`;
}

function ownRing({ rings, thread }: Mailboxes): number {
  return rings + thread * RING_WORDS;
}

function ownCell(mail: Mailboxes, position: string): string {
  return `(${position} & ${mail.ringCells - 1}) + ${ownRing(mail) + CELLS}`;
}

/** The word of the cell at the head of the thread's own ring. */
export function headCell(mail: Mailboxes): string {
  return ownCell(mail, `words[${ownRing(mail) + HEAD}]`);
}

/**
 * Statements that push `slot`, for the actor `low`, `high` at `block`, to the ring of `worker`.
 * They pass the positions that others have filled or spent, and give up at a cell of the last lap.
 * @param pushed statements that return
 */
export function pushOf(mail: Mailboxes, pushed: string): string {
  return `const ring = ${mail.rings} + worker * ${RING_WORDS};
    let position = atomics.load(ring + ${TAIL});
    let tries = ${mail.ringCells};
    while (tries > 0 && ${load(word.ring)} === worker && ${load(word.remoteStack)} === 0 &&
      ${load(word.idLow)} === low && ${actor.idHigh} === high) {
      const lap = ${lapOf(mail, 'position')};
      const seen = atomics.compareExchange(
        ring + (position & ${mail.ringCells - 1}) + ${CELLS}, 0 - lap, slot << 1 | lap & 1);
      position = (position + 1) | 0;
      if (seen === 0 - lap) {
        words[ring + ${TAIL}] = position;
        ${pushed}
      }
      tries -= 1;
      if (seen > 0 && ((seen ^ lap) & 1) !== 0) tries = 0;
    }`;
}

/** The text of the RingRoutines. */
export function ringText(mail: Mailboxes): string {
  const ring = ownRing(mail);
  const begin = `const head = words[${ring + HEAD}];`;
  const cell = ownCell(mail, 'head');
  const emptied = `0 - ${lapOf(mail, `(head + ${mail.ringCells})`)}`;
  const goOn = `words[${ring + HEAD}] = head + 1;`;
  const pass = `words[${cell}] = ${emptied}; ${goOn}`;
  return `function fetchRing() {
      ${begin}
      let count = 0;
      while (count < ${mail.ringCells}) {
        const seen = atomics.load(${ownCell(mail, '(head + count)')});
        if (seen <= 0) return count;
        ${prefetchMessage(mail, '(seen >> 1)')}
        count += 1;
      }
      return count;
    }
    function drainRing() {
      while (${own.ringLeft} > 0) {
        ${begin}
        const seen = atomics.load(${cell});
        if (seen > 0) { ${deliverOf(mail, pass)} }
        else if (atomics.compareExchange(${cell}, seen, ${emptied}) === seen) {
          ${goOn}
          words[${ring + TAIL}] = head + 1;
          return 0;
        }
      }
      return 0;
    }
    function passCell() { ${begin} ${pass} return 0; }`;
}

/**
 * The message of the cell `seen`. One that takes a credit of RING-3 excludes its actor. The store
 * to the payload makes its line this core's now, not while the slot's next push waits for it.
 */
function deliverOf(mail: Mailboxes, pass: string): string {
  return `const slot = seen >> 1;
    const at = ${slotWord(mail, 'slot')};
    const index = ${indexIn(mail, header.toLow)};
    const block = ${blockOf(mail, 'index')};
    words[at + ${PAYLOAD}] += 0;
    const debt = ${actor.localDebt};
    ${own.ringLeft} -= 1;
    ${own.arrived} += 1;
    if (debt >= ${mail.ringLimit} && atomics.exchange(block + ${word.ring}, 0) !== 0)
      ${own.ringLeft} = ${mail.ringCells};
    ${actor.localDebt} = debt + 1;
    ${appendList(mail, 'slot', 'slot')}
    ${pass}
    ${scheduleIdle('index', 'return index;')}`;
}
