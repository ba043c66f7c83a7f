/**
 * Which shard a key is in, and which node a shard belongs on: calculations, the same on every node.
 *
 * SHARD-1: a node that comes takes shards from the others and moves none between them; one that
 *   goes leaves its own to them and moves no other (rendezvous hashing).
 */

/**
 * Shards of every type. No option: two nodes that divided the keys differently would each hold a
 * key's shard, and there would be two actors of one key.
 */
export const SHARDS = 128;

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;
const GOLDEN = 0x9e3779b9;

/** The shard of a key, from 0. */
export function shardOf(key: string): number {
  return hashOf(key) % SHARDS;
}

/** The node on which a shard belongs; undefined of none. */
export function homeOf(type: string, shard: number, nodes: Iterable<string>): string | undefined {
  const seed = mixed(hashOf(type) + Math.imul(shard + 1, GOLDEN));
  let home: string | undefined;
  let best = -1;
  for (const node of nodes) {
    const weight = mixed(seed ^ hashOf(node));
    if (weight < best || (weight === best && home !== undefined && node > home)) continue;
    home = node;
    best = weight;
  }
  return home;
}

/** Keys as four bytes each. */
export function digestOf(keys: readonly string[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(4 * keys.length));
  for (const [at, key] of keys.entries()) view.setUint32(4 * at, hashOf(key), true);
  return new Uint8Array(view.buffer);
}

/** A test that the keys of a digest pass, and for each of them one in 2²⁵ of its shard's others. */
export function keysIn(digest: Uint8Array): (key: string) => boolean {
  const view = new DataView(digest.buffer, digest.byteOffset, digest.length);
  const hashes = new Set<number>();
  for (let at = 0; at < digest.length; at += 4) hashes.add(view.getUint32(at, true));
  return (key) => hashes.has(hashOf(key));
}

function hashOf(text: string): number {
  let hash = FNV_OFFSET;
  for (let at = 0; at < text.length; at++)
    hash = Math.imul(hash ^ text.charCodeAt(at), FNV_PRIME);
  return mixed(hash);
}

/** Spreads every bit over all of 32 (MurmurHash3's finaliser). */
function mixed(hash: number): number {
  let bits = hash | 0;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
