/** What nodes of a cluster tell each other beside the log, and the check of what came. */
import { msgpackCodec, RuntimeError } from '@ganglion/runtime';
import { MAX_GPUS_PER_NODE } from '../contract.js';
import type { GpuInfo, NodeLoad } from '../contract.js';
import type { Check, Fields } from '../forms.js';
import { has, isCount, isFlag, isListOf, isOfKind } from '../forms.js';
import { INCARNATION_MAX } from '../membership/messages.js';
import type { SwimBody, SwimMessage } from '../membership/messages.js';
import type { NodeStart, RegistryCommand, SavedRegistry } from './registry.js';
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
  | { readonly kind: 'swim'; readonly cluster: string; readonly message: SwimMessage }
  | {
      readonly kind: 'loads';
      readonly cluster: string;
      readonly reports: readonly LoadReport[];
    };

const isTextUpTo = (lengthMax: number): Check => (value) =>
  typeof value === 'string' && value.length <= lengthMax;
const isNamed = (lengthMax: number): Check => (value) =>
  typeof value === 'string' && value !== '' && value.length <= lengthMax;
const isPair = (first: Check, second: Check): Check => (value) =>
  Array.isArray(value) && value.length === 2 && first(value[0]) && second(value[1]);
const isAbsentOr = (check: Check): Check => (value) => value === undefined || check(value);
const isUpTo = (max: number): Check => (value) => isCount(value) && Number(value) <= max;
const isAmount: Check = (value) => typeof value === 'number' && value >= 0 && value < Infinity;
const isShare: Check = (value) => isAmount(value) && Number(value) <= 1;

const isId = isNamed(128);
const isAddress = isNamed(256);
/** Of a cluster, a disk or a start. */
const isToken = isNamed(64);
const REASON_LENGTH_MAX = 1_024;

const START: Fields = { id: isId, disk: isToken, start: isCount, boot: isToken };
const isStart = has(START);
const isSeekers = isListOf(has({ id: isId, address: isAddress, follows: isTextUpTo(128) }),
  SEEKERS_MAX);
const isNumber: Check = (value) => value !== 0 && isUpTo(NODE_NUMBER_MAX)(value);
const isSnapshot = has({
  index: isCount,
  changedIndex: isCount,
  registry: has({
    nodes: isListOf(has({ ...START, number: isNumber }), MEMBERS_MAX),
    lastNumber: isUpTo(NODE_NUMBER_MAX),
    gone: isListOf(isPair(isId, isCount), MEMBERS_MAX),
  }),
});

const isFact = has({
  id: isId,
  address: isAddress,
  incarnation: isUpTo(INCARNATION_MAX),
  state: (value) => ['alive', 'suspect', 'left', 'removed'].includes(value as string),
  by: isAbsentOr(isId),
});
const isSequence = isUpTo(2 ** 32 - 1);
const SWIM: Readonly<Record<SwimBody['kind'], Fields>> = {
  ping: { target: isId, sequence: isSequence },
  ack: { sequence: isSequence },
  pingRequest: { target: isId, address: isAddress, sequence: isSequence },
  nack: { sequence: isSequence },
  gossip: {},
  watch: {},
  heartbeat: {},
  digest: { digest: isSequence },
  view: { digest: isSequence, last: isFlag, answer: isFlag },
};
const FACTS_MAX = 2 ** 20; // the largest page that options allow
const isSwim = isOfKind(SWIM, { from: isFact, updates: isListOf(isFact, FACTS_MAX) });

const isGpu = has({
  backend: isTextUpTo(64), name: isTextUpTo(256), memoryBytes: isCount, driver: isTextUpTo(256),
});
const isReport = has({
  id: isId,
  boot: isToken,
  sequence: isCount,
  ageMs: isAmount,
  gpus: isListOf(isGpu, MAX_GPUS_PER_NODE),
  load: has({
    cpuUsage: isShare,
    memoryUsage: isShare,
    gpuUsage: isListOf(isAbsentOr(isShare), MAX_GPUS_PER_NODE),
    networkBandwidth: isAbsentOr(isAmount),
  }),
});

const KINDS: Readonly<Record<ClusterMessage['kind'], Fields>> = {
  join: { node: isStart, address: isAddress, asked: isAddress, seekers: isSeekers },
  seekers: { asked: isAddress, seekers: isSeekers },
  waiting: { asked: isAddress },
  earlierStarts: { boot: isToken, starts: isCount },
  refused: { boot: isToken, reason: isTextUpTo(REASON_LENGTH_MAX) },
  joined: { cluster: isToken, boot: isToken, snapshot: isSnapshot },
  memberCheck: { cluster: isToken, node: isStart, address: isAddress, index: isCount },
  digest: {
    cluster: isToken, from: isId, address: isAddress,
    digest: has({ index: isCount, hash: isToken }),
  },
  noMember: { cluster: isToken, boot: isToken },
  swim: { cluster: isToken, message: isSwim },
  loads: { cluster: isToken, reports: isListOf(isReport, REPORTS_MAX) },
};
const isKnown = isOfKind(KINDS, {});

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

/** How messages travel. */
export interface ClusterCodec {
  encode(message: ClusterMessage): Uint8Array;
  /**
   * Checks the form of a message, not whether what it says is true.
   * @throws RuntimeError RUNTIME_CODEC_MALFORMED for a frame that is none
   */
  decode(frame: Uint8Array): ClusterMessage;
}

/** @param bytesMax of one message */
export function clusterCodec(bytesMax: number): ClusterCodec {
  const codec = msgpackCodec({ bytesMax });
  return {
    encode: (message) => codec.encode(message),
    decode: (frame) => {
      const value = codec.decode(frame);
      if (isKnown(value)) return value as ClusterMessage;
      throw new RuntimeError('RUNTIME_CODEC_MALFORMED', 'a frame holds no message of a cluster');
    },
  };
}
