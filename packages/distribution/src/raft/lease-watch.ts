import type { Claimant, Expiry } from './group-state.js';

/** When a session was last seen to be renewed. */
interface Sign {
  /** Each session of a node counts its renewals anew. */
  readonly boot: number;
  readonly renewals: number;
  readonly sinceMs: number;
}

/** A session ends after so much of the time that its leases last. */
const EXPIRY = 1.5;

/** What a leader sees of the sessions with leases: which of them are renewed (CLUSTER-C6). */
export class LeaseWatch {
  readonly #signs = new Map<string, Sign>();

  /** Begins anew, as every leader does. */
  clear(): void {
    if (this.#signs.size > 0) this.#signs.clear();
  }

  /** The sessions to end, because they were not renewed for long. */
  expired(sessions: readonly Claimant[], nowMs: number): readonly Expiry[] {
    const expired: Expiry[] = [];
    for (const { node, boot, renewals, leaseMs } of sessions) {
      const sign = this.#signs.get(node);
      if (sign?.boot !== boot || sign.renewals !== renewals) {
        this.#signs.set(node, { boot, renewals, sinceMs: nowMs });
      } else if (nowMs >= sign.sinceMs + EXPIRY * leaseMs) {
        this.#signs.delete(node);
        expired.push({ kind: 'expire', node, boot, renewals });
      }
    }
    if (this.#signs.size > sessions.length) this.#forgetBut(sessions);
    return expired;
  }

  #forgetBut(sessions: readonly Claimant[]): void {
    const nodes = new Set(sessions.map(({ node }) => node));
    for (const node of this.#signs.keys()) if (!nodes.has(node)) this.#signs.delete(node);
  }
}
