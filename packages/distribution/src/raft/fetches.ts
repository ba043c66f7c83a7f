import type { Letter } from './contract.js';
import type { ResolvedRaftNodeOptions } from './options.js';
import type { RaftLog } from './raft-log.js';

interface Fetch {
  readonly index: number;
  /** For which its answer may still wait. */
  ticks: number;
}

type Answer = Omit<Extract<Letter, { readonly kind: 'fetched' }>, 'leader'>;

/** Nodes whose questions may wait at one time; others are answered at once. */
const WAITING_MAX = 4_096;

/**
 * What other nodes want to know of a node's log, and its answers.
 *
 * FETCH-1: only what is committed is told, so whoever takes it need not know who leads, and any
 *   node can answer.
 */
export class Fetches {
  readonly #log: RaftLog;
  readonly #options: ResolvedRaftNodeOptions;
  /** By who asks: one question each. */
  readonly #waiting = new Map<string, Fetch>();

  constructor(log: RaftLog, options: ResolvedRaftNodeOptions) {
    this.#log = log;
    this.#options = options;
  }

  add(from: string, index: number, waits: boolean): void {
    // One that comes late must not take the place of the present one: see ROUTE-7.
    if (index < (this.#waiting.get(from)?.index ?? 0)) return;
    const mayWait = waits && this.#waiting.size < WAITING_MAX;
    // Less than an election takes, so that who asks does not take a living leader for lost.
    const ticks = mayWait ? Math.floor(this.#options.electionTicks / 2) : 0;
    this.#waiting.set(from, { index, ticks });
  }

  tick(): void {
    for (const fetch of this.#waiting.values()) fetch.ticks -= 1;
  }

  /** The answers that are due, but for who leads. */
  take(): readonly Answer[] {
    if (this.#waiting.size === 0) return [];
    const { committed } = this.#log;
    const due = [...this.#waiting]
      .filter(([, { index, ticks }]) => index < committed || ticks <= 0);
    return due.map(([to, { index }]) => {
      this.#waiting.delete(to);
      return { kind: 'fetched', to, committed, ...this.#after(index) };
    });
  }

  #after(index: number): Pick<Answer, 'snapshot' | 'entries'> {
    const { committed, snapshot } = this.#log;
    if (index >= committed) return { snapshot: undefined, entries: [] };
    if (this.#log.termOf(index) === undefined) return { snapshot, entries: [] };
    const entries = this.#log.slice(index + 1, committed, this.#options.appendBytesMax);
    return { snapshot: undefined, entries };
  }
}
