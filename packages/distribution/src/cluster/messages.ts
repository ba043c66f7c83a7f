/** What nodes of a cluster tell each other beside the log, and the check of what came. */
import type { ByteWriter, Form } from '../binary.js';
import {
  checked, choiceOf, count, decode, encode, flag, float, listOf, oneOf, optional, record, text,
} from '../binary.js';
import { MAX_GPUS_PER_NODE } from '../contract.js';
import type { GpuInfo, NodeLoad } from '../contract.js';
import type { Check, Fields } from '../forms.js';
import { has, isCount, isListOf, isOfKind } from '../forms.js';
import { INCARNATION_MAX } from '../membership/messages.js';
import type { MemberFact, SwimMessage } from '../membership/messages.js';
import type { NodeStart, RegisteredNode, RegistryCommand, SavedRegistry } from './registry.js';
import { MEMBERS_MAX, NODE_NUMBER_MAX } from './registry.js';
import type { Seeker } from './seekers.js';
import { SEEKERS_MAX } from './seekers.js';

/** A node's devices and load, as it measured them. */
export interface LoadReport {
  readonly id: string;
  /** The start of the node that it is about. */
  readonly boot: string;
  /** Rises with each report of one start. */
  readonly sequence: number;
  /** Since it was measured, as far as its bearer knows. */
  readonly ageMs: number;
  readonly gpus: readonly GpuInfo[];
  readonly load: NodeLoad;
}

/** Reports in one message. */
export const REPORTS_MAX = 32;
/** Silent members that one message asks about. */
export const OPINIONS_MAX = 32;

/** Names the members after a command of the log: equal indices have equal hashes on all nodes. */
export interface RegistryDigest {
  /** Of the last command that has changed the members. */
  readonly index: number;
  /** 16 hexadecimal digits. */
  readonly hash: string;
}

/** A registry and the index of the log that it was computed up to. */
export interface RegistrySnapshot {
  readonly index: number;
  /** Of the last command that has changed it. */
  readonly changedIndex: number;
  readonly registry: SavedRegistry;
}

/** One message. What is about a cluster names it by its id (CLUSTER-C1). */
export type ClusterMessage =
  /** Asks to be a member, from now on or again; answered by one of the next five. */
  | {
      readonly kind: 'join';
      readonly node: NodeStart;
      readonly address: string;
      /** The address that the question went to. */
      readonly asked: string;
      /** As in its `NodeRecord`. */
      readonly hasRaft: boolean;
      /** See ADMISSION-1. */
      readonly reuseId: boolean;
      /** Of a node without a cluster that may found one; otherwise empty. */
      readonly seekers: readonly Seeker[];
    }
  /** Who was asked has no cluster either. */
  | {
      readonly kind: 'seekers';
      readonly asked: string;
      readonly seekers: readonly Seeker[];
    }
  /** Who was asked has a cluster, but there is no leader who could decide. */
  | { readonly kind: 'waiting'; readonly asked: string }
  /** A node of this id has started so often on an earlier disk: the sender goes on from there. */
  | { readonly kind: 'earlierStarts'; readonly boot: string; readonly starts: number }
  | { readonly kind: 'refused'; readonly boot: string; readonly reason: string }
  | {
      readonly kind: 'joined';
      readonly cluster: string;
      readonly boot: string;
      readonly snapshot: RegistrySnapshot;
      /** Of Raft's log: committed, and not before the join. 0 with another consensus. */
      readonly entry: number;
    }
  /** Asks whether the cluster goes on without the sender; answered only if it does. */
  | {
      readonly kind: 'memberCheck';
      readonly cluster: string;
      readonly node: NodeStart;
      readonly address: string;
      /** Up to where the sender has read the log. */
      readonly index: number;
    }
  /** What the sender has, for who may have something else. */
  | {
      readonly kind: 'digest';
      readonly cluster: string;
      readonly from: string;
      readonly address: string;
      readonly digest: RegistryDigest;
    }
  | { readonly kind: 'noMember'; readonly cluster: string; readonly boot: string }
  /** The sender would remove these; answered with those that the receiver would too, if any. */
  | {
      readonly kind: 'dueCheck';
      readonly cluster: string;
      readonly address: string;
      readonly nodes: readonly NodeStart[];
    }
  | { readonly kind: 'dueToo'; readonly cluster: string; readonly boots: readonly string[] }
  | { readonly kind: 'swim'; readonly cluster: string; readonly message: SwimMessage }
  | {
      readonly kind: 'loads';
      readonly cluster: string;
      readonly reports: readonly LoadReport[];
    };

const isNamed = (lengthMax: number): Check => (value) =>
  typeof value === 'string' && value !== '' && value.length <= lengthMax;
const isUpTo = (max: number): Check => (value) => isCount(value) && Number(value) <= max;

const isId = isNamed(128);
/** Of a cluster, a disk or a start. */
const isToken = isNamed(64);

