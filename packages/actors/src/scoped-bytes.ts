import { ActorsError } from './errors.js';
import { isThenable } from './generated/dispatch.js';

/**
 * Calls a user's function with bytes that will be another's.
 * @throws ActorsError ACTORS_VIEW_EXPIRED if its kind or result shows that it would keep them
 */
export function withBytes<T>(bytes: Uint8Array, use: (bytes: Uint8Array) => T): T {
  requireSynchronous(use);
  const result = use(bytes);
  const isView = ArrayBuffer.isView(result) && result.buffer === bytes.buffer;
  return isView || isThenable(result) ? refuse() : result;
}

/** Refuses async functions and generators before they begin, since nobody could stop them. */
export function requireSynchronous(use: (bytes: Uint8Array) => unknown): void {
  if (use.constructor.name !== 'Function') refuse();
}

function refuse(): never {
  const text = 'bytes end with the synchronous function that was given them';
  throw new ActorsError('ACTORS_VIEW_EXPIRED', `${text}: slice() makes a copy that lasts`);
}
