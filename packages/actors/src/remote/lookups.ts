/**
 * Lookups (`actorOn`) that are not answered. Each may turn out to be a twin (twins.ts) of any
 * stand-in with its node and its behaviour.
 *
 * LOOKUP-1: while one holds mail, younger mail of those stand-ins waits.
 * LOOKUP-2: a lookup is in a stack of its own before anybody has its reference, and is taken from
 *   there before its block can be another actor's.
 */
import type { Serials } from '../serial.js';
import type { ActorThread } from '../thread.js';
import { kinOf, LookupStack } from './lookup-stack.js';
import type { StandIn } from './peer.js';
import { SerialHeap } from './serial-heap.js';

/** The first message of a lookup. */
interface Barrier {
  isLifted: boolean;
}

/** Of one `kinOf`. */
interface Line {
  readonly kin: number;
  lookups: number;
  /** Barriers, and the stand-ins that wait behind them. On top is a barrier that stands. */
  readonly heap: SerialHeap<Barrier | StandIn>;
}

export interface LookupsParts {
  readonly thread: ActorThread;
  readonly serials: Serials;
  /** Hears of each new one. */
  readonly onNew: (index: number) => void;
  /** A stand-in may try again. */
  readonly resume: (standIn: StandIn) => void;
}

/** See the file's header. */
export class Lookups {
  readonly #parts: LookupsParts;
  readonly #stack: LookupStack;
  readonly #byKin = new Map<number, Line>();
  /** These two by the index of a lookup's block. */
  readonly #lines = new Map<number, Line>();
  readonly #barriers = new Map<number, Barrier>();

  constructor(parts: LookupsParts) {
    this.#parts = parts;
    this.#stack = new LookupStack(parts.thread);
  }

  /** Hears of all that have been made. */
  take(): void {
    if (!this.#stack.isEmpty) this.#stack.take((index, kin) => this.#add(index, kin));
  }

  /** True while some may be twins of a stand-in, of all that were made before its present mail. */
  mayMatch(standIn: StandIn): boolean {
    return this.#lineOf(standIn) !== undefined;
  }

  /** A block may have mail. */
  announced(index: number): void {
    this.take();
    const line = this.#lines.get(index);
    if (line === undefined || this.#barriers.has(index)) return;
    const serial = this.#parts.serials.firstAt(index);
    if (serial === undefined) return;
    const barrier = { isLifted: false };
    this.#barriers.set(index, barrier);
    line.heap.push(barrier, serial);
  }

  /** The serial behind which the mail of a stand-in waits (LOOKUP-1); Infinity if there is none. */
  barrierOf(standIn: StandIn): number {
    return this.#lineOf(standIn)?.heap.top?.serial ?? Infinity;
  }

  /** Resumes a stand-in when a serial is behind no barrier any more. */
  delay(standIn: StandIn, serial: number): void {
    this.#lineOf(standIn)?.heap.push(standIn, serial);
  }

  /** Mail was taken out of a block. */
  shortened(index: number): void {
    this.#lift(index);
    this.announced(index);
  }

  /** A stand-in has its actor, or ends. */
  end(index: number): void {
    this.take();
    const line = this.#lines.get(index);
    if (line === undefined) return;
    this.#lift(index);
    this.#lines.delete(index);
    if (--line.lookups === 0) this.#byKin.delete(line.kin);
  }

  #lift(index: number): void {
    const [barrier, heap] = [this.#barriers.get(index), this.#lines.get(index)?.heap];
    if (barrier === undefined || heap === undefined) return;
    this.#barriers.delete(index);
    barrier.isLifted = true;
    for (let item = heap.top?.item; item !== undefined; item = heap.top?.item) {
      if ('peer' in item) this.#parts.resume(item);
      else if (!item.isLifted) return;
      heap.pop();
    }
  }

  #lineOf({ peer, behaviour }: StandIn): Line | undefined {
    this.take();
    return this.#byKin.size === 0 ? undefined : this.#byKin.get(kinOf(peer.id, behaviour));
  }

  #add(index: number, kin: number): void {
    const line =
      this.#byKin.getOrInsertComputed(kin, () => ({ kin, lookups: 0, heap: new SerialHeap() }));
    line.lookups += 1;
    this.#lines.set(index, line);
    this.#parts.onNew(index);
  }
}
