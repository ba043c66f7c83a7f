/** What makes a process a node of a cluster. */
import assert from 'node:assert/strict';
import type { Consensus } from '../contract.js';
import { DistributionError } from '../errors.js';
import { openPort } from '../links/port.js';
import type { Port } from '../links/port.js';
import { swimNode } from '../membership/swim-node.js';
import type { SwimNode } from '../membership/swim-node.js';
import { MessageLinks } from '../message-links.js';
import { raft } from '../raft/raft.js';
import { RaftConsensus } from '../raft/raft-consensus.js';
import { LEASE_TICKS_MIN, raftDefaults } from '../raft/raft-options.js';
import type { RaftOptions } from '../raft/raft-options.js';
import { AddressBook } from './address-book.js';
import { ClusterNode } from './cluster-node.js';
import { Entrance } from './entrance.js';
import { decodeMessage, encodeMessage } from './messages.js';
import type { ClusterMessage, RegistryDigest } from './messages.js';
import { NodeDisk } from './node-disk.js';
import type { ClusterNodeParts } from './node-parts.js';
import type { ClusterOptions, ResolvedClusterOptions } from './options.js';
import { foundersOf, resolveClusterOptions } from './options.js';
import { boundByQuorum } from './quorum-bound.js';
import { hasRegistry, requireNoLog, requireRaftLog } from './registry-log.js';
import type { ClusterEvent, ClusterMember } from './roll.js';
import { SeedList } from './seed-list.js';

/** This process as a node of a cluster. */
export interface Cluster {
  /** Drawn when the cluster was founded; no other has it (CLUSTER-C1). */
  readonly id: string;
  /** This node's id. */
  readonly node: string;
  /** This node's number in this start, 1 to 65,535. */
  readonly number: number;
  /** Rises with each start of this node, from 1 on. */
  readonly start: number;
  /**
   * The cluster's log and leases, for the layers above. Several share it by `topic`. Calls reject
   * with DISTRIBUTION_NO_QUORUM when there is no leader for `quorumMs`. It stops with the node;
   * its own `stop` ends calls, and no leases.
   */
  readonly consensus: Consensus;
  /** Transports between the nodes for services of the layers above. */
  readonly port: Port;
  /**
   * Voters that may be lost while the others still decide: 0 in a cluster of one or two nodes, 1
   * from three on (CLUSTER-C2, C5). All others where the nodes do not decide themselves.
   */
  readonly lossesMax: number;
  /** Names the members that the cluster has decided on, as far as this node has read its log. */
  readonly registry: RegistryDigest;
  /** The members that this node has met, itself included, by their id. */
  nodes(): readonly ClusterMember[];
  /**
   * Calls the listener for each later event, in order. When this node itself is removed, it stops
   * after the event, see `ended`; the process may join again. The listener must not throw.
   * @returns what ends it
   */
  onChange(listener: (event: ClusterEvent) => void): () => void;
  /**
   * Leaves for good, by a decision of the cluster, and stops. The same node may join again later.
   * @throws DistributionError DISTRIBUTION_NO_QUORUM if nobody can decide, or the others may still
   *   need its vote; then the node goes on, and stops by itself if it is let go later
   */
  leave(): Promise<void>;
  /**
   * Resolves when this node has stopped: with the reason, unless `leave` or `stop` was called. It
   * was removed, or its disk has failed.
   */
  readonly ended: Promise<Error | undefined>;
  /**
   * Stops without leaving: the others take this for a silence. A restart in time comes back as the
   * same member under another number. Its places in line for leases are given up first, and
   * releases under way are finished, which takes half a second at most. Stopping twice is allowed.
   * A `leave` under way gets up to 3 s more, if the others need this node's vote. A consensus from
   * outside takes its own time to stop: an etcd that does not answer, its `requestMs`.
   */
  stop(): Promise<void>;
}

/** Starts and sessions of one disk in the log's group. */
const BOOTS_PER_DISK = 65_536;
/** Ticks of Raft in the time that a probe waits for its answer. */
const PROBE_TIMEOUT_TICKS = 30;

/** Ends what was begun, the last first; all of it, also if some fails. */
class Ends {
  readonly #ends: (() => Promise<void>)[] = [];

  add(end: () => Promise<void>): void {
    this.#ends.push(end);
  }

  async run(): Promise<void> {
    const end = this.#ends.pop();
    if (end !== undefined) await end().finally(() => this.run());
  }
}

