import type { Consensus } from '../contract.js';
import { openDisk } from './member-disk.js';
import { RaftConsensus } from './raft-consensus.js';
import type { RaftOptions } from './raft-options.js';
import { resolveRaftOptions } from './raft-options.js';

/**
 * Consensus of a group of members that each keep a log. Until links are authenticated, members
 * trust whoever reaches their address.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID, DISTRIBUTION_STORAGE_IN_USE,
 *   DISTRIBUTION_LOG_CORRUPT; RuntimeError
 */
export async function raft(options: RaftOptions): Promise<Consensus> {
  const resolved = resolveRaftOptions(options);
  const disk = await openDisk(resolved);
  let consensus: RaftConsensus | undefined;
  try {
    consensus = new RaftConsensus(resolved, disk);
    await consensus.start();
  } catch (error) {
    await (consensus === undefined ? disk.close() : consensus.stop());
    throw error;
  }
  return consensus;
}
