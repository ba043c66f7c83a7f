/** What a worker of a node does last, so that senders on other nodes get their mail back. */
import { ActorBlock } from '../layouts.js';
import { waitingFor } from '../mail-account.js';
import type { ActorThread } from '../thread.js';
import type { Scheduler } from './scheduler.js';

const { owner } = ActorBlock.word;

/** Ends those that have mail of the actors which `endAll` leaves: of shared state (DRAIN-3). */
export function returnLastMail(thread: ActorThread, scheduler: Scheduler): void {
  scheduler.stealing.takeHanded();
  scheduler.drainReady();
  for (let index = 1; index < thread.memory.actorsUsed; index++) {
    const isOwn = Atomics.load(thread.words, thread.blockOf(index) + owner) === thread.index;
    if (isOwn && waitingFor(thread, index) > 0) scheduler.lives.end(index, 'shutdown');
  }
}
