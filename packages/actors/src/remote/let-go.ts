/** The end of an actor shows before its worker has returned its last mail; this comes after. */
import { ActorBlock } from '../layouts.js';
import { Phase } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';

const { owner, phase } = ActorBlock.word;

/** True when an actor has ended, and its worker has let go of its block. */
export function isLetGo(thread: ActorThread, { low, high }: IdWords): boolean {
  if (thread.isAlive(low, high)) return false;
  const block = thread.blockOf(low);
  const isFree = Atomics.load(thread.words, block + phase) === Phase.free;
  return !isFree || Atomics.load(thread.words, block + owner) === 0;
}
