/**
 * Mail for actors of other nodes, out of the mailboxes of their stand-ins, and the answers to what
 * it asks. A stand-in with mail is scheduled on the control thread as an actor is on a worker.
 *
 * OUTGOING-1: a stand-in's mail leaves in its order. While its actor is not known, has no room, or
 *   too much waits for its node, it stays in the mailbox, whose bound is the sender's.
 * OUTGOING-2: what cannot be sent, and an answer that cannot be taken, fail that message alone.
 * OUTGOING-3: a signal to a stand-in, as that of a link, leaves before the mail that came after it.
 * OUTGOING-4: a sender's mail for one actor leaves in its order, also through several stand-ins
 *   (mail-order.ts).
 */
import type { MessageShape } from '../behaviour-shape.js';
import { ActorsError, textOf } from '../errors.js';
import type { ActorsErrorCode } from '../errors.js';
import { ActorBlock, MessageSlot } from '../layouts.js';
import { INLINE_BYTES } from '../limits.js';
import { HOLDS_REFS, RETURNED_MESSAGE } from '../phases.js';
import { answerRequest, refuseRequest } from '../reply.js';
import { SPAN_MAX } from '../serial.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { payloadBytes } from '../value-message.js';
import type { Attachments } from './attachments.js';
import { answerOf, isPlain, valueOf } from './border.js';
import type { Border } from './border.js';
import type { Cargo } from './cargo.js';
import type { MailParts } from './exchange-parts.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import { HeldMail } from './held-mail.js';
import type { Letters } from './letters.js';
import { MailOrder } from './mail-order.js';
import type { Peer, StandIn } from './peer.js';
import type { ReadyBlocks } from './ready-blocks.js';
import { RemoteAsks } from './remote-asks.js';
import { sendRepeats } from './repeats.js';
import type { Shapes } from './shapes.js';
import { setHandedOut } from './stand-in-marks.js';
import type { StandIns } from './stand-ins.js';

const INLINE_WORD = MessageSlot.offset.inline / 4;
const { message: MESSAGE, toLow: TO_LOW, toHigh: TO_HIGH, askThread: ASK_THREAD } =
  MessageSlot.plain;
const { mailboxHead } = ActorBlock.plain;
const { remoteStack } = ActorBlock.word;
const MESSAGE_MASK = 0xffff;
/** What one stand-in sends before the next. */
const BATCH = Object.freeze({ messages: 256, bytes: 2 ** 20 });
/** Batches of one step; then the links have their turn. */
const STEP_BATCHES = 16;
const NO_ROOM = new Set<ActorsErrorCode>(['ACTORS_HEAP_EXHAUSTED', 'ACTORS_ACTORS_EXHAUSTED']);

export interface OutgoingParts {
  readonly letters: Letters;
  readonly standIns: StandIns;
  readonly ready: ReadyBlocks;
  /** Handles the signals of a stand-in (OUTGOING-3). */
  readonly look: (index: number) => void;
}

/** See the file's header. */
export class OutgoingMail {
  readonly asks: RemoteAsks;
  readonly held: HeldMail = new HeldMail();
  readonly order: MailOrder;
  readonly #thread: ActorThread;
  readonly #border: Border;
  readonly #shapes: Shapes;
  readonly #letters: Letters;
  readonly #attachments: Attachments;
  readonly #cargo: Cargo;
  readonly #look: (index: number) => void;
  /** Messages that the present batch may still have, with the one in hand. */
  #left = 0;

  constructor(
    { thread, border, shapes, attachments, cargo }: MailParts,
    { letters, standIns, ready, look }: OutgoingParts,
  ) {
    this.order = new MailOrder({ thread, border, standIns, ready, held: this.held });
    this.#look = look;
    this.asks = new RemoteAsks(thread);
    this.#thread = thread;
    this.#border = border;
    this.#shapes = shapes;
    this.#letters = letters;
    this.#attachments = attachments;
    this.#cargo = cargo;
  }

  /** Sends the mail of scheduled stand-ins, or holds it back. True if a waiter was called. */
  step(standIns: StandIns): boolean {
    let hasCalled = false;
    const { runQueue } = this.#thread.mail;
    if (this.held.isDue) for (const standIn of this.held.release(STEP_BATCHES)) {
      if (this.#ship(standIn) && standIns.callWaiter(standIn)) hasCalled = true;
    }
    for (let batch = 0; batch < STEP_BATCHES; batch++) {
      const index = runQueue.pop();
      if (index === 0) break;
      const standIn = standIns.at(index);
      if (standIn === undefined) continue;
      if (this.#ship(standIn) && standIns.callWaiter(standIn)) hasCalled = true;
    }
    return hasCalled;
  }

  /** True while mail has not left that a node which answers could take, unless it is paused. */
  get hasMail(): boolean {
    const { notices, runQueue } = this.#thread.mail;
    return notices.hasReady || runQueue.size > 0 || this.held.awaitsLink;
  }

  /** Sends mail of a stand-in that was scheduled. False if it waits (OUTGOING-1). */
  #ship(standIn: StandIn): boolean {
    const { words, mail } = this.#thread;
    const { actor } = standIn;
    if (actor === undefined) return true; // `found` schedules it again
    if (this.held.hold(standIn)) return false;
    const block = this.#thread.blockOf(standIn.index);
    let bytes = 0;
    let next: StandIn | undefined = standIn;
    for (this.#left = BATCH.messages; this.#left > 0 && bytes < BATCH.bytes; this.#left--) {
      if (words[block + mailboxHead] === 0 && words[block + remoteStack] !== 0) mail.refill(block);
      if (mail.notices.hasSignals(block)) this.#look(standIn.index);
      if (words[block + mailboxHead] === 0) break;
      const isFree = this.order.isFree(standIn);
      next = isFree ? standIn : this.order.next(standIn);
      if (next === undefined) break;
      bytes += this.#shipFirst(next, actor, isFree ? SPAN_MAX : this.order.spanOf(next));
    }
    mail.returnCredits(block);
    if (next !== undefined) mail.reschedule(standIn.index, block);
    return true;
  }

  /** @param span of its repeats @returns the bytes of the message */
  #shipFirst(standIn: StandIn, actor: IdWords, span: number): number {
    const thread = this.#thread;
    const slot = thread.mail.take(thread.blockOf(standIn.index));
    const bytes = payloadBytes(thread, slot);
    try {
      this.#send(standIn, actor, slot, span);
    } catch (error) {
      const text = `cannot be reached with it: ${textOf(error)}`;
      setHandedOut(thread, standIn.low, true);
      refuseRequest(thread, slot, 'ACTORS_VALUE_INVALID', text, 'waiting');
    }
    return bytes;
  }

