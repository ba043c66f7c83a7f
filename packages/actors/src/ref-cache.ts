/** The refs that a thread has read last, so that reading one from shared memory makes no object. */
import { outOfLine } from './out-of-line.js';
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

/** One thread's. */
export function createRefCache(home: RefHome, words: Int32Array): RefCache {
  // No id has these words. With it in every place, no look has to ask whether one is empty.
  const none = new ActorRefObject(home, 0, -1, -1);
  const refs = Array.from({ length: REFS_KEPT }, () => none);
  const make: RefCache['refAt'] = (low, high) => low === 0
    ? undefined
    : (refs[low & MASK] = new ActorRefObject(home, low, high, home.behaviourOf(low, high)));
  return lookups(words, refs, MASK, outOfLine(make));
}

/**
 * Closures that V8 puts into handlers, within its budget of bytecode: they do not call each other,
 * and what they enclose are parameters, which need no check that they are initialized.
 */
function lookups(
  words: Int32Array,
  refs: readonly ActorRefObject[],
  mask: number,
  make: RefCache['refAt'],
): RefCache {
  return {
    refAt: (low, high) => {
      const ref = refs[low & mask];
      return ref.low === low && ref.high === high ? ref : make(low, high);
    },
    refIn: (word) => {
      const low = words[word];
      const high = words[word + 1];
      const ref = refs[low & mask];
      return ref.low === low && ref.high === high ? ref : make(low, high);
    },
  };
}
