/**
 * Dispatch: the loop within a turn (turns.ts) that takes an actor's messages and runs its handlers.
 *
 * TURN-1 (ACTORS-W1): the thread's block names the message in hand before that leaves its list, and
 *   a handled message has no target before its slot is released. So a successor knows what was
 *   handled, what was in hand and what was not. For hand-offs, see HANDOFF-4.
 * TURN-2: a view is used again and again, unless its handler returned a promise or a generator:
 *   then its activation holds the view, and the next message gets another (ACTORS-O8). A view that
 *   can reply is pointed at slot 0, where nobody asks, before its request's slot is released. So a
 *   late reply is ignored. With development checks every view ends so (VIEW-1), at EXPIRED.
 * TURN-3: a value has a view of its own. One that is used again would keep the last value alive,
 *   and to store a new object in an old one is a call in V8.
 */
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { BY_REFERENCE, SERIES } from '../phases.js';
import type { References } from '../references.js';
import type { GeneratedMemory } from './compile.js';
import { giveCredit } from './lists.js';
import { blockOf, giveSlot, own, slotIn, slotWord, threadWord } from './places.js';
import { EXPIRED } from './views.js';
import type { FieldsViewObject } from './views.js';

/** What dispatch needs of its thread. */
export interface DispatchScope extends GeneratedMemory {
  /** `isChecked` says whether views expire (VIEW-1). */
  readonly references: Pick<References, 'isChecked' | 'read' | 'drop'>;
  readonly mail: Mailboxes;
  /** By behaviour; undefined where it is not imported. */
  readonly programs: readonly unknown[];
  /** Word of a slot's payload. */
  payloadWord(slot: number): number;
  readValue(slot: number, isLent: boolean): unknown;
  /** @throws UnknownBehaviours if the actor's behaviour is not imported on this thread */
  requireRef(low: number): void;
  /** Gives back a handled message that is more than a slot. */
  finish(slot: number): void;
  /** Gives back a message for an actor that has ended. */
  discard(slot: number): void;
  /** Hands a letter that came back to its sender. What the handler throws comes through. */
  returned(self: unknown, slot: number): void;
  /** Ends the ask of a handler that has returned without a reply. */
  endUnanswered(slot: number): void;
}

/** One message as dispatch sees it. */
export interface DispatchedMessage {
  readonly View: new () => FieldsViewObject;
  readonly handler: (self: unknown, message: unknown) => unknown;
  readonly isValue: boolean;
  readonly isLent: boolean;
  readonly isReply: boolean;
  /** Word offsets of its refs, whose behaviours must be known before the handler runs. */
  readonly refs: readonly number[];
  /** Words from one payload to the next in a series. */
  readonly stride: number;
}

/** The generator of a handler, asynchronous or not. */
export interface HandlerGenerator {
  next(): unknown;
  return(): unknown;
}

/** What a handler returned that has not ended yet, and the view of the message that it holds. */
export interface HeldHandler {
  readonly result: PromiseLike<unknown> | HandlerGenerator;
  readonly view: FieldsViewObject;
}

/** Statements that end a turn: a handler's `result` holds its `view`, or it called `stop`. */
export interface DispatchExits {
  readonly held: string;
  readonly stopped: string;
}

const KNOWN_ACTORS = 256;
const PAYLOAD = MessageSlot.offset.inline / 4;
const KIND_MASK = 0xffff;
const REDUCTION_SHIFT = 10;
const slot = MessageSlot.plain;
const { mailboxHead, mailboxTail, behaviour } = ActorBlock.plain;
/** What a payload costs (ACTORS-S3). Fields are too few bytes to cost anything. */
const CHARGE = `reductions -= words[at + ${slot.payloadBytes}] >> ${REDUCTION_SHIFT};`;
/** The message is for an earlier actor of the block. */
const IS_STALE = `words[at + ${slot.toLow}] !== low || words[at + ${slot.toHigh}] !== high`;
/** Without its value a message by reference is no more than a slot. */
const DROP_REFERENCE = `if ((header & ${~KIND_MASK}) === ${BY_REFERENCE}) {
  references.drop(slot);
  header = 0;
}`;

/** The names that `dispatchOf` uses, beside those of its turn and of its messages. */
export function dispatchNames(scope: DispatchScope): Readonly<Record<string, unknown>> {
  // Ids, two words each, of actors whose behaviours were found imported; by their low bits.
  const known = new Int32Array(2 * KNOWN_ACTORS);
  const { mail, programs, references } = scope;
  return { mail, own: mail.own, slots: mail.slots, scope, programs, references, isHeld, known };
}

/** The handler and the class of views of each message. */
export function messageNames(
  messages: readonly DispatchedMessage[],
): Readonly<Record<string, unknown>> {
  return Object.fromEntries(messages.flatMap(({ View, handler }, n): [string, unknown][] =>
    [[`View${n}`, View], [`handler${n}`, handler]]));
}

