/** A machine of a simulation: programs run on it until it crashes, and find its disk again. */
import type { Clock, Random, Storage, Timer, Timers, Transport } from '../contract.js';
import { SimulatedDisk } from './simulated-disk.js';
import type { SimulatedNetwork } from './simulated-network.js';

/** What a program has of its machine. */
export interface HostParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly storage: Storage;
  readonly transport: Transport;
}

export interface SimulatedHostOptions {
  readonly name: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  /**
   * How fast its clock goes.
   * @default 1
   */
  readonly clockRate?: number;
}

/** See the file's header. One program at a time. */
export class SimulatedHost {
  readonly name: string;
  readonly #options: Required<SimulatedHostOptions>;
  readonly #disk: SimulatedDisk;
  #starts = 0;
  #crashes = 0;

  constructor(options: SimulatedHostOptions) {
    this.name = options.name;
    this.#options = { clockRate: 1, ...options };
    const { timers, random } = options;
    this.#disk = new SimulatedDisk({ timers, random });
  }

  /** Begins a program. */
  start(): HostParts {
    const { clock, random, network, clockRate } = this.#options;
    this.#starts += 1;
    return {
      clock: { ...clock, monotonicMs: () => clock.monotonicMs() * clockRate },
      timers: this.#timers(),
      random: random.fork(`start ${this.#starts}`),
      storage: this.#disk.storage(),
      transport: network.transport(this.name),
    };
  }

  /** Its disk and the frames that it sends take up to so much longer, also after a crash. */
  slow({ diskMs, networkMs }: { readonly diskMs: number; readonly networkMs: number }): void {
    this.#disk.slow(diskMs);
    this.#options.network.slow(this.name, networkMs);
  }

  /** Ends the program between two of its steps: nothing of it runs any more. */
  async crash(): Promise<void> {
    this.#crashes += 1;
    this.#options.network.crash(this.name);
    await this.#disk.crash();
  }

  #timers(): Timers {
    const { timers, clockRate } = this.#options;
    const crashes = this.#crashes;
    const after = (delayMs: number, fire: () => void): Timer =>
      timers.after(delayMs / clockRate, () => {
        if (crashes === this.#crashes) fire();
      });
    return {
      after,
      sleep: (delayMs) => new Promise((resolve) => {
        after(delayMs, resolve);
      }),
    };
  }
}
