/** What a node remembers of itself: its cluster, its disk's name and its starts (CLUSTER-C3). */
import { createHash } from 'node:crypto';
import type { Random, Storage } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import type { Check } from '../forms.js';
import { has, isCount, isFlag, isText } from '../forms.js';
import type { NodeStart } from './registry.js';

const LOCK = 'cluster/lock';
const FILE = 'cluster/node.json';

/** The content of the file. */
export interface NodeRecord extends NodeStart {
  /** Name of the cluster. */
  readonly cluster: string;
  /** Empty until the node has a cluster. */
  readonly clusterId: string;
  /** Whether its nodes decide by their own Raft, or the option `consensus` does. */
  readonly hasRaft: boolean;
  /** Whether this node founded it. With a consensus from outside, only until that is done. */
  readonly isFounder: boolean;
  /** Of the cluster's log, when the node came to it with this disk. */
  readonly joinedIndex: number;
  /** The same in entries of Raft's log. */
  readonly joinedEntry: number;
  /** The node that it leaves the founding to (SEEKERS-1); empty if none. */
  readonly follows: string;
  readonly followsDisk: string;
}

const isRecord: Check = has({
  id: isText, disk: isText, start: isCount, boot: isText, cluster: isText, clusterId: isText,
  hasRaft: isFlag, isFounder: isFlag, joinedIndex: isCount, joinedEntry: isCount, follows: isText,
  followsDisk: isText,
});

/** Two words of randomness: enough that no two disks, starts or clusters have the same. */
export function drawToken(random: Random): string {
  const word = (): string => random.u32().toString(16).padStart(8, '0');
  return word() + word();
}

/** Why a node cannot be in a cluster that decides otherwise: each lease would have two holders. */
export function otherConsensus(clusterHasRaft: boolean): string {
  return clusterHasRaft
    ? 'the nodes of this cluster decide by Raft, and this one was given another consensus'
    : 'the nodes of this cluster were given a consensus, such as etcd, and this one none';
}

export interface NodeDiskOptions {
  readonly id: string;
  readonly cluster: string;
  readonly hasRaft: boolean;
  readonly storage: Storage;
  readonly random: Random;
}

/** A node's record, which is its own until `close`. */
export class NodeDisk {
  readonly #storage: Storage;
  readonly #unlock: () => Promise<void>;
  #record: NodeRecord;

  private constructor(storage: Storage, unlock: () => Promise<void>, record: NodeRecord) {
    this.#storage = storage;
    this.#unlock = unlock;
    this.#record = record;
  }

  /**
   * Counts one more start, on disk before anything is sent.
   * @throws DistributionError DISTRIBUTION_STORAGE_IN_USE, DISTRIBUTION_NODE_CORRUPT,
   *   DISTRIBUTION_OPTION_INVALID
   */
  static async open(options: NodeDiskOptions): Promise<NodeDisk> {
    const { id, cluster, hasRaft, storage, random } = options;
    const lock = await storage.lock(LOCK);
    if (lock.kind === 'held') {
      throw new DistributionError('DISTRIBUTION_STORAGE_IN_USE',
        `another node has the storage ${storage.place}: ${lock.holder}`);
    }
    try {
      const known = readRecord(await storage.read(FILE), storage.place);
      // A name or an id that was refused may be corrected.
      const isFree = known?.clusterId === '' && known.follows === '';
      if (known !== undefined && !isFree && (known.id !== id || known.cluster !== cluster)) {
        throw new DistributionError('DISTRIBUTION_NODE_CORRUPT',
          `the storage ${storage.place} is that of the node ${known.id} of the cluster ` +
          `${known.cluster}, not of ${id} of ${cluster}`);
      }
      if (known !== undefined && known.clusterId !== '' && known.hasRaft !== hasRaft)
        throw new DistributionError('DISTRIBUTION_OPTION_INVALID', otherConsensus(known.hasRaft));
      const first = {
        id, cluster, clusterId: '', isFounder: false, joinedIndex: 0, joinedEntry: 0, follows: '',
        followsDisk: '', start: 0,
      };
      const before = known ?? { ...first, disk: drawToken(random) };
      const record = { ...before, id, cluster, hasRaft, boot: '' };
      const node = new NodeDisk(storage, () => lock.release(), record);
      await node.write({ start: before.start + 1, boot: drawToken(random) });
      return node;
    } catch (error) {
      await lock.release();
      throw error;
    }
  }

  get record(): NodeRecord {
    return this.#record;
  }

  /** This start, as it asks to be a member. */
  get start(): NodeStart {
    const { id, disk, start, boot } = this.#record;
    return { id, disk, start, boot };
  }

  /** Resolves when the change is on stable storage; only then `record` has it. */
  async write(change: Partial<NodeRecord>): Promise<void> {
    const record = { ...this.#record, ...change };
    const text = JSON.stringify({ ...record, sha256: hashOf(record) });
    await this.#storage.replace(FILE, new TextEncoder().encode(text));
    this.#record = record;
  }

  async close(): Promise<void> {
    await this.#unlock();
  }
}

function hashOf(record: object): string {
  return createHash('sha256').update(JSON.stringify(record)).digest('hex');
}

function readRecord(bytes: Uint8Array | undefined, place: string): NodeRecord | undefined {
  if (bytes === undefined) return undefined;
  try {
    const file: unknown = JSON.parse(new TextDecoder().decode(bytes));
    if (isRecord(file)) {
      const { sha256, ...record } = file as NodeRecord & { readonly sha256?: unknown };
      // Earlier versions wrote none.
      if (sha256 === undefined || sha256 === hashOf(record)) return record;
    }
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new DistributionError('DISTRIBUTION_NODE_CORRUPT',
    `${FILE} in the storage ${place} is not what a node writes`);
}
