import { describe, expect, it } from 'vitest';
import { FakeDevice } from '../fixtures/fake-device.js';
import { MAX_SLAB_SIZE, SLAB_CLASSES } from '../slab.js';
import { createGpuMemoryPool, MAX_GPUS, POOL_BLOCKS_MAX } from './gpu-memory-pool.js';
import type { GpuMemoryPool, GpuMemoryPoolOptions, PoolBlock } from './gpu-memory-pool.js';

const KIB = 2 ** 10;
const MIB = 2 ** 20;
const stale = expect.objectContaining({ code: 'MEMORY_STALE_HANDLE' });

function take(pool: GpuMemoryPool, sizeBytes: number, stream = 0): PoolBlock {
  return pool.allocate({ sizeBytes, stream, owner: 'test' });
}

/** The pool of a device of so many MiB. */
function newPool(
  mib: number, options: Partial<GpuMemoryPoolOptions> = {},
): { device: FakeDevice; pool: GpuMemoryPool } {
  const device = new FakeDevice(mib * MIB);
  return { device, pool: createGpuMemoryPool({ device: 0, memory: device, ...options }) };
}

describe('a pool of device memory', () => {
  it('KERNELS-M2: has 16 classes from 256 B to 8 MiB, each twice the one before', () => {
    const { pool } = newPool(1_024);
    const roomOf = (sizeBytes: number): number => {
      const before = pool.statistics();
      const block = take(pool, sizeBytes);
      const after = pool.statistics();
      pool.free(block);
      return after.heldBytes - after.freeBytes - (before.heldBytes - before.freeBytes);
    };
    const classes = Array.from({ length: SLAB_CLASSES }, (_, level) => 256 * 2 ** level);
    expect(classes.at(-1)).toBe(MAX_SLAB_SIZE);
    expect(classes.map(roomOf)).toEqual(classes);
    expect(classes.map((bytes) => roomOf(bytes - 255))).toEqual(classes);
    expect([0, MAX_SLAB_SIZE + 1].map(roomOf)).toEqual([256, MAX_SLAB_SIZE + 256]);
    // A slot may be an eighth larger: that is from 7,456,540.4 bytes on.
    expect([7_456_512, 7_456_513].map(roomOf)).toEqual([7_456_512, MAX_SLAB_SIZE]);
  });

  it('POOL-1: cuts a large block from the smallest piece that holds it', () => {
    const { pool } = newPool(100, { chunkBytes: 100 * MIB });
    const whole = take(pool, 100 * MIB);
    pool.free(whole);
    const blocks = [12, 1, 10, 1, 16, 1].map((mib) => take(pool, mib * MIB + 8 * MIB));
    for (const index of [0, 2, 4]) pool.free(blocks[index]);
    const offsets = [18, 19, 9, 24].map((mib) => take(pool, mib * MIB).offset / MIB);
    // The 18 at 29; the 20 at 0; then the smallest is the 13 behind all; then the 24 at 56.
    expect(offsets).toEqual([29, 0, 89, 56].map((mib) => expect.closeTo(mib)));
  });

  it('CHUNKS-2: of equal pieces the first chunk\'s is taken, then the lowest', () => {
    const { pool } = newPool(64);
    for (const whole of [27, 27].map((mib) => take(pool, mib * MIB))) pool.free(whole);
    const blocks = Array.from({ length: 6 }, () => take(pool, 9 * MIB));
    for (const index of [5, 1, 3]) pool.free(blocks[index]);
    const again = [9, 9, 9].map((mib) => take(pool, mib * MIB));
    expect(again.map(({ buffer, offset }) => [buffer, offset / MIB]))
      .toEqual([[1, 9], [2, 0], [2, 18]]);
  });

  it('POOL-2: refuses a second free, another device\'s block and an older generation', () => {
    const { pool } = newPool(8);
    const { pool: other } = newPool(8, { device: 1 });
    const block = take(pool, 1_000);
    expect(() => other.free(block)).toThrow(stale);
    take(other, 1_000);
    expect(() => other.free(block)).toThrow(stale);
    const { pool: twin } = newPool(8);
    take(twin, 5 * MIB);
    take(twin, 1_000);
    const second = take(pool, 1_000);
    expect(() => twin.free(second)).toThrow(stale);
    pool.free(second);
    pool.free(block);
    expect(() => pool.free(block)).toThrow(stale);
    const again = take(pool, 1_000);
    expect([again.buffer, again.offset]).toEqual([block.buffer, block.offset]);
    expect(() => pool.free(block)).toThrow('no live block of generation 1 at 0 of buffer 1 of '
      + 'device 0; it was freed, or is of another pool');
    expect(pool.statistics().blocks).toBe(1);
  });

  it('POOL-4: takes growing chunks, and one of its own for a large block', () => {
    const { device, pool } = newPool(1_024, { chunkBytes: 3 * MIB });
    const sizes = (): number[] => [...device.buffers.values()].map((bytes) => bytes / MIB);
    for (let index = 0; index < 16; index++) take(pool, MIB);
    expect(sizes()).toEqual([2, 2, 2, 2, 2, 2.5, 3, 3]);
    take(pool, 30 * MIB + 1);
    expect(sizes().at(-1)).toBe(30 + 256 / MIB);
  });

  it('POOL-6: a large block that keeps growing leaves no chunks behind', () => {
    const { device, pool } = newPool(1_024, { chunkBytes: 3 * MIB });
    take(pool, 9 * MIB);
    for (const mib of [3, 10, 11, 12, 10]) pool.free(take(pool, mib * MIB));
    expect([...device.buffers.values()].map((bytes) => bytes / MIB)).toEqual([9, 3, 12]);
  });

  it('POOL-4: gives back what is wholly free before it says that there is no room', () => {
    const { device, pool } = newPool(64, { chunkBytes: 16 * MIB });
    const blocks = [16, 16, 16, 16].map((mib) => take(pool, mib * MIB));
    pool.free(blocks[1]);
    pool.free(blocks[2]);
    const large = take(pool, 32 * MIB);
    expect(device.buffers.size).toBe(3);
    pool.free(blocks[0]);
    const { allocations } = pool.statistics();
    const ask = (): unknown => take(pool, 17 * MIB);
    expect(ask).toThrow(expect.objectContaining({ code: 'MEMORY_EXHAUSTED' }));
    expect(ask).toThrow('no room for 17825792 bytes: 50331648 are in use, 50331648 held from the '
      + 'device, 0 of them free, the largest piece 0');
    expect(pool.statistics()).toMatchObject({ blocks: 2, allocations, usedBytes: 48 * MIB });
    pool.free(large);
    expect(take(pool, 17 * MIB).sizeBytes).toBe(17 * MIB);
  });

  it('STREAM-MEMORY-1, POOL-4: a slot of a larger class serves where nothing else does', () => {
    const { pool } = newPool(2);
    const blocks = [take(pool, MIB), take(pool, MIB)];
    pool.free(blocks[1]);
    expect(() => take(pool, 2 * MIB)).toThrow('1048576 of them free, the largest piece 1048576');
    expect(take(pool, 10)).toMatchObject({ offset: MIB, sizeBytes: 10 });
    expect(() => take(pool, 10)).toThrow('0 of them free, the largest piece 0');
  });

  it('STREAM-MEMORY-1: a block takes a piece where its slab does not fit', () => {
    const { pool } = newPool(5 * KIB / MIB);
    expect([1_000, 1_000, 1_000].map((bytes) => take(pool, bytes).offset))
      .toEqual([0, 1_024, 2_048]);
    expect(pool.statistics()).toMatchObject({ usedBytes: 3_000, freeBytes: 5 * KIB - 3 * KIB });
  });

  it('counts what each owner has, and frees it when the owner is gone', () => {
    const { pool } = newPool(64);
    const own = (owner: number | string, sizeBytes: number): PoolBlock =>
      pool.allocate({ sizeBytes, owner, stream: 0 });
    const [first] = [own(7, 100), own(7, 9 * MIB), own('7', 50)];
    expect(pool.ownedBy(7)).toEqual({ blocks: 2, usedBytes: 100 + 9 * MIB });
    pool.free(first);
    expect(pool.ownedBy(7)).toEqual({ blocks: 1, usedBytes: 9 * MIB });
    expect([pool.freeOwnedBy(7), pool.freeOwnedBy(7)]).toEqual([1, 0]);
    expect([pool.ownedBy(7), pool.ownedBy('7')])
      .toEqual([{ blocks: 0, usedBytes: 0 }, { blocks: 1, usedBytes: 50 }]);
    expect(pool.statistics()).toMatchObject({
      blocks: 1, usedBytes: 50, peakBytes: 150 + 9 * MIB, allocations: 3,
    });
  });

  it('POOL-3: another stream waits for the event of a chunk that is free', () => {
    const device = new FakeDevice(64 * MIB, 64 * MIB, 2);
    const pool = createGpuMemoryPool({ device: 0, memory: device, streams: device });
    const block = take(pool, 10 * MIB, 0);
    pool.free(block);
    expect(take(pool, 10 * MIB, 1).buffer).toBe(2);
    const again = take(pool, 10 * MIB, 0);
    expect(again.buffer).toBe(1);
    pool.free(again);
    device.done = device.now;
    expect(take(pool, 9 * MIB, 1).buffer).toBe(1);
    expect(device.buffers.size).toBe(2);
  });

  it.each<[string, Partial<GpuMemoryPoolOptions>, string]>([
    ['a device beyond the last', { device: MAX_GPUS }, 'device is 64, must be an integer from 0'],
    ['chunks below a block', { chunkBytes: 100 }, 'chunkBytes is 100, must be an integer from 256'],
    ['no stream', { streams: new FakeDevice(1, 1, 0) }, 'streams.count is 0'],
    ['buffers below a block', { memory: new FakeDevice(MIB, 255) }, 'memory.bufferBytes is 255'],
    ['an unknown option', { size: 64 } as object, 'createGpuMemoryPool has no option size'],
  ])('refuses %s', (_name, options, message) => {
    expect(() => newPool(1, options)).toThrow(expect.objectContaining({
      code: 'MEMORY_OPTION_INVALID', message: expect.stringContaining(message),
    }));
  });

  it.each([
    [-1, 0, 'MEMORY_OPTION_INVALID', 'a block of -1 bytes was asked for'],
    [0.5, 0, 'MEMORY_OPTION_INVALID', 'a block of 0.5 bytes was asked for'],
    [1, 1, 'MEMORY_LIMIT', 'a block for stream 1, the device has 1'],
    [MIB + 1, 0, 'MEMORY_LIMIT', 'of 1048577 bytes, the device\'s largest buffer has 1048576'],
  ])('refuses %d bytes on stream %d', (sizeBytes, stream, code, message) => {
    const { device, pool } = newPool(1);
    expect(() => take(pool, sizeBytes, stream)).toThrow(expect.objectContaining({
      code, message: expect.stringContaining(message),
    }));
    expect(device.buffers.size).toBe(0);
  });

  it('has at most 2^17 live blocks', () => {
    const { device, pool } = newPool(1_024);
    for (let index = 0; index < POOL_BLOCKS_MAX; index++) take(pool, 1);
    expect(() => take(pool, 1)).toThrow('all 131072 blocks of the pool are in use');
    expect(pool.freeOwnedBy('test')).toBe(POOL_BLOCKS_MAX);
    const { heldBytes } = device;
    expect([pool.trim(), device.heldBytes]).toEqual([heldBytes, 0]);
  });
});
