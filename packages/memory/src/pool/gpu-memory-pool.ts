/**
 * Divides the memory of one device into blocks.
 *
 * Owns the buffers that it has taken from the device, and the record of who has which block, as
 * ordinary objects of the thread that made it. Does not own the device.
 *
 * POOL-1: live blocks never overlap and start at a multiple of 256 in a buffer of the device.
 * POOL-2: a block that was freed is refused, as is another device's: no generation comes twice.
 * POOL-3: what was freed is reusable at once on the stream that it was allocated for. Another
 * stream gets a chunk as a whole, when all of it is free and the event recorded then is done.
 * POOL-4: the device is asked for memory only where nothing free holds a block. If it has none,
 * every chunk that is wholly free goes back and it is asked once more; then the allocation throws,
 * and nothing else has changed.
 * POOL-5: after everything was freed, `trim` leaves the pool without memory.
 * POOL-6: before a block above `chunkBytes` gets a chunk of its own, smaller such chunks that are
 * wholly free go back: a device that shares the host's memory may never say that it has none.
 */
import type { DeviceMemory, DeviceStreams } from '../contract.js';
import { MemoryError } from '../errors.js';
import type { Chunk } from './chunks.js';
import {
  alignedBytes, chunkBytesFor, POOL_ALIGN_BYTES, StreamMemory,
} from './stream-memory.js';
import type { Room } from './stream-memory.js';

/** Devices of one machine. */
export const MAX_GPUS = 64;
/** Blocks of a pool that are live at once. */
export const POOL_BLOCKS_MAX: number = 2 ** 17;
/** Streams of one device. */
export const POOL_STREAMS_MAX = 64;
/** Chunks have at least so many bytes, unless the device has less. */
const CHUNK_BYTES_MIN: number = 2 ** 20;

/** What a pool is made from. */
export interface GpuMemoryPoolOptions {
  /** Below MAX_GPUS; a pool refuses the blocks of another device. */
  readonly device: number;
  readonly memory: DeviceMemory;
  /** @default one stream */
  readonly streams?: DeviceStreams;
  /**
   * Chunks have a quarter of what is held before them, but at most so many bytes; a larger block
   * has a chunk of its own. @default 256 MiB
   */
  readonly chunkBytes?: number;
}

/** Whom a block is accounted to, such as an actor. */
export type PoolOwner = number | string;

/** What is asked of a pool. */
export interface PoolRequest {
  readonly sizeBytes: number;
  readonly owner: PoolOwner;
  /** On which the block is used. Use on another is ordered before `free` by whoever does it. */
  readonly stream: number;
}

/** Bytes `offset` … `offset` + `sizeBytes` − 1 of a buffer of the device. */
export interface PoolBlock {
  readonly device: number;
  readonly buffer: number;
  /** A multiple of 256. */
  readonly offset: number;
  readonly sizeBytes: number;
  /** Of this allocation alone. */
  readonly generation: number;
}

/** Blocks live now, and the bytes that were asked for them. */
export interface PoolUse {
  readonly blocks: number;
  readonly usedBytes: number;
}

export interface PoolStatistics extends PoolUse {
  /** Most of `usedBytes` so far. */
  readonly peakBytes: number;
  /** Taken from the device. */
  readonly heldBytes: number;
  /** Held and in no live block; what is neither free nor used is lost to rounding. */
  readonly freeBytes: number;
  /** Since the pool was made. */
  readonly allocations: number;
}

export interface GpuMemoryPool {
  /**
   * A block with undefined contents.
   * @throws MemoryError MEMORY_EXHAUSTED, or MEMORY_LIMIT for more than the device's largest buffer
   */
  allocate(request: PoolRequest): PoolBlock;
  /** @throws MemoryError MEMORY_STALE_HANDLE, having changed nothing */
  free(block: PoolBlock): void;
  ownedBy(owner: PoolOwner): PoolUse;
  /** Frees what an owner that is gone has left; returns how many blocks. */
  freeOwnedBy(owner: PoolOwner): number;
  /** Gives wholly free chunks back to the device; returns their bytes. */
  trim(): number;
  statistics(): PoolStatistics;
}

const ONE_STREAM: DeviceStreams = Object.freeze({ count: 1, record: () => 0, isDone: () => true });

/** Defaults of `createGpuMemoryPool`. */
export const gpuMemoryPoolDefaults: Readonly<{ streams: DeviceStreams; chunkBytes: number }> =
  Object.freeze({ streams: ONE_STREAM, chunkBytes: 256 * 2 ** 20 });

