/**
 * Which mail may leave next, so that a sender's order holds through all references to an actor
 * (decision 0090): of twins the oldest (twins.ts), unless a lookup holds older (lookups.ts).
 *
 * MAIL-ORDER-1: only blocks that were announced are looked at, for an actor may have as many twins
 *   as there were lookups. A message leaves only when all that was announced before it was sent has
 *   been heard, also by senders that are in the midst of that (SENDING-1).
 * MAIL-ORDER-2: a block is polled while its mark may keep senders from announcing it: the actor
 *   before it has left it in the stack of a worker, or a thread has died over it.
 */
import { ActorBlock } from '../layouts.js';
import { CONTROL_THREAD } from '../phases.js';
import { isPushedTo } from '../ready-mark.js';
import { Serials } from '../serial.js';
import type { ActorThread } from '../thread.js';
import type { Border } from './border.js';
import type { HeldMail } from './held-mail.js';
import { Lookups } from './lookups.js';
import type { StandIn } from './peer.js';
import type { ReadyBlocks } from './ready-blocks.js';
import { isAsk } from './remote-asks.js';
import { Twins } from './twins.js';
import type { TwinsParts } from './twins.js';

const { ready: READY } = ActorBlock.word;
const { mailboxHead: HEAD } = ActorBlock.plain;

export interface MailOrderParts extends Omit<TwinsParts, 'serials'> {
  readonly border: Pick<Border, 'follows'>;
  readonly ready: Pick<ReadyBlocks, 'take'>;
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

  constructor(parts: MailOrderParts) {
    const { thread, held } = parts;
    const serials = new Serials(thread.mail);
    this.#parts = parts;
    this.#thread = thread;
    this.#serials = serials;
    this.#twins = new Twins({ ...parts, serials });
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

  /** Whose first message leaves for a stand-in with mail. If nobody's, the stand-in is held. */
  next(standIn: StandIn): StandIn | undefined {
    for (;; this.#hearAll()) {
      const next = this.#twins.next(standIn);
      const serial = this.#serials.firstAt(next.index) as number; // it has mail
      if (serial >= this.#heard) continue;
      if (this.#willFail(next) || !this.lookups.delays(standIn, serial)) return next;
      this.#parts.held.delay(standIn);
      return undefined;
    }
  }

  /** A block may have mail or signals. */
  announced(index: number): void {
    this.lookups.announced(index);
    this.#twins.announced(index);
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
    for (const twin of [other, standIn]) {
      this.announced(twin.index);
      this.#pollIfMislaid(twin.index);
    }
  }

  /** A worker has died, and its successor has not begun (MAIL-ORDER-2). */
  beforeSuccession(): void {
    for (const index of this.#thread.mail.notices.underWay()) this.#polled.add(index);
  }

  /** An ask for a silent node is not sent, and so overtakes nothing. */
  #willFail({ index, peer }: StandIn): boolean {
    const thread = this.#thread;
    return peer.state === 'suspect' && isAsk(thread, thread.words[thread.blockOf(index) + HEAD]);
  }

  /** In this order: who has left SENDING-1 when it is looked at has pushed. */
  #hearAll(): void {
    this.#heard = this.#serials.next;
    for (const index of this.#thread.mail.notices.underWay()) this.announced(index);
    this.#parts.ready.take();
    for (const index of this.#polled) {
      if (this.#markOf(index) === 0) this.#polled.delete(index);
      this.announced(index);
    }
  }

  #pollIfMislaid(index: number): void {
    const mark = this.#markOf(index);
    if (mark !== 0 && !isPushedTo(mark, CONTROL_THREAD)) this.#polled.add(index);
  }

  #markOf(index: number): number {
    return Atomics.load(this.#thread.words, this.#thread.blockOf(index) + READY);
  }
}
