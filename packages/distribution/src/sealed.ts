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

/** As `seal`, for contents that would hold up the thread: awaits `pause` between two slices. */
export async function sealInSlices(
  contents: Uint8Array,
  pause: () => Promise<void>,
): Promise<Uint8Array> {
  const file = Buffer.allocUnsafeSlow(contents.length + HASH_BYTES);
  const hash = createHash('sha256');
  for (let at = 0; at < contents.length; at += SLICE_BYTES) {
    if (at > 0) await pause();
    const slice = contents.subarray(at, at + SLICE_BYTES);
    file.set(slice, at);
    hash.update(slice);
  }
  file.set(hash.digest(), contents.length);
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
