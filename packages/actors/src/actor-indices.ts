/**
 * The indices of actor blocks that are free: those never used, and queues of those given back.
 *
 * INDICES-1 (ACTORS-I1): a thread gives indices to the queue that is its own, and a queue gives
 *   them out first in, first out. A thread takes from its own queue first, so that the block of a
 *   short-lived actor stays in the cache of one core.
 * INDICES-2: a thread that ends no actors takes from the queues of others before it uses new
 *   blocks, so memory follows the number of living actors. It is refused only after it has found
 *   every queue empty.
 */
import {
  atomicsOf, createIndexQueue, INDEX_NONE, indexQueueCapacity, indexQueueWords,
} from '@ganglion/memory';
import type { IndexQueue, Region, SectionSpec, WordAtomics } from '@ganglion/memory';
import { ActorsError } from './errors.js';
import { SystemBlock } from './layouts.js';
import { MAX_SYSTEM_ACTORS } from './limits.js';

/**
 * Freed indices that wait before one is used again, so that a stale ref's generation is not the
 * next. Few, so that the blocks of short-lived actors stay in the cache: with 4,096 `skynet` took a
 * quarter more CPU time than with 512.
 */
export const REUSE_DELAY = 128;
/**
 * Indices that wait in another thread's queue before one is taken: more than that one needs. Few
 * as well, for a thread goes through all blocks of its queue.
 */
export const SURPLUS = 256;
/** Indices that are taken between two looks at how many wait. */
const TAKES_PER_LOOK = 64;
/** More workers share queues: each has room for every index. */
const QUEUES_MAX = 8;
const { actorsUsed: ACTORS_USED, systemActorsUsed: SYSTEM_ACTORS_USED } = SystemBlock.word;

export type IndexSection = 'freeActors' | 'freeSystemActors';

/** What of a system's sizes bounds its indices. */
interface IndexSizes {
  readonly maxActors: number;
  readonly generations: number;
}

/** The sections of the queues. */
export function indexSections(workers: number, blocks: number): SectionSpec<IndexSection>[] {
  const elementBytes = 4 * indexQueueWords(indexQueueCapacity(blocks));
  return [
    { name: 'freeActors', count: Math.min(workers, QUEUES_MAX), elementBytes },
    { name: 'freeSystemActors', count: 1, elementBytes },
  ];
}

/** See the file's header. Any thread may use it. */
export class ActorIndices {
  private readonly sizes: IndexSizes;
  private readonly atomics: WordAtomics;
  private readonly system: number;
  private readonly queues: readonly IndexQueue[];
  private readonly systemQueue: IndexQueue;
  /** The queue in which enough indices waited at the last look, and when the next look is. */
  private source: IndexQueue | undefined = undefined;
  private untilLook = 0;

  constructor({ words, plan }: Region<IndexSection | 'actors' | 'system'>, sizes: IndexSizes) {
    const { actors, freeActors, freeSystemActors, system } = plan.sections;
    const queueAt = (word: number): IndexQueue =>
      createIndexQueue(words, { word, capacity: indexQueueCapacity(actors.count) });
    this.sizes = sizes;
    this.atomics = atomicsOf(words);
    this.system = system.word;
    this.queues = Array.from({ length: freeActors.count }, (_, n) =>
      queueAt(freeActors.word + n * freeActors.elementWords));
    this.systemQueue = queueAt(freeSystemActors.word);
  }

  /** The index of a free block. @throws ActorsError ACTORS_ACTORS_EXHAUSTED */
  take(thread: number): number {
    this.untilLook -= 1;
    if (this.untilLook < 0) this.look(thread);
    const index = this.source === undefined ? INDEX_NONE : this.source.take();
    if (index !== INDEX_NONE) return index;
    return this.takeFresh(ACTORS_USED, this.sizes.maxActors) || this.takeAny();
  }

  /** The index of a supervisor's block. @throws ActorsError ACTORS_ACTORS_EXHAUSTED */
  takeSystem(): number {
    const fresh = this.takeFresh(SYSTEM_ACTORS_USED, MAX_SYSTEM_ACTORS);
    if (fresh !== 0) return this.sizes.maxActors + fresh;
    const index = this.systemQueue.take();
    if (index !== INDEX_NONE) return index;
    const text = `all ${MAX_SYSTEM_ACTORS} supervisor blocks are in use`;
    throw new ActorsError('ACTORS_ACTORS_EXHAUSTED', text);
  }

  /** How many of those have not come back. */
  get systemTaken(): number {
    return this.atomics.load(this.system + SYSTEM_ACTORS_USED) - this.systemQueue.count();
  }

  /** How often `take` would succeed, but for what other threads do meanwhile. */
  get free(): number {
    const fresh = this.sizes.maxActors - this.atomics.load(this.system + ACTORS_USED);
    return this.queues.reduce((free, queue) => free + queue.count(), fresh);
  }

  /** Gives back an index whose block is free, unless its last generation has been. */
  give(thread: number, index: number, nextGeneration: number): void {
    if (nextGeneration >= this.sizes.generations) return;
    (index > this.sizes.maxActors ? this.systemQueue : this.queueOf(thread)).put(index);
  }

  private queueOf(thread: number): IndexQueue {
    return this.queues[thread % this.queues.length];
  }

  private look(thread: number): void {
    const own = this.queueOf(thread);
    this.untilLook = TAKES_PER_LOOK;
    this.source =
      own.count() > REUSE_DELAY ? own : this.queues.find((queue) => queue.count() > SURPLUS);
  }

  /** The next number of a counter in the system's block, or 0 at its limit. */
  private takeFresh(counter: number, limit: number): number {
    const word = this.system + counter;
    for (;;) {
      const used = this.atomics.load(word);
      if (used >= limit) return 0;
      if (this.atomics.compareExchange(word, used, used + 1) === used) return used + 1;
    }
  }

  private takeAny(): number {
    for (const queue of this.queues) {
      const index = queue.take();
      if (index !== INDEX_NONE) return index;
    }
    const text = `all ${this.sizes.maxActors} actor blocks are in use (option maxActors)`;
    throw new ActorsError('ACTORS_ACTORS_EXHAUSTED', text);
  }
}
