/** A machine of a simulation: programs run on it until it crashes, and find its disk again. */
import type { Clock, Random, Storage, Timers, Transport } from '../contract.js';
import { SimulatedDisk } from './simulated-disk.js';
import type { SimulatedNetwork } from './simulated-network.js';
import { SimulatedProcess } from './simulated-process.js';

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

/** How badly a machine works, also after a crash. What is left out works well. */
export interface HostCondition {
  /** Each call of its disk takes up to so much longer. */
  readonly diskMs?: number;
  /** Of the calls that take space on its disk, this share fails. */
  readonly fullShare?: number;
  /** Each frame that it sends takes up to so much longer. */
  readonly networkMs?: number;
  /** For all that it sends and receives. */
  readonly bytesPerMs?: number;
}

/** See the file's header. One program at a time. */
export class SimulatedHost {
  readonly name: string;
  readonly #options: Required<SimulatedHostOptions>;
  readonly #disk: SimulatedDisk;
  #process: SimulatedProcess | undefined;
  #starts = 0;
  #frozenSinceMs: number | undefined;
  /** Of the freezes that are over. */
  #frozenMs = 0;

  constructor(options: SimulatedHostOptions) {
    this.name = options.name;
    this.#options = { clockRate: 1, ...options };
    const { timers, random } = options;
    this.#disk = new SimulatedDisk({ timers, random });
  }

  get isFrozen(): boolean {
    return this.#frozenSinceMs !== undefined;
  }

  /** True time, less that of its freezes. */
  get awakeMs(): number {
    return (this.#frozenSinceMs ?? this.#options.clock.monotonicMs()) - this.#frozenMs;
  }

  /** Begins a program. */
  start(): HostParts {
    const { clock, timers, random, network, clockRate } = this.#options;
    const process = (this.#process ??= new SimulatedProcess(timers, random));
    this.#starts += 1;
    return {
      clock: { ...clock, monotonicMs: () => clock.monotonicMs() * clockRate },
      timers: process.timers(clockRate),
      random: random.fork(`start ${this.#starts}`),
      storage: this.#disk.storage(process.timers(1)),
      transport: process.transport(network.transport(this.name)),
    };
  }

  /** Takes the place of the condition before. */
  degrade(condition: HostCondition): void {
    const { diskMs = 0, fullShare = 0, networkMs = 0, bytesPerMs = Infinity } = condition;
    const { network } = this.#options;
    this.#disk.slow(diskMs);
    this.#disk.fill(fullShare);
    network.slow(this.name, networkMs);
    network.narrow(this.name, bytesPerMs);
  }

  /** Nothing of the program runs until `thaw`; its clock goes on, and its connections stay. */
  freeze(): void {
    if (this.#process === undefined) return;
    this.#process.freeze();
    this.#frozenSinceMs ??= this.#options.clock.monotonicMs();
  }

  thaw(): void {
    this.#process?.thaw();
    this.#frozenMs = this.#options.clock.monotonicMs() - this.awakeMs;
    this.#frozenSinceMs = undefined;
  }

  /** Ends the program between two of its steps: nothing of it runs any more. */
  async crash(): Promise<void> {
    this.#process?.end();
    this.#process = undefined;
    this.thaw();
    this.#options.network.crash(this.name);
    await this.#disk.crash();
  }
}