  #send(standIn: StandIn, actor: IdWords, slot: number, span: number): void {
    const thread = this.#thread;
    const { words } = thread;
    const at = thread.payloadWord(slot) - INLINE_WORD;
    if (words[at + TO_LOW] !== standIn.low || words[at + TO_HIGH] !== standIn.high) {
      thread.discard(slot);
      return;
    }
    const { peer, behaviour } = standIn;
    const header = words[at + MESSAGE];
    if ((header & MESSAGE_MASK) === RETURNED_MESSAGE) {
      this.#letters.send(standIn, slot);
      return;
    }
    const message = this.#shapes.of(behaviour)?.messages[header & MESSAGE_MASK];
    if (message === undefined) {
      refuseRequest(thread, slot, 'ACTORS_NOT_SUPPORTED', 'is on another node', 'waiting');
      return;
    }
    const isAsk = words[at + ASK_THREAD] !== 0;
    if (isAsk || !isPlain(message) || this.#letters.senderOf(peer, at).number !== 0)
      this.#sendAcrossBorder(standIn, actor, slot, message);
    else this.#sendPlainTells(standIn, actor, slot, message, span);
  }

  /** Sends a tell, and those behind it that differ in their fields alone. */
  #sendPlainTells(
    standIn: StandIn, actor: IdWords, first: number, { bytes }: MessageShape, span: number,
  ): void {
    const thread = this.#thread;
    const word = thread.payloadWord(first);
    const detail = thread.words[word - INLINE_WORD + MESSAGE] & MESSAGE_MASK;
    const tell = { low: actor.low, high: actor.high, detail, words: thread.words, word, bytes };
    standIn.peer.sendPlainTell(tell);
    const block = thread.blockOf(standIn.index);
    const most = this.#left - 1;
    this.#left -= sendRepeats(thread.mail, block, standIn.peer, tell, { most, span });
    thread.finish(first);
  }

  #sendAcrossBorder(standIn: StandIn, actor: IdWords, slot: number, message: MessageShape): void {
    const thread = this.#thread;
    const { peer } = standIn;
    const at = thread.payloadWord(slot) - INLINE_WORD;
    const header = thread.words[at + MESSAGE];
    const isAsk = thread.words[at + ASK_THREAD] !== 0;
    const leftMs = isAsk ? this.asks.admit(peer, slot) : 0;
    if (isAsk && leftMs === 0) return;
    const carried = message.isValue ? valueOf(header) : message;
    const { payload, rest, attachment } = this.#cargo.leave(peer, carried, slot);
    const detail = header & (MESSAGE_MASK | HOLDS_REFS);
    const { low, high } = actor;
    if (isAsk) {
      const number = this.asks.enter(standIn, slot);
      const asked = { low, high, number, detail, fromLow: leftMs, payload, rest };
      peer.send(FrameKind.ask, asked, attachment);
      return;
    }
    const { number, fromLow, fromHigh } = this.#letters.senderOf(peer, at);
    const told = { low, high, number, detail, fromLow, fromHigh, payload, rest };
    peer.send(FrameKind.tell, told, attachment);
    thread.finish(slot);
  }

  /** An ask was answered. */
  answered(peer: Peer, { number, detail, payload, rest }: Frame): void {
    const thread = this.#thread;
    const asked = this.asks.take(peer, number);
    if (asked === undefined) return;
    const { slot, standIn } = asked;
    const at = thread.payloadWord(slot) - INLINE_WORD;
    const index = thread.words[at + MESSAGE] & MESSAGE_MASK;
    const result = this.#shapes.of(standIn.behaviour)?.messages[index]?.result;
    try {
      const carried = answerOf(result, detail);
      const entered = this.#border.enter(peer, carried, { payload, rest });
      const isLarge = carried.isValue && entered.length > INLINE_BYTES;
      const block = isLarge ? this.#attachments.blockFor(entered) : 0;
      const isTaken = answerRequest(thread, slot, detail, entered, block);
      if (block !== 0) this.#attachments.settle(entered, block, isTaken);
    } catch (error) {
      const text = `has given an answer that cannot be taken: ${textOf(error)}`;
      const isFull = error instanceof ActorsError && NO_ROOM.has(error.code);
      refuseRequest(thread, slot, isFull ? error.code : 'ACTORS_VALUE_INVALID', text, 'inHand');
      return;
    }
    thread.finish(slot);
  }
}
