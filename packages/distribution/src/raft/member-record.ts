/** Whose log a storage has. Under another id or in another group, its entries would be false. */
import type { Storage } from '@ganglion/runtime/contract';
import { count, decode, encode, record, text } from '../binary.js';
import type { Form } from '../binary.js';
import { DistributionError } from '../errors.js';
import { seal, unseal } from '../sealed.js';
import { NONE } from './group-message.js';

export const RECORD_FILE = 'raft/id';

export interface MemberRecord {
  readonly id: string;
  /** As in `RaftOptions`. */
  readonly group: string;
  /** See origin.ts. */
  readonly origin: number;
}

const form: Form<MemberRecord> = record({ id: text, group: text, origin: count });

export function writeRecord(storage: Storage, member: MemberRecord): Promise<void> {
  return storage.replace(RECORD_FILE, seal(encode(form, member)));
}

/**
 * The record of a storage that is this member's, or was nobody's.
 * @throws DistributionError DISTRIBUTION_STORAGE_IN_USE, DISTRIBUTION_LOG_CORRUPT
 */
export async function claim(storage: Storage, id: string, group: string): Promise<MemberRecord> {
  const file = await storage.read(RECORD_FILE);
  // Earlier versions wrote the id alone.
  if (file === undefined || Buffer.from(id).equals(file)) {
    const first = { id, group, origin: NONE };
    await writeRecord(storage, first);
    return first;
  }
  const contents = unseal(file);
  if (contents === undefined) {
    const message = `${RECORD_FILE} is not what a Raft node writes`;
    throw new DistributionError('DISTRIBUTION_LOG_CORRUPT', message);
  }
  const known = decode(form, contents);
  if (known.id === id && known.group === group) return known;
  const whose = known.id === id
    ? `the group ${JSON.stringify(known.group)}, not of ${JSON.stringify(group)}`
    : `the member ${known.id}, not of ${id}`;
  throw new DistributionError('DISTRIBUTION_STORAGE_IN_USE',
    `the log in the storage ${storage.place} is that of ${whose}`);
}
