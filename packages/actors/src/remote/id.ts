/** Ids as the cluster has them, for any thread. */
import { actorId, indexOfId } from '../actor-id.js';
import type { ActorId } from '../contract/ref.js';
import { ActorBlock, SystemBlock } from '../layouts.js';
import { CONTROL_THREAD, Phase } from '../phases.js';
import type { ActorThread } from '../thread.js';
import { StandInHeap } from './layouts.js';

const { owner: OWNER, phase: PHASE } = ActorBlock.word;
const NODE_SHIFT = 16;

/** The id of the actor that a block is or, once that is known, stands for. */
export function idInCluster(thread: ActorThread, low: number, high: number): ActorId {
  const { words, memory } = thread;
  const index = indexOfId(low);
  const isStandIn = index <= memory.sizes.maxActors &&
    Atomics.load(words, thread.blockOf(low) + OWNER) === CONTROL_THREAD &&
    Atomics.load(words, thread.blockOf(low) + PHASE) === Phase.running &&
    thread.isAlive(low, high);
  if (isStandIn) {
    const heap = memory.heapWordOf(index);
    const actor = Atomics.load(words, heap + StandInHeap.word.low);
    return actorId(actor, Atomics.load(words, heap + StandInHeap.word.high));
  }
  return actorId(low, (high & 0xffff) | (ownNode(thread) << NODE_SHIFT));
}

/** This node's number, for which the ids in its memory have 0. Without a cluster it is 0. */
export function ownNode({ words, memory }: ActorThread): number {
  return Atomics.load(words, memory.region.plan.sections.system.word + SystemBlock.word.node);
}
