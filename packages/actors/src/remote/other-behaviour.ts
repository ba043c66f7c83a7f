/** What a refusal says of an actor that does not behave as its reference does. */
import type { ActorThread } from '../thread.js';

/** @param found undefined for one that this node cannot know (`Border.learn`) */
export function otherBehaviour(
  thread: Pick<ActorThread, 'behaviourName'>,
  found: number | undefined,
  wanted: number,
): string {
  if (found === undefined) return 'nothing that other nodes can reach';
  const name = thread.behaviourName(found);
  return name === thread.behaviourName(wanted) ? `another version of ${name}` : name;
}
