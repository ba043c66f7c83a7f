/**
 * The cluster's leases under which this node runs actors (CLUSTER-C6).
 *
 * LEASES-1: who took a lease is told once when that is not certain any more. The workers know for
 *   how long they may run such actors without another look, also after the process stood still.
 * LEASES-2: a lease that has run out between two looks is lost, even if a late renewal has made it
 *   good again: what ran under it may have been fenced, or not been started.
 * LEASES-3: many leases are looked at less often, but four times in what the shortest has left.
 * LEASES-4: workers fence without a look (FENCE-1). So one is made before a supervisor hears of an
 *   exit after that time, or it would take the loss of its lease for a failure of its child.
 */
import type { Consensus, Lease } from '@ganglion/distribution/contract';
import type { Timer } from '@ganglion/runtime/contract';
import { SystemBlock } from '../layouts.js';
import type { ActorThread } from '../thread.js';
import { Pace } from './pace.js';

const RETRY_MS = 1_000;
/** From look to look while this node holds any, at least. */
const LOOK_MS = 100;
/** For so many the pause is a millisecond, which leaves looks a few hundredths of the time. */
const LEASES_PER_MS = 32;
const LOOKS_MIN = 4;
const FENCE_MS_MAX = 2 ** 30;

interface Held {
  readonly lost: () => void;
  /** As the last look found it, in the whole milliseconds of the workers' fence. */
  untilMs: number;
}

/** See the file's header. */
export class Leases {
  readonly #thread: ActorThread;
  readonly #lease: Consensus['lease'];
  readonly #onLoss: () => void;
  readonly #held = new Map<Lease, Held>();
  /** Of those that were given back, until the cluster knows. */
  readonly #releases = new Set<Promise<unknown>>();
  /** All that a node has held may come at once. */
  readonly #pace: Pace;
  /** What the workers were told last. */
  #fenceMs = 0;
  #timer: Timer | undefined;
  /** Of that timer. */
  #pauseMs = LOOK_MS;
  #isClosed = false;

  /** @param onLoss called after the `lost` of any lease */
  constructor(thread: ActorThread, lease: Consensus['lease'], onLoss = (): void => undefined) {
    this.#thread = thread;
    this.#lease = lease;
    this.#onLoss = onLoss;
    this.#pace = new Pace(thread);
  }

  /**
   * Resolves when this node holds the lease; undefined if the system stops before, or the signal
   * has ended the wait.
   * @param lost called at most once, and not after `release`; perhaps before this resolves
   */
  async take(name: string, lost: () => void, signal?: AbortSignal): Promise<Lease | undefined> {
    const isWanted = (): boolean => !this.#isClosed && signal?.aborted !== true;
    while (isWanted()) {
      try {
        const lease = await this.#lease(name, signal);
        await this.#pace.turn();
        if (this.#isClosed) this.release(lease);
        else {
          this.#admit(lease, { lost, untilMs: Infinity });
          return lease;
        }
      } catch {
        // Nobody can decide now.
        if (isWanted()) await this.#thread.timers.sleep(RETRY_MS);
      }
    }
    return undefined;
  }

  /** Lets another node have it. Nothing may run under it any more. */
  release(lease: Lease): void {
    const release: Promise<unknown> = lease.release()
      .catch(() => undefined) // it ends with this node's session
      .then(() => this.#releases.delete(release));
    if (this.#held.delete(lease)) this.#releases.add(release);
  }

  /** See LEASES-4. */
  lookIfFenced(): void {
    if (this.#thread.clock.monotonicMs() >= this.#fenceMs) this.#watch();
  }

  /** Resolves when the others can have what this node held. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#pace.turn(); // after those that have just come, which are given back
    for (const lease of this.#held.keys()) this.release(lease);
    await Promise.all(this.#releases);
  }

  /** Between two looks a new one is looked at alone, or n of them would take n²/2 looks. */
  #admit(lease: Lease, held: Held): void {
    this.#held.set(lease, held);
    const isLookNear = this.#timer !== undefined && this.#held.size > 1 &&
      this.#thread.clock.monotonicMs() + this.#pauseMs < this.#fenceMs &&
      (this.#pauseMs === LOOK_MS || 2 * this.#pauseMs < lease.validForMs());
    if (!isLookNear) this.#watch();
    else if (this.#confirm(lease, held)) this.#fence(Math.min(this.#fenceMs, held.untilMs));
  }

  #watch(): void {
    let untilMs = Infinity;
    for (const [lease, held] of this.#held)
      if (this.#confirm(lease, held)) untilMs = Math.min(untilMs, held.untilMs);
    this.#timer?.cancel();
    this.#timer = undefined;
    // What ran under the last of them stays fenced.
    if (this.#held.size === 0) return;
    this.#fence(untilMs);
    const { clock, timers } = this.#thread;
    const pauseMsMax = (untilMs - clock.monotonicMs()) / LOOKS_MIN;
    this.#pauseMs = Math.max(LOOK_MS, Math.min(this.#held.size / LEASES_PER_MS, pauseMsMax));
    this.#timer = timers.after(this.#pauseMs, () => this.#watch());
  }

  /** False for one that is lost, which its holder is told. */
  #confirm(lease: Lease, held: Held): boolean {
    // The time first: a process that stands still between the two must not gain by it.
    const nowMs = this.#thread.clock.monotonicMs();
    const isGood = nowMs < held.untilMs && lease.isHeld();
    if (isGood) held.untilMs = Math.floor(nowMs + lease.validForMs());
    else {
      this.#held.delete(lease); // no close waits for a cluster that this node has lost
      this.release(lease);
      held.lost();
      this.#onLoss();
    }
    return isGood;
  }

  #fence(untilMs: number): void {
    const { words, memory, clock } = this.#thread;
    const { system } = memory.region.plan.sections;
    this.#fenceMs = Math.min(untilMs, clock.monotonicMs() + FENCE_MS_MAX);
    Atomics.store(words, system.word + SystemBlock.word.fenceMs, Math.floor(this.#fenceMs) | 0);
  }
}
