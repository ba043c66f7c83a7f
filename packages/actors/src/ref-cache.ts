/** The refs that a thread has read last, so that reading one from shared memory makes no object. */
import { ActorRefObject } from './ref-object.js';
import type { RefHome } from './ref-object.js';

const REFS_KEPT = 2 ** 10;
const MASK = REFS_KEPT - 1;

/** The ref of an id's two words; undefined for the zeros of an unset field. */
export type RefAt = (low: number, high: number) => ActorRefObject | undefined;

/** Short, and a closure: V8 puts it into every handler, with `refs` as a constant. */
export function createRefCache(home: RefHome): RefAt {
  // No id has these words. With it in every place, no look has to ask whether one is empty.
  const none = new ActorRefObject(home, 0, -1);
  const refs = Array.from({ length: REFS_KEPT }, () => none);
  const make: RefAt = (low, high) =>
    low === 0 ? undefined : (refs[low & MASK] = new ActorRefObject(home, low, high));
  return (low, high) => {
    const ref = refs[low & MASK];
    return ref.low === low && ref.high === high ? ref : make(low, high);
  };
}
