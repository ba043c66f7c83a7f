/**
 * What a member asks of a message before its `RaftNode` sees it. It does not find lies that a
 * member could have told: whoever may connect is trusted with the log.
 *
 * SCRUTINY-1: a message that no member sends is malformed. It would break an invariant of the node,
 *   or leave a disk that no later start can read.
 * SCRUTINY-2: a member that learns from a voter that it has lost acknowledged entries stops: it
 *   would vote for a log without them.
 */
import { RuntimeError } from '@ganglion/runtime';
import { decode } from '../binary.js';
import { DistributionError } from '../errors.js';
import { isVoter } from './configuration.js';
import type { Entry, RaftMessage, Snapshot } from './contract.js';
import { commandForm, savedGroupForm } from './forms.js';
import type { GroupMessage } from './group-message.js';
import { contentOf } from './group-message.js';
import { AFTER_LOSS } from './log-floor.js';
import { isLeaders } from './messages.js';
import type { MessageOf } from './messages.js';
import type { RaftNode } from './raft-node.js';

/** With an election each second, a member that is so far behind was away for 136 years. */
const TERMS_AHEAD_MAX = 2 ** 32;

/** SCRUTINY-1. @throws RuntimeError RUNTIME_CODEC_MALFORMED */
export function scrutinised(message: GroupMessage, node: RaftNode): GroupMessage {
  const content = contentOf(message);
  if (!('term' in content) || content.to !== node.id || isPossible(content, node)) return message;
  throw new RuntimeError('RUNTIME_CODEC_MALFORMED', `no member sends such a ${content.kind}`);
}

/** SCRUTINY-2: why the node must stop, if a scrutinised message says so. */
export function lossBy(message: RaftMessage, node: RaftNode): DistributionError | undefined {
  if (!isBeyond(message, node)) return undefined;
  return new DistributionError('DISTRIBUTION_LOG_CORRUPT',
    `the log of ${node.id} ends at entry ${node.log.lastIndex}, and ${message.from} says that it ` +
    `had ${message.committed}: ${AFTER_LOSS}`);
}

/** A leader names as committed only what the follower has acknowledged. */
function isBeyond(
  message: RaftMessage,
  node: RaftNode,
): message is MessageOf<'heartbeat' | 'committed'> {
  if (message.kind !== 'heartbeat' && message.kind !== 'committed') return false;
  return message.committed > node.log.lastIndex && message.term >= node.status.term;
}

function isPossible(message: RaftMessage, node: RaftNode): boolean {
  const { log, status: { role, term } } = node;
  if (message.term > term + TERMS_AHEAD_MAX) return false;
  if (message.kind === 'fetched') return isAnswer(message, node);
  if (message.term < term) return true;
  if (role === 'leader' && message.term === term)
    return message.kind === 'appended' ? message.index <= log.lastIndex : !isLeaders(message);
  if (message.kind === 'snapshot') return isSnapshot(message.snapshot, message.term);
  if (message.kind === 'append')
    return isRun(message, message.previousIndex, message.previousTerm, node);
  const { from } = message;
  return !isBeyond(message, node) || (from !== node.id && isVoter(log.latest.configuration, from));
}

function isAnswer(message: MessageOf<'fetched'>, node: RaftNode): boolean {
  const { snapshot, entries: [first], term } = message;
  if (snapshot !== undefined) return first === undefined && isSnapshot(snapshot, term);
  if (first === undefined) return true;
  const index = first.index - 1;
  const previousTerm = index <= node.log.committed ? node.log.termOf(index) ?? 0 : 0;
  return index >= 0 && isRun(message, index, previousTerm, node);
}

/** Whether entries follow a place and each other, and equal those that are committed here. */
function isRun(
  { entries, term: lastTerm }: { readonly entries: readonly Entry[]; readonly term: number },
  previousIndex: number,
  previousTerm: number,
  { log }: RaftNode,
): boolean {
  return entries.every((entry, at) => {
    const { index, term } = entry;
    if (entry.kind === 'command') decode(commandForm, entry.data);
    const isNext = index === previousIndex + at + 1;
    const isInTime = term >= (entries[at - 1]?.term ?? previousTerm) && term <= lastTerm;
    return isNext && isInTime && (index > log.committed || (log.termOf(index) ?? term) === term);
  });
}

function isSnapshot({ term, data }: Snapshot, lastTerm: number): boolean {
  const { length, retained } = decode(savedGroupForm, data);
  return term <= lastTerm && retained.reduce((sum, { count }) => sum + count, 0) <= length;
}
