/**
 * Asks in stand-ins whose actor is not known, which may be for ever.
 *
 * WAITING-ASKS-1: one whose time is over gives its place and its slots back, once nothing is before
 *   it in the mailbox.
 */
import type { Timer } from '@ganglion/runtime/contract';
import { ActorBlock, MessageSlot } from '../layouts.js';
import type { ActorThread } from '../thread.js';
import type { StandIn } from './peer.js';
import { expire, msLeftTo, SWEEP_MS } from './remote-asks.js';
import type { StandIns } from './stand-ins.js';

const INLINE_WORD = MessageSlot.offset.inline / 4;
const { askThread } = MessageSlot.plain;
const { mailboxHead } = ActorBlock.plain;

/** See the file's header. */
export class WaitingAsks {
  readonly #thread: ActorThread;
  readonly #standIns: StandIns;
  readonly #watched = new Set<StandIn>();
  #timer: Timer | undefined;

  constructor(thread: ActorThread, standIns: StandIns) {
    this.#thread = thread;
    this.#standIns = standIns;
  }

  /** A stand-in without an actor may have mail. */
  watch(standIn: StandIn): void {
    const thread = this.#thread;
    if (!thread.mail.hasMail(thread.blockOf(standIn.index))) return;
    this.#watched.add(standIn);
    this.#timer ??= thread.timers.after(SWEEP_MS, () => this.#sweep());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #sweep(): void {
    const watched = [...this.#watched];
    this.#watched.clear();
    this.#timer = undefined;
    for (const standIn of watched) {
      if (standIn.actor !== undefined || this.#standIns.at(standIn.index) !== standIn) continue;
      const block = this.#thread.blockOf(standIn.index);
      if (this.#expireFirst(block)) this.watch(standIn);
      this.#thread.mail.returnCredits(block);
      this.#standIns.callWaiter(standIn);
    }
  }

  /** True if an ask with time left is the first then. */
  #expireFirst(block: number): boolean {
    const thread = this.#thread;
    const { words, mail } = thread;
    mail.refill(block);
    for (;;) {
      const slot = words[block + mailboxHead];
      const isAsk = slot !== 0 && words[thread.payloadWord(slot) - INLINE_WORD + askThread] !== 0;
      if (!isAsk || msLeftTo(thread, slot) > 0) return isAsk;
      expire(thread, mail.take(block), 'notDelivered');
    }
  }
}
