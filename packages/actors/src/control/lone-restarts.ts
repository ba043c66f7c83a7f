/** The restarts of a supervisor's children that are restarted alone, each after its back-off. */
import type { Timer, Timers } from '@ganglion/runtime/contract';
import type { Ending, Node } from './supervision.js';

type OnFailure = (child: Node, failure: Omit<Ending, 'reason'>) => void;

/** See the file's header. */
export class LoneRestarts {
  readonly #timers: Timers;
  readonly #onFailure: OnFailure;
  /** The last restart of each child, until its outcome is dealt with. */
  readonly #restarts = new Map<Node, { backOff?: Timer }>();

  constructor(timers: Timers, onFailure: OnFailure) {
    this.#timers = timers;
    this.#onFailure = onFailure;
  }

  has(child: Node): boolean {
    return this.#restarts.has(child);
  }

  begin(child: Node, delayMs: number): void {
    const restart: { backOff?: Timer } = {};
    this.#restarts.set(child, restart);
    if (delayMs === 0) void this.#start(child, restart);
    else restart.backOff = this.#timers.after(delayMs, () => void this.#start(child, restart));
  }

  cancel(child: Node): void {
    this.#restarts.get(child)?.backOff?.cancel();
    this.#restarts.delete(child);
  }

  cancelAll(): void {
    for (const child of this.#restarts.keys()) this.cancel(child);
  }

  async #start(child: Node, restart: object): Promise<void> {
    const outcome = await child.start();
    // Whoever stopped or restarted the child in the meantime has ended this restart.
    if (this.#restarts.get(child) !== restart) return;
    this.#restarts.delete(child);
    if (outcome.state === 'failed') this.#onFailure(child, outcome);
  }
}
