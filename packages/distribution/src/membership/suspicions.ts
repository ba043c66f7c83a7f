/**
 * The members a node suspects, and when their removal is due. A time-out removes nobody: it says
 * that whoever decides about members may be asked now (CLUSTER-C5).
 */
import { remainingSuspicionMs, suspicionTimeoutMs } from './scales.js';

/** Times of suspicions. */
export interface SuspicionOptions {
  readonly probeIntervalMs: number;
  readonly suspicionFactor: number;
  readonly suspicionMaxFactor: number;
}

interface Suspicion {
  readonly sinceMs: number;
  readonly minMs: number;
  readonly confirmationsMax: number;
  /** The first, and at most `confirmationsMax` others. */
  readonly accusers: Set<string | undefined>;
  isHearsay: boolean;
  due: boolean;
}

/** Suspicions by member, at most one each. */
export class Suspicions {
  readonly #options: SuspicionOptions;
  readonly #suspicions = new Map<number, Suspicion>();

  constructor(options: SuspicionOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#suspicions.size;
  }

  /**
   * Begins anew, by an accuser whom a view did not name if it is undefined. `activeCount` members
   * are there, the suspect among them.
   */
  begin(member: number, by: string | undefined, activeCount: number, nowMs: number): void {
    const { probeIntervalMs, suspicionFactor } = this.#options;
    // The suspect and its accuser confirm nothing; a cluster too small for all does not wait.
    const wanted = Math.max(0, suspicionFactor - 2);
    this.#suspicions.set(member, {
      sinceMs: nowMs,
      minMs: suspicionTimeoutMs(suspicionFactor, activeCount, probeIntervalMs),
      confirmationsMax: activeCount - 2 < wanted ? 0 : wanted,
      accusers: new Set([by]),
      isHearsay: true,
      due: false,
    });
  }

  /** Whether this accuser is new and still shortens the time-out, which makes it news. */
  confirm(member: number, by: string): boolean {
    const suspicion = this.#suspicions.get(member);
    if (suspicion === undefined || suspicion.accusers.has(by)) return false;
    if (suspicion.accusers.size > suspicion.confirmationsMax) return false;
    suspicion.accusers.add(by);
    return true;
  }

  /** This node has found the member silent itself. */
  witness(member: number): void {
    const suspicion = this.#suspicions.get(member);
    if (suspicion !== undefined) suspicion.isHearsay = false;
  }

  /** See SWIM-6; as of the last `takeDue`. */
  isHearsay(member: number): boolean {
    return this.#suspicions.get(member)?.isHearsay === true;
  }

  end(member: number): void {
    this.#suspicions.delete(member);
  }

  /** The members whose time-out has passed since the last call. */
  takeDue(nowMs: number): number[] {
    const due: number[] = [];
    for (const [member, suspicion] of this.#suspicions) {
      const { accusers, confirmationsMax, minMs, sinceMs } = suspicion;
      if (nowMs - sinceMs >= minMs / this.#options.suspicionFactor) suspicion.isHearsay = false;
      if (suspicion.due || remainingSuspicionMs({
        confirmations: accusers.size - 1,
        confirmationsMax,
        elapsedMs: nowMs - sinceMs,
        minMs,
        maxMs: minMs * this.#options.suspicionMaxFactor,
      }) > 0) continue;
      suspicion.due = true;
      due.push(member);
    }
    return due;
  }
}
