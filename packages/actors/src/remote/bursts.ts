/**
 * The repeats of a tell, put into their mailbox together: two atomic operations for all instead of
 * two for each, on a cache line that the receiver writes to meanwhile (decision 0022).
 *
 * BURST-1: a burst is queued whole and in order, within the credits of the remote end (MAILBOX-3),
 *   or leaves nothing behind. Nothing is refused here: what was not queued is still to be read.
 * BURST-2: it is one stretch of SENDING-1 that names no slot, so it is for the control thread
 *   alone, which has no successor.
 */
import { createReturnStacks, STACK_CLOSED } from '@ganglion/memory';
import type { ReturnStacks } from '@ganglion/memory';
import { indexOfId } from '../actor-id.js';
import { ActorBlock, MessageSlot } from '../layouts.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { FrameReader } from './frame.js';

const SLOT_WORDS = MessageSlot.size / 4;
const INLINE_WORD = MessageSlot.offset.inline / 4;
const {
  next: NEXT, toLow: TO_LOW, toHigh: TO_HIGH, message: MESSAGE, payloadBytes: PAYLOAD_BYTES,
  askThread: ASK_THREAD, askTicket: JUMP_POINTER, replySlot: REPLY_SLOT,
} = MessageSlot.plain;
const { remoteDebt: REMOTE_DEBT, remoteStack: REMOTE_STACK } = ActorBlock.word;

/** See the file's header. */
export class Bursts {
  readonly #thread: ActorThread;
  readonly #stacks: ReturnStacks;

  constructor(thread: ActorThread) {
    const link = thread.mail.slotBase + NEXT;
    this.#thread = thread;
    this.#stacks = createReturnStacks(thread.words, { link, strideWords: SLOT_WORDS });
  }

  /** Queues repeats behind a plain tell that was queued, and moves the reader to the last one. */
  put(own: IdWords, message: number, frame: FrameReader): void {
    const { mail, memory, words } = this.#thread;
    const word = this.#thread.blockOf(own.low) + REMOTE_DEBT;
    const debt = words[word];
    const count = frame.countRepeats(memory.mailboxCapacity - mail.localHalf - debt);
    if (count === 0) return;
    mail.notices.enter(indexOfId(own.low));
    if (mail.atomics.compareExchange(word, debt, debt + count) === debt) {
      const queued = this.#queue(own, message, frame, count);
      if (queued < count) mail.atomics.add(word, queued - count);
      frame.skipRepeats(queued);
    }
    mail.notices.leave();
  }

  /** Gives how many were queued: fewer if slots run out, none if the actor has ended. */
  #queue({ low, high }: IdWords, message: number, frame: FrameReader, count: number): number {
    const { mail, words } = this.#thread;
    const { payloadBytes } = frame;
    let [oldest, newest, written] = [0, 0, 0];
    while (written < count) {
      const slot = mail.slots.take();
      if (slot === 0) break;
      const at = mail.slotBase + slot * SLOT_WORDS;
      written += 1;
      words[at + NEXT] = newest;
      words[at + PAYLOAD_BYTES] = payloadBytes;
      words[at + MESSAGE] = message;
      words[at + ASK_THREAD] = 0;
      words[at + JUMP_POINTER] = mail.jumps.next(low, slot);
      words[at + REPLY_SLOT] = 0;
      mail.stamp.write(at);
      frame.copyPayload(words, at + INLINE_WORD, written);
      words[at + TO_HIGH] = high;
      words[at + TO_LOW] = low;
      oldest ||= slot;
      newest = slot;
    }
    if (written === 0) return 0;
    const below = this.#stacks.offerList(this.#thread.blockOf(low) + REMOTE_STACK, newest, oldest);
    if (below === 0) mail.notices.makeReady(indexOfId(low));
    if (below !== STACK_CLOSED) return written;
    for (; written > 0; written--) {
      const slot = newest;
      newest = this.#stacks.next(slot);
      mail.release(slot);
    }
    return 0;
  }
}
