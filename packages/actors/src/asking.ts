/** How an ask begins: its place in the table, the slot of its reply (REPLY-1), its request. */
import { indexOfId } from './actor-id.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import { CONTROL_THREAD } from './phases.js';
import type { CompiledMessage } from './program.js';
import type { ActorThread } from './thread.js';
import { timeoutOf } from './timeouts.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const OWNER = ActorBlock.word.owner;
const BEHAVIOUR = ActorBlock.plain.behaviour;
const ASK_THREAD = MessageSlot.plain.askThread;
const INLINE_WORD = MessageSlot.offset.inline / 4;

/**
 * Index among the doubles of an ask's deadline, in ms of the monotonic clock: until there is a
 * reply, it is the payload of the slot that is reserved for one.
 */
export function deadlineAt(slotBase: number, replySlot: number): number {
  return (slotBase + replySlot * SLOT_WORDS + INLINE_WORD) >> 1;
}

/** Asks the actor `low`, `high`. Rejects with what a tell would throw; nothing is kept then. */
export type Asking = (
  low: number,
  high: number,
  message: CompiledMessage,
  payload: unknown,
  options: unknown,
) => Promise<unknown>;

/** One thread's. A closure, so that the memory is a constant of its code. */
export function createAsking(thread: ActorThread): Asking {
  const { words, doubles, mail, asks, askTimeoutMs, clock } = thread;
  const { blocks, slotBase, posts: { takeSlot } } = mail;
  // What a module imports or exports is no constant to V8.
  const [control, indexOf, deadlineOf, timeoutIn] =
    [CONTROL_THREAD, indexOfId, deadlineAt, timeoutOf];
  const lastTicket = mail.threadBlock + ThreadBlock.word.lastTicket;
  return (low, high, message, payload, options) => {
    // With the rest inside the executor, an ask took a twentieth longer.
    let resolve!: (result: unknown) => void;
    let reject!: (error: unknown) => void;
    const promise = new Promise((fulfil, refuse) => {
      resolve = fulfil;
      reject = refuse;
    });
    let ticket: number | undefined;
    let replySlot = 0;
    try {
      const timeoutMs = timeoutIn('ask', options, askTimeoutMs);
      ticket = asks.enter(low, message, timeoutMs, resolve, reject);
      words[lastTicket] = ticket;
      replySlot = takeSlot() || mail.reserve(low);
      words[slotBase + replySlot * SLOT_WORDS + ASK_THREAD] = 0;
      const { coarseMs } = thread;
      const deadline = deadlineOf(slotBase, replySlot);
      // By the time before a long turn, an ask for another node would have none left (ASKED-3).
      if (coarseMs === 0 || words[blocks + indexOf(low) * BLOCK_WORDS + OWNER] === control) {
        asks.setDeadlines();
        doubles[deadline] = clock.monotonicMs() + timeoutMs;
      } else doubles[deadline] = coarseMs + timeoutMs;
      message.request(low, high, payload, ticket, replySlot);
    } catch (error) {
      if (ticket !== undefined) asks.withdraw(ticket);
      if (replySlot !== 0) mail.release(replySlot);
      reject(error);
    }
    return mail.stamp.fromLow === 0 ? promise : pinning(thread, promise);
  };
}

/** Keeps the asker here until the reactions to its ask have run: they may use its state. */
function pinning(thread: ActorThread, asked: Promise<unknown>): Promise<unknown> {
  const { askers, programs, words, mail: { stamp: { fromLow } } } = thread;
  if (programs[words[thread.blockOf(fromLow) + BEHAVIOUR]]?.code.snapshot === undefined)
    return asked;
  const count = (more: number): void => {
    const pending = (askers.get(fromLow) ?? 0) + more;
    if (pending === 0) askers.delete(fromLow);
    else askers.set(fromLow, pending);
  };
  // A tick comes when no reaction is left.
  const unpin = (): void => process.nextTick(count, -1);
  count(1);
  return asked.finally(unpin);
}
