/** What a stepped system is stepped by. */

/** A thread of the system, or a port between two: what moves by itself. */
export interface SteppedEnd {
  readonly name: string;
  /** True if something waits for it. */
  readonly hasWork: boolean;
  /** Does the least that the real one could do before another goes on. */
  step(): void;
}

/** An end made of two functions. V8 would keep a literal with a getter as a hash table. */
export class PlainEnd implements SteppedEnd {
  readonly name: string;
  readonly step: () => void;
  readonly #hasWork: () => boolean;

  constructor(name: string, hasWork: () => boolean, step: () => void) {
    this.name = name;
    this.step = step;
    this.#hasWork = hasWork;
  }

  get hasWork(): boolean {
    return this.#hasWork();
  }
}
