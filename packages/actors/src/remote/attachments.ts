/**
 * Large payloads between nodes: each leaves out of the heap's block that its message named, and
 * arrives in the block that the message will name, so neither node copies it.
 *
 * ATTACHMENT-1: a block is the seat's from when its message was sent until the attachment has
 *   arrived or come back, and from when it was asked for until it is filled or given up.
 * ATTACHMENT-2: what has come and must wait leaves the heap, but for some that are in at most an
 *   eighth of its segments. Else a message could wait for room that others have who wait for it.
 */
import { ATTACHED_BYTES_MIN, uncountAnswer } from '../answer-room.js';
import { BulkTraffic } from '../bulk-traffic.js';
import { SHAREABLE_BYTES_MIN } from '../memory.js';
import type { ActorThread } from '../thread.js';
import { blockIn, payloadIn, takeBlock } from '../value-message.js';

/** See the file's header. */
export class Attachments {
  readonly #thread: ActorThread;
  readonly #traffic: BulkTraffic;
  /** By the bytes in them: the blocks of attachments that leave or arrive. */
  readonly #blocks = new Map<Uint8Array, number>();
  /** Those that wait in the heap. */
  readonly #held = new Set<Uint8Array>();
  /** Those that are answers on their way out. */
  readonly #answers = new Set<Uint8Array>();

  constructor(thread: ActorThread) {
    this.#thread = thread;
    this.#traffic = new BulkTraffic(thread);
  }

  /** Takes a large payload out of its slot, where it leaves none; undefined for all others. */
  lend(slot: number): Uint8Array | undefined {
    const thread = this.#thread;
    if (blockIn(thread, slot) === 0) return undefined;
    const payload = payloadIn(thread, slot);
    if (payload.length < ATTACHED_BYTES_MIN) return undefined;
    this.#blocks.set(payload, takeBlock(thread, slot));
    this.#traffic.add(payload.length);
    return payload;
  }

  /** The same for the slot of a reply, which counts for as long as it has the block. */
  lendAnswer(slot: number): Uint8Array | undefined {
    const answer = this.lend(slot);
    if (answer !== undefined) this.#answers.add(answer);
    return answer;
  }

  /** Where an attachment is to arrive; undefined if the heap has no room now. */
  allocate(length: number): Uint8Array | undefined {
    const { heap, bytes } = this.#thread;
    this.#traffic.add(length);
    const block = heap.tryAllocate(Math.max(length, SHAREABLE_BYTES_MIN));
    if (block === 0) return undefined;
    const at = heap.byteOffset(block);
    const berth = bytes.subarray(at, at + length);
    this.#blocks.set(berth, block);
    return berth;
  }

  /**
   * The block for a payload that a message is to have: the one that it came in, or a new one; 0 for
   * an empty one. `settle` follows. @throws ActorsError ACTORS_HEAP_EXHAUSTED
   */
  blockFor(payload: Uint8Array): number {
    if (payload.length === 0) return 0;
    const { heap } = this.#thread;
    return this.#blocks.get(payload) ?? heap.allocateShareable(payload.length, payload);
  }

  /** Says whether a message has the block; if none has, all is as it was before `blockFor`. */
  settle(payload: Uint8Array, block: number, isTaken: boolean): void {
    if (isTaken) this.#forget(payload);
    else if (block !== 0 && !this.#blocks.has(payload)) this.#thread.heap.free(block);
  }

  /** What a message has that must wait: the same until `release`, or a copy (ATTACHMENT-2). */
  hold(attachment: Uint8Array): Uint8Array {
    if (!this.#blocks.has(attachment)) return attachment;
    // A segment has 1 MiB, and no block is in two.
    if ((this.#held.size + 1) * 8 > this.#thread.memory.sizes.heapMiB) return attachment.slice();
    this.#held.add(attachment);
    return attachment;
  }

  /** The message does not wait any more. */
  release(attachment: Uint8Array | undefined): void {
    if (attachment !== undefined && this.#held.delete(attachment)) this.free(attachment);
  }

  /** Frees the block, unless a message has it or will have it. */
  free(attachment: Uint8Array | undefined): void {
    const block = attachment === undefined ? undefined : this.#blocks.get(attachment);
    if (attachment === undefined || block === undefined || this.#held.has(attachment)) return;
    this.#thread.heap.free(block);
    this.#forget(attachment);
  }

  #forget(attachment: Uint8Array): void {
    this.#blocks.delete(attachment);
    if (this.#answers.delete(attachment)) uncountAnswer(this.#thread, attachment.length);
  }
}
