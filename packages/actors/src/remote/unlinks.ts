/**
 * The ends of links that a node was told of and has not acknowledged (BOND-4). As in Erlang's link
 * protocol since OTP 23.3 (ERTS User's Guide, "Distribution Protocol", "Link Protocol").
 */
import type { IdWords } from '../spawn.js';

interface UnderWay {
  count: number;
  /** False once the link was made again. */
  isLast: boolean;
}

/** For one other node. `here` and `there` are ids in the cluster. */
export class Unlinks {
  readonly #byPair = new Map<string, UnderWay>();

  /** The other node is told that a link has ended. */
  told(here: IdWords, there: IdWords): void {
    const key = keyOf(here, there);
    this.#byPair.set(key, { count: (this.#byPair.get(key)?.count ?? 0) + 1, isLast: true });
  }

  /** The other node is told of a new link. */
  relinked(here: IdWords, there: IdWords): void {
    const underWay = this.#byPair.get(keyOf(here, there));
    if (underWay !== undefined) underWay.isLast = false;
  }

  acknowledged(here: IdWords, there: IdWords): void {
    if (this.#byPair.size === 0) return;
    const key = keyOf(here, there);
    const underWay = this.#byPair.get(key);
    if (underWay !== undefined && --underWay.count === 0) this.#byPair.delete(key);
  }

  /** True if a link that the other node tells of now will end there by what is under way. */
  crosses(here: IdWords, there: IdWords): boolean {
    return this.#byPair.get(keyOf(here, there))?.isLast === true;
  }
}

function keyOf(here: IdWords, there: IdWords): string {
  return `${here.low} ${here.high} ${there.low} ${there.high}`;
}
