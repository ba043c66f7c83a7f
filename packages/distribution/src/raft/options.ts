import type { Random } from '@ganglion/runtime/contract';
import { refuseUnknownKeys, requireInteger, requireText, withDefaults } from '../options.js';

/** What a `RaftNode` is made with. */
export interface RaftNodeOptions {
  readonly id: string;
  /** Draws election time-outs, so that nodes seldom stand at the same time. */
  readonly random: Random;
  /**
   * Ticks without a leader after which a node may stand for election. Voters do so in turns, two
   * ticks apart; who knows of no leader waits this long and up to as long again. A leader that no
   * majority has answered for so long steps down.
   * @default 10
   */
  readonly electionTicks?: number;
  /**
   * Ticks from heartbeat to heartbeat, a fraction of `electionTicks`.
   * @default 1
   */
  readonly heartbeatTicks?: number;
  /**
   * Bytes of data in one message of entries; a larger entry goes alone.
   * @default 1048576
   */
  readonly appendBytesMax?: number;
  /**
   * Messages of entries on their way to one follower.
   * @default 256
   */
  readonly inflightMax?: number;
  /**
   * Bytes of commands that are not committed yet; more are refused.
   * @default 67108864
   */
  readonly uncommittedBytesMax?: number;
  /**
   * Entries that are kept before a snapshot, for followers that are a little behind.
   * @default 1024
   */
  readonly trailingEntries?: number;
  /**
   * Bytes of those entries.
   * @default 67108864
   */
  readonly trailingBytesMax?: number;
  /**
   * Reads that wait for a majority.
   * @default 65536
   */
  readonly readsMax?: number;
  /**
   * Index of an entry that was committed when this node joined. No shorter log, not its own either,
   * gets its vote: there its id may be that of a voter whose disk is lost.
   * @default 0
   */
  readonly joinedEntry?: number;
}

export const raftNodeDefaults: Readonly<Required<Omit<RaftNodeOptions, 'id' | 'random'>>> =
  Object.freeze({
    electionTicks: 10,
    heartbeatTicks: 1,
    appendBytesMax: 1_048_576,
    inflightMax: 256,
    uncommittedBytesMax: 67_108_864,
    trailingEntries: 1_024,
    trailingBytesMax: 67_108_864,
    readsMax: 65_536,
    joinedEntry: 0,
  });

export type ResolvedRaftNodeOptions = Readonly<Required<RaftNodeOptions>>;

export const ID_LENGTH_MAX = 256;
const TICKS_MAX = 1_000_000;

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolveRaftNodeOptions(options: RaftNodeOptions): ResolvedRaftNodeOptions {
  const known = ['id', 'random', ...Object.keys(raftNodeDefaults)];
  refuseUnknownKeys('RaftNode', options, known);
  const resolved = withDefaults(raftNodeDefaults, options);
  requireText('id', resolved.id, ID_LENGTH_MAX);
  requireInteger('electionTicks', resolved.electionTicks, { min: 2, max: TICKS_MAX });
  const { electionTicks } = resolved;
  requireInteger('heartbeatTicks', resolved.heartbeatTicks, { min: 1, max: electionTicks - 1 });
  const counts = ['appendBytesMax', 'inflightMax', 'uncommittedBytesMax', 'readsMax'] as const;
  for (const name of counts) requireInteger(name, resolved[name], { min: 1, max: 2 ** 40 });
  requireInteger('trailingEntries', resolved.trailingEntries, { min: 0, max: 2 ** 40 });
  requireInteger('trailingBytesMax', resolved.trailingBytesMax, { min: 0, max: 2 ** 40 });
  requireInteger('joinedEntry', resolved.joinedEntry, { min: 0, max: 2 ** 52 });
  return Object.freeze(resolved);
}
