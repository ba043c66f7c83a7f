/**
 * Letters that come back faster than their senders take them. A link may hold more messages than a
 * node has slots, and two nodes more payloads than one has heap.
 *
 * WAITING-LETTERS-1: a sender gets AHEAD_MAX past the bound of its mailbox. Others wait here, in
 *   their order and outside of slots and heap.
 * WAITING-LETTERS-2: so does one that finds no slot or no heap, while its sender has mail, which
 *   will make room. Beyond BYTES_MAX none waits, and LETTER-3 holds.
 * WAITING-LETTERS-3 (ACTORS-T1): a retry looks at LOOKS_MAX letters, and senders take turns.
 */
import { idKey } from '../actor-id.js';
import { textOf } from '../errors.js';
import { ActorBlock } from '../layouts.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { encodeFrame, frameBytes, readFrame } from './frame.js';
import type { Frame } from './frame.js';

/** Keeps a sender busy from one look to the next (looks.ts). */
export const AHEAD_MAX = 1_024;
/** Some milliseconds. */
export const LOOKS_MAX = 2_048;
/** Of all letters, each with about `each` for its objects. */
export const BYTES: Readonly<Record<'max' | 'each', number>> =
  Object.freeze({ max: 2 ** 28, each: 256 });

const { remoteDebt } = ActorBlock.word;

/** Makes the letter of a frame. False, and nothing done, if it may wait and has no room. */
export type Post = (frame: Frame, mayWait: boolean) => boolean;

interface Waiting {
  /** Whom its message was sent to. */
  readonly node: string;
  readonly frame: Uint8Array;
  readonly post: Post;
  next: Waiting | undefined;
}

/** Those of one sender. */
interface Line {
  readonly sender: IdWords;
  first: Waiting | undefined;
  last: Waiting;
}

/** See the file's header. */
export class WaitingLetters {
  readonly #thread: ActorThread;
  /** By the `idKey` of the sender, in the order of their turns. None is empty. */
  readonly #lines = new Map<number, Line>();
  #bytes = 0;
  #isClosed = false;

  constructor(thread: ActorThread) {
    this.#thread = thread;
  }

  /** True while some wait. */
  get waits(): boolean {
    return this.#lines.size > 0;
  }

  /** True while some wait for such a sender. */
  waitsFor(suits: (sender: IdWords) => boolean): boolean {
    return [...this.#lines.values()].some(({ sender }) => suits(sender));
  }

  /** Posts a letter, now or later. @throws what `post` throws now */
  offer(node: string, sender: IdWords, frame: Frame, post: Post): void {
    const key = idKey(sender.low, sender.high);
    const line = this.#lines.get(key);
    const bytes = this.#bytes + BYTES.each + frameBytes(frame);
    if (bytes > BYTES.max) return void post(frame, false);
    if (line === undefined && this.#post(sender, frame, post)) return;
    const last = { node, frame: encodeFrame(frame.kind, frame), post, next: undefined };
    this.#bytes = bytes;
    if (line === undefined) this.#lines.set(key, { sender, first: last, last });
    else line.last = line.last.next = last;
  }

  /** Posts those that have room. @param failed is told what `post` throws */
  retry(failed: (node: string, text: string) => void): void {
    let lines = this.#lines.size;
    let left = LOOKS_MAX;
    for (const [key, line] of this.#lines) {
      while (line.first !== undefined && left-- > 0 && this.#settle(line, line.first, failed));
      this.#lines.delete(key);
      if (line.first !== undefined) this.#lines.set(key, line);
      if (--lines === 0 || left <= 0) return;
    }
  }

  /** Nobody makes room any more: from now on none waits, and a retry posts all that it looks at. */
  close(): void {
    this.#isClosed = true;
  }

  /** False if the first of a line goes on waiting. */
  #settle(line: Line, first: Waiting, failed: (node: string, text: string) => void): boolean {
    try {
      if (!this.#post(line.sender, readFrame(first.frame), first.post)) return false;
    } catch (error) {
      failed(first.node, textOf(error));
    }
    this.#bytes -= BYTES.each + first.frame.length;
    line.first = first.next;
    return true;
  }

  #post({ low, high }: IdWords, frame: Frame, post: Post): boolean {
    const thread = this.#thread;
    if (this.#isClosed || !thread.isAlive(low, high)) return post(frame, false);
    const block = thread.blockOf(low);
    const queued = Atomics.load(thread.words, block + remoteDebt);
    if (queued >= thread.memory.sizes.mailboxCapacity + AHEAD_MAX) return false;
    return post(frame, thread.mail.hasMail(block));
  }
}
