/**
 * Large messages of other nodes that are in mailboxes here. A mailbox is bounded by its messages,
 * not by their bytes, and a node that floods it would fill each block that comes free: larger
 * messages for other actors would never find room, nor would this node's own threads.
 *
 * BACKLOG-1: an actor has no more whole segments of them than are free (the dynamic threshold of
 *   Choudhury and Hahne 1998). So n slow actors leave one part in n + 1.
 * BACKLOG-2: one that has none gets the next. So a message waits only for its own actor to get on.
 */
import { BLOCK_BYTES_MAX } from '@ganglion/memory';
import { indexOfId } from '../actor-id.js';
import { waitingFor } from '../mail-account.js';
import { blockBytes } from '../memory.js';
import type { ActorThread } from '../thread.js';
import { blockIn } from '../value-message.js';

/** A mailbox of smaller ones takes 2 MiB at most. */
const LARGE_BYTES_MIN = 16_384;
/** Backlogs that are kept before those that have ended are looked for, at least. */
const KEPT_MIN = 64;

interface Backlog {
  /** In the order of the mailbox; the first ones may have left it. */
  readonly messages: { readonly slot: number; readonly block: number; readonly bytes: number }[];
  bytes: number;
}

/** See the file's header. */
export class Backlogs {
  readonly #thread: ActorThread;
  /** By the low word of the actor's id. */
  readonly #backlogs = new Map<number, Backlog>();
  #keptMax = KEPT_MIN;
  /** One has had to wait since the last was sent. */
  #wasShort = false;

  constructor(thread: ActorThread) {
    this.#thread = thread;
  }

  /** Of how many actors it keeps one. */
  get size(): number {
    return this.#backlogs.size;
  }

  /** False while a payload of so many bytes has to wait. */
  admits(low: number, payloadBytes: number): boolean {
    if (payloadBytes < LARGE_BYTES_MIN) return true;
    const bytes = this.#bytesOf(low);
    if (bytes === 0) return true;
    const segments = Math.floor((bytes + blockBytes(payloadBytes)) / BLOCK_BYTES_MAX);
    if (this.#thread.heap.hasFreeSegments(segments)) return true;
    this.#wasShort = true;
    return false;
  }

  /** A message was sent whose payload is in a block. */
  add(low: number, payloadBytes: number, slot: number, block: number): void {
    if (payloadBytes < LARGE_BYTES_MIN) return;
    const backlog = this.#backlogs.get(low) ?? this.#begin(low);
    const bytes = blockBytes(payloadBytes);
    backlog.messages.push({ slot, block, bytes });
    backlog.bytes += bytes;
    // Threads that sleep have what others freed of their heap (SLEEPER-1).
    if (this.#wasShort) this.#thread.mail.notices.wakeAll();
    this.#wasShort = false;
  }

  #begin(low: number): Backlog {
    if (this.#backlogs.size >= this.#keptMax) {
      for (const other of this.#backlogs.keys()) this.#bytesOf(other);
      this.#keptMax = Math.max(KEPT_MIN, 2 * this.#backlogs.size);
    }
    const backlog = { messages: [], bytes: 0 };
    this.#backlogs.set(low, backlog);
    return backlog;
  }

  /** Forgets what has left the mailbox. Its block may live on: the actor may keep a buffer. */
  #bytesOf(low: number): number {
    const thread = this.#thread;
    const backlog = this.#backlogs.get(low);
    if (backlog === undefined) return 0;
    const { messages } = backlog;
    const first = messages.findIndex(({ slot, block }) =>
      thread.mail.isFor(low, slot) && blockIn(thread, slot) === block);
    if (first === -1 || waitingFor(thread, indexOfId(low)) <= 0) {
      this.#backlogs.delete(low);
      return 0;
    }
    for (const { bytes } of messages.splice(0, first)) backlog.bytes -= bytes;
    return backlog.bytes;
  }
}