const START: Fields = { id: isId, disk: isToken, start: isCount, boot: isToken };
const isNumber: Check = (value) => value !== 0 && isUpTo(NODE_NUMBER_MAX)(value);
const isNodes = isListOf(has({ ...START, number: isNumber, generation: isCount }), MEMBERS_MAX);
const isSnapshot = has({
  index: isCount,
  changedIndex: isCount,
  registry: has({ nodes: isNodes, lastNumber: isUpTo(NODE_NUMBER_MAX), gone: isNodes }),
});

const isCommand = isOfKind({
  join: START, leave: { boot: isToken }, remove: { boot: isToken },
}, { id: isId });

/** Whether a decoded command of the log is about members. */
export function isRegistryCommand(value: unknown): value is RegistryCommand {
  return isCommand(value);
}

export function isRegistrySnapshot(value: unknown): value is RegistrySnapshot {
  return isSnapshot(value);
}

const textUpTo = (max: number): Form<string> => checked(text, ({ length }) => length <= max);
const countUpTo = (max: number): Form<number> => checked(count, (value) => value <= max);
const amount = checked(float, (value) => value >= 0 && value < Infinity);
const share = checked(float, (value) => value >= 0 && value <= 1);
const id = checked(text, isId);
const token = checked(text, isToken);
const address = checked(text, isNamed(256));
const u32 = countUpTo(2 ** 32 - 1);
const REASON_LENGTH_MAX = 1_024;
const FACTS_MAX = 2 ** 20; // the largest page that options allow

const start = { id, disk: token, start: count, boot: token };
const node = record<NodeStart>(start);
const seekers = listOf(record<Seeker>({
  id, disk: token, address, follows: textUpTo(128), followsDisk: textUpTo(64),
}), SEEKERS_MAX);
const nodes = listOf(record<RegisteredNode>({ ...start, number: count, generation: count }));
const snapshot = checked(record<RegistrySnapshot>({
  index: count,
  changedIndex: count,
  registry: record({ nodes, lastNumber: count, gone: nodes }),
}), isSnapshot);

const fact = record<MemberFact>({
  id,
  address,
  incarnation: countUpTo(INCARNATION_MAX),
  state: choiceOf(['alive', 'suspect', 'left', 'removed']),
  by: optional(id),
});
const facts = { from: fact, updates: listOf(fact, FACTS_MAX) };
const swim = oneOf<SwimMessage>({
  ping: { ...facts, target: id, sequence: u32 },
  ack: { ...facts, sequence: u32 },
  pingRequest: { ...facts, target: id, address, sequence: u32 },
  nack: { ...facts, sequence: u32 },
  gossip: facts,
  watch: facts,
  heartbeat: facts,
  digest: { ...facts, digest: u32 },
  view: { ...facts, digest: u32, last: flag, answer: flag },
});

const gpu = record<GpuInfo>({
  backend: textUpTo(64), name: textUpTo(256), memoryBytes: count, driver: textUpTo(256),
});
const report = record<LoadReport>({
  id,
  boot: token,
  sequence: count,
  ageMs: amount,
  gpus: listOf(gpu, MAX_GPUS_PER_NODE),
  load: record({
    cpuUsage: share,
    memoryUsage: share,
    gpuUsage: listOf(optional(share), MAX_GPUS_PER_NODE),
    networkBandwidth: optional(amount),
  }),
});

/** @throws RuntimeError RUNTIME_CODEC_MALFORMED for a report that the others would refuse */
export function requireReport(value: LoadReport): void {
  decode(report, encode(report, value));
}

/** False for a device of which no report could tell. */
export function isReportable(device: GpuInfo): boolean {
  try {
    decode(gpu, encode(gpu, device));
    return true;
  } catch {
    return false;
  }
}

const messageForm = oneOf<ClusterMessage>({
  join: { node, address, asked: address, hasRaft: flag, reuseId: flag, seekers },
  seekers: { asked: address, seekers },
  waiting: { asked: address },
  earlierStarts: { boot: token, starts: count },
  refused: { boot: token, reason: textUpTo(REASON_LENGTH_MAX) },
  joined: { cluster: token, boot: token, snapshot, entry: count },
  memberCheck: { cluster: token, node, address, index: count },
  digest: { cluster: token, from: id, address, digest: record({ index: count, hash: token }) },
  noMember: { cluster: token, boot: token },
  swim: { cluster: token, message: swim },
  loads: { cluster: token, reports: listOf(report, REPORTS_MAX) },
  dueCheck: { cluster: token, address, nodes: listOf(node, OPINIONS_MAX) },
  dueToo: { cluster: token, boots: listOf(token, OPINIONS_MAX) },
});

export function encodeMessage(message: ClusterMessage, to?: ByteWriter): Uint8Array {
  return encode(messageForm, message, to);
}

/**
 * Checks the form of a message, not whether what it says is true.
 * @throws RuntimeError RUNTIME_CODEC_MALFORMED for a frame that is none
 */
export function decodeMessage(frame: Uint8Array): ClusterMessage {
  return decode(messageForm, frame);
}
