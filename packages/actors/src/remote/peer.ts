/** What a node keeps of another one. */
import type { Timers } from '@ganglion/runtime/contract';
import { idKey } from '../actor-id.js';
import type { ExitReason } from '../contract/behaviour.js';
import type { Neighbour, ClusterSeat } from '../contract/cluster.js';
import type { IdWords } from '../spawn.js';
import { EndedStandIns } from './ended-stand-ins.js';
import { FrameKind } from './frame.js';
import type { Frame, PlainTell } from './frame.js';
import { isNeedless } from './needless.js';
import { OwedAnswers } from './owed-answers.js';
import type { Pack, PackTarget, Parcel } from './pack.js';
import type { Merge } from './twins.js';
import { Unlinks } from './unlinks.js';

/** Bytes that wait for a node before its mail waits in the mailboxes here. */
const BUFFERED_BYTES_MAX = 2 ** 24;
/**
 * A pause may wait behind BUFFERED_BYTES_MAX, while as much comes the other way. Were that a flood,
 * two nodes that pause each other would each keep back what the other waits for.
 */
export const FLOOD_BYTES: number = 2 * BUFFERED_BYTES_MAX;

/** A block of this system that stands for an actor of another node. */
export interface StandIn extends IdWords {
  readonly index: number;
  /** Of an actor that is still to be asked for, this node, until its own is known. */
  peer: Peer;
  readonly behaviour: number;
  /** The actor's id in the cluster; undefined until the other node has told it. */
  actor: IdWords | undefined;
  /** The other node has no room for more of its mail. */
  isPaused: boolean;
  /** The other node gives it up, and gets no more of its mail. */
  isMoving: boolean;
  /** Exit signals that came before the actor was known. */
  exits: number;
  /** The last that the other node told of the actor, as it counts (exit-event.ts); 0 if none. */
  lastExit: number;
  /** Undefined while it has no twin. */
  merge: Merge | undefined;
}

/** How frames get to a node. */
export interface PeerParts {
  readonly seat: Pick<ClusterSeat, 'send' | 'bufferedBytes'>;
  readonly pack: Pack;
  readonly timers: Pick<Timers, 'after'>;
  /** The seat has refused frames, which wait for `flush`. */
  readonly onFull: () => void;
}

/** See the file's header. */
export class Peer implements PackTarget {
  readonly id: string;
  readonly number: number;
  state: Neighbour['state'];
  /** It has said that it leaves or stops (SHUTDOWN-4). */
  isDeparting = false;
  /** What it is told of a shutdown here (SHUTDOWN-5). */
  shutdownReason: ExitReason = 'shutdown';
  /** Behaviours that it was told of, by their index here. */
  readonly told = new Set<number>();
  /** Stand-ins of keys and names that it was told of (SHARD-6, WHEREABOUTS-4). */
  toldKeys = new WeakSet<StandIn>();
  /** Stand-ins here for the same actors as some there, by the `idKey` of those. */
  readonly keys = new Map<number, StandIn>();
  /** Each makes one of `keys`, for which there was no room when it was told. */
  readonly lateKeys = new Map<number, () => void>();
  /** Those of them that only mail may name which has come already. */
  readonly spentKeys: number[] = [];
  /** Index here by its number there; undefined for one that differs here. */
  readonly behaviours = new Map<number, number | undefined>();
  /** By `idKey` of the actor (STAND-IN-1). */
  readonly standIns = new Map<number, Set<StandIn>>();
  readonly ended: EndedStandIns;
  /** By the number of its request, who is linked to that there, and its exit (tethers.ts). */
  readonly tethers = new Map<number, Pick<Frame, 'fromLow' | 'fromHigh' | 'detail'>>();
  readonly unlinks = new Unlinks();
  readonly owed: OwedAnswers = new OwedAnswers(() => this.arrivedBytes);
  /** Watches actors of this node on its behalf (watches.ts); made at the first. */
  deputy: IdWords | undefined;
  /** Bytes of all parcels so far. */
  givenBytes = 0;
  /** When so many of them have arrived, so have all frames that are not needless. */
  awaitedBytes = 0;
  /** Bytes of its mail so far that had to wait here for room. */
  queuedBytes = 0;
  readonly #seat: PeerParts['seat'];
  readonly #pack: Pack;
  readonly #timers: PeerParts['timers'];
  readonly #onFull: () => void;
  /** What the seat had no room for, in order. */
  #waiting: Parcel[] = [];
  /** When so many of `givenBytes` have arrived, so has all mail that was returned to it. */
  #returnedBytes = 0;
  /** The same of the oldest pause that may not have arrived, and `queuedBytes` at its time. */
  #pause = { givenBytes: 0, queuedBytes: 0 };

  constructor({ seat, pack, timers, onFull }: PeerParts, { id, number, state }: Neighbour) {
    this.#seat = seat;
    this.#pack = pack;
    this.#timers = timers;
    this.#onFull = onFull;
    this.ended = new EndedStandIns(timers);
    this.id = id;
    this.number = number;
    this.state = state;
  }