/** Statements that handle the messages in the list of `block` now, for a turn (SCHEDULER-2). */
export function dispatchOf(
  scope: DispatchScope,
  messages: readonly DispatchedMessage[],
  { held, stopped }: DispatchExits,
): string {
  const { mail } = scope;
  const cases = messages.map((message, n) =>
    `case ${n}: { ${handleOf(scope, message, n, `${held} break turn;`)} break; }`);
  return `const last = words[block + ${mailboxTail}];
    let reductions = worker.reductions | 0;
    let next = words[block + ${mailboxHead}];
    let slot = 0;
    while (slot !== last && reductions > 0) {
      slot = ${slotIn(mail, 'next')};
      const at = ${slotWord(mail, 'slot')};
      words[${mail.threadBlock + ThreadBlock.word.inHand}] = slot;
      let header = words[at + ${slot.message}];
      if ((header & ${SERIES}) !== 0) {
        if (${IS_STALE}) {
          do scope.discard(mail.take(block)); while (words[block + ${mailboxHead}] === slot);
          next = words[block + ${mailboxHead}];
          continue;
        }
        header &= ${KIND_MASK | BY_REFERENCE};
        const kind = header & ${KIND_MASK};
        reductions = (series[kind] ?? compileSeries(kind))(self, index, slot, reductions) | 0;
        if (reductions < 0) break turn;
        if (reductions === 0 || ${threadWord(mail, 'isLookDue')} !== 0) break;
      }
      ${takeOf(mail)}
      if (${IS_STALE}) {
        scope.discard(slot);
        continue;
      }
      ${own.handled} += 1;
      const payload = at + ${PAYLOAD};
      reductions -= 1;
      switch (header & ${KIND_MASK}) {
        ${cases.join('\n')}
        default: ${CHARGE} scope.returned(self, slot);
      }
      ${messages.some(({ isValue }) => isValue) ? DROP_REFERENCE : ''}
      if (header > ${KIND_MASK}) scope.finish(slot);
      else {
        words[at + ${slot.toLow}] = 0;
        ${giveSlot(mail, 'slots.give(slot);')}
      }
      if (self.stopRequested === true) { ${stopped} break turn; }
      if (${threadWord(mail, 'isLookDue')} !== 0) break;
    }`;
}

/** The statements that take the first message off the list (Mailboxes.take). */
function takeOf(mail: Mailboxes): string {
  return `next = words[at + ${slot.next}];
    words[block + ${mailboxHead}] = next;
    if (next === 0) words[block + ${mailboxTail}] = 0;
    ${giveCredit(mail)}`;
}

/**
 * Statements that run the handler of message `n` for the payload at word `payload`.
 * @param readValue sets `view.value`, if the message is a value
 */
export function handleOf(
  scope: DispatchScope,
  { refs, isValue, isLent, isReply }: DispatchedMessage,
  n: number,
  held: string,
  readValue: string = valueOf(isLent),
): string {
  const { isChecked } = scope.references;
  const nowhere = isChecked ? EXPIRED : scope.payloadWord(0);
  const renew = isValue ? '' : `kept.view${n} = new View${n}();`;
  const call = `handler${n}(self, view)`;
  return `const view = ${isValue ? `new View${n}()` : `kept.view${n}`};
    view.at = payload;
    ${refs.map((offset) => requireOf(scope.mail, offset)).join(' ')}
    ${isValue ? readValue : ''}
    ${isReply ? replyCall(call, `view.at = ${nowhere}; ${renew}`) : `const result = ${call};`}
    if (result !== undefined && isHeld(result)) { ${renew} ${held} }
    ${isReply ? closeCall(renew) : ''}
    ${isReply || isChecked ? `view.at = ${nowhere};` : ''}`;
}

function valueOf(isLent: boolean): string {
  return `if ((words[at + ${slot.message}] & ${BY_REFERENCE}) !== 0)
      view.value = references.read(slot, words[payload]);
    else {
      ${CHARGE}
      view.value = scope.readValue(slot, ${isLent});
    }`;
}

/**
 * Looks first whether the behaviour of the ref at a word of the payload is imported. Once for an
 * actor: that is in its block, on the line which its owner writes with every message.
 */
function requireOf(mail: Mailboxes, word: number): string {
  return `{
    const refLow = words[payload + ${word}];
    const refHigh = words[payload + ${word + 1}];
    const entry = 2 * (refLow & ${KNOWN_ACTORS - 1});
    if (known[entry] !== refLow || known[entry + 1] !== refHigh) {
      if (programs[words[${blockOf(mail, 'refLow')} + ${behaviour}]] === undefined)
        scope.requireRef(refLow);
      known[entry] = refLow;
      known[entry + 1] = refHigh;
    }
  }`;
}

/** Who ends without a reply may still hold the view: the next request gets another. */
function closeCall(renew: string): string {
  return `if (words[at + ${slot.askThread}] !== 0) { scope.endUnanswered(slot); ${renew} }`;
}

function replyCall(call: string, onThrow: string): string {
  return `let result; try { result = ${call}; } catch (error) { ${onThrow} throw error; }`;
}

/** True for what a handler returned that has not ended yet. */
export function isHeld(result: unknown): boolean {
  return isThenable(result) || isGenerator(result);
}

/** True for generators of either kind and what behaves like them. */
function isGenerator(candidate: unknown): candidate is HandlerGenerator {
  return (
    typeof candidate === 'object' &&
    candidate !== null &&
    'next' in candidate &&
    typeof candidate.next === 'function' &&
    'return' in candidate &&
    typeof candidate.return === 'function'
  );
}

/** True for promises and what behaves like them. */
export function isThenable(candidate: unknown): candidate is PromiseLike<unknown> {
  return (
    typeof candidate === 'object' &&
    candidate !== null &&
    'then' in candidate &&
    typeof candidate.then === 'function'
  );
}
