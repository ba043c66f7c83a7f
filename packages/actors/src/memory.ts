/**
 * The shared memory of one actor system: one region, reserved at start, with every pool in it
 * (ARCHITECTURE M1). Owns the sizes of the sections. Every thread attaches with the same sizes.
 */
import assert from 'node:assert/strict';
import {
  attachRegion,
  createBlockHeap,
  createRegion,
  createSlotPool,
  blockHeapWords,
  planRegion,
  reportRegion,
  SLOT_CHUNK,
  slotPoolWords,
  BLOCK_BYTES_MAX,
  BLOCK_BYTES_MIN,
  MemoryError,
} from '@ganglion/memory';
import type {
  BlockHeap,
  BlockHeapThread,
  Region,
  RegionPlan,
  RegionReportLine,
  SlotPool,
} from '@ganglion/memory';
import type { ArenaMemory } from '@ganglion/memory/contract';
import type { EncodedParts } from '@ganglion/runtime/contract';
import { ActorIndices, indexSections } from './actor-indices.js';
import type { IndexSection } from './actor-indices.js';
import { ActorsError } from './errors.js';
import {
  ActorBlock, BehaviourEntry, MessageSlot, SystemBlock, ThreadBlock, ThreadLetters,
  TurnSample, TurnTime,
} from './layouts.js';
import { PrivateBlock } from './private-block.js';
import { ACTOR_HEAP_SIZE_MAX, MAX_BEHAVIOURS, MAX_SYSTEM_ACTORS } from './limits.js';
import { nameSections } from './names-table.js';
import type { NameSection } from './names-table.js';
import { CONTROL_THREAD, FIRST_WORKER_THREAD } from './phases.js';
import { RingBlock } from './ring-block.js';
import { timerSections } from './timer-records.js';
import type { TimerSection } from './timer-records.js';
import { relationSections } from './relation-records.js';
import type { RelationSection } from './relation-records.js';

/** Sizes that every thread must know; plain data. */
export interface MemorySizes {
  readonly workers: number;
  readonly maxActors: number;
  readonly slots: number;
  readonly heapMiB: number;
  readonly mailboxCapacity: number;
  /** Names that actors have at once. */
  readonly names: number;
  /** Timers of all actors. */
  readonly timers: number;
  /** Monitors and links at once. */
  readonly relations: number;
  readonly node: number;
  /** Actors that one index may serve, one after the other, before it is retired (ACTORS-I1). */
  readonly generations: number;
}

type SectionName =
  | 'system'
  | 'threads'
  | 'privateBlocks'
  | 'rings'
  | 'behaviours'
  | 'letters'
  | 'turnSamples'
  | 'turnTimes'
  | 'dropped'
  | 'waiters'
  | 'epochHighs'
  | 'handedLinks'
  | NameSection
  | TimerSection
  | RelationSection
  | 'actors'
  | 'scratch'
  | IndexSection
  | 'slots'
  | 'slotControl'
  | 'blockControl'
  | 'blockShares'
  | 'blocks';

/** What eight full mailboxes hold: 256 KiB of headers and short payloads, which a cache keeps. */
const KEPT_CHUNKS_MAX = 32;
const KEPT_SHARE = 8;

/** Blocks in so many bytes have one word for their shares; a word each would not fit 4 GiB. */
export const SHAREABLE_BYTES_MIN = 256;
const SHARES_SHIFT = Math.log2(SHAREABLE_BYTES_MIN / BLOCK_BYTES_MIN);

/** @throws MemoryError MEMORY_LIMIT beyond 4 GiB */
export function planOf(sizes: MemorySizes): RegionPlan<SectionName> {
  const threads = FIRST_WORKER_THREAD + sizes.workers;
  const blocks = 1 + sizes.maxActors + MAX_SYSTEM_ACTORS;
  const words = (name: SectionName, count: number) => ({ name, count, elementBytes: 4 });
  return planRegion<SectionName>([
    { name: 'system', count: 1, elementBytes: SystemBlock.size },
    { name: 'threads', count: threads, elementBytes: ThreadBlock.size, alignBytes: 128 },
    { name: 'privateBlocks', count: threads, elementBytes: PrivateBlock.size },
    { name: 'rings', count: threads, elementBytes: RingBlock.size, alignBytes: 128 },
    { name: 'behaviours', count: MAX_BEHAVIOURS, elementBytes: BehaviourEntry.size },
    { name: 'letters', count: threads, elementBytes: ThreadLetters.size },
    { name: 'turnSamples', count: sizes.workers, elementBytes: TurnSample.size },
    { name: 'turnTimes', count: blocks, elementBytes: TurnTime.size },
    words('dropped', blocks),
    words('waiters', blocks),
    words('epochHighs', blocks),
    words('handedLinks', blocks),
    ...nameSections(sizes.names, blocks),
    ...timerSections(sizes.timers, blocks),
    ...relationSections(sizes.relations, blocks),
    ...indexSections(sizes.workers, blocks),
    words('slotControl', slotPoolWords(sizes.slots)),
    words('blockControl', blockHeapWords(sizes.heapMiB, threads)),
    words('blockShares', (sizes.heapMiB * BLOCK_BYTES_MAX) / SHAREABLE_BYTES_MIN),
    { name: 'actors', count: blocks, elementBytes: ActorBlock.size, alignBytes: 4_096 },
    { name: 'slots', count: 1 + sizes.slots, elementBytes: MessageSlot.size },
    { name: 'scratch', count: 1, elementBytes: ACTOR_HEAP_SIZE_MAX, alignBytes: 64 },
    { name: 'blocks', count: sizes.heapMiB, elementBytes: BLOCK_BYTES_MAX, alignBytes: 4_096 },
  ]);
}

