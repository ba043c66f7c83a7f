/**
 * What a node still removes from a session that it leaves to expire. As that expiry, it needs no
 * member and changes no revision of the group; and the expiry does whatever fails here.
 */
import { BATCH_MAX } from './calls.js';
import type { Caller } from './gateway.js';
import { claimKey, keyOf } from './group-keys.js';
import { removal } from './transaction.js';

export interface LeftSession {
  readonly gateway: Caller;
  readonly prefix: string;
  /** Id of its grant. */
  readonly session: string;
}

/** Removes all its keys but the claims of these epochs. etcd knows them; a view may lag. */
export async function withdrawBut(left: LeftSession, epochs: readonly number[]): Promise<void> {
  type Keys = { readonly keys?: readonly string[] };
  const { gateway, prefix, session } = left;
  const answer = await gateway.call<Keys>('/v3/lease/timetolive', { ID: session, keys: true });
  if (answer.kind !== 'done') return;
  const kept = new Set(epochs.map((epoch) => keyOf(prefix, claimKey(epoch))));
  const removals = (answer.body.keys ?? []).filter((key) => !kept.has(key)).map(removal);
  while (removals.length > 0) {
    const { kind } = await gateway.call('/v3/kv/txn', { success: removals.splice(0, BATCH_MAX) });
    if (kind !== 'done') return;
  }
}

/** Removes a claim, if it is that session's. */
export async function withdraw(left: LeftSession, epoch: number): Promise<void> {
  const key = keyOf(left.prefix, claimKey(epoch));
  const compare = [{ key, target: 'LEASE', lease: left.session }];
  await left.gateway.call('/v3/kv/txn', { compare, success: [removal(key)] });
}
