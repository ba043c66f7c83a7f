/**
 * What is noted in a stand-in that has not ended, for the thread that may give it back
 * (key-places.ts).
 */
import { indexOfId } from '../actor-id.js';
import type { ActorThread } from '../thread.js';
import { StandInHeap } from './layouts.js';

/** Its id was read, is in a returned letter, or is for a key that another node has sent. */
export function setHandedOut(thread: ActorThread, low: number, isOut: boolean): void {
  Atomics.store(thread.words, heapOf(thread, low) + StandInHeap.word.isHandedOut, Number(isOut));
}

/** See `setHandedOut`. */
export function isHandedOut(thread: ActorThread, low: number): boolean {
  return Atomics.load(thread.words, heapOf(thread, low) + StandInHeap.word.isHandedOut) === 1;
}

/** It stands for no actor from now on. */
export function setUnbound(thread: ActorThread, low: number): void {
  thread.doubles[unboundAt(thread, low)] = thread.clock.monotonicMs();
}

/** The time of the last `setUnbound`. */
export function unboundMs(thread: ActorThread, low: number): number {
  return thread.doubles[unboundAt(thread, low)];
}

function unboundAt(thread: ActorThread, low: number): number {
  return (4 * heapOf(thread, low) + StandInHeap.offset.unboundMs) / Float64Array.BYTES_PER_ELEMENT;
}

function heapOf({ memory }: ActorThread, low: number): number {
  return memory.heapWordOf(indexOfId(low));
}
