/**
 * Turns of the actors that follow each other in a place, in true time. A place is a key, a path in
 * the tree, or the name.
 *
 * PLACES-1 (SHARD-2, SINGLETON-TREE-1): a key, and the tree as a whole, keep TURNS-1.
 * PLACES-2: once an actor has begun at a key or a path, no earlier one there has a turn.
 */
import { SingletonTurns } from '../singleton-turns.js';

export const TREE = 'tree';
/** Its actors run without a lease, and go on when they lose it. */
export const NAME = 'name';

/** One start of an actor. */
export interface Life {
  readonly place: string;
  readonly process: string;
  readonly epoch: number;
  /** Counts the starts of all places. */
  readonly number: number;
}

/** See the file's header. */
export class PlaceTurns {
  readonly #violate: (sentence: string) => void;
  /** By key, and of the tree. */
  readonly #leases = new Map<string, SingletonTurns>();
  readonly #latest = new Map<string, Life>();
  #lives = 0;

  constructor(violate: (sentence: string) => void) {
    this.#violate = violate;
  }

  /** How often a key or the tree went to another holder. */
  get moves(): number {
    return [...this.#leases.values()].reduce((sum, { holders }) => sum + holders - 1, 0);
  }

  /** The number of the last start in a place. */
  latest(place: string): number | undefined {
    return this.#latest.get(place)?.number;
  }

  begin(place: string, process: string, epoch: number): Life {
    const life = { place, process, epoch, number: (this.#lives += 1) };
    this.#latest.set(place, life);
    this.turn(life);
    return life;
  }

  turn(life: Life): void {
    const { place, process, epoch } = life;
    if (place === NAME) return;
    this.#turnsOf(place.startsWith(TREE) ? TREE : place).turn(epoch, process);
    const latest = this.#latest.get(place);
    if (latest !== life)
      this.#violate(`${place}: one actor: ${process} has a turn beside ${latest?.process}`);
  }

  #turnsOf(lease: string): SingletonTurns {
    const turns = this.#leases.get(lease) ??
      new SingletonTurns((sentence) => this.#violate(`${lease}: ${sentence}`));
    this.#leases.set(lease, turns);
    return turns;
  }
}
