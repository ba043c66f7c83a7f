/**
 * The wait of a node that has left until the others go on without it. If they do not say so, the
 * decision stands.
 *
 * FAREWELL-1: when all have left, nobody goes on and says so. They stay only for as long as it
 *   takes to tell each other of that.
 * FAREWELL-2: it waits for no lease any more, and takes none that is on its way to it. The next in
 *   line would else wait for that lease's end.
 * FAREWELL-3: so it is with a node that stops without leaving, if that is decided in WITHDRAW_MS.
 * FAREWELL-4: a release that is under way takes effect with that decision. A node that holds a
 *   lease waits for one too: the lease may have come so late that its release is yet to be called.
 * FAREWELL-5: a voter does not go while the others may be no majority: nobody could lead again.
 */
import { atMost } from './at-most.js';
import type { ClusterNodeParts } from './node-parts.js';
import type { Registry } from './registry.js';

/** Several questions of an observer for the log. */
const LAST_MS = 1_000;
/** Many round trips and writes of a log; without a majority each stop takes so long. */
const WITHDRAW_MS = 500;

/** See the file's header. */
export class Farewell {
  readonly #parts: ClusterNodeParts;
  readonly #registry: Registry;
  #hasBegun = false;
  #hasEnded = false;
  readonly #waits = new Set<() => void>();
  /** When another node was last seen to be a member. */
  #accompaniedMs = -Infinity;

  constructor(parts: ClusterNodeParts, registry: Registry) {
    this.#parts = parts;
    this.#registry = registry;
  }

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** For `quorumMs` at most. False if the node has to stay (FAREWELL-5). */
  async wait(): Promise<boolean> {
    const { withdraw, isNeeded, options: { clock, timers, quorumMs } } = this.#parts;
    if (this.#hasEnded || this.#isAllOver(clock.monotonicMs())) return true;
    if (!this.#hasBegun) void withdraw();
    this.#hasBegun = true;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        limit.cancel();
        this.#waits.delete(end);
        resolve();
      };
      const limit = timers.after(quorumMs, end);
      this.#waits.add(end);
    });
    return this.#hasEnded || !this.#isAccompanied || !isNeeded();
  }

  /** See FAREWELL-3. Undefined if it has nothing to do with leases. */
  withdraw(): Promise<void> | undefined {
    const { withdraw, options: { timers } } = this.#parts;
    const decided = withdraw();
    return decided && atMost(timers, WITHDRAW_MS, decided);
  }

  tick(nowMs: number): void {
    if (this.#isAccompanied) this.#accompaniedMs = nowMs;
    if (this.#hasBegun && this.#isAllOver(nowMs)) this.end();
  }

  end(): void {
    this.#hasEnded = true;
    for (const end of this.#waits) end();
  }

  get #isAccompanied(): boolean {
    return this.#registry.size > (this.#registry.has(this.#parts.start) ? 1 : 0);
  }

  #isAllOver(nowMs: number): boolean {
    return this.#registry.size === 0 && nowMs >= this.#accompaniedMs + LAST_MS;
  }
}
