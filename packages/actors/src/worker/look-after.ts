/**
 * What a worker does about an actor to which a thread that died was sending something, or that it
 * was handing over (SENDING-1). Between steps, so that whatever is on its way here has been
 * announced or never will be.
 */
import { settleDoubt } from '../doubt.js';
import { ActorBlock } from '../layouts.js';
import { isUnderWay } from '../mail-account.js';
import { Phase } from '../phases.js';
import type { Doubt } from '../protocol.js';
import type { ActorThread } from '../thread.js';
import type { Scheduler } from './scheduler.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const { word } = ActorBlock;

/** False if the actor is not this worker's, or not yet, or if the doubt stays. */
export function lookAfter(thread: ActorThread, scheduler: Scheduler, doubt: Doubt): boolean {
  const { words, mail } = thread;
  const { actor } = doubt;
  const block = mail.blocks + actor * BLOCK_WORDS;
  scheduler.stealing.takeHanded();
  scheduler.drainReady();
  const owner = Atomics.load(words, block + word.owner);
  const isHeir = owner === 0 && Atomics.load(words, block + word.heir) === thread.index;
  if (isHeir && Atomics.load(words, block + word.phase) !== Phase.free) {
    // A giver that lives pushes the actor itself, and has done so when it is under way no more.
    if (isUnderWay(thread, actor)) return false;
    scheduler.stealing.takeHanded();
    if (Atomics.load(words, block + word.owner) === 0) scheduler.stealing.take(actor);
  } else if (owner !== thread.index) return false;
  const isSettled = settleDoubt(thread, doubt);
  scheduler.lookAt(actor);
  return isSettled;
}
