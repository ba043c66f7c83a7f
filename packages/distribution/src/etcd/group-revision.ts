/** What etcd says of a group's key, and what it says when it does not let anybody at it. */
import { DistributionError } from '../errors.js';
import type { Answer, Caller } from './gateway.js';
import { base64, GROUP, keyOf } from './group-keys.js';
import type { KeyValue } from './group-keys.js';
import type { GroupView } from './group-view.js';

/**
 * When the group was changed last, with all that was committed before the call; 0 if never.
 * @param seen the group before the call
 * @throws RangeError if etcd has less than that, or another at its revision: it was wiped, or
 *   restored
 */
export async function groupRevision(
  gateway: Caller,
  prefix: string,
  seen?: GroupView['group'],
): Promise<Answer<number>> {
  type Keys = { readonly kvs?: readonly KeyValue[] };
  const answer = await gateway.call<Keys>('/v3/kv/range', { key: keyOf(prefix, GROUP) });
  if (answer.kind !== 'done') return answer;
  const { mod_revision = '0', value = '' } = answer.body.kvs?.[0] ?? {};
  const revision = Number(mod_revision);
  if (seen !== undefined && revision < seen.revision)
    throw new RangeError(`its revision is ${revision}, and has been ${seen.revision}`);
  if (revision === seen?.revision && value !== base64(seen.text))
    throw new RangeError(`another has its revision ${revision}`);
  return { kind: 'done', body: revision };
}

/** etcd said no, in its own words. */
export function refusal(prefix: string, reason: string): DistributionError {
  return new DistributionError('DISTRIBUTION_ETCD_REFUSED',
    `etcd refuses an access to ${prefix}: ${reason}`);
}
