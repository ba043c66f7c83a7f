/**
 * Machines that work badly for a whole window: slow or full disks, slow or narrow links, duplicated
 * messages.
 */
import type { Random, Transport } from '@ganglion/runtime/contract';
import type { HostParts, SimulatedHost } from '@ganglion/runtime/testing';
import { duplicatingTransport } from './duplicating-transport.js';

/** The longest delay of a machine is one of them: below, about and above an election's time. */
const DELAYS_MS = [50, 200, 700, 2_000] as const;
/** A full disk refuses such a share of the writes: what is small may still fit. */
const FULL_SHARES = [0.003, 0.02, 0.2, 1] as const;
/** From less than a node needs for itself, to where only large messages wait. */
const BYTES_PER_MS = [2, 8, 30, 100] as const;
/** One in so many machines has each kind in a window. */
const MACHINE_ODDS = { delay: 5, full: 12, narrow: 8 } as const;
/** One in so many frames comes twice to such a machine. */
const FRAME_ODDS = 10;

/** See the file's header. */
export class Degradation {
  readonly counts = { slowDisks: 0, fullDisks: 0, slowLinks: 0, narrowLinks: 0, duplicates: 0 };
  readonly #random: Random;
  /** How late a duplicate comes at most, by machine; 0 where none does. */
  readonly #duplicateMs = new Map<string, number>();
  readonly #narrow = new Set<string>();

  constructor(random: Random) {
    this.#random = random;
  }

  begin(host: SimulatedHost): void {
    const { delay, full, narrow } = MACHINE_ODDS;
    const condition = {
      diskMs: this.#draw(DELAYS_MS, delay) ?? 0,
      fullShare: this.#draw(FULL_SHARES, full) ?? 0,
      networkMs: this.#draw(DELAYS_MS, delay) ?? 0,
      bytesPerMs: this.#draw(BYTES_PER_MS, narrow) ?? Infinity,
    };
    host.degrade(condition);
    if (condition.diskMs > 0) this.counts.slowDisks += 1;
    if (condition.fullShare > 0) this.counts.fullDisks += 1;
    if (condition.networkMs > 0) this.counts.slowLinks += 1;
    if (condition.bytesPerMs < Infinity) {
      this.counts.narrowLinks += 1;
      this.#narrow.add(host.name);
    }
    this.#duplicateMs.set(host.name, this.#draw(DELAYS_MS, delay) ?? 0);
  }

  end(host: SimulatedHost): void {
    host.degrade({});
    this.#duplicateMs.delete(host.name);
    this.#narrow.delete(host.name);
  }

  isNarrow({ name }: SimulatedHost): boolean {
    return this.#narrow.has(name);
  }

  /** For the node in a process of this machine. */
  transport({ name }: SimulatedHost, { transport, timers }: HostParts): Transport {
    const random = this.#random;
    return duplicatingTransport(transport, {
      timers,
      delayMs: () => {
        const max = this.#duplicateMs.get(name) ?? 0;
        return max > 0 && random.below(FRAME_ODDS) === 0 ? random.below(max) : undefined;
      },
      delivered: () => {
        this.counts.duplicates += 1;
      },
    });
  }

  #draw(from: readonly number[], odds: number): number | undefined {
    return from[this.#random.below(from.length * odds)];
  }
}
