/** What is taken as bytes. Anything else would be measured in one way and copied in another. */
import { isUint8Array } from 'node:util/types';

import { RuntimeError } from './errors.js';

/** True for a Uint8Array, unless its buffer was transferred, or has shrunk below it. */
export function isBytes(value: unknown): value is Uint8Array {
  return isUint8Array(value) && (value.length > 0 || isAttached(value));
}

/** `detached` does not tell of a buffer that has shrunk. */
export function isAttached(array: Pick<Uint8Array, 'keys'>): boolean {
  try {
    array.keys();
    return true;
  } catch {
    return false;
  }
}

/** @throws RuntimeError RUNTIME_OPTION_INVALID unless `isBytes` */
export function requireBytes(what: string, value: Uint8Array): void {
  if (isBytes(value)) return;
  const message = `the ${what} is no Uint8Array, or its buffer was transferred`;
  throw new RuntimeError('RUNTIME_OPTION_INVALID', message);
}
