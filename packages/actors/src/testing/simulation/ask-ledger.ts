/**
 * Asks of the programs on simulated machines.
 *
 * ASKS-1: each ends within its time-out, by its answer or an error with a code, unless its process
 *   ends before. The time in which that is frozen does not count.
 * ASKS-2: one between processes that are spared does not fail for time or reach.
 */
import assert from 'node:assert/strict';
import type { Clock } from '@ganglion/runtime/contract';
import { ActorsError } from '../../errors.js';

export interface AskLedgerParts {
  readonly clock: Clock;
  note(event: string): void;
  violate(sentence: string): void;
}

const SILENCES: ReadonlySet<string> = new Set(['ACTORS_ASK_TIMEOUT', 'ACTORS_UNREACHABLE']);

interface Asked {
  readonly process: string;
  readonly text: string;
  readonly sinceMs: number;
  readonly waitedMs: () => number;
}

/** See the file's header. */
export class AskLedger {
  readonly #parts: AskLedgerParts;
  readonly #boundMs: number;
  readonly #pending = new Set<Asked>();
  readonly #awakeMs = new Map<string, () => number>();
  #count = 0;

  /** @param boundMs in true time */
  constructor(parts: AskLedgerParts, boundMs: number) {
    this.#parts = parts;
    this.#boundMs = boundMs;
  }

  get count(): number {
    return this.#count;
  }

  /** @param awakeMs as `SimulatedMember` has it */
  begin(process: string, awakeMs: () => number): void {
    this.#awakeMs.set(process, awakeMs);
  }

  /**
   * Follows an ask to its end.
   * @param isSpared at both ends
   * @returns its answer, or undefined if it failed
   */
  async follow<T>(
    process: string,
    text: string,
    ask: () => Promise<T>,
    isSpared = false,
  ): Promise<T | undefined> {
    const { clock, note, violate } = this.#parts;
    const awakeMs = this.#awakeMs.get(process);
    assert(awakeMs !== undefined, 'who asks has begun');
    const askedMs = awakeMs();
    const asked: Asked =
      { process, text, sinceMs: clock.monotonicMs(), waitedMs: () => awakeMs() - askedMs };
    this.#pending.add(asked);
    this.#count += 1;
    try {
      return await ask();
    } catch (error) {
      const isTyped = error instanceof ActorsError;
      const isExcused = isTyped && !(isSpared && SILENCES.has(error.code));
      if (!isExcused) violate(`${text}: an ask of ${process} ended with ${String(error)}`);
      note(`${process} ${text}: ${isTyped ? error.code : 'failed'}`);
      return undefined;
    } finally {
      this.#pending.delete(asked);
      this.#check(asked);
    }
  }

  /** A process is no more, and with it who waited. */
  ended(process: string): void {
    this.#awakeMs.delete(process);
    for (const asked of this.#pending) if (asked.process === process) this.#pending.delete(asked);
  }

  /** An ask that waits and was made before a time, or undefined. Tells of those out of bounds. */
  missing(beforeMs: number): string | undefined {
    for (const asked of this.#pending) this.#check(asked);
    for (const { process, text, sinceMs } of this.#pending)
      if (sinceMs < beforeMs) return `${text}: an ask of ${process} waits since ${sinceMs} ms`;
    return undefined;
  }

  #check({ process, text, sinceMs, waitedMs }: Asked): void {
    if (waitedMs() <= this.#boundMs) return;
    const asked = `${text}, asked by ${process} at ${sinceMs} ms`;
    this.#parts.violate(`every ask ends: ${asked}, took over ${this.#boundMs} ms`);
  }
}
