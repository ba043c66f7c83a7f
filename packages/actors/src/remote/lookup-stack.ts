/** The shared stack by which the control thread hears of new lookups (LOOKUP-2). */
import { createReturnStacks } from '@ganglion/memory';
import type { ReturnStacks } from '@ganglion/memory';
import { ActorBlock, SystemBlock } from '../layouts.js';
import type { ActorThread } from '../thread.js';
import { StandInHeap } from './layouts.js';

/** 2^32 by the golden ratio. */
const MIX = 0x9e3779b1;

/** A node and a behaviour as one word. Two that have the same only wait for each other in vain. */
export function kinOf(node: string, behaviour: number): number {
  let kin = behaviour;
  for (let at = 0; at < node.length; at++) kin = Math.imul(kin, MIX) ^ node.charCodeAt(at);
  return kin;
}

/** One thread's end. */
export class LookupStack {
  readonly #thread: ActorThread;
  readonly #stacks: ReturnStacks;
  readonly #head: number;

  constructor(thread: ActorThread) {
    const { words, memory } = thread;
    const link = memory.heapWordOf(0) + StandInHeap.word.nextLookup;
    this.#thread = thread;
    this.#stacks = createReturnStacks(words, { link, strideWords: ActorBlock.size / 4 });
    this.#head = memory.region.plan.sections.system.word + SystemBlock.word.lookupStack;
  }

  /** Of a block that is not published yet. */
  push(index: number, kin: number): void {
    Atomics.store(this.#thread.words, this.#kinWord(index), kin);
    this.#stacks.push(this.#head, index);
  }

  get isEmpty(): boolean {
    return this.#stacks.isEmpty(this.#head);
  }

  /** Control only: takes all. */
  take(handle: (index: number, kin: number) => void): void {
    const stacks = this.#stacks;
    for (let index = stacks.take(this.#head); index !== 0; index = stacks.next(index))
      handle(index, Atomics.load(this.#thread.words, this.#kinWord(index)));
  }

  #kinWord(index: number): number {
    return this.#thread.memory.heapWordOf(index) + StandInHeap.word.kin;
  }
}
