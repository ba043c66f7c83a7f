/** What the owner of an actor mends after the death of a thread that was sending to it. */
import { ActorBlock, MessageSlot } from './layouts.js';
import { settleDebts } from './mail-account.js';
import { STACKED } from './notices.js';
import type { Doubt } from './protocol.js';
import { restoreRelations } from './relation-survey.js';
import { refuseRequest } from './reply.js';
import { isOfSuccessor } from './stamp.js';
import type { ActorThread } from './thread.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const SETTLE_TRIES = 1_000;
const { plain, word } = ActorBlock;
const { next, toLow, toHigh } = MessageSlot.plain;

/**
 * Refuses the message that was under way, if it did not arrive, and counts credits and relations
 * anew. The caller has handled what was announced, and looks at the actor after.
 * @returns false if living senders were under way all the time: the doubt stays (WORKERS-5)
 */
export function settleDoubt(thread: ActorThread, doubt: Doubt): boolean {
  const { dead, actor, slot } = doubt;
  const { words, mail } = thread;
  const block = mail.blocks + actor * BLOCK_WORDS;
  // Not queued: its sender has ended in the midst of it, and may have sent a later one since.
  if (slot !== 0 && isDropped(thread, block, doubt))
    refuseRequest(thread, slot, 'ACTORS_EXITED', 'was not sent to the end', 'workerLost');
  // The successor's mark looks the same. It has pushed by the time that nobody is under way.
  const isMarked = Atomics.load(words, block + word.ready) === STACKED + dead;
  for (let tries = 1; !settleDebts(thread, actor, block); tries++)
    if (tries === SETTLE_TRIES) return false;
  if (isMarked) mail.notices.clearDropped(actor, dead);
  if (Atomics.load(words, block + word.ready) === 1) mail.notices.forward(actor);
  const id = { low: words[block + word.idLow], high: words[block + word.idHigh] };
  restoreRelations(thread.relations.telling, actor, id);
  thread.relations.remind(actor, id);
  return true;
}

/** True for a whole message to this very actor that is in nobody's hands. */
function isDropped(thread: ActorThread, block: number, doubt: Doubt): boolean {
  const { dead, slot } = doubt;
  const { words, mail } = thread;
  const { slots } = thread.memory;
  const at = mail.slotBase + slot * SLOT_WORDS;
  const isMessage =
    slots.isTaken(slot) &&
    slots.holder(slot) === dead &&
    words[at + toLow] === words[block + word.idLow] &&
    words[at + toHigh] === words[block + word.idHigh] &&
    !isOfSuccessor(words, at, doubt);
  return isMessage && words[block + plain.activation] !== slot && !isQueued(thread, block, slot);
}

function isQueued({ words, mail }: ActorThread, block: number, slot: number): boolean {
  const heads = [words[block + plain.mailboxHead], Atomics.load(words, block + word.remoteStack)];
  for (const head of heads)
    for (let queued = head; queued > 0; queued = words[mail.slotBase + queued * SLOT_WORDS + next])
      if (queued === slot) return true;
  return false;
}
