/**
 * Twins: stand-ins for one and the same actor (STAND-IN-1). Each has a mailbox, and a sender may
 * use several. One that follows a name or a key is none: its mail may go to another actor.
 *
 * TWINS-1: their mail leaves as a merge of their mailboxes by serial, which keeps the order of
 *   every sender (SERIAL-1).
 * TWINS-2 (OUTGOING-3): the signals to any of them leave before the mail that came after.
 */
import type { Serials } from '../serial.js';
import type { ActorThread } from '../thread.js';
import type { StandIn } from './peer.js';
import { SerialHeap } from './serial-heap.js';
import type { StandIns } from './stand-ins.js';

/** What the twins of one actor share. */
export interface Merge {
  /** Those with mail, by their first message when they were put in. */
  readonly heap: SerialHeap<StandIn>;
  readonly inHeap: Set<StandIn>;
  readonly signalled: Set<StandIn>;
}

export interface TwinsParts {
  readonly thread: ActorThread;
  readonly serials: Serials;
  readonly standIns: Pick<StandIns, 'at'>;
  /** Handles the signals of a stand-in. */
  readonly look: (index: number) => void;
}

/** See the file's header. */
export class Twins {
  readonly #parts: TwinsParts;

  constructor(parts: TwinsParts) {
    this.#parts = parts;
  }

  /** A stand-in has been found to be for the actor of another. Both are to be announced. */
  join(standIn: StandIn, other: StandIn): void {
    other.merge ??= { heap: new SerialHeap(), inHeap: new Set(), signalled: new Set() };
    standIn.merge = other.merge;
  }

  /** A block may have mail or signals. */
  announced(index: number): void {
    const { thread, serials, standIns } = this.#parts;
    const standIn = standIns.at(index);
    const merge = standIn?.merge;
    if (standIn === undefined || merge === undefined) return;
    if (thread.mail.notices.hasSignals(thread.blockOf(index))) merge.signalled.add(standIn);
    const serial = merge.inHeap.has(standIn) ? undefined : serials.firstAt(index);
    if (serial === undefined) return;
    merge.inHeap.add(standIn);
    merge.heap.push(standIn, serial);
  }

  /** Of a stand-in with mail and its twins, the one whose first message is next. */
  next(standIn: StandIn): StandIn {
    const { serials, look } = this.#parts;
    if (standIn.merge === undefined) return standIn;
    const { heap, inHeap, signalled } = standIn.merge;
    this.announced(standIn.index); // nobody announces what is passed on
    for (const twin of signalled) {
      signalled.delete(twin);
      if (this.#isLeft(twin)) look(twin.index);
    }
    for (let { top } = heap; top !== undefined; { top } = heap) {
      const { item: twin, serial } = top;
      if (this.#isLeft(twin) && serials.firstAt(twin.index) === serial) return twin;
      heap.pop();
      inHeap.delete(twin);
      this.announced(twin.index);
    }
    return standIn;
  }

  #isLeft(twin: StandIn): boolean {
    return this.#parts.standIns.at(twin.index) === twin;
  }
}
