/**
 * The commands that one member can still yield: a bounded window of the sequence, and those
 * who wait for its next command. It is kept in memory only.
 *
 * Invariants: (1) the retained commands have consecutive indices, the last of them `length`; (2)
 * the window never holds more than its limits; (3) nobody waits once it is ended; (4) a reader that
 * waits misses nothing of what comes before its next turn, however much that is.
 */
import { bytePool } from '@ganglion/runtime';
import type { Committed } from './contract.js';
import { copyOf } from './copy-of.js';
import { DistributionError } from './errors.js';
import type { Packed } from './packed.js';
import { lengthAt } from './little-endian.js';
import { commandAt, endOf, pack, sizeOf } from './packed.js';

const SLAB_BYTES = 65_536;
/** A shorter run is copied: as a view it would keep all that came with it, uncounted. */
const VIEW_BYTES_MIN = 4_096;

/** Limits of the window. */
export interface HistoryLimits {
  readonly retainedMax: number;
  readonly retainedBytesMax: number;
}

/** Commands that came together. */
interface Run extends Packed {
  /** Index of its first command. */
  readonly first: number;
}

/** A bounded sequence of commands with any number of readers. */
export class History {
  readonly #limits: HistoryLimits;
  readonly #pool = bytePool(SLAB_BYTES);
  #runs: Run[] = [];
  /** Runs at the beginning of which nothing is retained. */
  #dropped = 0;
  /** Where the oldest command begins in the first of the others. */
  #oldestAt = 0;
  #firstIndex = 1;
  #bytes = 0;
  #length = 0;
  #ended = false;
  /** For each reader that waits: the runs that have come since, and what resumes it. */
  readonly #waiters = new Map<Run[], () => void>();

  constructor(limits: HistoryLimits) {
    this.#limits = limits;
  }

  /** Index of the last command; 0 if there was none. */
  get length(): number {
    return this.#length;
  }

  /** Index of the oldest command that can still be read; `length + 1` if there is none. */
  get firstIndex(): number {
    return this.#firstIndex;
  }

  /** Appends a copy of a command and returns its index. */
  append(command: Uint8Array): number {
    return this.appendAll(pack(command));
  }

  /** Appends commands and returns the last one's index. The bytes must not change any more. */
  appendAll({ count, bytes }: Packed): number {
    this.#add({ count, bytes: bytes.length < VIEW_BYTES_MIN ? this.#pool.copyOf(bytes) : bytes });
    const { retainedMax, retainedBytesMax } = this.#limits;
    while (this.#length - this.#firstIndex >= retainedMax || this.#bytes > retainedBytesMax) {
      this.#drop();
    }
    this.#wake();
    return this.#length;
  }

  /** The commands that can still be read, in order. */
  retained(): readonly Packed[] {
    const [oldest, ...others] = this.#runs.slice(this.#dropped);
    if (oldest === undefined) return [];
    const count = oldest.first + oldest.count - this.#firstIndex;
    return [{ count, bytes: oldest.bytes.subarray(this.#oldestAt) }, ...others];
  }

  /** Goes on after `length`, with the retained commands of another history up to there. */
  replace(length: number, retained: readonly Packed[]): void {
    this.#runs = [];
    this.#dropped = 0;
    this.#oldestAt = 0;
    this.#bytes = 0;
    this.#length = length - retained.reduce((sum, { count }) => sum + count, 0);
    this.#firstIndex = this.#length + 1;
    for (const commands of retained) this.#add(commands);
    this.#wake();
  }

  end(): void {
    this.#ended = true;
    this.#wake();
  }

  /**
   * Yields copies.
   * @throws DistributionError DISTRIBUTION_COMPACTED at a command that was dropped.
   */
  async *readFrom(from: number): AsyncGenerator<Committed, void> {
    let bytes: Uint8Array = new Uint8Array();
    let at = 0;
    /** Runs that came while it waited, the next one last; it reads them though they be dropped. */
    let came: Run[] = [];
    for (let index = from; ; index += 1) {
      while (index > this.#length) {
        if (this.#ended) return;
        came = (await this.#next()).toReversed();
      }
      while (came.length > 0 && endIndexOf(came.at(-1) as Run) <= index) came.pop(); // it has one
      const next = came.at(-1);
      const held = next !== undefined && next.first <= index ? next : undefined;
      if (held === undefined && index < this.#firstIndex) {
        const message =
          `command ${index} is no longer retained, the oldest is ${this.#firstIndex}`;
        throw new DistributionError('DISTRIBUTION_COMPACTED', message);
      }
      if (at === bytes.length) [bytes, at] = placeIn(held ?? this.#find(index), index);
      yield { index, command: copyOf(commandAt(bytes, at)) };
      at = endOf(bytes, at);
    }
  }

  /** Waits for a change, and gives the runs that came until the caller's turn. */
  async #next(): Promise<readonly Run[]> {
    const runs: Run[] = [];
    await new Promise<void>((resume) => this.#waiters.set(runs, resume));
    this.#waiters.delete(runs);
    return runs;
  }

  #add({ count, bytes }: Packed): void {
    if (count === 0) return;
    const run = { first: this.#length + 1, count, bytes };
    this.#runs.push(run);
    for (const runs of this.#waiters.keys()) runs.push(run);
    this.#length += count;
    this.#bytes += sizeOf({ count, bytes });
  }

  /** The run that holds a retained command. */
  #find(index: number): Run {
    let [low, high] = [this.#dropped, this.#runs.length];
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if ((this.#runs[middle] as Run).first <= index) low = middle; // between the two
      else high = middle;
    }
    return this.#runs[low] as Run; // the caller has looked whether there is one
  }

  /** Forgets the oldest command; the array is shortened once half of it is forgotten. */
  #drop(): void {
    const { bytes } = this.#runs[this.#dropped] as Run; // the window is over a limit ≥ 1
    const end = endOf(bytes, this.#oldestAt);
    this.#bytes -= lengthAt(bytes, this.#oldestAt);
    this.#firstIndex += 1;
    this.#oldestAt = end;
    if (end < bytes.length) return;
    this.#oldestAt = 0;
    this.#dropped += 1;
    if (this.#dropped * 2 < this.#runs.length) return;
    this.#runs = this.#runs.slice(this.#dropped);
    this.#dropped = 0;
  }

  #wake(): void {
    for (const resume of this.#waiters.values()) resume();
  }
}

/** Index of the command after a run. */
function endIndexOf({ first, count }: Run): number {
  return first + count;
}

/** The bytes of a run, and where one of its commands begins. */
function placeIn({ first, bytes }: Run, index: number): [Uint8Array, number] {
  let at = 0;
  for (let each = first; each < index; each += 1) at = endOf(bytes, at);
  return [bytes, at];
}
