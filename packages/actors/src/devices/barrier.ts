/**
 * Where kernel actors meet between two programs: one shared word, with the number of a round above
 * the count of those who are still to come.
 *
 * BARRIER-1: nobody passes unless all have come to this round. Who comes to another does not count.
 * BARRIER-2: who has waited for WAIT_MS ends the round for all, so the death of one holds up none.
 */
import { ActorsError } from '../errors.js';

const COUNT_BITS = 11;
const COUNT_MASK = 2 ** COUNT_BITS - 1;
/** Beside so long a wait, what the barrier saves does not count. */
const WAIT_MS = 10;

/**
 * Begins a round in the first of `words`, and ends the one before. Returns its number.
 * @throws ActorsError ACTORS_OPTION_INVALID unless there are 1 to 2,047 parties
 */
export function openBarrier(words: Int32Array, parties: number): number {
  if (parties < 1 || (parties & COUNT_MASK) !== parties) {
    const message = `a barrier of ${parties} parties, it must have 1 to ${COUNT_MASK}`;
    throw new ActorsError('ACTORS_OPTION_INVALID', message);
  }
  const word = nextRound(Atomics.load(words, 0)) | parties;
  Atomics.store(words, 0, word);
  return word >>> COUNT_BITS;
}

/** Blocks this thread until all have come. False if the round has ended without that. */
export function passBarrier(words: Int32Array, round: number): boolean {
  let hasCome = false;
  for (let isLate = false; ;) {
    const word = Atomics.load(words, 0);
    if (word >>> COUNT_BITS !== round) return false;
    if ((word & COUNT_MASK) === 0) return hasCome;
    if (hasCome && !isLate) {
      isLate = Atomics.wait(words, 0, word, WAIT_MS) === 'timed-out';
      continue;
    }
    const next = isLate ? nextRound(word) : word - 1;
    if (Atomics.compareExchange(words, 0, word, next) !== word) continue;
    hasCome = true;
    if ((next & COUNT_MASK) === 0) Atomics.notify(words, 0);
  }
}

/** With nobody to come. */
function nextRound(word: number): number {
  return ((word | COUNT_MASK) + 1) | 0;
}
