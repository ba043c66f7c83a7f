/**
 * etcd's keys and their history, in the forms of its JSON API: bytes in base64, numbers as texts,
 * and nothing for a field that is empty. It knows no time.
 */
import assert from 'node:assert/strict';

export interface Entry {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly lease?: string;
}

export interface KeyEvent {
  readonly type?: 'DELETE';
  readonly kv: Entry;
}

/** One key, or with `range_end` those from it to before that one. */
export interface Range {
  readonly key: string;
  readonly range_end?: string;
}

export interface Put {
  readonly key: string;
  readonly value?: string;
  readonly lease?: string;
}

export type Operation = { readonly request_put: Put } | { readonly request_delete_range: Range };

interface Change {
  readonly name: string;
  readonly event: KeyEvent;
  readonly before: Entry | undefined;
}

/** Compares as the key's bytes do. */
const nameOf = (key: string): string => Buffer.from(key, 'base64').toString('latin1');

function boundsOf({ key, range_end }: Range): readonly [string, string] {
  return [nameOf(key), range_end === undefined ? `${nameOf(key)}\0` : nameOf(range_end)];
}

/** See the file's header. */
export class KeySpace {
  /** Nothing is known of the revisions before it. */
  compactedRevision = 0;
  readonly #entries = new Map<string, Entry>();
  /** Their names, sorted. */
  readonly #names: string[] = [];
  /** By revision; etcd begins at 1. */
  readonly #history: (readonly Change[])[] = [[], []];

  get revision(): number {
    return this.#history.length - 1;
  }

  entry(key: string): Entry | undefined {
    return this.#entries.get(nameOf(key));
  }

  /** The keys that end with a lease, sorted. */
  keysOf(lease: string): readonly string[] {
    return this.#names.map((name) => this.#entries.get(name) as Entry) // each has one
      .filter((entry) => entry.lease === lease).map(({ key }) => key);
  }

  /** As they were at a revision that is known, sorted. */
  range(range: Range, revision: number): readonly Entry[] {
    assert(revision >= this.compactedRevision, `revision ${revision} is compacted`);
    const [from, to] = boundsOf(range);
    const found = new Map(this.#between(from, to).map((name) => [name, this.#entries.get(name)]));
    for (const { name, before } of this.#history.slice(revision + 1).flat().toReversed())
      if (name >= from && name < to) found.set(name, before);
    return [...found.keys()].toSorted().flatMap((name) => found.get(name) ?? []);
  }

  /**
   * From a revision that is known on. The compaction at a revision loses its deletions, as in etcd
   * 3.4.23 (FEED-2).
   */
  events(range: Range, revision: number): readonly KeyEvent[] {
    assert(revision >= this.compactedRevision, `revision ${revision} is compacted`);
    const [from, to] = boundsOf(range);
    const isLost = ({ type, kv }: KeyEvent): boolean =>
      type === 'DELETE' && Number(kv.mod_revision) === this.compactedRevision;
    return this.#history.slice(revision).flat()
      .filter(({ name, event }) => name >= from && name < to && !isLost(event))
      .map(({ event }) => event);
  }

  /** All in one revision, and in none if nothing changes. */
  apply(operations: readonly Operation[]): void {
    const changes = operations.flatMap((operation) => ('request_put' in operation
      ? [this.#put(operation.request_put)]
      : this.#delete(operation.request_delete_range)));
    const names = new Set(changes.map(({ name }) => name));
    assert(names.size === changes.length, 'etcd refuses to change a key twice in a transaction');
    if (changes.length > 0) this.#history.push(changes);
  }

  #put({ key, value, lease }: Put): Change {
    const name = nameOf(key);
    const before = this.#entries.get(name);
    const mod_revision = String(this.revision + 1);
    const kv = { key, mod_revision, ...(value && { value }), ...(lease && { lease }) };
    if (before === undefined) this.#names.splice(this.#placeOf(name), 0, name);
    this.#entries.set(name, kv);
    return { name, before, event: { kv } };
  }

  #delete(range: Range): readonly Change[] {
    const [from, to] = boundsOf(range);
    const names = this.#between(from, to);
    this.#names.splice(this.#placeOf(from), names.length);
    return names.map((name) => {
      const before = this.#entries.get(name) as Entry; // it had a name
      this.#entries.delete(name);
      const kv = { key: before.key, mod_revision: String(this.revision + 1) };
      return { name, before, event: { type: 'DELETE', kv } };
    });
  }

  #between(from: string, to: string): readonly string[] {
    return this.#names.slice(this.#placeOf(from), this.#placeOf(to));
  }

  /** Of the first name that is not less. */
  #placeOf(name: string): number {
    let [low, high] = [0, this.#names.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#names[middle] as string) < name) low = middle + 1; // within it
      else high = middle;
    }
    return low;
  }
}
