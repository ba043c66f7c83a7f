/** The stack of a thread's handlers (ACTORS-S4): memory for a moment that is no garbage after. */
import { createScratch, SCRATCH_FULL } from '@ganglion/memory';
import { ActorsError } from './errors.js';
import { ACTOR_STACK_SIZE } from './limits.js';
import { withBytes } from './scoped-bytes.js';

/** As `Self.scratch`. */
export type ThreadScratch = <T>(sizeBytes: number, use: (bytes: Uint8Array) => T) => T;

/** Private memory: no other thread has a use for it, and a view that is kept harms none. */
export function createThreadScratch(): ThreadScratch {
  const memory = new ArrayBuffer(ACTOR_STACK_SIZE);
  const stack = createScratch({ offset: 0, sizeBytes: ACTOR_STACK_SIZE });
  return (sizeBytes, use) => {
    const mark = stack.mark();
    const isSize = Number.isInteger(sizeBytes) && sizeBytes >= 0;
    const at = isSize ? stack.allocate(sizeBytes) : SCRATCH_FULL;
    if (at === SCRATCH_FULL) {
      const text = `sizeBytes is ${sizeBytes}; scratch has 0 to ${ACTOR_STACK_SIZE - mark} left`;
      throw new ActorsError('ACTORS_OPTION_INVALID', text);
    }
    try {
      return withBytes(new Uint8Array(memory, at, sizeBytes).fill(0), use);
    } finally {
      stack.reset(mark);
    }
  };
}
