/** What people are told of a turn that takes long, from the words of its worker (ACTORS-T3). */
import type { SystemEvent } from '../contract/system.js';
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import { FIRST_WORKER_THREAD } from '../phases.js';
import type { ActorThread } from '../thread.js';

const THREAD_WORDS = ThreadBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const MESSAGE_MASK = 0xffff;
const { inHand, relayedForm, relayedLow } = ThreadBlock.word;

/** @param index of the actor, 0 if the worker is in no turn */
export function longTurnEvent(
  thread: ActorThread,
  worker: number,
  index: number,
  ms: number,
): SystemEvent {
  if (index === 0) return { kind: 'longTurn', worker, actor: undefined, message: undefined, ms };
  const names = thread.directory.messagesAt(
    thread.words[thread.blockOf(index) + ActorBlock.plain.behaviour],
  );
  const message = names[messageOf(thread, worker, index)];
  return { kind: 'longTurn', worker, actor: thread.describe(index), message, ms };
}

/** The index of a hand-off, of the message in hand, or of that of a generator; else −1. */
function messageOf(thread: ActorThread, worker: number, index: number): number {
  const { words, mail } = thread;
  const at = mail.threads + (FIRST_WORKER_THREAD + worker) * THREAD_WORDS;
  if (words[at + relayedLow] !== 0) return words[at + relayedForm] & MESSAGE_MASK;
  const slot = words[at + inHand] || words[thread.blockOf(index) + ActorBlock.plain.activation];
  if (slot <= 0) return -1;
  return words[mail.slotBase + slot * SLOT_WORDS + MessageSlot.plain.message] & MESSAGE_MASK;
}
