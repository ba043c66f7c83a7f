/** The nodes that an exchange knows, this one included. */
import type { ExitReason } from '../contract/behaviour.js';
import type { ClusterSeat, Neighbour } from '../contract/cluster.js';
import type { IdWords } from '../spawn.js';
import { KEPT } from './ended-stand-ins.js';
import { Pack } from './pack.js';
import type { Parcel } from './pack.js';
import { Peer } from './peer.js';
import type { PeerParts } from './peer.js';

/** Starts of nodes that are remembered when gone; an earlier one is a stranger (STRANGER-1). */
export const GONE_MAX = 1_024;
/** After so long only id and number are: its stand-ins take up to 200 kB. */
export const GONE_WHOLE_MS = 60_000;
/** So many nodes have a pack of their own, in which frames for them gather side by side. */
const PACKS_MAX = 64;

/** See the file's header. */
export class Peers {
  /** This node, for requests that name it. */
  readonly self: Peer;
  readonly #parts: Omit<PeerParts, 'pack'>;
  readonly #packs: Pack[] = [];
  #made = 0;
  readonly #byId = new Map<string, Peer>();
  /** By number, for what a link gives back: several starts of an id may go meanwhile. */
  readonly #gone = new Map<number, Peer>();
  /** Those of them that are still whole, and when they went. */
  readonly #goneMs = new Map<number, number>();
  readonly #looped: Parcel[] = [];
  #all: readonly Peer[] | undefined;
  #shutdownReason: ExitReason = 'shutdown';

  /** @param look has the control thread look after frames that wait, for this node or for room */
  constructor(seat: ClusterSeat, timers: PeerParts['timers'], look: () => void) {
    const { id, number } = seat;
    const send = (_to: string, frames: Uint8Array, attachment?: Uint8Array): void => {
      this.#looped.push({ frames, attachment });
      look();
    };
    this.#parts = { seat, timers, onFull: look };
    this.self = this.#make({ id, number, state: 'alive' }, { send, bufferedBytes: () => 0 });
    this.#byId.set(id, this.self);
  }

  get all(): readonly Peer[] {
    return (this.#all ??= [...this.#byId.values()]);
  }

  /** True while frames wait for others to travel with them. */
  get isPacking(): boolean {
    return this.#packs.some(({ isOpen }) => isOpen);
  }

  /** Sends what waits for others to travel with it. */
  flush(): void {
    for (const pack of this.#packs) pack.close();
  }

  /** True while frames wait that this node has sent to itself. */
  get isLooped(): boolean {
    return this.#looped.length > 0;
  }

  takeLooped(): readonly Parcel[] {
    return this.#looped.splice(0);
  }

  get(id: string): Peer | undefined {
    return this.#byId.get(id);
  }

  /** Another node. */
  numbered(number: number): Peer | undefined {
    return this.all.find((peer) => peer.number === number && peer !== this.self);
  }

  /** True for a start of a node that is gone. */
  isGone(number: number): boolean {
    return this.#gone.has(number);
  }

  /** Takes in what is new of a node; undefined for one that is gone and was never met. */
  meet(neighbour: Neighbour): Peer | undefined {
    const { id, number, state } = neighbour;
    const known = this.#byId.get(id);
    const isKnown = known?.number === number;
    if (!isKnown && state === 'gone') return undefined;
    const peer = isKnown ? known : this.#make(neighbour, this.#parts.seat);
    peer.state = state;
    peer.shutdownReason = this.#shutdownReason;
    this.#byId.set(id, peer);
    this.#all = undefined;
    return peer;
  }

  /** To all other nodes, also those that join later (SHUTDOWN-5). */
  tellShutdownsAs(reason: ExitReason): void {
    this.#shutdownReason = reason;
    for (const peer of this.all) if (peer !== this.self) peer.shutdownReason = reason;
  }

  leave(peer: Peer, nowMs: number): void {
    this.#byId.delete(peer.id);
    this.#all = undefined;
    this.#trimGone(nowMs);
    this.#goneMs.set(peer.number, nowMs);
    this.#gone.delete(peer.number);
    this.#gone.set(peer.number, peer);
    const [oldest] = this.#gone.keys();
    if (this.#gone.size > GONE_MAX && oldest !== undefined) this.#gone.delete(oldest);
  }

  /** Whom a frame was for that came back: one start of a node may have followed another. */
  addressee(id: string, { high }: IdWords): Peer | undefined {
    const number = high >>> 16;
    const known = [this.#byId.get(id), this.#gone.get(number)];
    return known.find((peer) => peer?.id === id && peer.number === number) ?? known[0];
  }

  /** What their links gave back has been undone. Mail that still waits keeps its own `Peer`. */
  #trimGone(nowMs: number): void {
    for (const [number, sinceMs] of this.#goneMs) {
      const peer = this.#gone.get(number);
      if (nowMs >= sinceMs + KEPT.ms) peer?.ended.trim();
      if (nowMs < sinceMs + GONE_WHOLE_MS) continue;
      this.#goneMs.delete(number);
      if (peer !== undefined) this.#gone.set(number, peer.blank());
    }
  }

  #make(neighbour: Neighbour, seat: PeerParts['seat']): Peer {
    const pack = this.#packs[this.#made++ % PACKS_MAX] ??= new Pack();
    return new Peer({ ...this.#parts, seat, pack }, neighbour);
  }
}
