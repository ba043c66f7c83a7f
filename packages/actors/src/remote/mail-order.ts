/**
 * Which mail may leave next, so that a sender's order holds through all references to an actor
 * (decision 0090): of twins the oldest (twins.ts), unless a lookup holds older (lookups.ts).
 *
 * MAIL-ORDER-1: only blocks that were announced count, for an actor may have as many twins as there
 *   were lookups. A message leaves only when all have been looked at that were announced before it
 *   was sent, also by senders that are in the midst of that (SENDING-1). So it overtakes no signal.
 * MAIL-ORDER-2: a block is polled while its mark may keep senders from announcing it: the actor
 *   before it has left it in the stack of a worker, or a thread has died over it.
 * MAIL-ORDER-3 (EXCHANGE-1): asks for a silent node wait for no lookup. They fail, and so overtake
 *   nothing.
 */
import { ActorBlock } from '../layouts.js';
import { CONTROL_THREAD } from '../phases.js';
import { isPushedTo } from '../ready-mark.js';
import { Serials, SPAN_MAX } from '../serial.js';
import type { ActorThread } from '../thread.js';
import type { Border } from './border.js';
import type { HeldMail } from './held-mail.js';
import { Lookups } from './lookups.js';
import type { StandIn } from './peer.js';
import type { ReadyBlocks } from './ready-blocks.js';
import { failWaiting } from './remote-asks.js';
import type { StandIns } from './stand-ins.js';
import { Twins } from './twins.js';

const { ready: READY } = ActorBlock.word;

export interface MailOrderParts {
  readonly thread: ActorThread;
  readonly standIns: StandIns;
  readonly border: Pick<Border, 'follows'>;
  readonly ready: ReadyBlocks;
  readonly held: HeldMail;
}

/** See the file's header. */
export class MailOrder {
  readonly lookups: Lookups;
  readonly #parts: MailOrderParts;
  readonly #thread: ActorThread;
  readonly #serials: Serials;
  readonly #twins: Twins;
  readonly #polled = new Set<number>();
  /** Mail below this serial has been heard of. */
  #heard = 0;
  /** And below this, once the ready blocks have passed their fence. */
  #fenced = 0;

  constructor(parts: MailOrderParts) {
    const { thread, standIns, held } = parts;
    const serials = new Serials(thread.mail);
    this.#parts = parts;
    this.#thread = thread;
    this.#serials = serials;
    this.#twins = new Twins(serials, standIns);
    this.lookups = new Lookups({
      thread, serials,
      onNew: (index) => this.#pollIfMislaid(index),
      resume: (standIn) => held.resume(standIn),
    });
  }

  /** True if the mail that a stand-in has in its list may leave as it is. */
  isFree(standIn: StandIn): boolean {
    return standIn.merge === undefined &&
      (!this.lookups.mayMatch(standIn) || this.#parts.border.follows(standIn));
  }

  /** Whose first message leaves for a stand-in with mail. If nobody's, it gets another turn. */
  next(standIn: StandIn): StandIn | undefined {
    const { index } = standIn;
    const next = this.#twins.next(standIn);
    const serial = this.#firstOf(next);
    if (!this.#hasHeard(serial)) {
      this.#thread.mail.schedule(index, this.#thread.blockOf(index));
      return undefined;
    }
    if (serial <= this.lookups.barrierOf(standIn)) return next;
    this.lookups.delay(standIn, this.#firstOf(standIn));
    this.#parts.held.delay(standIn);
    this.#failAsks(standIn);
    return undefined;
  }

  /** Of what `next` has given: mail may follow whose serials are less than so much higher. */
  spanOf(next: StandIn): number {
    const twin = next.merge?.heap.secondSerial ?? Infinity;
    const limit = Math.min(this.#heard, this.lookups.barrierOf(next), twin);
    return Math.min(limit - this.#firstOf(next), SPAN_MAX);
  }

  /** A stand-in that was ready has been looked at. */
  announced(standIn: StandIn): void {
    this.lookups.announced(standIn.index);
    this.#twins.announced(standIn);
    this.#failAsks(standIn);
  }

  /** A stand-in that was waiting has its actor. */
  found(standIn: StandIn): void {
    const { border } = this.#parts;
    const { index, actor, peer } = standIn;
    this.lookups.end(index);
    if (actor === undefined || border.follows(standIn)) return;
    const other = peer.firstOf(actor, (one) => one !== standIn && !border.follows(one));
    if (other === undefined) return;
    this.#twins.join(standIn, other);
    this.#pollIfMislaid(other.index);
    this.#pollIfMislaid(index);
  }

  /** A worker has died, and its successor has not begun (MAIL-ORDER-2). */
  beforeSuccession(): void {
    for (const index of this.#thread.mail.notices.underWay()) this.#polled.add(index);
  }

  #firstOf({ index }: StandIn): number {
    return this.#serials.firstAt(index) as number; // it has mail
  }

  /** See MAIL-ORDER-3. */
  #failAsks(standIn: StandIn): void {
    const { held, standIns } = this.#parts;
    if (standIn.peer.state !== 'suspect' || !held.isDelayed(standIn)) return;
    failWaiting(this.#thread, standIn);
    standIns.callWaiter(standIn);
  }

  /** MAIL-ORDER-1. It looks at no block itself. */
  #hasHeard(serial: number): boolean {
    const { ready } = this.#parts;
    while (serial >= this.#heard && !ready.isFenced) {
      this.#heard = this.#fenced;
      if (serial >= this.#heard) this.#fence();
    }
    return serial < this.#heard;
  }

  /** In this order: who has left SENDING-1 when it is looked at has pushed. */
  #fence(): void {
    const { ready, standIns } = this.#parts;
    this.#fenced = this.#serials.next;
    this.lookups.take();
    for (const index of this.#thread.mail.notices.underWay())
      if (standIns.at(index) !== undefined || ready.isNew(index)) ready.postpone(index);
    for (const index of this.#polled) {
      if (this.#markOf(index) === 0) this.#polled.delete(index);
      ready.postpone(index);
    }
    ready.fence();
  }

  #pollIfMislaid(index: number): void {
    const mark = this.#markOf(index);
    if (mark !== 0 && !isPushedTo(mark, CONTROL_THREAD)) this.#polled.add(index);
  }

  #markOf(index: number): number {
    return Atomics.load(this.#thread.words, this.#thread.blockOf(index) + READY);
  }
}
