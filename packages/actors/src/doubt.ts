/** What the owner of an actor mends after the death of a thread that was sending to it. */
import { indexOfId } from './actor-id.js';
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import { settleDebts } from './mail-account.js';
import type { Doubt } from './protocol.js';
import { isPushedBy, MARKED, pusherOf } from './ready-mark.js';
import { restoreRelations } from './relation-survey.js';
import { refuseRequest } from './reply.js';
import { isOfSuccessor } from './stamp.js';
import type { ActorThread } from './thread.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const THREAD_WORDS = ThreadBlock.size / 4;
const SETTLE_TRIES = 1_000;
const { plain, word } = ActorBlock;
const { next, toLow } = MessageSlot.plain;

/** What a thread was sending; undefined unless it is marked dead. */
export function doubtOf({ words, mail }: ActorThread, dead: number): Doubt | undefined {
  const load = (field: number): number =>
    Atomics.load(words, mail.threads + dead * THREAD_WORDS + field);
  const { lives, sendActor, sendSlot } = ThreadBlock.word;
  if (load(ThreadBlock.word.dead) === 0) return undefined;
  return { dead, lives: load(lives), actor: load(sendActor), slot: load(sendSlot) };
}

/** True while the slot of a doubt has the message that the dead thread was sending. */
export function isStillInDoubt({ words, mail, memory }: ActorThread, doubt: Doubt): boolean {
  const { dead, slot } = doubt;
  const isHeld = memory.slots.isTaken(slot) && memory.slots.holder(slot) === dead;
  return isHeld && !isOfSuccessor(words, mail.slotBase + slot * SLOT_WORDS, doubt);
}

/**
 * Refuses the message that was under way, if it did not arrive, and counts credits and relations
 * anew. Every worker has handled what was announced (WORKERS-2). The caller looks at the actor
 * after.
 * @returns false if living senders were under way all the time: the doubt stays (WORKERS-5)
 */
export function settleDoubt(thread: ActorThread, doubt: Doubt): boolean {
  const { actor, slot } = doubt;
  const { words, mail } = thread;
  const block = mail.blocks + actor * BLOCK_WORDS;
  mail.ring.drain();
  // Not queued: its sender has ended in the midst of it, and may have sent a later one since.
  if (slot !== 0 && isDropped(thread, block, doubt))
    refuseRequest(thread, slot, 'ACTORS_EXITED', 'was not sent to the end', 'workerLost');
  for (let tries = 1; !settleDebts(thread, actor, block); tries++)
    if (tries === SETTLE_TRIES) return false;
  recoverMark(thread, doubt);
  const id = { low: words[block + word.idLow], high: words[block + word.idHigh] };
  restoreRelations(thread.relations.telling, actor, id);
  thread.relations.remind(actor, id);
  return true;
}

/** Pushes an actor, or its free block, that the dead thread had marked ready and not pushed. */
export function recoverMark({ words, mail }: ActorThread, { dead, lives, actor }: Doubt): void {
  const mark = Atomics.load(words, mail.blocks + actor * BLOCK_WORDS + word.ready);
  if (mark === MARKED || isPushedBy(mark, pusherOf(dead, lives - 1)))
    mail.notices.recover(actor, mark);
}

/** True for a whole message in nobody's hands, to this actor or an earlier one of its block. */
function isDropped(thread: ActorThread, block: number, doubt: Doubt): boolean {
  const { actor, slot } = doubt;
  const { words, mail } = thread;
  const at = mail.slotBase + slot * SLOT_WORDS;
  const isMessage = isStillInDoubt(thread, doubt) && indexOfId(words[at + toLow]) === actor;
  return isMessage && words[block + plain.activation] !== slot && !isQueued(thread, block, slot);
}

function isQueued({ words, mail }: ActorThread, block: number, slot: number): boolean {
  const heads = [words[block + plain.mailboxHead], Atomics.load(words, block + word.remoteStack)];
  for (const head of heads)
    for (let queued = head; queued > 0; queued = words[mail.slotBase + queued * SLOT_WORDS + next])
      if (queued === slot) return true;
  return false;
}
