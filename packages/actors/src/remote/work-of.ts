/** What an actor of this node has yet to do, as the control thread sees it. */
import { idKey, indexOfId } from '../actor-id.js';
import { ActorBlock } from '../layouts.js';
import { waitingFor } from '../mail-account.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';

/** Its messages, and one for a turn. @param awaited as `IncomingMail.waiting` */
export function workOf(
  thread: ActorThread,
  { low, high }: IdWords,
  awaited: ReadonlyMap<number, number>,
): number {
  if (!thread.isAlive(low, high)) return 0;
  // In this order: a worker marks an actor as scheduled before it gives credits back.
  const waiting = Math.max(0, waitingFor(thread, indexOfId(low)));
  const busy = thread.words[thread.blockOf(low) + ActorBlock.plain.scheduled];
  return waiting + busy + (awaited.get(idKey(low, high)) ?? 0);
}
