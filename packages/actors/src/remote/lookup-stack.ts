/** The shared stack by which the control thread hears of new lookups (LOOKUP-2). */
import { createReturnStacks } from '@ganglion/memory';
import type { ReturnStacks } from '@ganglion/memory';
import { ActorBlock, SystemBlock } from '../layouts.js';
import { takeSerial } from '../serial.js';
import type { ActorThread } from '../thread.js';
import { StandInHeap } from './layouts.js';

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

  /** Of a block that has its request, and is not published yet. */
  push(index: number): void {
    Atomics.store(this.#thread.words, this.#serialWord(index), takeSerial(this.#thread.mail));
    this.#stacks.push(this.#head, index);
  }

  get isEmpty(): boolean {
    return this.#stacks.isEmpty(this.#head);
  }

  /** Control only: takes all, the oldest first, each with the bits of its serial. */
  take(handle: (index: number, serial: number) => void): void {
    const stacks = this.#stacks;
    for (let index = stacks.takeInOrder(this.#head); index !== 0; index = stacks.next(index))
      handle(index, Atomics.load(this.#thread.words, this.#serialWord(index)));
  }

  #serialWord(index: number): number {
    return this.#thread.memory.heapWordOf(index) + StandInHeap.word.serial;
  }
}
