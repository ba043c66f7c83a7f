import { ActorsError } from './errors.js';
import { isThenable } from './generated/dispatch.js';

/**
 * Calls a user's function with bytes that will be another's.
 * @throws ActorsError ACTORS_VIEW_EXPIRED if its result shows that it would go on using them
 */
export function withBytes<T>(bytes: Uint8Array, use: (bytes: Uint8Array) => T): T {
  const result = use(bytes);
  const isView = ArrayBuffer.isView(result) && result.buffer === bytes.buffer;
  if (!isView && !isThenable(result)) return result;
  const text = 'bytes end with the synchronous function that was given them';
  throw new ActorsError('ACTORS_VIEW_EXPIRED', `${text}: slice() makes a copy that lasts`);
}
