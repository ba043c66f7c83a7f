/**
 * Waits of the control thread for actors that it has released: their owners end them for good.
 *
 * FINAL-ENDS-1: an owner ends the id and then wakes this thread, which asks `isDue` after it has
 *   said that it sleeps (NOTICE-4). So no end is missed.
 */
import type { IdWords } from '../spawn.js';

interface Wait {
  /** Those that were not seen to have ended. */
  readonly left: IdWords[];
  readonly resolve: () => void;
}

/** See the file's header. */
export class FinalEnds {
  readonly #isAlive: (id: IdWords) => boolean;
  readonly #waits = new Set<Wait>();

  constructor(isAlive: (id: IdWords) => boolean) {
    this.#isAlive = isAlive;
  }

  /** Resolves when all have ended, and so have their names no more. */
  of(ids: readonly IdWords[]): Promise<void> {
    return new Promise((resolve) => {
      this.#waits.add({ left: [...ids], resolve });
      this.look();
    });
  }

  /** True if `look` would end a wait. */
  get isDue(): boolean {
    for (const wait of this.#waits) if (this.#isOver(wait)) return true;
    return false;
  }

  look(): void {
    for (const wait of this.#waits) {
      if (!this.#isOver(wait)) continue;
      this.#waits.delete(wait);
      wait.resolve();
    }
  }

  #isOver({ left }: Wait): boolean {
    while (left.length > 0 && !this.#isAlive(left[left.length - 1])) left.pop();
    return left.length === 0;
  }
}
