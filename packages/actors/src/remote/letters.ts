/**
 * Dead letters between nodes: what an actor elsewhere did not handle comes back to its sender here,
 * and the other way round; and messages that a link gives back.
 *
 * LETTER-1: only senders whose behaviour declares `returned` are named to the other node, so only
 *   they have a stand-in there.
 * LETTER-2: a letter is counted on the node where the message died, as every dead letter is.
 * LETTER-3 (ACTORS-W4): without room in the heap, or for the stand-ins of its references, it comes
 *   without its payload; long after its receiver's end (ENDED-1) without its name as well. Without
 *   a slot it does not come, and is counted all the same. But see waiting-letters.ts.
 */
import { idKey, indexOfId } from '../actor-id.js';
import type { DeadLetterCause } from '../contract/inspection.js';
import { messageName } from '../dead-letters.js';
import { ActorsError } from '../errors.js';
import { MessageSlot } from '../layouts.js';
import { isOverLimit } from '../memory.js';
import { BY_REFERENCE, HOLDS_REFS, RETURNED_MESSAGE, SERIES, TIMER_MESSAGE } from '../phases.js';
import { causeBits, postLetter, takesLetters, WITHOUT_PAYLOAD } from '../returned-letters.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Attachments } from './attachments.js';
import { ENDED, NO_REFS, valueOf } from './border.js';
import type { Border, Carried } from './border.js';
import { NO_CARGO } from './cargo.js';
import type { Cargo, Entering } from './cargo.js';
import type { MailParts } from './exchange-parts.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Peer, StandIn } from './peer.js';
import type { Shapes } from './shapes.js';
import { setHandedOut } from './stand-in-marks.js';
import { describeFar, ifRoom } from './stand-ins.js';
import { WaitingLetters } from './waiting-letters.js';

const INLINE_WORD = MessageSlot.offset.inline / 4;
const {
  fromLow: FROM_LOW, fromHigh: FROM_HIGH, toLow: TO_LOW, toHigh: TO_HIGH, message: MESSAGE,
  payloadBytes: PAYLOAD_BYTES, askThread: ASK_THREAD, askTicket: MESSAGE_INDEX,
  replySlot: RECEIVER,
} = MessageSlot.plain;
const MESSAGE_MASK = 0xffff;
const KIND_SHIFT = 16;
const KIND_BITS = 3 << KIND_SHIFT;

/** What a letter's word says on its way: not how its payload lies in the sender's memory. */
const LETTER_BITS = ~KIND_BITS & ~BY_REFERENCE & ~TIMER_MESSAGE & ~SERIES;

const NOBODY: IdWords = Object.freeze({ low: 0, high: 0 });

/** What a frame says of a sender. */
type FrameSender = Pick<Frame, 'number' | 'fromLow' | 'fromHigh'>;

/** Of asks, and of senders that take no letters back. */
const UNNAMED: FrameSender = Object.freeze({ number: 0, fromLow: 0, fromHigh: 0 });

/** What a slot is written with. */
interface Written {
  readonly from: IdWords;
  readonly header: number;
  readonly index: number;
  readonly receiver: number;
  /** Undefined if there is no room for it. */
  readonly payload: Entering | undefined;
}

/** A message of this node's that is dead. */
interface Dead {
  readonly peer: Peer;
  readonly sender: IdWords;
  /** Of its receiver. */
  readonly standIn: StandIn | undefined;
  readonly cause: DeadLetterCause;
}

/** See the file's header. */
export class Letters {
  readonly waiting: WaitingLetters;
  readonly #thread: ActorThread;
  readonly #border: Border;
  readonly #shapes: Shapes;
  readonly #attachments: Attachments;
  readonly #cargo: Cargo;

  constructor({ thread, border, shapes, attachments, cargo }: MailParts) {
    this.waiting = new WaitingLetters(thread);
    this.#thread = thread;
    this.#border = border;
    this.#shapes = shapes;
    this.#attachments = attachments;
    this.#cargo = cargo;
  }

