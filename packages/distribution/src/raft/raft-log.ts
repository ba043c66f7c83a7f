/**
 * The log of one node in memory: what follows the entries that were dropped after a snapshot.
 *
 * RAFT-LOG-1: what was applied ≤ `committed` ≤ `lastIndex`, and `committed` never falls: an entry
 *   that is committed is never replaced.
 * RAFT-LOG-2: a configuration is in force from when its entry is in the log, and no longer when
 *   that entry is replaced (§4.1).
 */
import assert from 'node:assert/strict';
import { isVoter, requireRoles } from './configuration.js';
import type { Configuration, Entry, Snapshot, StoredState } from './contract.js';
import type { ResolvedRaftNodeOptions } from './options.js';

type Trail = Pick<ResolvedRaftNodeOptions, 'trailingEntries' | 'trailingBytesMax'>;

interface Place {
  readonly index: number;
  readonly term: number;
}

/** See the file's header. */
export class RaftLog {
  /** The latest, for followers that need what was dropped. */
  #snapshot: Snapshot;
  /** Precedes the first entry. */
  #before: Place;
  #entries: Entry[];
  #configurations: { readonly index: number; readonly configuration: Configuration }[];
  #committed: number;
  /** The last entry on stable storage that equals the one here. */
  #stored: number;
  /** The last entry that was given out to be applied, or that a snapshot stands for. */
  #applied: number;

