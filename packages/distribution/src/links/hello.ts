/**
 * The first frame of a connection, and the answer to it.
 *
 * A hello is `G`, `L`, the version and a MessagePack array; an answer is one byte, 0 for welcome or
 * the number of a refusal, and a text. The first three bytes of a hello and the form of an answer
 * are the same in all versions, so that two versions can tell each other apart.
 */
import { msgpackCodec, RuntimeError } from '@ganglion/runtime';
import type { DistributionErrorCode } from '../errors.js';

/** Why a port closes a connection before a service has it. */
export type PortRefusal =
  | 'malformed' | 'version' | 'cluster' | 'clusterId' | 'id' | 'service' | 'silence'
  | 'superseded';

export interface Hello {
  readonly cluster: string;
  readonly clusterId: string | undefined;
  readonly id: string;
  /** Another in each start of a node. */
  readonly token: number;
  readonly service: string;
  /** As in `PortOptions`. */
  readonly generation: number | undefined;
}

/** What a port says to a hello. The text is what it has where the hello has something else. */
export interface Answer {
  readonly refusal: PortRefusal | undefined;
  readonly text: string;
}

const VERSION = 27;
const MAGIC = [0x47, 0x4c];
const HEAD_BYTES = MAGIC.length + 1;
/** Texts of the longest options take less. */
const HELLO_BYTES_MAX = 4_096;
const TEXT_LENGTH_MAX = 1_024;
const NO_GENERATION = -1;

/** By their numbers in an answer, which never change; new ones come last. */
const REFUSALS: readonly PortRefusal[] = [
  'malformed', 'version', 'cluster', 'clusterId', 'id', 'service', 'silence', 'superseded',
];

const codec = msgpackCodec({ bytesMax: HELLO_BYTES_MAX, depthMax: 1 });

export function encodeHello(hello: Hello): Uint8Array {
  const { cluster, clusterId = '', id, token, service, generation = NO_GENERATION } = hello;
  const fields = codec.encode([cluster, clusterId, id, token, service, generation]);
  return Uint8Array.from([...MAGIC, VERSION, ...fields]);
}

function decodeFields(frame: Uint8Array): unknown {
  try {
    return codec.decode(frame.subarray(HEAD_BYTES));
  } catch (error) {
    if (!(error instanceof RuntimeError)) throw error;
    return undefined;
  }
}

/** The hello of a frame, or what is wrong with it. */
export function decodeHello(frame: Uint8Array): Hello | 'malformed' | 'version' {
  if (frame.length < HEAD_BYTES || MAGIC.some((byte, at) => frame[at] !== byte)) return 'malformed';
  if (frame[MAGIC.length] !== VERSION) return 'version';
  const fields = decodeFields(frame);
  if (!Array.isArray(fields) || fields.length !== 6) return 'malformed';
  const [cluster, clusterId, id, token, service, generation] = fields as unknown[];
  const isHello = typeof cluster === 'string' && typeof clusterId === 'string' &&
    typeof id === 'string' && typeof token === 'number' && typeof service === 'string' &&
    typeof generation === 'number';
  if (!isHello) return 'malformed';
  return {
    cluster, id, token, service,
    clusterId: clusterId === '' ? undefined : clusterId,
    generation: generation === NO_GENERATION ? undefined : generation,
  };
}

/** What a port with this hello of its own says to that of a peer. */
export function judgeHello(own: Hello, peer: Hello | 'malformed' | 'version'): Answer {
  if (peer === 'malformed') return { refusal: peer, text: '' };
  if (peer === 'version') return { refusal: peer, text: String(VERSION) };
  if (peer.cluster !== own.cluster) return { refusal: 'cluster', text: own.cluster };
  const areKnown = peer.clusterId !== undefined && own.clusterId !== undefined;
  if (areKnown && peer.clusterId !== own.clusterId) {
    return { refusal: 'clusterId', text: own.clusterId };
  }
  const isDouble = peer.id === own.id && peer.token !== own.token;
  return { refusal: isDouble ? 'id' : undefined, text: '' };
}

export function encodeAnswer({ refusal, text }: Answer): Uint8Array {
  const number = refusal === undefined ? 0 : REFUSALS.indexOf(refusal) + 1;
  return Uint8Array.from([number, ...new TextEncoder().encode(text)]);
}

/** What a node of an earlier generation is told. */
export function superseded(id: string): string {
  return `${id} has joined with another storage since it had this one: ` +
    'join with an empty one, under an id that no other node has';
}

/** A refusal as the refused end tells it: a sentence about the other end, and a code if it has. */
export interface Account {
  readonly code: DistributionErrorCode | undefined;
  readonly sentence: string;
}

/** What an answer says to the end with this hello; undefined if it is welcome. */
export function readAnswer(frame: Uint8Array, own: Hello): Account | undefined {
  const [number] = frame;
  if (number === 0) return undefined;
  const text = new TextDecoder().decode(frame.subarray(1, TEXT_LENGTH_MAX));
  switch (REFUSALS[(number ?? 0) - 1]) {
    case 'version': return {
      code: 'DISTRIBUTION_PROTOCOL_DIFFERS',
      sentence: `it speaks version ${text} of the protocol, this node version ${VERSION}`,
    };
    case 'cluster': return {
      code: 'DISTRIBUTION_CLUSTER_DIFFERS',
      sentence: `it belongs to the cluster ${text}, this node to ${own.cluster}`,
    };
    case 'clusterId': return {
      code: 'DISTRIBUTION_CLUSTER_DIFFERS',
      sentence: `it belongs to another cluster of the name ${own.cluster}: its id is ${text}, ` +
        `this node's is ${own.clusterId ?? 'unknown'}`,
    };
    case 'id': return {
      code: 'DISTRIBUTION_ID_TAKEN',
      sentence: `it has the id of this node, ${own.id}, and each node needs its own`,
    };
    case 'superseded': return { code: 'DISTRIBUTION_JOIN_REFUSED', sentence: superseded(own.id) };
    case 'service': return { code: undefined, sentence: `it has no service ${own.service} now` };
    default: return { code: undefined, sentence: `it refuses the hello for reason ${number}` };
  }
}
