/**
 * Asks of other nodes that actors here have got, and the way back of answers (INCOMING-2).
 *
 * ANSWERS-1 (ACTORS-T1): a step sends a PART of the answers that were taken from the inbox, so that
 *   heartbeats go on in a burst.
 * ANSWERS-2: mail and ends, which would overtake them, wait for a step that takes answers and
 *   leaves none. Workers may never stop: so they wait for TAKES_MAX takes at most, and may then
 *   overtake the answers that came during the last.
 */
import { uncountAnswer } from '../answer-room.js';
import { deadlineAt } from '../asking.js';
import type { MessageShape, ResultShape } from '../behaviour-shape.js';
import { textOf } from '../errors.js';
import { MessageSlot } from '../layouts.js';
import { failedOutcome, readOutcome } from '../reply.js';
import type { ActorThread } from '../thread.js';
import { blockIn, payloadBytes } from '../value-message.js';
import type { Attachments } from './attachments.js';
import { answerOf } from './border.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import type { Account } from './owed-answers.js';
import type { Peer } from './peer.js';
import type { ReadyBlocks } from './ready-blocks.js';

const INLINE_WORD = MessageSlot.offset.inline / 4;
const { askThread: ASK_THREAD, askTicket: ASK_TICKET, replySlot: REPLY_SLOT } = MessageSlot.plain;
/** Some milliseconds, if all are copied. */
export const PART = Object.freeze({ answers: 1_024, bytes: 4 * 2 ** 20 });
export const TAKES_MAX = 4;

/** An ask that an actor here has not answered. */
interface Question {
  readonly peer: Peer;
  /** Its number there. */
  readonly number: number;
  readonly result: ResultShape;
  readonly account: Account;
}

/** See the file's header. */
export class Answers {
  readonly #thread: ActorThread;
  readonly #border: Border;
  readonly #attachments: Attachments;
  /** By ticket. */
  readonly #questions = new Map<number, Question>();
  #ticket = 0;
  /** The first slot of those that were taken from the inbox and not sent, or 0. */
  #taken = 0;
  /** Since mail has had its turn. */
  #takes = 0;

  constructor(thread: ActorThread, border: Border, attachments: Attachments) {
    this.#thread = thread;
    this.#border = border;
    this.#attachments = attachments;
  }

  /** Makes the message in a slot an ask of this thread, to be answered in the reserved one. */
  enter(slot: number, reserved: number, deadlineMs: number): void {
    const { words, doubles, mail, index } = this.#thread;
    const at = this.#thread.payloadWord(slot) - INLINE_WORD;
    doubles[deadlineAt(mail.slotBase, reserved)] = deadlineMs;
    this.#ticket = (this.#ticket + 1) | 0;
    words[this.#thread.payloadWord(reserved) - INLINE_WORD + ASK_THREAD] = 0;
    words[at + ASK_THREAD] = index;
    words[at + ASK_TICKET] = this.#ticket;
    words[at + REPLY_SLOT] = reserved;
  }

  /** The one that was entered last is in its mailbox. */
  expect(peer: Peer, number: number, message: MessageShape): void {
    if (peer.state === 'gone') return;
    const account = peer.owed.expect(message);
    this.#questions.set(this.#ticket, { peer, number, result: message.result, account });
  }

  /** An actor here has answered the ask of another node. The reply's slot is given back. */
  send(slot: number): void {
    const thread = this.#thread;
    const at = thread.payloadWord(slot) - INLINE_WORD;
    const ticket = thread.words[at + ASK_TICKET];
    const question = this.#questions.get(ticket);
    this.#questions.delete(ticket);
    thread.words[at + ASK_THREAD] = 0;
    if (question !== undefined) this.#reply(question, slot);
    const bytesInBlock = blockIn(thread, slot) === 0 ? 0 : payloadBytes(thread, slot);
    thread.dropPayload(slot);
    if (bytesInBlock > 0) uncountAnswer(thread, bytesInBlock);
    thread.mail.release(slot);
  }

  /** True while mail and ends wait (ANSWERS-2). */
  get isBehind(): boolean {
    return this.#takes > 0;
  }

  /** See ANSWERS-1. Links that were changed before an answer are told first (READY-3, -4). */
  step(ready: ReadyBlocks): void {
    const isNew = this.#taken === 0;
    if (isNew) {
      this.#takes += 1;
      if (ready.thinOutLinks('answers')) this.#take(ready);
    }
    this.#sendPart();
    if (this.#taken === 0 && (isNew || this.#takes >= TAKES_MAX)) this.#takes = 0;
  }

  /** Sends all that there are, however many: before what cannot wait for them. */
  sendAll(ready: ReadyBlocks): void {
    this.#sendRest();
    this.#take(ready);
    this.#sendRest();
  }

  /** A node is gone (INCOMING-4). */
  forget(peer: Peer): void {
    for (const [ticket, question] of this.#questions)
      if (question.peer === peer) this.#questions.delete(ticket);
  }

  #take(ready: ReadyBlocks): void {
    this.#taken = this.#thread.mail.takeInbox();
    if (this.#taken !== 0) ready.tellLinks();
  }

  #sendPart(): void {
    let bytes = 0;
    for (let left = PART.answers; left > 0 && bytes < PART.bytes && this.#taken !== 0; left--) {
      const slot = this.#taken;
      this.#taken = this.#thread.mail.nextSlot(slot);
      bytes += payloadBytes(this.#thread, slot);
      this.send(slot);
    }
  }

  #sendRest(): void {
    while (this.#taken !== 0) this.#sendPart();
  }

  #reply({ peer, number, result, account }: Question, slot: number): void {
    const [detail, given] = readOutcome(this.#thread, slot);
    try {
      const { payload, rest } = this.#border.leave(peer, answerOf(result, detail), given);
      const attachment = payload === given ? this.#attachments.lendAnswer(slot) : undefined;
      if (attachment === undefined) peer.send(FrameKind.reply, { number, detail, payload, rest });
      else peer.send(FrameKind.reply, { number, detail }, attachment);
    } catch (error) {
      const text = `has an answer that cannot be sent: ${textOf(error)}`;
      const [failure, reason] = failedOutcome('ACTORS_VALUE_INVALID', text);
      peer.send(FrameKind.reply, { number, detail: failure, payload: reason });
    }
    peer.owed.add(account, peer.mark, given.length);
  }
}
