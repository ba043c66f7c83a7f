/**
 * Twins: stand-ins for one and the same actor (STAND-IN-1). Each has a mailbox, and a sender may
 * use several. One that follows a name or a key is none: its mail may go to another actor.
 *
 * TWINS-1: their mail leaves as a merge of their mailboxes by serial, which keeps the order of
 *   every sender (SERIAL-1).
 * TWINS-2: only those with mail are looked at, for there may be as many as there were lookups.
 *   Their senders announce them. A message leaves only after all announcements that were begun
 *   before it was sent have been heard, also those that are not complete (SENDING-1).
 */
import { ActorBlock } from '../layouts.js';
import type { Serials } from '../serial.js';
import type { ActorThread } from '../thread.js';
import type { StandIn } from './peer.js';
import type { ReadyBlocks } from './ready-blocks.js';
import type { StandIns } from './stand-ins.js';

const { mailboxHead } = ActorBlock.plain;

/** A leftist heap (Knuth, TAOCP 5.2.3) of stand-ins, by the serial of their first message. */
interface Heap {
  readonly standIn: StandIn;
  readonly serial: number;
  left: Heap | undefined;
  right: Heap | undefined;
  /** Length of the path to the right. */
  rank: number;
}

/** What the twins of one actor share: those of them that have mail. */
export interface Merge {
  heap: Heap | undefined;
  readonly inHeap: Set<StandIn>;
}

export interface TwinsParts {
  readonly thread: ActorThread;
  readonly serials: Serials;
  readonly standIns: Pick<StandIns, 'at'>;
  readonly ready: Pick<ReadyBlocks, 'take'>;
}

/** See the file's header. */
export class Twins {
  readonly #parts: TwinsParts;
  /** Mail below this serial is in the heap of its merge (TWINS-2). */
  #heard = 0;

  constructor(parts: TwinsParts) {
    this.#parts = parts;
  }

  /** A stand-in has been found to be for the actor of another. */
  join(standIn: StandIn, other: StandIn): void {
    other.merge ??= { heap: undefined, inHeap: new Set() };
    standIn.merge = other.merge;
    this.announced(other.index);
    this.announced(standIn.index);
  }

  /** A block may have mail. */
  announced(index: number): void {
    const standIn = this.#parts.standIns.at(index);
    const merge = standIn?.merge;
    if (standIn === undefined || merge === undefined || merge.inHeap.has(standIn)) return;
    const serial = this.#firstSerial(standIn);
    if (serial === undefined) return;
    merge.inHeap.add(standIn);
    merge.heap = meld(merge.heap, { standIn, serial, left: undefined, right: undefined, rank: 1 });
  }

  /** Of a stand-in with mail and its twins, the one whose first message is next (TWINS-1). */
  next(standIn: StandIn): StandIn {
    const { merge } = standIn;
    if (merge === undefined) return standIn;
    this.announced(standIn.index); // nobody announces what is passed on
    for (let top = merge.heap; top !== undefined; top = merge.heap) {
      const isLeft = this.#parts.standIns.at(top.standIn.index) === top.standIn;
      if (isLeft && this.#firstSerial(top.standIn) === top.serial) {
        if (top.serial < this.#heard) return top.standIn;
        this.#hearAll();
        continue;
      }
      merge.heap = meld(top.left, top.right);
      merge.inHeap.delete(top.standIn);
      if (isLeft) this.announced(top.standIn.index);
    }
    return standIn;
  }

  /** In this order: who has left SENDING-1 when it is looked at has pushed. */
  #hearAll(): void {
    const { thread, serials, ready } = this.#parts;
    this.#heard = serials.next;
    for (const index of thread.mail.notices.underWay()) this.announced(index);
    ready.take();
  }

  #firstSerial({ index }: StandIn): number | undefined {
    const { thread, serials } = this.#parts;
    const block = thread.blockOf(index);
    if (thread.words[block + mailboxHead] === 0) thread.mail.refill(block);
    const slot = thread.words[block + mailboxHead];
    return slot === 0 ? undefined : serials.of(slot);
  }
}

function meld(one: Heap | undefined, other: Heap | undefined): Heap | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  if (other.serial < one.serial) return meld(other, one);
  one.right = meld(one.right, other);
  if (rankOf(one.left) < rankOf(one.right)) [one.left, one.right] = [one.right, one.left];
  one.rank = rankOf(one.right) + 1;
  return one;
}

function rankOf(heap: Heap | undefined): number {
  return heap?.rank ?? 0;
}
