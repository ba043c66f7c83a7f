/** What a log makes of the entries and snapshots that it is sent (RAFT-3). */
import type { Letter, Snapshot } from './contract.js';
import type { MessageOf } from './messages.js';
import type { RaftLog } from './raft-log.js';

/** Takes the entries if they follow what is here. Returns the answer for the leader. */
export function takeEntries(log: RaftLog, message: MessageOf<'append'>): Letter {
  const { from: to, previousIndex, previousTerm, entries, committed } = message;
  if (log.merge({ index: previousIndex, term: previousTerm }, entries)) {
    const index = previousIndex + entries.length;
    log.commitTo(Math.min(committed, index));
    return { kind: 'appended', to, index };
  }
  const { index, term: indexTerm } = log.lastOfTerm(previousIndex, previousTerm);
  return { kind: 'refused', to, previousIndex, index, indexTerm };
}

/** Whether it has taken the log's place. A log that has its last entry only learns the commit. */
export function takeSnapshot(log: RaftLog, snapshot: Snapshot): boolean {
  const { index, term } = snapshot;
  if (log.termOf(index) === term) log.commitTo(index);
  if (index <= log.committed) return false;
  log.restore(snapshot);
  return true;
}
