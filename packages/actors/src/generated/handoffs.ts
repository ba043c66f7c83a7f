/** Statements that make a hand-off (../handoffs.ts), and that handle one after the other. */
import { Handoff } from '../handoffs.js';
import { MessageSlot, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { actor, blockOf, indexIn, own, SIGNALS, stamped, threadWord } from './places.js';

/** Words of the largest payload of a hand-off. */
export const HANDOFF_WORDS = 2;

/** How hand-offs end, if not with the behaviour of the next: in the turn of the last actor. */
export const Relayed = Object.freeze({
  /** Its handler has returned. */
  handled: -1,
  /** Its handler goes on after the turn, or has stopped it. */
  left: -2,
} as const);

const { fromLow, fromHigh, idSequenceLow } = MessageSlot.plain;

/** The statement with which a turn begins that may make one (HANDOFF-1, -2). */
export function openOf({ localHalf }: Mailboxes): string {
  if (localHalf === 0) return '';
  return `if (${own.frontHead} === ${own.frontTail} && ${own.frontLimit} !== 0 &&
    ${own.freeSlots} !== 0) ${own.handoff} = ${Handoff.open};`;
}

/**
 * Statements that make one for `low`, `high`, and return whether they did.
 * @param writes statements that write the payload at word `at`
 */
export function handOffOf(mail: Mailboxes, form: number, writes: string): string {
  return `const block = ${blockOf(mail, 'low')};
    if ((${actor.owner} ^ ${mail.thread} | ${actor.idLow} ^ low | ${actor.idHigh} ^ high |
      ${actor.remoteStack}) !== 0 || ${actor.scheduled} !== 0) return false;
    const at = ${mail.threadBlock + ThreadBlock.word.handoffFirst};
    ${writes}
    ${threadWord(mail, 'handoffForm')} = ${form};
    ${threadWord(mail, 'handoffHigh')} = high;
    ${threadWord(mail, 'handoffLow')} = low;
    ${own.handoff} = ${Handoff.made};
    return true;`;
}

/** The parts of the loop over hand-offs that a behaviour gives. */
export interface RelayStatements {
  readonly behaviour: number;
  /** Whenever handlers of the behaviour take over. */
  readonly arrive: string;
  /** Declare `self` for the actor `low`, `high` at `block`, and end that. */
  readonly enter: string;
  readonly leave: string;
  /** Runs the handler of `form` for the payload at word `payload`. */
  readonly handle: string;
}

/**
 * Statements that handle the hand-off, and those that follow while `relaysLeft` lasts. They return
 * a `Relayed`, or the behaviour of the next one. Who has made one has no mail in its list: it had
 * none, and has sent nothing else. Before a turn begins comes the loop's jump or a call, where V8
 * ends a worker that was told to end (ACTORS-W3).
 */
export function relayOf(mail: Mailboxes, statements: RelayStatements): string {
  const { behaviour, arrive, enter, leave, handle } = statements;
  const handled = `{ ${leave} return ${Relayed.handled}; }`;
  return `const payload = ${mail.threadBlock + ThreadBlock.word.relayedFirst};
    ${arrive}
    for (;;) {
      ${beginOf(mail)}
      ${enter}
      ${handle}
      ${threadWord(mail, 'relayedLow')} = 0;
      if (${own.handoff} !== ${Handoff.made} || ${own.relaysLeft} === 0 ||
        ${threadWord(mail, 'isLookDue')} !== 0) ${handled}
      ${actor.scheduled} = 0;
      let next;
      {
        const block = ${blockOf(mail, threadWord(mail, 'handoffLow'))};
        if ((${actor.epoch} | ${actor.isNew} | ${SIGNALS}) !== 0) ${handled}
        next = ${actor.behaviour};
      }
      if (next !== ${behaviour}) {
        ${leave}
        const other = isNested === true ? undefined : relays[next];
        if (other === undefined) return next;
        next = other(true);
        if (next !== ${behaviour}) return next;
        ${arrive}
      }
    }`;
}

/** Takes the hand-off in hand (HANDOFF-4), and then begins the turn of its actor. */
function beginOf(mail: Mailboxes): string {
  return `const low = ${threadWord(mail, 'handoffLow')};
    const high = ${threadWord(mail, 'handoffHigh')};
    const form = ${threadWord(mail, 'handoffForm')};
    const block = ${blockOf(mail, 'low')};
    ${threadWord(mail, 'relayedFirst')} = ${threadWord(mail, 'handoffFirst')};
    ${threadWord(mail, 'relayedSecond')} = ${threadWord(mail, 'handoffSecond')};
    ${threadWord(mail, 'relayedForm')} = form;
    ${threadWord(mail, 'relayedSequence')} =
      ${stamped(idSequenceLow)} = (${stamped(idSequenceLow)} + 1) | 0;
    ${threadWord(mail, 'relayedFromLow')} = ${stamped(fromLow)};
    ${threadWord(mail, 'relayedFromHigh')} = ${stamped(fromHigh)};
    ${threadWord(mail, 'relayedLow')} = low;
    ${actor.scheduled} = 1;
    ${threadWord(mail, 'handoffLow')} = 0;
    ${own.handoff} = ${Handoff.open};
    ${own.relaysLeft} -= 1;
    ${threadWord(mail, 'turnSequence')} += 2;
    ${threadWord(mail, 'turnActor')} = ${indexIn(mail, 'low')};
    ${stamped(fromLow)} = low;
    ${stamped(fromHigh)} = high;`;
}
