/** What members of a group tell each other. */
import type { Transport } from '@ganglion/runtime/contract';
import type { ByteWriter, Form } from '../binary.js';
import {
  bytes, checked, count, decode, encode, flag, listOf, oneOf, optional, record, text,
} from '../binary.js';
import type { MemberChange } from '../contract.js';
import type { RaftMessage, RaftStatus } from './contract.js';
import { commandForm, entryForm, snapshotForm } from './forms.js';
import { inParts } from './in-parts.js';
import type { MessageOf } from './messages.js';
import { ID_LENGTH_MAX, raftNodeDefaults } from './options.js';

/** What a leader is asked for, beside reads. */
export type Call =
  /** Commands of the group's, each encoded as it will be in the log. */
  | { readonly kind: 'submit'; readonly to: string; readonly commands: readonly Uint8Array[] }
  | {
      readonly kind: 'change';
      readonly to: string;
      readonly change: MemberChange;
      /** Up to where its sender has applied the log, and found it not done. */
      readonly index: number;
    };

/** A notice that a node sends to itself, by way of its guide (ROUTE-4). */
export interface Echo {
  readonly kind: 'echo';
  readonly to: string;
  /** How many times it had asked for the log. */
  readonly questions: number;
}

/** A message on a detour (ROUTE-1): `to` is first `via`, then whom the message is for. */
export interface Relay {
  readonly kind: 'relay';
  readonly to: string;
  readonly via: string;
  readonly message: Call | Echo | MessageOf<'read' | 'readReply'>;
}

export type GroupMessage = RaftMessage | Call | Echo | Relay;

/**
 * A heartbeat, or the answer to one, of round 0: it vouches for no entry, no read and no order, so
 * it may come at any time and any number of times, and before its term is stored (NOTICE-1).
 */
export function noticeOf(from: string, to: string, { role, term }: RaftStatus): RaftMessage {
  return role === 'leader'
    ? { kind: 'heartbeat', from, to, term, committed: 0, round: 0 }
    : { kind: 'heartbeatReply', from, to, term, round: 0 };
}

export function isNotice(message: GroupMessage): boolean {
  const content = contentOf(message);
  if (content.kind === 'echo') return true;
  return (content.kind === 'heartbeat' || content.kind === 'heartbeatReply') && content.round === 0;
}

/** Of the commands in one message. In an entry, the smallest takes twice its bytes. */
export function partBytesOf({ frameBytesMax }: Transport): number {
  return Math.min(raftNodeDefaults.appendBytesMax, Math.floor(frameBytesMax / 4));
}

/** The messages that bring commands to a leader, in order. */
export function submitsOf(
  to: string,
  commands: readonly Uint8Array[],
  transport: Transport,
): readonly Call[] {
  return inParts(commands, ({ length }) => length, partBytesOf(transport))
    .map((part) => ({ kind: 'submit', to, commands: part }));
}

/** Of a name that its receiver may keep. */
const id = checked(text, ({ length }) => length <= ID_LENGTH_MAX);

const RAFT = { from: id, to: text, term: count };

const changeForm: Form<MemberChange> = {
  write: (to, change) => {
    flag.write(to, 'add' in change);
    text.write(to, 'add' in change ? change.add : change.remove);
  },
  read: (from) => (flag.read(from) ? { add: text.read(from) } : { remove: text.read(from) }),
};

const RELAYED = {
  echo: { to: text, questions: count },
  read: { ...RAFT, read: count },
  readReply: { ...RAFT, read: count, index: count },
  submit: { to: text, commands: listOf(bytes) },
  change: { to: text, change: changeForm, index: count },
};

const messageForm: Form<GroupMessage> = oneOf<GroupMessage>({
  vote: { ...RAFT, pre: flag, transfer: flag, lastIndex: count, lastTerm: count },
  voteReply: { ...RAFT, pre: flag, granted: flag },
  append: {
    ...RAFT, previousIndex: count, previousTerm: count, entries: listOf(entryForm),
    committed: count,
  },
  appended: { ...RAFT, index: count },
  refused: { ...RAFT, previousIndex: count, index: count, indexTerm: count },
  heartbeat: { ...RAFT, committed: count, round: count },
  heartbeatReply: { ...RAFT, round: count },
  committed: { ...RAFT, committed: count },
  snapshot: { ...RAFT, snapshot: snapshotForm },
  timeoutNow: RAFT,
  fetch: { ...RAFT, index: count, waits: flag },
  fetched: {
    ...RAFT, snapshot: optional(snapshotForm), entries: listOf(entryForm), leader: optional(text),
    committed: count,
  },
  ...RELAYED,
  relay: { to: text, via: id, message: oneOf<Relay['message']>(RELAYED) },
});

/** What a frame says of its sender (origin.ts). */
export interface Descent {
  /** A hash of its group's name. */
  readonly group: number;
  /** Of its log. */
  readonly origin: number;
}

/** A message as it travels. */
export interface GroupFrame extends Descent {
  readonly message: GroupMessage;
}

/** For a group without a name, and a log without an origin. */
export const NONE = 0;

const NO_DESCENT: Descent = Object.freeze({ group: NONE, origin: NONE });
const frameForm: Form<GroupFrame> = record({ group: count, origin: count, message: messageForm });

export function encodeMessage(
  message: GroupMessage,
  to?: ByteWriter,
  { group, origin }: Descent = NO_DESCENT,
): Uint8Array {
  return encode(frameForm, { group, origin, message }, to);
}

/**
 * Shares memory with the frame.
 * @throws RuntimeError RUNTIME_CODEC_MALFORMED for bytes that are no message: a command that no
 *   member could apply is none
 */
export function decodeFrame(frame: Uint8Array): GroupFrame {
  const decoded = decode(frameForm, frame);
  const content = contentOf(decoded.message);
  if (content.kind === 'submit') for (const each of content.commands) decode(commandForm, each);
  return decoded;
}

export function contentOf(message: GroupMessage): Exclude<GroupMessage, Relay> {
  return message.kind === 'relay' ? message.message : message;
}
