/**
 * Twins: stand-ins for one and the same actor (STAND-IN-1). Each has a mailbox, and a sender may
 * use several. One that follows a name or a key is none: its mail may go to another actor.
 *
 * TWINS-1: their mail leaves as a merge of their mailboxes by serial, which keeps the order of
 *   every sender (SERIAL-1).
 */
import type { Serials } from '../serial.js';
import type { StandIn } from './peer.js';
import { SerialHeap } from './serial-heap.js';
import type { StandIns } from './stand-ins.js';

/** What the twins of one actor share. */
export interface Merge {
  /** Those with mail, by their first message when they were put in. */
  readonly heap: SerialHeap<StandIn>;
  readonly inHeap: Set<StandIn>;
}

/** See the file's header. */
export class Twins {
  readonly #serials: Serials;
  readonly #standIns: Pick<StandIns, 'at'>;

  constructor(serials: Serials, standIns: Pick<StandIns, 'at'>) {
    this.#serials = serials;
    this.#standIns = standIns;
  }

  /** A stand-in has been found to be for the actor of another. */
  join(standIn: StandIn, other: StandIn): void {
    other.merge ??= { heap: new SerialHeap(), inHeap: new Set() };
    standIn.merge = other.merge;
    this.announced(other);
    this.announced(standIn);
  }

  /** A stand-in may have mail. */
  announced(standIn: StandIn): void {
    const { merge } = standIn;
    if (merge === undefined || merge.inHeap.has(standIn)) return;
    const serial = this.#firstOf(standIn);
    if (serial === undefined) return;
    merge.inHeap.add(standIn);
    merge.heap.push(standIn, serial);
  }

  /** Of a stand-in with mail and its twins, the one whose first message is next. */
  next(standIn: StandIn): StandIn {
    if (standIn.merge === undefined) return standIn;
    const { heap, inHeap } = standIn.merge;
    this.announced(standIn); // nobody announces what is passed on
    for (let { top } = heap; top !== undefined; { top } = heap) {
      const { item: twin, serial } = top;
      if (this.#firstOf(twin) === serial) return twin;
      heap.pop();
      inHeap.delete(twin);
      this.announced(twin);
    }
    return standIn;
  }

  /** Undefined also if it has ended. */
  #firstOf(twin: StandIn): number | undefined {
    return this.#standIns.at(twin.index) === twin ? this.#serials.firstAt(twin.index) : undefined;
  }
}
