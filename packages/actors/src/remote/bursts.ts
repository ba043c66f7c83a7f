/**
 * The repeats of a tell, put into their mailbox together: two atomic operations for all instead of
 * two for each, on a cache line that the receiver writes to meanwhile (decision 0022).
 *
 * BURST-1: a burst is queued whole and in order, within the credits of the remote end (MAILBOX-3),
 *   or leaves nothing behind. Nothing is refused here: what was not queued is still to be read.
 * BURST-2: it is one stretch of SENDING-1 that names no slot, so it is for the control thread
 *   alone, which has no successor.
 * BURST-3: its messages share slots as series do (series.ts), unless they can be answered or are
 *   for a stand-in.
 */
import { createReturnStacks, STACK_CLOSED } from '@ganglion/memory';
import type { ReturnStacks } from '@ganglion/memory';
import { indexOfId } from '../actor-id.js';
import type { MessageShape } from '../behaviour-shape.js';
import { ActorBlock, MessageSlot } from '../layouts.js';
import { CONTROL_THREAD, SERIES } from '../phases.js';
import { LAST_SHIFT, POSITION, seriesMax, strideOf } from '../series.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { FrameReader } from './frame.js';

const MESSAGE_MASK = 0xffff;
const SLOT_WORDS = MessageSlot.size / 4;
const INLINE_WORD = MessageSlot.offset.inline / 4;
const {
  next: NEXT, toLow: TO_LOW, toHigh: TO_HIGH, message: MESSAGE, payloadBytes: PAYLOAD_BYTES,
  askThread: ASK_THREAD, replySlot: REPLY_SLOT,
} = MessageSlot.plain;
const { owner: OWNER, remoteDebt: REMOTE_DEBT, remoteStack: REMOTE_STACK } = ActorBlock.word;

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
  put(own: IdWords, shape: MessageShape, frame: FrameReader): void {
    const { mail, memory, words } = this.#thread;
    const word = this.#thread.blockOf(own.low) + REMOTE_DEBT;
    const debt = words[word];
    const count = frame.countRepeats(memory.mailboxCapacity - mail.localHalf - debt);
    if (count === 0) return;
    mail.notices.enter(indexOfId(own.low));
    if (mail.atomics.compareExchange(word, debt, debt + count) === debt) {
      const queued = this.#queue(own, shape, frame, count);
      if (queued < count) mail.atomics.add(word, queued - count);
      frame.skipRepeats(queued);
    }
    mail.notices.leave();
  }

  /** Gives how many were queued: fewer if slots run out, none if the actor has ended. */
  #queue({ low, high }: IdWords, shape: MessageShape, frame: FrameReader, count: number): number {
    const { mail, words } = this.#thread;
    const message = frame.detail & MESSAGE_MASK;
    const stride = strideOf(shape);
    const isForWorker = words[this.#thread.blockOf(low) + OWNER] !== CONTROL_THREAD;
    const most = isForWorker && shape.result === 'none' ? seriesMax(stride) : 1;
    let [oldest, newest, written] = [0, 0, 0];
    while (written < count) {
      const slot = mail.slots.take();
      if (slot === 0) break;
      const at = mail.slotBase + slot * SLOT_WORDS;
      mail.stamp.write(at);
      const last = mail.stamp.follow(Math.min(most, count - written) - 1);
      words[at + NEXT] = newest;
      words[at + PAYLOAD_BYTES] = shape.bytes;
      words[at + MESSAGE] = last === 0 ? message : message | SERIES | (last << LAST_SHIFT);
      words[at + ASK_THREAD] = 0;
      words[at + POSITION] = most === 1 ? mail.jumps.next(low, slot) : 0;
      words[at + REPLY_SLOT] = 0;
      frame.copyPayload(words, at + INLINE_WORD, written + 1, last + 1, stride);
      written += last + 1;
      words[at + TO_HIGH] = high;
      words[at + TO_LOW] = low;
      oldest ||= slot;
      newest = slot;
    }
    if (written === 0) return 0;
    const below = this.#stacks.offerList(this.#thread.blockOf(low) + REMOTE_STACK, newest, oldest);
    if (below === 0) mail.notices.makeReady(indexOfId(low));
    if (below !== STACK_CLOSED) return written;
    for (let slot = 0; slot !== oldest;) {
      slot = newest;
      newest = this.#stacks.next(slot);
      mail.release(slot);
    }
    return 0;
  }
}
