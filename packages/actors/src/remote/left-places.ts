/**
 * The key places that the threads before this one have left (PLACE-4). Each says in shared memory
 * whose it is, so the control thread hands nothing over.
 *
 * LEFT-1: a place is marked from when the control thread knows it until it is given back. The mark
 *   has the block's id, since those bytes may have been an actor's state.
 * LEFT-2: a key is known by 128 bits of its SHA-256: keys may come from strangers, and two that
 *   were taken for one would get each other's mail.
 * LEFT-3: a place takes nothing of the heap, and no time of a turn, until its key is used. Their
 *   number may be what the thread before has died of.
 */
import { createHash } from 'node:crypto';
import { INDEX_BITS, indexOfId } from '../actor-id.js';
import { ActorBlock } from '../layouts.js';
import { CONTROL_THREAD } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { StandInHeap } from './layouts.js';

const { idLow, idHigh, owner } = ActorBlock.word;
const { placeLow, placeHigh, maker: MAKER } = StandInHeap.word;
const DIGEST = StandInHeap.offset.keyDigest / 4;
const DIGEST_WORDS = 4;
const INDICES = 2 ** INDEX_BITS;

/** Of a key of a sharded type. */
export interface TypedKey {
  readonly type: string;
  readonly key: string;
}

function digestOf({ type, key }: TypedKey): readonly number[] {
  const bytes = createHash('sha256').update(`${type.length} ${type}${key}`).digest();
  return Array.from({ length: DIGEST_WORDS }, (_, at) => bytes.readInt32LE(4 * at));
}

/** On the control thread. @param maker index of the thread whose place it is */
export function markPlace(thread: ActorThread, id: IdWords, maker: number, key: TypedKey): void {
  const { words, memory } = thread;
  const heap = memory.heapWordOf(indexOfId(id.low));
  words.set(digestOf(key), heap + DIGEST);
  words[heap + MAKER] = maker;
  words[heap + placeHigh] = id.high;
  Atomics.store(words, heap + placeLow, id.low);
}

/** Before its thread gives it back. */
export function unmarkPlace({ words, memory }: ActorThread, { low }: IdWords): void {
  Atomics.store(words, memory.heapWordOf(indexOfId(low)) + placeLow, 0);
}

/** See the file's header. */
export class LeftPlaces {
  readonly #thread: ActorThread;
  /** In rising order: the first word of a place's digest times INDICES, and its index. */
  readonly #entries: Float64Array;
  /** 1 for an entry that was taken or given back. */
  readonly #isOver: Uint8Array;
  #next = 0;

  /** Before the thread runs any actor. */
  constructor(thread: ActorThread) {
    const { words, memory } = thread;
    const entries = new Float64Array(memory.actorsUsed);
    let count = 0;
    this.#thread = thread;
    for (let index = 1; index < entries.length; index++) {
      if (this.#idAt(index) === undefined) continue;
      entries[count++] = (words[memory.heapWordOf(index) + DIGEST] >>> 0) * INDICES + index;
    }
    this.#entries = entries.subarray(0, count).toSorted();
    this.#isOver = new Uint8Array(count);
  }

  /** The place of a key, if it has one of that behaviour; once. */
  take(key: TypedKey, behaviour: number): IdWords | undefined {
    if (this.#entries.length === 0) return undefined;
    const thread = this.#thread;
    const digest = digestOf(key);
    const least = (digest[0] >>> 0) * INDICES;
    for (let at = this.#firstFrom(least); this.#entries[at] < least + INDICES; at++) {
      const id = this.#openAt(at);
      if (id === undefined || thread.behaviourOf(id.low, id.high) !== behaviour) continue;
      const stored = thread.memory.heapWordOf(indexOfId(id.low)) + DIGEST;
      if (digest.some((word, n) => thread.words[stored + n] !== word)) continue;
      this.#isOver[at] = 1;
      return id;
    }
    return undefined;
  }

  /** Looks at the next in turn. @param giveBack true if it has done that */
  look(giveBack: (id: IdWords) => boolean): void {
    if (this.#entries.length === 0) return;
    const at = (this.#next = (this.#next + 1) % this.#entries.length);
    const id = this.#openAt(at);
    if (id === undefined || giveBack(id)) this.#isOver[at] = 1;
  }

  #firstFrom(least: number): number {
    let [from, to] = [0, this.#entries.length];
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (this.#entries[middle] < least) from = middle + 1;
      else to = middle;
    }
    return from;
  }

  #openAt(at: number): IdWords | undefined {
    return this.#isOver[at] === 0 ? this.#idAt(this.#entries[at] % INDICES) : undefined;
  }

  /** Of a block that is marked as this thread's place. */
  #idAt(index: number): IdWords | undefined {
    const thread = this.#thread;
    const { words } = thread;
    const block = thread.blockOf(index);
    if (Atomics.load(words, block + owner) !== CONTROL_THREAD) return undefined;
    const heap = thread.memory.heapWordOf(index);
    const low = Atomics.load(words, heap + placeLow);
    const high = words[heap + placeHigh];
    const isMarked = words[block + idLow] === low && words[block + idHigh] === high;
    return isMarked && words[heap + MAKER] === thread.index ? { low, high } : undefined;
  }
}
