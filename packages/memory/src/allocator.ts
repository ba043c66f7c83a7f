/**
 * Allocates blocks of one arena, or of a part of it, by best fit.
 *
 * Owns the record of what is free and what is live, as ordinary objects of the thread that made it:
 * an allocator is used by that thread only, and two allocators of one arena are given parts that do
 * not overlap. Does not own the arena. The rules ALLOCATOR-1 to ALLOCATOR-5 are in contract.ts.
 *
 * ALLOCATOR-BEST-1: free ranges are kept in order of their offsets; no two of them touch.
 * ALLOCATOR-BEST-2: a block is cut from the front of the smallest range that holds it, the lowest
 * of equals, so the same calls give the same offsets.
 *
 * Finding a range looks at every free range: 10,000 of them take about 10 µs.
 */
import type { Allocator, Block, HostArena } from './contract.js';
import { MemoryError } from './errors.js';

/** Every block starts at a multiple of this and takes a multiple of it. */
export const BLOCK_ALIGN_BYTES = 64;

/** What an allocator is made from. */
export interface AllocatorOptions {
  readonly arena: HostArena;
  /** First byte of the part of the arena, a multiple of 64. @default 0 */
  readonly offset?: number;
  /** Bytes of the part, a multiple of 64. @default all from `offset` */
  readonly sizeBytes?: number;
}

/** An allocator that also knows what it has given out and not got back. */
export interface AllocatorScope extends Allocator {
  /** Blocks allocated through the scope and not freed. */
  readonly blockCount: number;
  /**
   * Frees all of them; returns how many.
   * @throws MemoryError MEMORY_STALE_HANDLE if one was freed past the scope; the others are freed
   */
  freeAll(): number;
}

/** Defaults of `createAllocator`. */
export const allocatorDefaults: Readonly<{ offset: number }> = Object.freeze({ offset: 0 });

function resolveAllocatorOptions(options: AllocatorOptions): Required<AllocatorOptions> {
  for (const key of Object.keys(options)) {
    if (key !== 'arena' && key !== 'offset' && key !== 'sizeBytes') {
      throw new MemoryError('MEMORY_OPTION_INVALID',
        `createAllocator has no option ${key}; it has arena, offset and sizeBytes`);
    }
  }
  const { arena, offset } = { ...allocatorDefaults, ...options };
  const { sizeBytes = arena.sizeBytes - offset } = options;
  for (const [name, value] of [['offset', offset], ['sizeBytes', sizeBytes]] as const) {
    if (!Number.isSafeInteger(value) || value < 0 || value % BLOCK_ALIGN_BYTES !== 0) {
      throw new MemoryError('MEMORY_OPTION_INVALID',
        `an allocator's ${name} is ${value}, must be a multiple of ${BLOCK_ALIGN_BYTES} from 0`);
    }
  }
  if (sizeBytes === 0 || offset + sizeBytes > arena.sizeBytes) {
    throw new MemoryError('MEMORY_OPTION_INVALID',
      `an allocator of ${sizeBytes} bytes at ${offset} of an arena of ${arena.sizeBytes}`);
  }
  return { arena, offset, sizeBytes };
}

/**
 * @throws MemoryError MEMORY_OPTION_INVALID for a part that is not aligned or not inside the arena.
 */
export function createAllocator(options: AllocatorOptions): Allocator {
  return new BestFit(resolveAllocatorOptions(options));
}

interface Range {
  offset: number;
  sizeBytes: number;
}

class BestFit implements Allocator {
  readonly capacityBytes: number;
  readonly #arena: HostArena;
  readonly #free: Range[];
  readonly #live: Map<number, Block>;
  #allocatedBytes: number;
  #generation: number;

