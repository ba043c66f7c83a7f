/** What etcd says of a group's key, and what it says when it does not let anybody at it. */
import { DistributionError } from '../errors.js';
import type { Answer, Caller } from './gateway.js';
import { GROUP, keyOf } from './group-keys.js';
import type { KeyValue } from './group-keys.js';
import type { GroupView } from './group-view.js';

/** When the group was changed last, with all that was committed before the call; 0 if never. */
export async function groupRevision(gateway: Caller, prefix: string): Promise<Answer<number>> {
  type Keys = { readonly kvs?: readonly KeyValue[] };
  const answer = await gateway.call<Keys>('/v3/kv/range', { key: keyOf(prefix, GROUP) });
  if (answer.kind !== 'done') return answer;
  return { kind: 'done', body: Number(answer.body.kvs?.[0]?.mod_revision ?? 0) };
}

/** The same. @throws RangeError if etcd has less than the view: it was wiped, or restored */
export async function groupRevisionSince(
  gateway: Caller,
  prefix: string,
  { group: { revision: seen } }: GroupView,
): Promise<Answer<number>> {
  const answer = await groupRevision(gateway, prefix);
  if (answer.kind !== 'done' || answer.body >= seen) return answer;
  throw new RangeError(`its revision is ${answer.body}, and has been ${seen}`);
}

/** etcd said no, in its own words. */
export function refusal(prefix: string, reason: string): DistributionError {
  return new DistributionError('DISTRIBUTION_ETCD_REFUSED',
    `etcd refuses an access to ${prefix}: ${reason}`);
}