/** See the file's header. */
export class SystemMemory {
  readonly region: Region<SectionName>;
  readonly sizes: MemorySizes;
  readonly slots: SlotPool;
  readonly blocks: BlockHeap;
  readonly node: number;
  readonly mailboxCapacity: number;
  /** Actor blocks, user and system, and the unused block 0. */
  readonly blockCount: number;
  readonly indices: ActorIndices;
  private readonly system: number;
  private readonly actorHeaps: number;

  /**
   * @param shared of the thread that reserved it; without, it is reserved now
   * @param seen the views as this thread sees them, for explorations
   */
  constructor(
    sizes: MemorySizes,
    shared?: ArenaMemory,
    seen: (region: Region) => Pick<Region, 'words'> = (region) => region,
  ) {
    const plan = planOf(sizes);
    const region = shared === undefined ? createRegion(plan) : attachRegion(plan, shared);
    this.region = { ...region, ...seen(region) };
    this.sizes = sizes;
    this.node = sizes.node;
    this.mailboxCapacity = sizes.mailboxCapacity;
    this.blockCount = plan.sections.actors.count;
    const { words } = this.region;
    const { sections } = plan;
    this.system = sections.system.word;
    this.actorHeaps = sections.actors.word + ActorBlock.offset.heap / 4;
    this.indices = new ActorIndices(this.region, sizes);
    this.slots = createSlotPool(words, {
      count: sizes.slots,
      slots: sections.slots.word,
      strideWords: sections.slots.elementWords,
      linkWord: MessageSlot.word.next,
      holderWord: MessageSlot.plain.holder,
      control: sections.slotControl.word,
      keep: keptChunks(sizes.slots, sections.threads.count),
      rosterWord: MessageSlot.offset.inline / 4,
    });
    this.blocks = createBlockHeap(words, {
      segments: sizes.heapMiB,
      threads: sections.threads.count,
      data: sections.blocks.word,
      control: sections.blockControl.word,
    });
  }

  isWorker(thread: number): boolean {
    return thread >= FIRST_WORKER_THREAD;
  }

  /** Word of an actor's own 64 bytes. */
  heapWordOf(index: number): number {
    return this.actorHeaps + index * (ActorBlock.size / 4);
  }

  /**
   * Word with a thread that waits for room at a stand-in (WAITING-2), or 0. Not among its 64 bytes:
   * when a slow thread writes it, those may be the state of the block's next actor.
   */
  waiterWordOf(index: number): number {
    return this.region.plan.sections.waiters.word + index;
  }

  /** 1 + the highest user index that was ever used. */
  get actorsUsed(): number {
    return 1 + Atomics.load(this.region.words, this.system + SystemBlock.word.actorsUsed);
  }

  /** What was reserved, by section. */
  report(): readonly RegionReportLine[] {
    return reportRegion(this.region.plan);
  }
}

/** Chunks of free slots that a thread keeps: no more than an eighth of its share of them. */
function keptChunks(slots: number, threads: number): number {
  const share = Math.floor(slots / threads / SLOT_CHUNK / KEPT_SHARE);
  return Math.min(KEPT_CHUNKS_MAX, Math.max(1, share));
}

/** Of the block for a payload that no slot holds: blocks are cut by halves. */
export function blockBytes(payloadBytes: number): number {
  return 2 ** (32 - Math.clz32(payloadBytes - 1));
}

/** True if the heap will never have room for what it refused. */
export function isOverLimit({ cause }: ActorsError): boolean {
  return cause instanceof MemoryError && cause.code === 'MEMORY_LIMIT';
}

/**
 * One thread's end of the shared heap, for payloads and arguments.
 *
 * SHARES-1: a word for each block counts its holders but one. Only a holder changes it; who takes
 *   it below 0 was the last, sets it back and frees the block.
 * LAST-SEGMENT-1: in a cluster the last segment is the control thread's, if there are more than
 *   threads. Mail of the others that waits for a key could else leave no room for its start.
 */
