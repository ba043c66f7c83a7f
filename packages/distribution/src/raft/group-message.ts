/** What members of a group tell each other. */
import type { Transport } from '@ganglion/runtime/contract';
import type { ByteWriter, Form } from '../binary.js';
import {
  bytes, count, decode, encode, flag, listOf, oneOf, optional, text,
} from '../binary.js';
import type { MemberChange } from '../contract.js';
import type { RaftMessage } from './contract.js';
import { commandForm, entryForm, snapshotForm } from './forms.js';
import { inParts } from './in-parts.js';
import { raftNodeDefaults } from './options.js';
import { sizeOf } from './raft-log.js';

/** Raft's messages, and what a leader is asked for. */
export type GroupMessage =
  | RaftMessage
  /** Commands of the group's, each encoded as it will be in the log. */
  | { readonly kind: 'submit'; readonly to: string; readonly commands: readonly Uint8Array[] }
  | {
      readonly kind: 'change';
      readonly to: string;
      readonly change: MemberChange;
      /** Up to where its sender has applied the log, and found it not done. */
      readonly index: number;
    }
  /** A large answer to a fetch is right behind this (SOURCE-2). */
  | { readonly kind: 'coming'; readonly from: string; readonly to: string; readonly bytes: number };

/** Smaller answers to a fetch take less time than their receivers wait in any case. */
const COMING_BYTES_MIN = 131_072;

/** What has to go before a message, if anything. */
export function noticeOf(message: RaftMessage): GroupMessage | undefined {
  if (message.kind !== 'fetched') return undefined;
  const { from, to, snapshot, entries } = message;
  const size = entries.reduce((sum, entry) => sum + sizeOf(entry), snapshot?.data.length ?? 0);
  return size < COMING_BYTES_MIN ? undefined : { kind: 'coming', from, to, bytes: size };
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
): readonly GroupMessage[] {
  return inParts(commands, ({ length }) => length, partBytesOf(transport))
    .map((part) => ({ kind: 'submit', to, commands: part }));
}

const RAFT = { from: text, to: text, term: count };

const changeForm: Form<MemberChange> = {
  write: (to, change) => {
    flag.write(to, 'add' in change);
    text.write(to, 'add' in change ? change.add : change.remove);
  },
  read: (from) => (flag.read(from) ? { add: text.read(from) } : { remove: text.read(from) }),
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
  read: { ...RAFT, read: count },
  readReply: { ...RAFT, read: count, index: count },
  fetch: { ...RAFT, index: count, waits: flag },
  fetched: {
    ...RAFT, snapshot: optional(snapshotForm), entries: listOf(entryForm), leader: optional(text),
    committed: count,
  },
  submit: { to: text, commands: listOf(bytes) },
  change: { to: text, change: changeForm, index: count },
  coming: { from: text, to: text, bytes: count },
});

export function encodeMessage(message: GroupMessage, to?: ByteWriter): Uint8Array {
  return encode(messageForm, message, to);
}

/**
 * Shares memory with the frame.
 * @throws RuntimeError RUNTIME_CODEC_MALFORMED for bytes that are no message: a command that no
 *   member could apply is none
 */
export function decodeMessage(frame: Uint8Array): GroupMessage {
  const message = decode(messageForm, frame);
  if (message.kind === 'submit') for (const each of message.commands) decode(commandForm, each);
  return message;
}