  /** What a frame says of the sender of the message at word `at` (LETTER-1). */
  senderOf(peer: Peer, at: number): FrameSender {
    const { words } = this.#thread;
    const low = words[at + FROM_LOW];
    const high = words[at + FROM_HIGH];
    if (low === 0) return UNNAMED;
    const behaviour = this.#thread.behaviourOf(low, high);
    if (behaviour < 0 || !takesLetters(this.#thread, low)) return UNNAMED;
    const from = this.#border.actorOf(low, high);
    const number = 1 + this.#border.tell(peer, behaviour);
    return { fromLow: from.low, fromHigh: from.high, number };
  }

  /** Sends a letter out of the mailbox of a sender's stand-in. The slot is given back. */
  send({ peer, actor }: StandIn, slot: number): void {
    const thread = this.#thread;
    const { words } = thread;
    const at = thread.payloadWord(slot) - INLINE_WORD;
    const behaviour = words[at + RECEIVER] - 1;
    const header = words[at + MESSAGE];
    const index = words[at + MESSAGE_INDEX];
    const from = this.#border.idHere({ low: words[at + FROM_LOW], high: words[at + FROM_HIGH] });
    const carried = this.#carried(behaviour, index, header);
    const number = behaviour < 0 ? 0 : 1 + this.#border.tell(peer, behaviour);
    const { payload, rest, attachment } = this.#cargo.leave(peer, carried, slot);
    peer.send(FrameKind.letter, {
      ...actor,
      fromLow: from.low,
      fromHigh: from.high,
      detail: (header & ~KIND_BITS & ~MESSAGE_MASK) | index,
      number, payload, rest,
    }, attachment);
    thread.letters.drop(slot);
    thread.finish(slot);
  }

  /** A letter for an actor here. */
  receive(peer: Peer, own: IdWords, frame: Frame): void {
    if (this.#thread.behaviourOf(own.low, own.high) < 0) return;
    const from = lastKnown(peer, { low: frame.fromLow, high: frame.fromHigh }) ?? ENDED;
    this.#handOut(from);
    this.waiting.offer(peer.id, own, frame, (kept, mayWait) =>
      this.#postReceived(peer, own, from, kept, mayWait));
  }

  /** A message that this node has sent came back: it is dead here. */
  returned(peer: Peer, frame: Frame, cause: DeadLetterCause): void {
    const dead = { peer, sender: this.#senderIn(frame), standIn: lastKnown(peer, frame), cause };
    if (!this.#hasSender(dead)) return this.#bury(dead, frame);
    this.#handOut(dead.standIn ?? ENDED);
    this.waiting.offer(peer.id, dead.sender, frame, (kept, mayWait) =>
      this.#postDead(dead, kept, mayWait));
  }

  #postReceived(peer: Peer, own: IdWords, from: IdWords, frame: Frame, mayWait: boolean): boolean {
    const thread = this.#thread;
    const behaviour = peer.behaviours.get(frame.number - 1) ?? -1;
    const index = frame.detail & MESSAGE_MASK;
    const carried = this.#carried(behaviour, index, frame.detail);
    const payload =
      behaviour < 0 ? NO_CARGO : ifRoom(() => this.#cargo.enter(peer, carried, frame));
    const header = (frame.detail & LETTER_BITS) | RETURNED_MESSAGE;
    const slot = this.#write({ from, header, index, receiver: behaviour + 1, payload }, mayWait);
    if (slot === 0) return false;
    thread.mail.notices.enter(indexOfId(own.low));
    postLetter(thread, slot, own);
    return true;
  }

  #postDead(dead: Dead, frame: Frame, mayWait: boolean): boolean {
    if (!this.#hasSender(dead)) {
      this.#bury(dead, frame);
      return true;
    }
    const thread = this.#thread;
    const { sender, standIn, cause } = dead;
    const header = (frame.detail & HOLDS_REFS) | RETURNED_MESSAGE | causeBits(cause);
    const from = standIn ?? ENDED;
    const index = frame.detail & MESSAGE_MASK;
    const receiver = standIn === undefined ? 0 : standIn.behaviour + 1;
    const payload = this.#payloadOf(dead, frame);
    const slot = this.#write({ from, header, index, receiver, payload }, mayWait, cause);
    if (slot === 0) return false;
    this.#address(slot, from);
    thread.letters.end(slot, cause);
    thread.letters.keep();
    thread.mail.notices.enter(indexOfId(sender.low));
    postLetter(thread, slot, sender);
    return true;
  }

  /** Of one that nobody takes back. */
  #bury(dead: Dead, frame: Frame): void {
    const thread = this.#thread;
    const { peer, standIn, cause } = dead;
    const behaviour = standIn?.behaviour ?? -1;
    thread.letters.tell(cause, () => ({
      receiver: describeFar(thread, { peer, behaviour, actor: frame }),
      message: messageName(thread, behaviour, frame.detail),
      sender: undefined,
    }));
    if (standIn === undefined) return thread.letters.count(cause);
    const header = frame.detail & LETTER_BITS;
    const payload = this.#payloadOf(dead, frame);
    const slot =
      this.#write({ from: NOBODY, header, index: 0, receiver: 0, payload }, false, cause);
    this.#address(slot, standIn);
    thread.letters.end(slot, cause);
    thread.finish(slot);
  }

  #hasSender({ sender: { low, high } }: Dead): boolean {
    return low !== 0 && this.#thread.isAlive(low, high);
  }

  #payloadOf({ standIn }: Dead, frame: Frame): Entering | undefined {
    if (standIn === undefined) return undefined;
    const carried = this.#carried(standIn.behaviour, frame.detail & MESSAGE_MASK, frame.detail);
    return ifRoom(() => this.#cargo.enter(undefined, carried, frame));
  }

  /** A letter has a reference to whom it was for. */
  #handOut({ low, high }: IdWords): void {
    if (this.#thread.isAlive(low, high)) setHandedOut(this.#thread, low, true);
  }

  /** Of a frame of this node's: an actor here, or the stand-in of one whose mail was passed on. */
  #senderIn({ number, fromLow: low, fromHigh: high }: Frame): IdWords {
    if (!this.#thread.directory.has(number - 1)) return NOBODY;
    return ifRoom(() => this.#border.enterRef(undefined, { low, high }, number - 1)) ?? NOBODY;
  }

  #address(slot: number, { low, high }: IdWords): void {
    const at = this.#thread.payloadWord(slot) - INLINE_WORD;
    this.#thread.words[at + TO_LOW] = low;
    this.#thread.words[at + TO_HIGH] = high;
  }

  #carried(behaviour: number, index: number, header: number): Carried {
    if ((header & WITHOUT_PAYLOAD) !== 0) return NO_REFS;
    const message = this.#shapes.of(behaviour)?.messages[index];
    return message === undefined || message.isValue ? valueOf(header) : message;
  }

  /**
   * LETTER-3; 0 if it waits instead. @param cause of one that is not counted yet
   * @throws ActorsError ACTORS_SLOTS_EXHAUSTED
   */
  #write(written: Written, mayWait: boolean, cause?: DeadLetterCause): number {
    const { mail, letters } = this.#thread;
    let slot = 0;
    try {
      slot = mail.reserve(written.from.low);
      this.#fill(slot, written);
    } catch (error) {
      if (mayWait && error instanceof ActorsError && !isOverLimit(error)) {
        if (slot === 0) return 0;
        mail.release(slot);
        // Threads that sleep have what others freed of their heap (SLEEPER-1).
        mail.notices.wakeAll();
        return 0;
      }
      if (slot === 0 && cause !== undefined) letters.count(cause);
      if (slot === 0 || !(error instanceof ActorsError)) throw error;
      this.#fill(slot, { ...written, payload: undefined });
    }
    return slot;
  }

  /** @throws ActorsError ACTORS_HEAP_EXHAUSTED */
  #fill(slot: number, { from, header, index, receiver, payload: given }: Written): void {
    const thread = this.#thread;
    const payload = given ?? NO_CARGO;
    const { words, mail } = thread;
    const block = this.#attachments.blockFor(payload.large);
    const at = thread.payloadWord(slot) - INLINE_WORD;
    mail.stamp.write(at);
    words[at + FROM_LOW] = from.low;
    words[at + FROM_HIGH] = from.high;
    words[at + MESSAGE] = given === undefined ? header | WITHOUT_PAYLOAD : header;
    words[at + PAYLOAD_BYTES] = payload.inline.length;
    words[at + ASK_THREAD] = 0;
    words[at + MESSAGE_INDEX] = index;
    words[at + RECEIVER] = receiver;
    this.#cargo.write(slot, payload, block);
    if (block !== 0) this.#attachments.settle(payload.large, block, true);
  }
}

/** What stands for an actor of a node, or did until lately. */
function lastKnown(peer: Peer, actor: IdWords): StandIn | undefined {
  return peer.firstOf(actor) ?? peer.ended.get(idKey(actor.low, actor.high));
}
