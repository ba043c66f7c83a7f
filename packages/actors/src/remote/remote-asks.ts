/**
 * Asks that were sent to other nodes and are not answered.
 *
 * ASKED-1: the request keeps its slot here until its answer has come, its time is over, or its node
 *   is silent or gone. An actor that ends answers what it was asked.
 * ASKED-2: no two have one number: an answer may come when its ask has failed and the slot is
 *   another's.
 * ASKED-3 (CLUSTER-C8): a time-out travels as the time that remains, since clocks differ. An ask
 *   without any is not sent.
 */
import type { Timer } from '@ganglion/runtime/contract';
import { deadlineAt } from '../asking.js';
import type { DeadLetterCause } from '../contract/inspection.js';
import { ActorBlock, MessageSlot } from '../layouts.js';
import { refuseRequest } from '../reply.js';
import type { ActorThread } from '../thread.js';
import type { Peer, StandIn } from './peer.js';

const INLINE_WORD = MessageSlot.offset.inline / 4;
const { askThread: ASK_THREAD, replySlot: REPLY_SLOT } = MessageSlot.plain;
const { next: NEXT } = MessageSlot.plain;
const { mailboxHead: HEAD, mailboxTail: TAIL, localDebt: LOCAL_DEBT } = ActorBlock.plain;
/** Askers have their own timers; this one gives slots back. */
export const SWEEP_MS = 1_000;

/** One of them. */
export interface RemoteAsk {
  /** Whom it was sent to; the stand-in may follow its actor elsewhere. */
  readonly peer: Peer;
  readonly standIn: StandIn;
  readonly slot: number;
}

/** See the file's header. */
export class RemoteAsks {
  readonly #thread: ActorThread;
  readonly #byNumber = new Map<number, RemoteAsk>();
  #last = 0;
  #timer: Timer | undefined;

  constructor(thread: ActorThread) {
    this.#thread = thread;
  }

  /** The whole milliseconds that remain to an ask; 0 if it cannot be sent, and has failed. */
  admit(peer: Peer, slot: number): number {
    const leftMs = msLeftTo(this.#thread, slot);
    if (leftMs <= 0) expire(this.#thread, slot, 'notDelivered');
    else if (peer.state === 'suspect') failUnreachable(this.#thread, slot, peer, 'notDelivered');
    else return Math.ceil(leftMs);
    return 0;
  }

  /** @returns the number that its answer will name */
  enter(standIn: StandIn, slot: number): number {
    this.#last = (this.#last + 1) | 0;
    this.#byNumber.set(this.#last, { peer: standIn.peer, standIn, slot });
    if (this.#timer === undefined) this.#arm();
    return this.#last;
  }

  /** The ask that a node answers, unless it is over. Its slot is the caller's. */
  take(peer: Peer, number: number): RemoteAsk | undefined {
    const ask = this.#byNumber.get(number);
    if (ask?.peer !== peer) return undefined;
    this.#byNumber.delete(number);
    return ask;
  }

  /** True of the slot of a request. */
  has(slot: number): boolean {
    for (const ask of this.#byNumber.values()) if (ask.slot === slot) return true;
    return false;
  }

  /** Fails an ask that did not reach its node, or may not have. */
  returned(peer: Peer, number: number, cause: DeadLetterCause): void {
    const ask = this.take(peer, number);
    if (ask !== undefined) failUnreachable(this.#thread, ask.slot, peer, cause);
  }

  /** Fails the asks that a node has not answered. */
  failAll(peer: Peer): void {
    for (const number of this.#byNumber.keys()) this.returned(peer, number, 'unknown');
  }

  close(): void {
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer = this.#thread.timers.after(SWEEP_MS, () => {
      this.#timer = undefined;
      for (const [number, { slot }] of this.#byNumber) {
        if (msLeftTo(this.#thread, slot) > 0) continue;
        this.#byNumber.delete(number);
        expire(this.#thread, slot, 'unknown');
      }
      if (this.#byNumber.size > 0) this.#arm();
    });
  }
}

/** True of a slot with one. */
export function isAsk(thread: ActorThread, slot: number): boolean {
  return thread.words[thread.payloadWord(slot) - INLINE_WORD + ASK_THREAD] !== 0;
}

/** The time that remains to the ask in a slot. */
export function msLeftTo(thread: ActorThread, slot: number): number {
  const reply = thread.words[thread.payloadWord(slot) - INLINE_WORD + REPLY_SLOT];
  return thread.doubles[deadlineAt(thread.mail.slotBase, reply)] - thread.clock.monotonicMs();
}

/** Ends one that has none. */
export function expire(thread: ActorThread, slot: number, cause: DeadLetterCause): void {
  refuseRequest(thread, slot, 'ACTORS_ASK_TIMEOUT', 'did not reply in time', cause);
}

/** Ends all in the mailbox of a stand-in whose node does not answer. Its tells stay. */
export function failWaiting(thread: ActorThread, { index, peer }: StandIn): void {
  const { words, mail } = thread;
  const block = thread.blockOf(index);
  const linkOf = (slot: number): number => thread.payloadWord(slot) - INLINE_WORD + NEXT;
  mail.refill(block);
  const slots: number[] = [];
  for (let slot = words[block + HEAD]; slot !== 0; slot = words[linkOf(slot)]) slots.push(slot);
  const { asks = [], tells = [] } =
    Object.groupBy(slots, (slot) => (isAsk(thread, slot) ? 'asks' : 'tells'));
  words[block + HEAD] = tells[0] ?? 0;
  words[block + TAIL] = tells.at(-1) ?? 0;
  for (const [n, slot] of tells.entries()) words[linkOf(slot)] = tells[n + 1] ?? 0;
  words[block + LOCAL_DEBT] -= asks.length;
  mail.returnCredits(block);
  for (const slot of asks) failUnreachable(thread, slot, peer, 'notDelivered');
}

/** Ends one whose node does not answer. */
export function failUnreachable(
  thread: ActorThread,
  slot: number,
  { id, state }: Peer,
  cause: DeadLetterCause,
): void {
  const text = `is out of reach on node ${id}, which is ${state}`;
  refuseRequest(thread, slot, 'ACTORS_UNREACHABLE', text, cause);
}
