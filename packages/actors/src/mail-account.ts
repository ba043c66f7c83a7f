/** The credits of a mailbox: counted, and anew after a thread has died (ACTORS-O4, -W1). */
import { indexOfId } from './actor-id.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import { followersAt, hasFollowers } from './series.js';
import type { ActorThread } from './thread.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const THREAD_WORDS = ThreadBlock.size / 4;
const NEXT = MessageSlot.plain.next;
const { plain, word } = ActorBlock;

/**
 * Owner only: makes the debt of the two ends what is queued. False while another thread has a
 * credit and has not queued its message: try again.
 */
export function settleDebts(thread: ActorThread, index: number, block: number): boolean {
  const { words } = thread;
  const remote = Atomics.load(words, block + word.remoteDebt);
  if (isUnderWay(thread, index)) return false;
  const head = words[block + plain.mailboxHead];
  let queued = lengthOf(thread, head);
  // In hand, though in the list (SERIES-2).
  if (words[block + plain.activation] === head && hasFollowers(thread.mail, head)) queued -= 1;
  queued += lengthOf(thread, Atomics.load(words, block + word.remoteStack));
  if (Atomics.load(words, block + word.remoteDebt) !== remote) return false;
  words[block + plain.localDebt] = queued - remote;
  return true;
}

/** Messages that wait for an actor, as any thread sees them. One on its way may count twice. */
export function waitingFor({ words, mail }: ActorThread, index: number): number {
  const block = mail.blocks + index * BLOCK_WORDS;
  const owner = mail.threads + Atomics.load(words, block + word.owner) * THREAD_WORDS;
  // First: it has a credit, or its turn, before it is none any more.
  const isHandedOff = indexOfId(Atomics.load(words, owner + ThreadBlock.word.handoffLow)) === index;
  const inRing = mail.ring.countFor(index);
  const debt = Atomics.load(words, block + word.remoteDebt) + words[block + plain.localDebt];
  return Number(isHandedOff) + inRing + debt;
}

/** True while a living thread sends to the actor (SENDING-1). */
export function isUnderWay({ words, memory, index: own }: ActorThread, actor: number): boolean {
  const { threads } = memory.region.plan.sections;
  for (let thread = 0; thread < threads.count; thread++) {
    const at = threads.word + thread * THREAD_WORDS;
    if (thread === own || Atomics.load(words, at + ThreadBlock.word.dead) !== 0) continue;
    if (Atomics.load(words, at + ThreadBlock.word.sendActor) === actor) return true;
  }
  return false;
}

function lengthOf({ words, mail }: ActorThread, first: number): number {
  let length = 0;
  for (let slot = first; slot > 0; slot = words[mail.slotBase + slot * SLOT_WORDS + NEXT])
    length += 1 + followersAt(words, mail.slotBase + slot * SLOT_WORDS);
  return length;
}
