import type { ValueId } from '../contract.js';

/** How a backend runs a validated program whose values it has bound to memory. */

/** Memory that a backend can bind. */
export interface Place {
  /**
   * Names the whole that it is a range of: ranges of two wholes have no byte in common. An integer
   * between −2^13 and 2^13.
   */
  readonly arena: number;
  /** Bytes from the start of the whole; a multiple of 4. */
  readonly offset: number;
  readonly sizeBytes: number;
}

/**
 * A program ready to run once every value has a place. Runs of one runner never overlap in time.
 */
export interface Runner<M extends Place> {
  /** Value `id` lies in `memory` from byte `first` on. Placing again replaces the place. */
  place(id: ValueId, memory: M, first: number): void;
  /** @throws GpuError GPU_LABEL_OUT_OF_RANGE */
  run(): void;
  /**
   * Another runner of the same program, whose values are all to be placed. Runners have it that
   * gain from values which stay where they are: each of several bindings then gets its own.
   */
  readonly fork?: (() => Runner<M>) | undefined;
  /** Called once, where the runner holds more than memory of the host. */
  release?(): void;
}

/** Memory that was taken, and how it is given back. */
export interface Taken<M extends Place> {
  readonly memory: M;
  readonly giveBack: () => void;
}