  /** The same node, of which nothing else is known. */
  blank(): Peer {
    const parts = { seat: this.#seat, pack: this.#pack, timers: this.#timers };
    return new Peer({ ...parts, onFull: this.#onFull }, this);
  }

  /** All that stand for an actor of the node. */
  standInsOf({ low, high }: IdWords): readonly StandIn[] {
    return [...this.standIns.get(idKey(low, high)) ?? []];
  }

  /** The oldest of them, or of those that suit. */
  firstOf({ low, high }: IdWords, suits?: (standIn: StandIn) => boolean): StandIn | undefined {
    for (const standIn of this.standIns.get(idKey(low, high)) ?? [])
      if (suits?.(standIn) ?? true) return standIn;
    return undefined;
  }

  /** Remembers a stand-in, for letters that come after its end. */
  remember(key: number, standIn: StandIn): void {
    if (this.state === 'gone') this.ended.keep(key, standIn);
    else this.ended.add(key, standIn);
  }

  /** A frame came back: what it was told of may not have arrived. */
  forgetTold(): void {
    this.told.clear();
    this.toldKeys = new WeakSet();
  }

  /** Sends a frame, with others, when there is room. An attachment is its payload. */
  send(kind: number, fields: Partial<Frame>, attachment?: Uint8Array): void {
    if (this.state === 'gone') return; // LOSS-1; no mail comes this far, and so no attachment
    this.#pack.add(this, kind, fields, attachment);
    if (!isNeedless(kind, fields)) this.awaitedBytes = this.mark;
    if (kind === FrameKind.letter || kind === FrameKind.bounce) this.#returnedBytes = this.mark;
    else if (kind === FrameKind.pause && this.arrivedBytes >= this.#pause.givenBytes)
      this.#pause = { givenBytes: this.mark, queuedBytes: this.queuedBytes };
  }

  /** What it is told of an exit here that has this reason. */
  reasonFor(reason: ExitReason): ExitReason {
    return reason === 'shutdown' ? this.shutdownReason : reason;
  }

  /**
   * The last frame has arrived when `arrivedBytes` is as much. A pack that is open has that frame,
   * and arrives whole or not at all.
   */
  get mark(): number {
    return this.givenBytes + Number(this.#pack.isOpen);
  }

  sendPlainTell(tell: PlainTell): void {
    this.#pack.addPlainTell(this, tell);
    this.awaitedBytes = this.mark;
  }

  /** As `Pack.repeat`. */
  repeat(tell: PlainTell, count: number): void {
    this.#pack.repeat(this, tell, count);
    this.awaitedBytes = this.mark;
  }

  push(parcel: Parcel): void {
    this.givenBytes += bytesOf(parcel);
    this.#waiting.push(parcel);
    this.flush();
    if (this.waits) this.#onFull();
  }

  /** False while it should get no more mail (OWED-2). */
  get hasRoom(): boolean {
    if (this.waits) return false;
    const buffered = this.#seat.bufferedBytes(this.id);
    return buffered < BUFFERED_BYTES_MAX || buffered - this.owed.bytes < BUFFERED_BYTES_MAX;
  }

  /** Gives up what waits. */
  takeWaiting(): readonly Parcel[] {
    this.#pack.close();
    return this.#waiting.splice(0);
  }

  /** True while there is something that the seat had no room for. */
  get waits(): boolean {
    return this.#waiting.length > 0;
  }

  /** True if the node has all that it was sent. */
  get isServed(): boolean {
    return !this.waits && this.#seat.bufferedBytes(this.id) === 0;
  }

  /** True while mail that was returned to the node is not known to have arrived. */
  get isOwedMail(): boolean {
    return this.arrivedBytes < this.#returnedBytes;
  }

  /** True while a pause is not known to have arrived, and FLOOD_BYTES have come since. */
  get isFlooding(): boolean {
    const { givenBytes, queuedBytes } = this.#pause;
    return this.queuedBytes - queuedBytes > FLOOD_BYTES && this.arrivedBytes < givenBytes;
  }

  /** Of `givenBytes`, the first so many have arrived or come back. */
  get arrivedBytes(): number {
    const waiting = this.#waiting.reduce((bytes, parcel) => bytes + bytesOf(parcel), 0);
    return this.givenBytes - waiting - this.#seat.bufferedBytes(this.id);
  }

  /** Sends what waits, as far as there is room. */
  flush(): void {
    if (!this.waits) return;
    let sent = 0;
    try {
      for (const { frames, attachment } of this.#waiting) {
        this.#seat.send(this.id, frames, attachment);
        sent += 1;
      }
      this.#waiting = [];
    } catch {
      // What the seat refuses stays, until there is room or the node is gone.
      this.#waiting.splice(0, sent);
    }
  }
}

function bytesOf({ frames, attachment }: Parcel): number {
  return frames.length + (attachment?.length ?? 0);
}