/** Who takes what comes over the links: the entrance, then the node. */
interface Receiver {
  receive(message: ClusterMessage): void;
  failed(address: string, error: unknown): void;
}

/** What the log's group learns of other nodes from gossip. */
function othersOf(swim: SwimNode): Pick<RaftOptions, 'addressOf' | 'isAlive' | 'contacts'> {
  const { id } = swim;
  return {
    addressOf: (other) => swim.member(other)?.address,
    // Who has left hears no refutation (SWIM-4), and hands the group over to those who answer it.
    isAlive: (other) => swim.state === 'removed' || swim.member(other)?.state === 'alive',
    contacts: () => swim.members().filter((other) => other.state === 'alive' && other.id !== id)
      .map((other) => other.id),
  };
}

/** Only a group of the nodes themselves has a part in a node's farewell. */
function partingFrom(log: Consensus): Pick<ClusterNodeParts, 'withdraw' | 'isNeeded'> {
  const own = log instanceof RaftConsensus ? log : undefined;
  return { withdraw: () => own?.withdraw(), isNeeded: () => own?.isNeeded === true };
}

/** The consensus that `options` make, if that comes by `endMs`. One that is late is stopped. */
async function inTime(
  making: Promise<Consensus>,
  { cluster, clock, timers, joinMs }: ResolvedClusterOptions,
  endMs: number,
): Promise<Consensus> {
  return new Promise((resolve, reject) => {
    const limit = timers.after(Math.max(0, endMs - clock.monotonicMs()), () => {
      reject(new DistributionError('DISTRIBUTION_NO_QUORUM',
        `the consensus of the cluster ${cluster} was not made within ${joinMs} ms`));
      making.then((late) => late.stop()).catch(() => undefined);
    });
    Promise.resolve(making).finally(() => limit.cancel()).then(resolve, reject);
  });
}

function portOf(
  { transport, address, cluster, id, timers, random }: ResolvedClusterOptions,
  disk: NodeDisk,
  isSuperseded: ClusterNode['isSuperseded'],
): Promise<Port> {
  return openPort({
    transport, address, cluster, id, timers, random, isSuperseded,
    clusterId: () => disk.record.clusterId || undefined,
    generation: () => (disk.record.clusterId === '' ? undefined : disk.record.joinedIndex),
  });
}

/** A pause that the network may make costs no connection. */
function silenceMsOf({ timings }: ResolvedClusterOptions): number {
  return Math.max(raftDefaults.silenceMs, timings.phi.pauseMs ?? 0);
}

/**
 * An election's time outlasts a segment that is sent again: a second with `wan`. A lease stays as
 * long as it is, and that bounds the ticks.
 */
function tickMsOf({ timings }: ResolvedClusterOptions): number {
  const { tickMs, leaseMs } = raftDefaults;
  const wanted = Math.floor(timings.probeTimeoutMs / PROBE_TIMEOUT_TICKS);
  return Math.min(Math.max(tickMs, wanted), leaseMs / LEASE_TICKS_MIN);
}

interface RaftParts {
  readonly disk: NodeDisk;
  readonly port: Port;
  readonly swim: SwimNode;
  readonly beforeSnapshot: () => Promise<void>;
}

function ownRaft(
  options: ResolvedClusterOptions,
  { disk, port, swim, beforeSnapshot }: RaftParts,
): Promise<Consensus> {
  const { id, storage, clock, timers, random, compaction, witness } = options;
  const { clusterId, isFounder, joinedIndex, joinedEntry } = disk.record;
  return raft({
    ...compaction,
    id, joinedEntry, storage, clock, timers, random, witness, beforeSnapshot,
    group: clusterId,
    founders: isFounder ? [id] : [],
    address: port.address,
    tickMs: tickMsOf(options),
    silenceMs: silenceMsOf(options),
    ...othersOf(swim),
    // A later disk has joined at a later index, and none sees so many boots.
    earlierBoots: joinedIndex * BOOTS_PER_DISK,
    transport: port.service('raft'),
  });
}

/** Its founder founds it once: in an etcd that is another, each lease would get a second holder. */
async function givenConsensus(
  options: ResolvedClusterOptions,
  { record: { id, clusterId, isFounder } }: NodeDisk,
  endMs: number,
): Promise<Consensus> {
  assert(options.consensus !== undefined, 'the node was given one');
  const founders = isFounder && !await hasRegistry(options.storage) ? [id] : [];
  return inTime(options.consensus({ id, cluster: clusterId, founders }), options, endMs);
}

