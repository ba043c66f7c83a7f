/**
 * A quarter of the heap that the backlog of slow actors does not take. A mailbox is bounded by its
 * messages, not by their bytes, and a node that floods it fills each block that comes free: larger
 * messages for other actors would never find room, nor would this node's own threads.
 *
 * RESERVE-1: while less than the reserve is free, other nodes give an actor one large message at a
 *   time. The next waits only for that actor to get on, so none waits for good.
 */
import { indexOfId } from '../actor-id.js';
import { waitingFor } from '../mail-account.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { blockIn } from '../value-message.js';

/** A mailbox of smaller ones takes 2 MiB at most. */
const LARGE_BYTES_MIN = 16_384;
/** Twice what may wait in the heap (ATTACHMENT-2). */
const RESERVE_SHARE = 4;

/** See the file's header. */
export class HeapReserve {
  readonly #thread: ActorThread;
  readonly #segments: number;
  /** By the index of its actor: the latest large message, since the reserve was last free. */
  readonly #latest = new Map<number, { readonly slot: number; readonly block: number }>();

  constructor(thread: ActorThread) {
    this.#thread = thread;
    this.#segments = Math.floor(thread.memory.blocks.segments / RESERVE_SHARE);
  }

  /** False while a message of so many bytes has to wait. */
  admits({ low }: IdWords, bytes: number): boolean {
    if (bytes < LARGE_BYTES_MIN) return true;
    const thread = this.#thread;
    const latest = this.#latest.get(indexOfId(low));
    if (latest === undefined) return true;
    const isQueued = thread.mail.isFor(low, latest.slot) &&
      blockIn(thread, latest.slot) === latest.block && waitingFor(thread, indexOfId(low)) > 0;
    return !isQueued || this.#isFree();
  }

  /** A message was sent whose payload of so many bytes is in a block. */
  sent({ low }: IdWords, bytes: number, slot: number, block: number): void {
    if (bytes < LARGE_BYTES_MIN || this.#isFree()) return;
    this.#latest.set(indexOfId(low), { slot, block });
    // Threads that sleep have what others freed of their heap (SLEEPER-1).
    this.#thread.mail.notices.wakeAll();
  }

  #isFree(): boolean {
    const { heap, memory: { blocks } } = this.#thread;
    if (!blocks.hasFreeSegments(this.#segments)) {
      heap.trim();
      if (!blocks.hasFreeSegments(this.#segments)) return false;
    }
    if (this.#latest.size > 0) this.#latest.clear();
    return true;
  }
}
