/**
 * What threads tell each other about actors without messages: that one is ready, signals to its
 * owner, reports to the control thread, and wake-ups. Nothing here needs a slot (ACTORS-O5).
 *
 * NOTICE-1: who pushes mail then marks the actor ready; the owner clears the mark, then looks. So
 *   nothing stays behind unseen.
 * NOTICE-2: an actor is in at most one ready stack: the push is won by one compare-and-swap of
 *   its mark, which names the pusher and the stack (ready-mark.ts). The thread of that stack clears
 *   it, also if the actor has moved. Others do only if they know that it is in none (`recover`).
 * NOTICE-3: a signal carries the generation, so it never reaches another actor of the same index.
 * SENDING-1: from before it takes a credit of another thread's actor until that actor is in its
 *   owner's ready stack, and so for signals, replies and hand-overs, a thread says in its block
 *   what is under way to whom. After its death only that is in doubt (ACTORS-W1). If its mark is
 *   still there when the stacks have been handled, the push was not done.
 * NOTICE-4: who goes to sleep stores `sleeping`, then looks at its stacks; who pushes looks at
 *   `sleeping` after.
 */
import { atomicsOf, createReturnStacks } from '@ganglion/memory';
import type { ReturnStacks, WordAtomics } from '@ganglion/memory';
import { generationOfId, indexOfId } from './actor-id.js';
import { ActorBlock, SystemBlock, ThreadBlock } from './layouts.js';
import type { SystemMemory } from './memory.js';
import { CONTROL_THREAD, MAIN_THREAD, Report } from './phases.js';
import { MARKED, pusherOf } from './ready-mark.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const OWNER = ActorBlock.word.owner;
const HEIR = ActorBlock.word.heir;
const READY = ActorBlock.word.ready;
const SIGNALS = ActorBlock.word.signals;
const THREAD_WORDS = ThreadBlock.size / 4;
const READY_STACK = ThreadBlock.word.readyStack;
const SLEEPING = ThreadBlock.word.sleeping;
/** How many bits of the word `signals` are for the owner. */
export const SIGNAL_BITS = 8;
/** The bits for the owner in the word `signals`. */
export const SIGNAL_BITS_MASK: number = (1 << SIGNAL_BITS) - 1;
const SIGNAL_GENERATION_MASK = (1 << 24) - 1;

/** One thread's end. */
export class Notices {
  readonly words: Int32Array;
  readonly atomics: WordAtomics;
  readonly blocks: number;
  /** This thread in marks. */
  readonly pusher: number;
  /** Hears of each thread that this one has woken, and of its `wakeUps` until then. */
  onWoken: ((thread: number, wakeUps: number) => void) | undefined = undefined;
  private readonly thread: number;
  private readonly threads: number;
  private readonly threadCount: number;
  private readonly system: number;
  private readonly readyStacks: ReturnStacks;
  private readonly reportStacks: ReturnStacks;
  private readonly sendPasses: number;
  private readonly sendActor: number;
  private readonly sendSlot: number;
  /** Threads to wake later (`wakeOnce`). */
  private held: Set<number> | undefined;

  /** @param lives threads that had this index before */
  constructor(memory: SystemMemory, thread: number, lives: number) {
    const { sections } = memory.region.plan;
    this.words = memory.region.words;
    this.atomics = atomicsOf(this.words);
    this.blocks = sections.actors.word;
    this.thread = thread;
    this.pusher = pusherOf(thread, lives);
    this.threads = sections.threads.word;
    this.threadCount = sections.threads.count;
    this.system = sections.system.word;
    const links = (link: number): ReturnStacks =>
      createReturnStacks(this.words, { link: this.blocks + link, strideWords: BLOCK_WORDS });
    this.readyStacks = links(ActorBlock.word.readyNext);
    this.reportStacks = links(ActorBlock.word.reportNext);
    const own = this.threads + thread * THREAD_WORDS;
    this.sendPasses = own + ThreadBlock.word.sendPasses;
    this.sendActor = own + ThreadBlock.word.sendActor;
    this.sendSlot = own + ThreadBlock.word.sendSlot;
  }

  /** Begins what SENDING-1 covers. Not nested. */
  enter(index: number): void {
    this.words[this.sendPasses] += 1;
    this.words[this.sendActor] = index;
  }

  /** Names the slot that goes to the actor. */
  carry(slot: number): void {
    this.words[this.sendSlot] = slot;
  }