  constructor({ snapshot, entries }: Pick<StoredState, 'snapshot' | 'entries'>) {
    requireRoles(snapshot.configuration);
    const [first] = entries;
    this.#snapshot = snapshot;
    this.#before = placeOf(snapshot);
    this.#entries = entries.filter(({ index }) => index > snapshot.index);
    assert(first === undefined || first.index <= snapshot.index + 1, 'no gap after the snapshot');
    this.#configurations = [snapshot];
    for (const entry of this.#entries) this.#noteConfiguration(entry);
    this.#committed = snapshot.index;
    this.#stored = this.lastIndex;
    this.#applied = snapshot.index;
  }

  get lastIndex(): number {
    return this.#before.index + this.#entries.length;
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#before.term;
  }

  get committed(): number {
    return this.#committed;
  }

  get stored(): number {
    return this.#stored;
  }

  /** Whether there are entries to be stored, or to be applied. */
  get hasWork(): boolean {
    return this.#stored < this.lastIndex || this.#applied < Math.min(this.#committed, this.#stored);
  }

  get snapshot(): Snapshot {
    return this.#snapshot;
  }

  /** The one in force, and the index of its entry. */
  get latest(): { readonly index: number; readonly configuration: Configuration } {
    const latest = this.#configurations.at(-1);
    assert(latest !== undefined, 'the snapshot has one');
    return latest;
  }

  /**
   * Whether a configuration that may still be in force names it as a voter. One that the group is
   * leaving may have to lead once more, until that is committed (§4.2.2).
   */
  mayLead({ id, joinedEntry }: { readonly id: string; readonly joinedEntry: number }): boolean {
    if (this.lastIndex < joinedEntry) return false;
    const committed = this.#configurations.findLastIndex(({ index }) => index <= this.#committed);
    return this.#configurations.slice(committed)
      .some(({ configuration }) => isVoter(configuration, id));
  }

  /** Undefined for what was dropped and what is not there yet. */
  termOf(index: number): number | undefined {
    if (index === this.#before.index) return this.#before.term;
    return this.#entries[index - this.#before.index - 1]?.term;
  }

  /** The entries from `from` to `to`, of at most `bytesMax` of data but one at least. */
  slice(from: number, to: number = this.lastIndex, bytesMax: number = Infinity): readonly Entry[] {
    if (from <= this.#before.index) assert.fail(`entry ${from} was dropped`);
    const first = from - this.#before.index - 1;
    const last = Math.min(to - this.#before.index, this.#entries.length);
    if (bytesMax === Infinity) return this.#entries.slice(first, last);
    let end = first;
    for (let bytes = 0; end < last; end += 1) {
      bytes += sizeOf(this.#entries[end] as Entry); // below the array's length
      if (end > first && bytes > bytesMax) break;
    }
    return this.#entries.slice(first, end);
  }

  /** The next entry, as the leader adds it. */
  append(entry: Entry): void {
    const { lastIndex, lastTerm } = this;
    if (entry.index !== lastIndex + 1) assert.fail(`entry ${entry.index} after ${lastIndex}`);
    if (entry.term < lastTerm) assert.fail(`term ${entry.term} after ${lastTerm}`);
    this.#entries.push(entry);
    this.#noteConfiguration(entry);
  }

  /**
   * Takes what a leader sent (§3.5). False where there is no entry like the one before them. What
   * is there already stays; from the first entry that differs, everything is replaced.
   */
  merge(previous: Place, entries: readonly Entry[]): boolean {
    if (previous.index < this.#before.index) {
      // Everything up to there is committed and so equal.
      const rest = entries.filter(({ index }) => index > this.#before.index);
      return this.merge(this.#before, rest);
    }
    if (this.termOf(previous.index) !== previous.term) return false;
    const differs = entries.findIndex(({ index, term }) => this.termOf(index) !== term);
    if (differs < 0) return true;
    const first = entries[differs];
    assert(first !== undefined, 'it was found');
    if (first.index <= this.lastIndex) this.#dropFrom(first.index);
    for (const entry of entries.slice(differs)) this.append(entry);
    return true;
  }

  /** Takes committed entries that follow one that is committed here, as far as they do. */
  learn(entries: readonly Entry[]): void {
    const [first, last] = [entries[0], entries.at(-1)];
    if (first === undefined || last === undefined || first.index > this.#committed + 1) return;
    const index = first.index - 1;
    const isEqual = this.merge({ index, term: this.termOf(index) ?? 0 }, entries);
    assert(isEqual, `what is committed up to ${index} is equal`);
    this.commitTo(last.index);
  }

  /** The last index up to `index` whose term is at most `term`, for a leader that was refused. */
  lastOfTerm(index: number, term: number): Place {
    for (let at = Math.min(index, this.lastIndex); at > this.#before.index; at -= 1) {
      const found = this.termOf(at) ?? 0;
      if (found <= term) return { index: at, term: found };
    }
    return this.#before;
  }

  commitTo(index: number): void {
    if (index > this.lastIndex) assert.fail(`committed ${index} of ${this.lastIndex}`);
    this.#committed = Math.max(this.#committed, index);
  }

  /** The committed entries that are stored here and were not given out yet. */
  takeCommitted(): readonly Entry[] {
    const from = this.#applied + 1;
    const last = Math.min(this.#committed, this.#stored);
    if (last < from) return [];
    this.#applied = last;
    return this.slice(from, last);
  }

  /** Records that the entries up to this place are on stable storage, if they are still here. */
  storedTo({ index, term }: Place): void {
    if (this.termOf(index) === term) this.#stored = Math.max(this.#stored, index);
  }

  /** Begins anew with a leader's snapshot, which is beyond what is committed here. */
  restore(snapshot: Snapshot): void {
    assert(snapshot.index > this.#committed, `${snapshot.index} is committed`);
    this.#snapshot = snapshot;
    this.#before = placeOf(snapshot);
    this.#entries = [];
    this.#configurations = [snapshot];
    this.#committed = snapshot.index;
    this.#stored = snapshot.index;
    this.#applied = snapshot.index;
  }

  /**
   * Takes a snapshot of everything up to `index`, which was applied, and drops the entries that it
   * stands for but a trail. Undefined if there is a later one already.
   */
  compact(index: number, data: Uint8Array, trail: Trail): Snapshot | undefined {
    assert(index <= this.#applied, `a snapshot of ${index}, applied is ${this.#applied}`);
    if (index <= this.#snapshot.index) return undefined;
    const term = this.termOf(index);
    const from = this.#configurations.findLast((found) => found.index <= index);
    assert(term !== undefined && from !== undefined, 'what was applied since the last is here');
    const { configuration } = from;
    this.#snapshot = { index, term, configuration, data };
    const last = this.#beforeTrail(index, trail);
    this.#configurations = this.#configurations.filter((found) => found.index >= from.index);
    const lastTerm = this.termOf(last) ?? 0;
    this.#entries.splice(0, last - this.#before.index);
    this.#before = { index: last, term: lastTerm };
    return this.#snapshot;
  }

  #beforeTrail(index: number, { trailingEntries, trailingBytesMax }: Trail): number {
    const least = Math.max(index - trailingEntries, this.#before.index);
    let bytes = 0;
    const beyond = this.slice(least + 1, index).findLast((entry) =>
      (bytes += sizeOf(entry)) > trailingBytesMax);
    return beyond?.index ?? least;
  }

  #dropFrom(index: number): void {
    assert(index > this.#committed, `entry ${index} is committed and would be replaced`);
    this.#entries.length = index - this.#before.index - 1;
    this.#stored = Math.min(this.#stored, index - 1);
    this.#configurations = this.#configurations.filter((found) => found.index < index);
  }

  #noteConfiguration(entry: Entry): void {
    if (entry.kind === 'configuration') this.#configurations.push(entry);
  }
}

/** Without its data, and of the shape that `compact` gives: V8 would compile all callers anew. */
function placeOf({ index, term }: Snapshot): Place {
  return { index, term };
}

/** Bytes of an entry's data. */
export function sizeOf(entry: Entry): number {
  return entry.kind === 'command' ? entry.data.length : 0;
}
