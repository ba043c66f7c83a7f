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
 */
import type { Timer } from '@ganglion/runtime/contract';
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
  #wait: { readonly limit: Timer; readonly resolve: () => void } | undefined;
  /** When another node was last seen to be a member. */
  #accompaniedMs = -Infinity;

  constructor(parts: ClusterNodeParts, registry: Registry) {
    this.#parts = parts;
    this.#registry = registry;
  }

  get hasBegun(): boolean {
    return this.#wait !== undefined;
  }

  async wait(): Promise<void> {
    const { clock, timers, quorumMs } = this.#parts.options;
    if (this.#isAllOver(clock.monotonicMs())) return;
    void this.#parts.withdraw();
    await new Promise<void>((resolve) => {
      this.#wait = { limit: timers.after(quorumMs, resolve), resolve };
    });
  }

  /** See FAREWELL-3. Undefined if it has nothing to do with leases. */
  withdraw(): Promise<void> | undefined {
    const { withdraw, options: { timers } } = this.#parts;
    const decided = withdraw();
    return decided && new Promise((resolve) => {
      const limit = timers.after(WITHDRAW_MS, resolve);
      void decided.then(() => {
        limit.cancel();
        resolve();
      });
    });
  }

  tick(nowMs: number): void {
    const own = this.#registry.has(this.#parts.start) ? 1 : 0;
    if (this.#registry.size > own) this.#accompaniedMs = nowMs;
    if (this.#isAllOver(nowMs)) this.end();
  }

  end(): void {
    this.#wait?.limit.cancel();
    this.#wait?.resolve();
  }

  #isAllOver(nowMs: number): boolean {
    return this.#registry.size === 0 && nowMs >= this.#accompaniedMs + LAST_MS;
  }
}