export class ThreadHeap {
  private readonly blocks: BlockHeap;
  /** See LAST-SEGMENT-1. */
  private readonly spared: () => number;
  private readonly end: BlockHeapThread;
  private readonly bytes: Buffer;
  private readonly words: Int32Array;
  private readonly shares: number;

  constructor(memory: SystemMemory, thread: number) {
    this.blocks = memory.blocks;
    const node = memory.region.plan.sections.system.word + SystemBlock.word.node;
    const hasSpare = memory.sizes.heapMiB >= FIRST_WORKER_THREAD + memory.sizes.workers;
    this.spared = () => (hasSpare && this.words[node] !== 0 ? 1 : 0);
    this.end = memory.blocks.thread(thread, thread === CONTROL_THREAD ? undefined : this.spared);
    this.bytes = Buffer.from(memory.region.buffer);
    this.words = memory.region.words;
    this.shares = memory.region.plan.sections.blockShares.word;
  }

  /** Copies bytes into a new block. @throws ActorsError ACTORS_HEAP_EXHAUSTED */
  store(source: Uint8Array): number {
    return this.gather({ parts: [source], length: source.length });
  }

  /** The same of bytes in parts. */
  gather({ parts, length }: EncodedParts): number {
    const block = this.allocate(length);
    copyParts(parts, this.bytes, this.blocks.byteOffset(block));
    return block;
  }

  /** @throws ActorsError ACTORS_HEAP_EXHAUSTED */
  allocate(sizeBytes: number): number {
    const block = this.tryAllocate(sizeBytes);
    if (block !== 0) return block;
    const cause = this.blocks.refusal(sizeBytes);
    const remedy = cause.code === 'MEMORY_LIMIT' ? '' : ' (option heapMiB)';
    throw new ActorsError('ACTORS_HEAP_EXHAUSTED', `${cause.message}${remedy}`, { cause });
  }

  /** The same, of one that may be shared, filled with zeros or with so many bytes. */
  allocateShareable(sizeBytes: number, contents: 0 | Uint8Array): number {
    const block = this.allocate(Math.max(sizeBytes, SHAREABLE_BYTES_MIN));
    const at = this.blocks.byteOffset(block);
    this.bytes.fill(contents, at, at + sizeBytes);
    return block;
  }

  /** As `allocate`, but 0 where that throws. */
  tryAllocate(sizeBytes: number): number {
    return this.end.allocate(sizeBytes);
  }

  /** Copies bytes to the beginning of a block. */
  fill(block: number, source: Uint8Array): void {
    copyParts([source], this.bytes, this.blocks.byteOffset(block));
  }

  /** A private copy of a block's first bytes. */
  load(block: number, length: number): Uint8Array {
    const at = this.blocks.byteOffset(block);
    return new Uint8Array(this.bytes.subarray(at, at + length));
  }

  /** Where a block begins in the system's memory. */
  byteOffset(block: number): number {
    return this.blocks.byteOffset(block);
  }

  /** Whether so many are free that any thread may take. */
  hasFreeSegments(count: number): boolean {
    return this.blocks.hasFreeSegments(count, this.spared());
  }

  /** Takes in what other threads freed and gives up what is wholly free. */
  trim(): void {
    this.end.trim();
  }

  word(block: number): number {
    return this.blocks.word(block);
  }

  generation(block: number): number {
    return this.blocks.generation(block);
  }

  sizeBytes(block: number): number {
    return this.blocks.sizeBytes(block);
  }

  /** Adds a holder to a block that the caller holds. */
  share(block: number): void {
    assert(this.sizeBytes(block) >= SHAREABLE_BYTES_MIN, 'a shared block has its word to itself');
    Atomics.add(this.words, this.sharesOf(block), 1);
  }

  /** True if a block that the caller holds has other holders. */
  isShared(block: number): boolean {
    return Atomics.load(this.words, this.sharesOf(block)) !== 0;
  }

  /** Lets go of a block, which is free if the caller was its last holder (SHARES-1). */
  free(block: number, generation: number = this.blocks.generation(block)): void {
    if (this.isShared(block)) {
      if (Atomics.sub(this.words, this.sharesOf(block), 1) > 0) return;
      Atomics.store(this.words, this.sharesOf(block), 0);
    }
    this.end.free(block, generation);
  }

  private sharesOf(block: number): number {
    return this.shares + ((block - 1) >> SHARES_SHIFT);
  }
}

/** Copies parts one behind the other. */
export function copyParts(parts: readonly Uint8Array[], target: Buffer, start: number): void {
  let at = start;
  // V8's `set` copies shared memory byte by byte: 1,000 µs for a MiB, this takes 50.
  for (const part of parts) target.fill(part, at, (at += part.length));
}
