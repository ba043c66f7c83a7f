/**
 * Stand-ins whose mail waits (OUTGOING-1).
 *
 * HELD-1: a step costs no more for many of them than for one: a node that takes nothing does not
 *   slow the mail for others down. Those that wait for a node are in its line, and the node is
 *   asked for room once. Those that wait for their actor are not looked at until `resume`.
 * HELD-2: one leaves its line only to send. Else the same few could get all room that comes.
 */
import type { Peer, StandIn } from './peer.js';

/** See the file's header. One that loses its actor, and so may get another node, is deleted. */
export class HeldMail {
  /** None is empty. */
  readonly #lines = new Map<Peer, Set<StandIn>>();
  readonly #closed = new Set<StandIn>();
  /** See LOOKUP-1. */
  readonly #delayed = new Set<StandIn>();

  get isEmpty(): boolean {
    return this.#lines.size === 0 && this.#closed.size === 0 && this.#delayed.size === 0;
  }

  /** True if `release` has some. */
  get isDue(): boolean {
    for (const peer of this.#lines.keys()) if (peer.hasRoom) return true;
    return false;
  }

  /** True if some waits for room in the link to a node that answers. */
  get awaitsLink(): boolean {
    for (const { state } of this.#lines.keys()) if (state === 'alive') return true;
    return false;
  }

  /** Those that wait for their actor on such a node. */
  get awaitingActors(): readonly StandIn[] {
    return [...this.#closed].filter(({ peer }) => peer.state === 'alive');
  }

  /** False if its mail may go now. */
  hold(standIn: StandIn): boolean {
    const { isPaused, isMoving, peer } = standIn;
    if (isPaused || isMoving || peer.state === 'gone') this.#closed.add(standIn);
    else if (peer.hasRoom) return false;
    else this.#lineUp(standIn);
    return true;
  }

  /** It waits for a lookup. */
  delay(standIn: StandIn): void {
    this.#delayed.add(standIn);
  }

  isDelayed(standIn: StandIn): boolean {
    return this.#delayed.has(standIn);
  }

  /** Its actor has room again, or a lookup is over. */
  resume(standIn: StandIn): void {
    if (this.#closed.delete(standIn) || this.#delayed.delete(standIn)) this.#lineUp(standIn);
  }

  /** Resumes all that wait for lookups on a node. */
  resumeDelayed(peer: Peer): void {
    for (const standIn of this.#delayed) if (standIn.peer === peer) this.resume(standIn);
  }

  /** Takes up to `count` out of the line of each node, one by one while that has room. */
  *release(count: number): Generator<StandIn> {
    for (const [peer, line] of this.#lines) {
      let left = count;
      for (const standIn of line) {
        if (left-- === 0 || !peer.hasRoom) break;
        this.delete(standIn);
        yield standIn;
      }
    }
  }

  delete(standIn: StandIn): void {
    const line = this.#lines.get(standIn.peer);
    line?.delete(standIn);
    if (line?.size === 0) this.#lines.delete(standIn.peer);
    this.#closed.delete(standIn);
    this.#delayed.delete(standIn);
  }

  #lineUp(standIn: StandIn): void {
    this.#lines.getOrInsertComputed(standIn.peer, () => new Set()).add(standIn);
  }
}