function resolvePoolOptions(options: GpuMemoryPoolOptions): Required<GpuMemoryPoolOptions> {
  const resolved = { ...gpuMemoryPoolDefaults, ...options };
  const { device, memory, streams, chunkBytes, ...others } = resolved;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    throw new MemoryError('MEMORY_OPTION_INVALID', `createGpuMemoryPool has no option ${unknown}; `
      + 'it has device, memory, streams and chunkBytes');
  }
  requireCount('device', device, 0, MAX_GPUS - 1);
  requireCount('streams.count', streams.count, 1, POOL_STREAMS_MAX);
  requireCount('chunkBytes', chunkBytes, POOL_ALIGN_BYTES, Number.MAX_SAFE_INTEGER);
  requireCount('memory.bufferBytes', memory.bufferBytes, POOL_ALIGN_BYTES, Number.MAX_SAFE_INTEGER);
  return { device, memory, streams, chunkBytes };
}

function requireCount(name: string, value: number, min: number, max: number): void {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return;
  throw new MemoryError('MEMORY_OPTION_INVALID',
    `the pool's ${name} is ${value}, must be an integer from ${min} to ${max}`);
}

/** @throws MemoryError MEMORY_OPTION_INVALID */
export function createGpuMemoryPool(options: GpuMemoryPoolOptions): GpuMemoryPool {
  return new Pool(resolvePoolOptions(options));
}

interface Live {
  readonly block: PoolBlock;
  readonly room: Room;
  readonly owner: PoolOwner;
  readonly stream: number;
}

class Pool implements GpuMemoryPool {
  readonly #device: number;
  readonly #memory: DeviceMemory;
  readonly #order: DeviceStreams;
  readonly #streams: readonly StreamMemory[];
  readonly #bufferBytes: number;
  readonly #chunkBytes: number;
  readonly #live = new Map<number, Live>();
  readonly #owners = new Map<PoolOwner, Set<Live>>();
  #chunks = 0;
  #allocations = 0;
  #heldBytes = 0;
  #usedBytes = 0;
  #peakBytes = 0;
  /** Used, and lost to rounding. */
  #takenBytes = 0;

  constructor({ device, memory, streams, chunkBytes }: Required<GpuMemoryPoolOptions>) {
    this.#device = device;
    this.#memory = memory;
    this.#order = streams;
    this.#streams = Array.from({ length: streams.count }, () => new StreamMemory());
    this.#bufferBytes = alignedDown(memory.bufferBytes);
    this.#chunkBytes = alignedDown(Math.min(memory.bufferBytes, chunkBytes));
  }

