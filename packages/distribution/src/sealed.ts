/** Files that end with the SHA-256 of what they hold, so that no cut or flipped bit goes unseen. */
import { createHash } from 'node:crypto';

const HASH_BYTES = 32;
/** So much is copied and hashed in a millisecond or two. */
const SLICE_BYTES = 262_144;

function hashOf(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest();
}

/** The file for these contents. */
export function seal(contents: Uint8Array): Uint8Array {
  return Buffer.concat([contents, hashOf(contents)]);
}

/**
 * As `seal` of `head` and `body`, for a body that would hold up the thread: awaits `pause` between
 * two slices of it.
 */
export async function sealInSlices(
  head: Uint8Array,
  body: Uint8Array,
  pause: () => Promise<void>,
): Promise<Uint8Array> {
  const file = Buffer.allocUnsafeSlow(head.length + body.length + HASH_BYTES);
  file.set(head);
  const hash = createHash('sha256').update(head);
  for (let at = 0; at < body.length; at += SLICE_BYTES) {
    if (at > 0) await pause();
    const slice = body.subarray(at, at + SLICE_BYTES);
    file.set(slice, head.length + at);
    hash.update(slice);
  }
  file.set(hash.digest(), head.length + body.length);
  return file;
}

/** The contents of a file; undefined if `seal` did not make it so. */
export function unseal(file: Uint8Array): Uint8Array | undefined {
  const contents = file.subarray(0, -HASH_BYTES);
  return hashOf(contents).equals(file.subarray(-HASH_BYTES)) ? contents : undefined;
}

/** The file for some integers from 0. */
export function sealCounts(...counts: readonly number[]): Uint8Array {
  return seal(new TextEncoder().encode(`${counts.join(' ')}\n`));
}

/** Those of `sealCounts`; none if the file is not one of its own. */
export function unsealCounts(file: Uint8Array): readonly number[] {
  const contents = unseal(file);
  return contents === undefined ? [] : new TextDecoder().decode(contents).split(' ').map(Number);
}
