/** What the kind of a message says about it. */
import type { Letter, RaftMessage, Ready } from './contract.js';

export type MessageOf<Kind> = Extract<RaftMessage, { readonly kind: Kind }>;

/**
 * Whether a message may leave before what goes with it is stored, in a term that is: a leader's
 * entries count for it only when they are on its own disk too (§10.2.1). A `fetch` may not, so that
 * nobody gets more of a log than its disk keeps up with.
 */
function mayPrecedeStorage({ kind }: RaftMessage): boolean {
  return [
    'append', 'heartbeat', 'snapshot', 'timeoutNow', 'read', 'readReply', 'fetched',
  ].includes(kind);
}

/** @param isTermStored or all of them wait */
export function byUrgency(
  all: readonly RaftMessage[],
  isTermStored: boolean,
): Pick<Ready, 'urgent' | 'messages'> {
  const urgent: RaftMessage[] = [];
  const messages: RaftMessage[] = [];
  for (const each of all) (isTermStored && mayPrecedeStorage(each) ? urgent : messages).push(each);
  return { urgent, messages };
}

/** Whether only the leader of its term sends it. */
export function isLeaders({ kind }: RaftMessage): boolean {
  return ['append', 'heartbeat', 'committed', 'snapshot'].includes(kind);
}

/** Tells who is behind which term it is; one answer or none. */
export function answerToStale(message: RaftMessage): readonly Letter[] {
  const { kind, from } = message;
  if (kind === 'vote') return [{ kind: 'voteReply', to: from, pre: message.pre, granted: false }];
  const isSender = isLeaders(message) && kind !== 'committed';
  return isSender ? [{ kind: 'heartbeatReply', to: from, round: 0 }] : [];
}