  /** Ends it. */
  leave(): void {
    this.words[this.sendSlot] = 0;
    this.words[this.sendActor] = 0;
    this.words[this.sendPasses] += 1;
  }

  /** The actors to which threads are in the midst of what SENDING-1 covers. */
  *underWay(): Iterable<number> {
    for (let thread = MAIN_THREAD; thread < this.threadCount; thread++) {
      const at = this.threads + thread * THREAD_WORDS;
      const index = this.atomics.load(at + ThreadBlock.word.sendActor);
      if (index !== 0) yield index;
    }
  }

  /** Tells the owner that an actor has mail in its stack, or signals. */
  makeReady(index: number): void {
    const block = this.blocks + index * BLOCK_WORDS;
    const owner = this.ownerOf(block);
    if (owner !== 0) this.push(index, 0, owner);
    else if (this.atomics.compareExchange(block + READY, 0, MARKED) === 0) this.forward(index);
  }

  /**
   * Puts a marked actor into its owner's stack (ACTORS-O3). Without one it stays marked until
   * somebody spawns it, who forwards it then.
   */
  forward(index: number): void {
    const owner = this.ownerOf(this.blocks + index * BLOCK_WORDS);
    if (owner !== 0) this.push(index, MARKED, owner);
  }

  /**
   * The owner, during a hand-over the heir, or 0. The owner is looked at first: who saw none finds
   * the heir, which stays.
   */
  private ownerOf(block: number): number {
    return this.atomics.load(block + OWNER) || this.atomics.load(block + HEIR);
  }

  /** Marks an actor and pushes it, if its word `ready` is as `expected`. */
  private push(index: number, expected: number, owner: number): void {
    const word = this.blocks + index * BLOCK_WORDS + READY;
    if (this.atomics.compareExchange(word, expected, this.pusher + owner) !== expected) return;
    this.readyStacks.push(this.threads + owner * THREAD_WORDS + READY_STACK, index);
    this.wake(owner);
  }

  /**
   * Spawner only, after it has stored the owner: forwards an actor that starts, or that a late
   * sender to the one before it in its block has marked. Within what SENDING-1 covers.
   */
  announce(index: number, starts: boolean): void {
    const word = this.blocks + index * BLOCK_WORDS + READY;
    if (starts) this.atomics.compareExchange(word, 0, MARKED);
    else if (this.atomics.load(word) !== MARKED) return;
    this.forward(index);
  }

  /** Pushes an actor anew that a death has left in no stack, if it still has that mark. */
  recover(index: number, mark: number): void {
    this.enter(index);
    this.atomics.compareExchange(this.blocks + index * BLOCK_WORDS + READY, mark, MARKED);
    this.forward(index);
    this.leave();
  }

  /** The actors in this thread's ready stack, which stay there. */
  *stacked(): Iterable<number> {
    const top = this.atomics.load(this.threads + this.thread * THREAD_WORDS + READY_STACK);
    for (let index = top; index !== 0; index = this.nextReady(index)) yield index;
  }

  /**
   * Clears the mark of an actor that came out of this thread's ready stack. True if the actor is
   * this thread's, which then looks at it; another's is made ready for that (ACTORS-O3).
   */
  receive(index: number): boolean {
    const block = this.blocks + index * BLOCK_WORDS;
    // Plain, as in turns: only this thread ends that it is an owner.
    if (this.words[block + OWNER] === this.thread) {
      this.atomics.store(block + READY, 0);
      return true;
    }
    this.enter(index);
    this.atomics.store(block + READY, 0);
    this.makeReady(index);
    this.leave();
    return false;
  }

  /**
   * Sets bits for the owner. False if the actor has ended: the bits never reach another that took
   * its place.
   * @param withdrawn bits that are cleared in the same moment, if the owner has not taken them
   */
  signal(low: number, high: number, bits: number, withdrawn = 0): boolean {
    this.enter(indexOfId(low));
    const told = this.setSignals(low, high, bits, withdrawn);
    this.leave();
    return told;
  }

  /** `signal`, within what SENDING-1 covers. */
  setSignals(low: number, high: number, bits: number, withdrawn = 0): boolean {
    const index = indexOfId(low);
    const word = this.blocks + index * BLOCK_WORDS + SIGNALS;
    const generation = generationOfId(low, high) & SIGNAL_GENERATION_MASK;
    for (;;) {
      const seen = this.atomics.load(word);
      if (seen >>> SIGNAL_BITS !== generation) return false;
      if (this.atomics.compareExchange(word, seen, (seen & ~withdrawn) | bits) === seen) break;
    }
    this.makeReady(index);
    return true;
  }