  allocate({ sizeBytes, owner, stream }: PoolRequest): PoolBlock {
    this.#checkRequest(sizeBytes, stream);
    const room = this.#take(sizeBytes, stream) ?? this.#takeTrimmed(sizeBytes, stream);
    this.#allocations += 1;
    const { chunk: { buffer }, offset } = room;
    const generation = this.#allocations;
    const block = Object.freeze({ device: this.#device, buffer, offset, sizeBytes, generation });
    const live = { block, room, owner, stream };
    this.#live.set(generation, live);
    const owned = this.#owners.get(owner);
    if (owned === undefined) this.#owners.set(owner, new Set([live]));
    else owned.add(live);
    this.#takenBytes += room.sizeBytes;
    this.#usedBytes += sizeBytes;
    this.#peakBytes = Math.max(this.#peakBytes, this.#usedBytes);
    return block;
  }

  free(block: PoolBlock): void {
    const live = this.#live.get(block.generation);
    const isLive = live !== undefined && live.block.device === block.device
      && live.block.buffer === block.buffer && live.block.offset === block.offset;
    if (isLive) return this.#free(live);
    throw new MemoryError('MEMORY_STALE_HANDLE',
      `no live block of generation ${block.generation} at ${block.offset} of buffer `
      + `${block.buffer} of device ${block.device}; it was freed, or is of another pool`);
  }

  ownedBy(owner: PoolOwner): PoolUse {
    const owned = [...this.#owners.get(owner) ?? []];
    const usedBytes = owned.reduce((bytes, { block }) => bytes + block.sizeBytes, 0);
    return { blocks: owned.length, usedBytes };
  }

  freeOwnedBy(owner: PoolOwner): number {
    const owned = [...this.#owners.get(owner) ?? []];
    for (const live of owned) this.#free(live);
    return owned.length;
  }

  trim(): number {
    const before = this.#heldBytes;
    this.#trimBetween(0, Infinity);
    return before - this.#heldBytes;
  }

  statistics(): PoolStatistics {
    return {
      blocks: this.#live.size,
      usedBytes: this.#usedBytes,
      peakBytes: this.#peakBytes,
      heldBytes: this.#heldBytes,
      freeBytes: this.#heldBytes - this.#takenBytes,
      allocations: this.#allocations,
    };
  }

  #trimBetween(aboveBytes: number, belowBytes: number): void {
    for (const { chunks } of this.#streams) {
      for (const chunk of chunks.unused()) {
        if (chunk.sizeBytes <= aboveBytes || chunk.sizeBytes >= belowBytes) continue;
        chunks.remove(chunk);
        this.#heldBytes -= chunk.sizeBytes;
        this.#memory.free(chunk.buffer);
      }
    }
  }

  #free(live: Live): void {
    const { block, room, owner, stream } = live;
    this.#live.delete(block.generation);
    const owned = this.#owners.get(owner);
    owned?.delete(live);
    if (owned?.size === 0) this.#owners.delete(owner);
    this.#takenBytes -= room.sizeBytes;
    this.#usedBytes -= block.sizeBytes;
    if (this.#streams[stream].give(room)) room.chunk.event = this.#order.record(stream);
  }

  #take(sizeBytes: number, stream: number): Room | undefined {
    const own = this.#streams[stream];
    const room = own.take(sizeBytes);
    if (room !== undefined) return room;
    const chunk = this.#chunkOfOthers(sizeBytes, stream) ?? this.#newChunk(sizeBytes);
    if (chunk === undefined) return undefined;
    own.chunks.add(chunk);
    return own.take(sizeBytes);
  }

  #takeTrimmed(sizeBytes: number, stream: number): Room {
    this.trim();
    const own = this.#streams[stream];
    const room = this.#take(sizeBytes, stream) ?? own.takeAnySlot(sizeBytes);
    if (room !== undefined) return room;
    const { usedBytes, heldBytes, freeBytes } = this.statistics();
    throw new MemoryError('MEMORY_EXHAUSTED',
      `no room for ${sizeBytes} bytes: ${usedBytes} are in use, ${heldBytes} held from the device, `
      + `${freeBytes} of them free, the largest piece ${own.largestFree}`);
  }

  /** A chunk that another stream does not use any more. */
  #chunkOfOthers(sizeBytes: number, stream: number): Chunk | undefined {
    const least = alignedBytes(sizeBytes);
    for (const [index, { chunks }] of this.#streams.entries()) {
      if (index === stream) continue;
      const chunk = chunks.unused().find((one) =>
        one.sizeBytes >= least && this.#order.isDone(one.event));
      if (chunk === undefined) continue;
      chunks.remove(chunk);
      return chunk;
    }
    return undefined;
  }

  #newChunk(sizeBytes: number): Chunk | undefined {
    const least = alignedBytes(sizeBytes);
    if (least > this.#chunkBytes) this.#trimBetween(this.#chunkBytes, least);
    const share = alignedDown(Math.floor(this.#heldBytes / 4));
    const grown = Math.max(share, CHUNK_BYTES_MIN, chunkBytesFor(sizeBytes));
    const wanted = Math.max(least, Math.min(grown, this.#chunkBytes));
    for (const size of [wanted, least]) {
      const buffer = this.#memory.allocate(size);
      if (buffer === undefined) continue;
      this.#heldBytes += size;
      this.#chunks += 1;
      return { buffer, sizeBytes: size, number: this.#chunks, event: 0, first: undefined };
    }
    return undefined;
  }

  #checkRequest(sizeBytes: number, stream: number): void {
    if (!Number.isSafeInteger(sizeBytes) || sizeBytes < 0) {
      throw new MemoryError('MEMORY_OPTION_INVALID',
        `a block of ${sizeBytes} bytes was asked for, must be an integer from 0`);
    }
    if (this.#streams[stream] === undefined) {
      throw new MemoryError('MEMORY_LIMIT',
        `a block for stream ${stream}, the device has ${this.#streams.length}`);
    }
    if (sizeBytes > this.#bufferBytes) {
      throw new MemoryError('MEMORY_LIMIT',
        `a block of ${sizeBytes} bytes, the device's largest buffer has ${this.#bufferBytes}`);
    }
    if (this.#live.size >= POOL_BLOCKS_MAX) {
      throw new MemoryError('MEMORY_LIMIT', `all ${POOL_BLOCKS_MAX} blocks of the pool are in use`);
    }
  }
}

function alignedDown(sizeBytes: number): number {
  return sizeBytes - sizeBytes % POOL_ALIGN_BYTES;
}