function once(tell: () => void): () => void {
  let isTold = false;
  return () => {
    if (isTold) return;
    isTold = true;
    tell();
  };
}

async function enter(options: ResolvedClusterOptions, ends: Ends): Promise<Cluster> {
  const { id, clock, timers, random, storage, discovery } = options;
  const endMs = clock.monotonicMs() + options.joinMs;
  const hasRaft = options.consensus === undefined;
  const disk = await NodeDisk.open({ ...options, hasRaft });
  let node: ClusterNode | undefined;
  let founded: Promise<void> | undefined;
  const addressBook = new AddressBook(storage);
  // The folder is another's only after the last write.
  ends.add(() =>
    Promise.allSettled([node?.saved(), founded, addressBook.saved]).then(() => disk.close()));
  const isNew = disk.record.clusterId === '';
  if (isNew) await requireNoLog(storage);
  else if (hasRaft) await requireRaftLog(storage);
  const port = await portOf(options, disk, (...peer) => node?.isSuperseded(...peer) === true);
  ends.add(() => port.close());
  const address = options.publicAddress ?? port.address;
  let receiver: Receiver = { receive: () => undefined, failed: () => undefined };
  const links = new MessageLinks<ClusterMessage>({
    transport: port.service('cluster'),
    clock, timers,
    silenceMs: silenceMsOf(options),
    addressOf: (peer) => peer,
    encode: encodeMessage,
    decode: decodeMessage,
    receive: (message) => receiver.receive(message),
    failed: (peer, error) => receiver.failed(peer, error),
  });
  ends.add(() => links.close());
  await links.listen(port.address);
  const send = (peer: string, message: ClusterMessage): void => links.send(peer, message);
  const seedList = new SeedList(discovery, address, clock);
  if (!isNew) seedList.remember(await addressBook.load());
  const admitted = once(() => options.onAdmitted(port.address));
  const entrance = new Entrance({
    ...options, endMs, disk, address, seedList, send, founders: foundersOf(options.bootstrap),
    admitted, hangUp: (peer) => links.hangUp(peer),
  });
  receiver = entrance;
  const snapshot = isNew ? await entrance.pass() : undefined;

  const { start, isFounder, joinedIndex } = disk.record;
  const swim = swimNode({ ...options.timings, id, address, start, random });
  const log = await (hasRaft
    ? ownRaft(options, { disk, port, swim, beforeSnapshot: async () => node?.saved() })
    : givenConsensus(options, disk, endMs));
  ends.add(() => log.stop());
  const votersMax = hasRaft ? options.votersMax : Infinity;
  const [consensus, shared] = [boundByQuorum(log, options), boundByQuorum(log, options)];
  ends.add(async () => void await Promise.all([consensus.stop(), shared.stop()]));
  node = new ClusterNode({
    options: { ...options, address, votersMax },
    cluster: disk.record.clusterId,
    start: disk.start,
    joinedIndex, port, swim, consensus, shared, seedList, addressBook, send, admitted,
    sendAll: (peers, message) => links.sendAll(peers, message),
    ...partingFrom(log),
    close: () => ends.run(),
  });
  await node.load(snapshot);
  receiver = node;
  await node.enter(endMs);
  // Its registry says so too, but may be written later, and be given up.
  if (!hasRaft && isFounder) await (founded = disk.write({ isFounder: false }));
  return node;
}

/**
 * Resolves when this process is a member of the cluster: it founds one, joins one, or comes back to
 * its own, as its storage, `discovery` and `bootstrap` say. By then `nodes()` has the members
 * that gossip has told of, for which a node that has met none waits three of its rounds.
 *
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID, DISTRIBUTION_STORAGE_IN_USE,
 *   DISTRIBUTION_NODE_CORRUPT; DISTRIBUTION_CLUSTER_UNREACHABLE if nobody is found in `joinMs`;
 *   DISTRIBUTION_NO_QUORUM if nobody can decide in that time; DISTRIBUTION_JOIN_REFUSED,
 *   DISTRIBUTION_CLUSTER_DIFFERS, DISTRIBUTION_PROTOCOL_DIFFERS, DISTRIBUTION_ID_TAKEN;
 *   DISTRIBUTION_STOPPED if it is removed while it joins
 * @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS if the address is malformed or taken
 */
export async function joinCluster(options: ClusterOptions): Promise<Cluster> {
  const resolved = resolveClusterOptions(options);
  const ends = new Ends();
  try {
    return await enter(resolved, ends);
  } catch (error) {
    await ends.run();
    throw error;
  }
}