  /**
   * Owner only: takes the bits. They are in the thread's block until `handledSignals`, for its
   * successor.
   */
  takeSignals(block: number): number {
    const words = this.words;
    const own = this.threads + this.thread * THREAD_WORDS;
    for (;;) {
      const seen = this.atomics.load(block + SIGNALS);
      const bits = seen & SIGNAL_BITS_MASK;
      if (bits === 0) return 0;
      words[own + ThreadBlock.word.takenLow] = words[block + ActorBlock.word.idLow];
      words[own + ThreadBlock.word.takenHigh] = words[block + ActorBlock.word.idHigh];
      words[own + ThreadBlock.word.takenSignals] = bits;
      const rest = seen & ~SIGNAL_BITS_MASK;
      if (this.atomics.compareExchange(block + SIGNALS, seen, rest) === seen) return bits;
    }
  }

  /** True if signals of an actor wait. */
  hasSignals(block: number): boolean {
    return (this.atomics.load(block + SIGNALS) & SIGNAL_BITS_MASK) !== 0;
  }

  /** Ends what `takeSignals` began. */
  handledSignals(): void {
    const own = this.threads + this.thread * THREAD_WORDS;
    this.words[own + ThreadBlock.word.takenSignals] = 0;
  }

  /** Sets bits for the control thread. */
  report(index: number, bits: number): void {
    const word = this.blocks + index * BLOCK_WORDS + ActorBlock.word.reports;
    if ((Atomics.or(this.words, word, bits | Report.queued) & Report.queued) !== 0) return;
    this.reportStacks.push(this.system + SystemBlock.word.reportStack, index);
    this.wake(CONTROL_THREAD);
  }

  /** Control only: takes every reported actor, in order, with its bits. */
  takeReports(handle: (index: number, bits: number) => void): void {
    for (
      let index = this.reportStacks.takeInOrder(this.system + SystemBlock.word.reportStack);
      index !== 0;
    ) {
      const next = this.reportStacks.next(index);
      const word = this.blocks + index * BLOCK_WORDS + ActorBlock.word.reports;
      const bits = this.atomics.exchange(word, 0);
      handle(index, bits & ~Report.queued);
      index = next;
    }
  }

  /** True if `takeReady` would give an actor. */
  get hasReady(): boolean {
    return this.atomics.load(this.threads + this.thread * THREAD_WORDS + READY_STACK) !== 0;
  }

  /** Takes this thread's ready actors, in order; follow with `nextReady`. */
  takeReady(): number {
    const stack = this.threads + this.thread * THREAD_WORDS + READY_STACK;
    return this.words[stack] === 0 ? 0 : this.readyStacks.takeInOrder(stack);
  }

  nextReady(index: number): number {
    return this.readyStacks.next(index);
  }

  /** Does something that may wake threads many times, and wakes each once, at the end. */
  wakeOnce(work: () => void): void {
    const held = new Set<number>();
    this.held = held;
    try {
      work();
    } finally {
      this.held = undefined;
      for (const thread of held) this.wake(thread);
    }
  }

  /** Wakes every thread that sleeps, this one not. */
  wakeAll(): void {
    for (let thread = MAIN_THREAD; thread < this.threadCount; thread++)
      if (thread !== this.thread) this.wake(thread);
  }

  /** Wakes a thread even if its word says awake: a waker may have died before it notified. */
  wakeAfterDeath(thread: number): void {
    this.wake(thread);
    Atomics.notify(this.words, this.threads + thread * THREAD_WORDS + SLEEPING);
  }

  /** Wakes a thread that sleeps. */
  wake(thread: number): void {
    const word = this.threads + thread * THREAD_WORDS + SLEEPING;
    if (this.atomics.load(word) === 0) return;
    if (this.held !== undefined) {
      this.held.add(thread);
      return;
    }
    const wakeUps = this.atomics.load(word - SLEEPING + ThreadBlock.word.wakeUps);
    if (this.atomics.compareExchange(word, 1, 0) === 1 && Atomics.notify(this.words, word) > 0)
      this.onWoken?.(thread, wakeUps);
  }
}

/** The signals word of a new generation: no bits. */
export function freshSignals(low: number, high: number): number {
  return (generationOfId(low, high) & SIGNAL_GENERATION_MASK) << SIGNAL_BITS;
}
