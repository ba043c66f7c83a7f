/** Machines that work badly for a whole window: slow disks, slow links, duplicated messages. */
import type { Random, Transport } from '@ganglion/runtime/contract';
import type { HostParts, SimulatedHost } from '@ganglion/runtime/testing';
import { duplicatingTransport } from './duplicating-transport.js';

/** The longest delay of a machine is one of them: below, about and above an election's time. */
const DELAYS_MS = [50, 200, 700, 2_000] as const;
/** One in so many machines has each kind in a window. */
const MACHINE_ODDS = 5;
/** One in so many frames comes twice to such a machine. */
const FRAME_ODDS = 10;

/** See the file's header. */
export class Degradation {
  readonly counts = { slowDisks: 0, slowLinks: 0, duplicates: 0 };
  readonly #random: Random;
  /** How late a duplicate comes at most, by machine; 0 where none does. */
  readonly #duplicateMs = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  begin(host: SimulatedHost): void {
    const [diskMs, networkMs] = [this.#draw(), this.#draw()];
    host.slow({ diskMs, networkMs });
    if (diskMs > 0) this.counts.slowDisks += 1;
    if (networkMs > 0) this.counts.slowLinks += 1;
    this.#duplicateMs.set(host.name, this.#draw());
  }

  end(host: SimulatedHost): void {
    host.slow({ diskMs: 0, networkMs: 0 });
    this.#duplicateMs.delete(host.name);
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

  #draw(): number {
    return DELAYS_MS[this.#random.below(DELAYS_MS.length * MACHINE_ODDS)] ?? 0;
  }
}
