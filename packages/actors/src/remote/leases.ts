/**
 * The cluster's leases under which this node runs actors (CLUSTER-C6).
 *
 * LEASES-1: who took a lease is told once when that is not certain any more. The workers know for
 *   how long they may run such actors without another look, also after the process stood still.
 * LEASES-2: a lease that has run out between two looks is lost, even if a late renewal has made it
 *   good again: what ran under it may have been fenced, or not been started.
 */
import type { Lease } from '@ganglion/distribution/contract';
import type { Timer } from '@ganglion/runtime/contract';
import { SystemBlock } from '../layouts.js';
import type { ActorThread } from '../thread.js';

const RETRY_MS = 1_000;
/** From look to look while this node holds any. */
const LOOK_MS = 100;
const FENCE_MS_MAX = 2 ** 30;

/** See the file's header. */
export class Leases {
  readonly #thread: ActorThread;
  readonly #lease: (name: string) => Promise<Lease>;
  /** Each with what is called when it is lost, and until when the last look found it good. */
  readonly #held = new Map<Lease, { readonly lost: () => void; untilMs: number }>();
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(thread: ActorThread, lease: (name: string) => Promise<Lease>) {
    this.#thread = thread;
    this.#lease = lease;
  }

  /**
   * Resolves when this node holds the lease; undefined if the system stops before.
   * @param lost called at most once, and not after `release`; perhaps before this resolves
   */
  async take(name: string, lost: () => void): Promise<Lease | undefined> {
    while (!this.#isClosed) {
      try {
        const lease = await this.#lease(name);
        this.#held.set(lease, { lost, untilMs: Infinity });
        if (this.#isClosed) this.release(lease);
        else {
          this.#watch();
          return lease;
        }
      } catch {
        // Nobody can decide now.
        await this.#thread.timers.sleep(RETRY_MS);
      }
    }
    return undefined;
  }

  /** Lets another node have it. Nothing may run under it any more. */
  release(lease: Lease): void {
    this.#held.delete(lease);
    void lease.release().catch(() => undefined); // it ends with this node's session
  }

  /** Resolves when the others can have what this node held. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    const held = [...this.#held.keys()];
    this.#held.clear();
    await Promise.all(held.map((lease) => lease.release().catch(() => undefined)));
  }

  #watch(): void {
    this.#look();
    this.#timer?.cancel();
    if (this.#held.size > 0 && !this.#isClosed)
      this.#timer = this.#thread.timers.after(LOOK_MS, () => this.#watch());
  }

  #look(): void {
    const { words, memory, clock } = this.#thread;
    for (const [lease, known] of this.#held) {
      const nowMs = clock.monotonicMs();
      if (nowMs < known.untilMs && lease.isHeld()) known.untilMs = nowMs + lease.validForMs();
      else {
        this.release(lease);
        known.lost();
      }
    }
    // What ran under the last of them stays fenced.
    if (this.#held.size === 0) return;
    let validMs = FENCE_MS_MAX;
    for (const lease of this.#held.keys()) validMs = Math.min(validMs, lease.validForMs());
    const { system } = memory.region.plan.sections;
    const fenceMs = Math.floor(clock.monotonicMs() + validMs) | 0;
    Atomics.store(words, system.word + SystemBlock.word.fenceMs, fenceMs);
  }
}
