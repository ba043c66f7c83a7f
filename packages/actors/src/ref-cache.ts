/** The refs that a thread has read last, so that reading one from shared memory makes no object. */
import { ActorRefObject } from './ref-object.js';
import type { RefHome } from './ref-object.js';

const REFS_KEPT = 2 ** 10;
const MASK = REFS_KEPT - 1;

/** Both give undefined for the zeros of an unset field. */
export interface RefCache {
  /** The ref of an id's two words. */
  readonly refAt: (low: number, high: number) => ActorRefObject | undefined;
  /** The ref whose id is at this word of the memory. */
  readonly refIn: (word: number) => ActorRefObject | undefined;
}

/** Short closures that do not call each other: V8 puts them into handlers, `refs` as a constant. */
export function createRefCache(home: RefHome, words: Int32Array): RefCache {
  // No id has these words. With it in every place, no look has to ask whether one is empty.
  const none = new ActorRefObject(home, 0, -1);
  const refs = Array.from({ length: REFS_KEPT }, () => none);
  const make: RefCache['refAt'] = (low, high) =>
    low === 0 ? undefined : (refs[low & MASK] = new ActorRefObject(home, low, high));
  return {
    refAt: (low, high) => {
      const ref = refs[low & MASK];
      return ref.low === low && ref.high === high ? ref : make(low, high);
    },
    refIn: (word) => {
      const low = words[word];
      const high = words[word + 1];
      const ref = refs[low & MASK];
      return ref.low === low && ref.high === high ? ref : make(low, high);
    },
  };
}