  constructor({ arena, offset, sizeBytes }: Required<AllocatorOptions>) {
    this.capacityBytes = sizeBytes;
    this.#arena = arena;
    this.#free = [{ offset, sizeBytes }];
    this.#live = new Map();
    this.#allocatedBytes = 0;
    this.#generation = 0;
  }

  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  allocate(sizeBytes: number): Block {
    if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) {
      throw new MemoryError('MEMORY_OPTION_INVALID',
        `a block of ${sizeBytes} bytes was asked for, must be an integer from 0`);
    }
    const taken = takenBytes(sizeBytes);
    const at = this.#bestFit(taken);
    const range = this.#free[at];
    const { offset } = range;
    if (range.sizeBytes === taken) {
      this.#free.splice(at, 1);
    } else {
      range.offset += taken;
      range.sizeBytes -= taken;
    }
    this.#generation += 1;
    const generation = this.#generation;
    const block = Object.freeze({ arena: this.#arena.id, offset, sizeBytes, generation });
    this.#live.set(offset, block);
    this.#allocatedBytes += taken;
    return block;
  }

  free(block: Block): void {
    this.check(block);
    const { offset } = block;
    const sizeBytes = takenBytes(block.sizeBytes);
    this.#live.delete(offset);
    this.#allocatedBytes -= sizeBytes;
    const at = this.#firstFreeAfter(offset);
    const before = this.#free[at - 1];
    const after = this.#free[at];
    const joinsBefore = at > 0 && before.offset + before.sizeBytes === offset;
    const joinsAfter = at < this.#free.length && offset + sizeBytes === after.offset;
    if (joinsBefore) {
      before.sizeBytes += sizeBytes + (joinsAfter ? after.sizeBytes : 0);
      if (joinsAfter) this.#free.splice(at, 1);
    } else if (joinsAfter) {
      after.offset = offset;
      after.sizeBytes += sizeBytes;
    } else {
      this.#free.splice(at, 0, { offset, sizeBytes });
    }
  }

  check(block: Block): void {
    const live = this.#live.get(block.offset);
    if (block.arena === this.#arena.id && live !== undefined
      && live.generation === block.generation && live.sizeBytes === block.sizeBytes) return;
    throw new MemoryError('MEMORY_STALE_HANDLE',
      `no live block of ${block.sizeBytes} bytes, generation ${block.generation}, at `
      + `${block.offset} of arena ${block.arena}; it was freed, or is of another allocator`);
  }

  #bestFit(taken: number): number {
    let best = -1;
    let bestBytes = Infinity;
    let largest = 0;
    for (const [index, { sizeBytes }] of this.#free.entries()) {
      largest = Math.max(largest, sizeBytes);
      if (sizeBytes >= taken && sizeBytes < bestBytes) {
        best = index;
        bestBytes = sizeBytes;
      }
    }
    if (best >= 0) return best;
    throw new MemoryError('MEMORY_EXHAUSTED',
      `no room for ${taken} bytes: ${this.#allocatedBytes} of ${this.capacityBytes} are allocated, `
      + `the largest free range has ${largest}`);
  }

  #firstFreeAfter(offset: number): number {
    let low = 0;
    let high = this.#free.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#free[middle].offset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** A block of 0 bytes takes one line too, so that every live block has an offset of its own. */
function takenBytes(sizeBytes: number): number {
  return Math.max(1, Math.ceil(sizeBytes / BLOCK_ALIGN_BYTES)) * BLOCK_ALIGN_BYTES;
}

/**
 * A scope over an allocator: the same blocks, counted apart, and freed together by `freeAll`. A
 * block of the scope is freed through the scope; freeing another block of the allocator through it
 * throws MEMORY_STALE_HANDLE.
 */
export function createAllocatorScope(allocator: Allocator): AllocatorScope {
  const blocks = new Map<number, Block>();
  let allocatedBytes = 0;
  const remove = (block: Block): void => {
    blocks.delete(block.offset);
    allocatedBytes -= takenBytes(block.sizeBytes);
    allocator.free(block);
  };
  const check = (block: Block): void => {
    allocator.check(block);
    if (blocks.get(block.offset)?.generation === block.generation) return;
    throw new MemoryError('MEMORY_STALE_HANDLE',
      `the block at ${block.offset} was not allocated through this scope`);
  };
  return Object.freeze({
    capacityBytes: allocator.capacityBytes,
    get allocatedBytes(): number { return allocatedBytes; },
    get blockCount(): number { return blocks.size; },
    allocate(sizeBytes: number): Block {
      const block = allocator.allocate(sizeBytes);
      const freedPast = blocks.get(block.offset);
      if (freedPast !== undefined) allocatedBytes -= takenBytes(freedPast.sizeBytes);
      blocks.set(block.offset, block);
      allocatedBytes += takenBytes(sizeBytes);
      return block;
    },
    check,
    free(block: Block): void {
      check(block);
      remove(block);
    },
    freeAll(): number {
      const count = blocks.size;
      const errors: unknown[] = [];
      for (const block of blocks.values()) {
        try {
          remove(block);
        } catch (error) {
          errors.push(error);
        }
      }
      if (errors.length > 0) throw errors[0];
      return count;
    },
  });
}
