/** Calls that would harm memory which is not theirs: each is refused, and changes nothing. */
import { struct } from '@ganglion/runtime/layout';
import { expect, test } from 'vitest';
import { createAllocator, createAllocatorScope } from './allocator.js';
import { blockHeapWords, createBlockHeap } from './block-heap.js';
import { BLOCK_BYTES_MAX } from './block-heap-thread.js';
import { createBoundedArray } from './bounded-array.js';
import { createBoundedQueue } from './bounded-queue.js';
import { createBuffers } from './buffers.js';
import { createCacheAlignedArray } from './cache-aligned-array.js';
import { createHostArena } from './host-arena.js';
import { createIndexQueue } from './index-queue.js';
import { createRegion, planRegion } from './region.js';
import { createSlab, slabWords } from './slab.js';
import { createSlotPool } from './slot-pool.js';

const classes = [{ sizeBytes: 64, count: 4 }];
const SLAB = { classes, control: 0, data: slabWords(classes).control };
const HEAP = { segments: 1, threads: 1, data: 0, control: BLOCK_BYTES_MAX / 4 };
const HEAP_END = HEAP.control + blockHeapWords(1, 1);
const Pair = struct(8, { a: 'i32', b: 'i32' });
const wordsOf = (count: number): Int32Array => new Int32Array(new SharedArrayBuffer(4 * count));
const coded = (code: string): object => expect.objectContaining({ code });

test.each<readonly [string, (words: Int32Array) => unknown]>([
  ['a bounded queue of 256 records', (words) => createBoundedQueue(words, {})],
  ['a slab', (words) => createSlab(words, SLAB)],
  ['a block heap', (words) => createBlockHeap(words, HEAP).thread(0)],
  ['an index queue', (words) => createIndexQueue(words, { word: 0, capacity: 64 })],
  ['a slot pool', (words) =>
    createSlotPool(words, { count: 1, slots: 0, strideWords: 4, linkWord: 0, control: 16 })],
])('%s is refused where it does not fit', (what, make) => {
  expect(() => make(wordsOf(64)))
    .toThrow(new RegExp(`^${what} ends at word \\d+, the limit is 64`));
});

test('an index between two elements is none', () => {
  const array = createBoundedArray(wordsOf(64), { struct: Pair, capacity: 2, word: 0 });
  for (const a of [1, 2]) array.append({ a, b: a });
  expect(() => array.set(0.5, { a: 7, b: 8 })).toThrow('element 0.5 of 2');
  const buffer = new SharedArrayBuffer(128);
  const lines = createCacheAlignedArray({ struct: Pair, length: 2, buffer, offset: 0 });
  expect(() => lines.set(0.5, { a: 7 })).toThrow('an element is inside its array');
});

test('a slab transfers no free block, to no thread that is none, and has no block of NaN', () => {
  const slab = createSlab(wordsOf(SLAB.data + 64), SLAB);
  const end = slab.thread(0);
  const block = end.allocate(1);
  expect(() => slab.transfer(block, -1)).toThrow(coded('MEMORY_LIMIT'));
  end.free(block, 0);
  expect(() => slab.transfer(block, 1)).toThrow(coded('MEMORY_STALE_HANDLE'));
  expect(() => slab.word(2 ** 24 + 1)).toThrow(coded('MEMORY_STALE_HANDLE'));
  expect(end.allocate(NaN)).toBe(0);
});

test('SLOT-POOL-5: a successor that has allocated does not adopt', () => {
  const successor = createSlab(wordsOf(SLAB.data + 64), SLAB).thread(0);
  successor.allocate(1);
  successor.openAdoption();
  successor.recirculate();
  expect(() => successor.adopt(0, () => undefined)).toThrow('a successor adopts before it takes');
});

test('EXCHANGE-QUEUE-2: the count does not depend on hints that were written late', () => {
  const words = wordsOf(1_024);
  const queue = createBoundedQueue(words, { kind: 'mpmc', capacity: 4, recordWords: 1 });
  const [producer, consumer] = [queue.producer(0), queue.consumer(0)];
  const counts = Array.from({ length: 10 }, (_, round) => {
    for (let n = 0; n < round % 5; n += 1) producer.commit();
    words.fill(0, 0, 32);
    const count = queue.count();
    for (let n = 0; n < count; n += 1) {
      consumer.peek();
      consumer.release();
    }
    return count;
  });
  expect(counts).toEqual([0, 1, 2, 3, 4, 0, 1, 2, 3, 4]);
});

test('BLOCK-HEAP-2: a number between two blocks is none, though a size lies there', () => {
  const heap = createBlockHeap(wordsOf(HEAP_END), HEAP);
  const end = heap.thread(0);
  const block = end.allocate(65);
  expect([heap.isLive(block + 0.5, 65), end.tryFree(block + 0.5, 65)]).toEqual([false, false]);
  expect(end.allocate(1)).not.toBe(block);
});

test.each<readonly [string, (words: Int32Array, text: never) => unknown]>([
  ['the capacity of a queue', (words, capacity) => createBoundedQueue(words, { capacity })],
  ['the word of an array',
    (words, word) => createBoundedArray(words, { struct: Pair, capacity: 2, word })],
  ['the data of a slab', (words, data) => createSlab(words, { classes, control: 0, data })],
])('%s is no text, to which numbers would be appended', (_what, make) => {
  expect(() => make(wordsOf(2 ** 18), '8192' as never)).toThrow(coded('MEMORY_OPTION_INVALID'));
});

test.each([{ control: 0 }, { data: -16 }, { control: HEAP.control + 1 }, { threads: 1.5 }])(
  'a heap is not laid out with %o', (wrong) => {
    expect(() => createBlockHeap(wordsOf(2 * HEAP_END), { ...HEAP, ...wrong }))
      .toThrow(coded('MEMORY_OPTION_INVALID'));
  });

test.each([0, -16, HEAP_END + 1])('the owners of buffers are not kept at word %i', (control) => {
  const words = wordsOf(2 * HEAP_END);
  const heap = createBlockHeap(words, HEAP);
  const layout = { heap, threads: 1, leases: 1, control };
  expect(() => createBuffers(words, layout).thread(0, heap.thread(0)))
    .toThrow(coded('MEMORY_OPTION_INVALID'));
});

test.each([0, 5, NaN])('a slab of four blocks has no block %d, whose words are others', (block) => {
  const slab = createSlab(wordsOf(SLAB.data + 64), SLAB);
  expect(() => slab.word(block)).toThrow(`${block} is no block of this slab`);
  expect(() => slab.transfer(block, 1)).toThrow(`${block} is no block of this slab`);
});

test.each([-1, 1.5, NaN])('nobody cleans up after %d, who cannot have had anything', (dead) => {
  const words = wordsOf(2 * HEAP_END);
  const heap = createBlockHeap(words, HEAP);
  const end = createBuffers(words, { heap, threads: 1, leases: 1, control: HEAP_END })
    .thread(0, heap.thread(0));
  expect(() => end.freeAll(dead)).toThrow(coded('MEMORY_LIMIT'));
  expect(() => end.releaseAll(dead)).toThrow(coded('MEMORY_LIMIT'));
  const adopter = createSlab(wordsOf(SLAB.data + 64), SLAB).thread(0);
  expect(() => adopter.adopt(dead, () => undefined)).toThrow(coded('MEMORY_LIMIT'));
});

test.each([
  -1, NaN, 64.5,
])('an empty heap does not say that it has no room for %d bytes', (sizeBytes) => {
  const heap = createBlockHeap(wordsOf(HEAP_END), HEAP);
  expect(heap.thread(0).allocate(sizeBytes)).toBe(0);
  expect(heap.refusal(sizeBytes)).toEqual(coded('MEMORY_OPTION_INVALID'));
});

test.each([{ c: 1 }, { b: 0.5 }, { list: [1] }])('a write with %o changes no field', (wrong) => {
  const Wide = struct(24, { a: 'i64', b: 'i64', list: ['i32', 2] });
  const array = createBoundedArray(wordsOf(64), { struct: Wide, capacity: 1, word: 0 });
  const element = { a: 1n, b: 2n, list: [3, 4] };
  array.append(element);
  expect(() => array.set(0, { a: 7n, ...wrong } as never)).toThrow(/field|integer/);
  expect(array.get(0)).toEqual(element);
});

test('a scope frees the rest, though one of its blocks was freed past it', () => {
  const allocator = createAllocator({ arena: createHostArena({ id: 1, sizeBytes: 65_536 }) });
  const scope = createAllocatorScope(allocator);
  const [first] = [scope.allocate(64), scope.allocate(64)];
  allocator.free(first);
  expect(() => scope.freeAll()).toThrow(coded('MEMORY_STALE_HANDLE'));
  expect([scope.blockCount, scope.allocatedBytes, allocator.allocatedBytes]).toEqual([0, 0, 0]);
});

test.each([0.5, 2 ** 32])('BLOCK-HEAP-2: a generation that is off by %d frees nothing', (off) => {
  const heap = createBlockHeap(wordsOf(HEAP_END), HEAP);
  const end = heap.thread(0);
  const block = end.allocate(1);
  const generation = heap.generation(block);
  expect(end.tryFree(block, generation + off)).toBe(false);
  expect(end.tryFree(block, generation)).toBe(true);
});

test.each([undefined, NaN, -16, 0.5])('an index queue does not begin at word %s', (word) => {
  expect(() => createIndexQueue(wordsOf(64), { word: word as number, capacity: 2 }))
    .toThrow(coded('MEMORY_OPTION_INVALID'));
});

test.each([0.5, 2 ** 32])('SLAB-2: a block that is off by %d is none, and frees nothing', (off) => {
  const slab = createSlab(wordsOf(SLAB.data + 64), SLAB);
  const end = slab.thread(0);
  const block = end.allocate(1);
  expect(() => end.free(block + off, 0)).toThrow(coded('MEMORY_STALE_HANDLE'));
  expect(() => slab.word(block + off)).toThrow(coded('MEMORY_STALE_HANDLE'));
  expect([slab.isLive(block + off, 0), slab.isLive(block, 0)]).toEqual([false, true]);
});

test.each([
  { strideWords: 0 }, { strideWords: 1.5 }, { linkWord: undefined }, { linkWord: 4 },
  { holderWord: 0 }, { holderWord: 4 }, { rosterWord: 1 }, { slots: 0 }, { slots: -8, control: 64 },
  { control: -16 },
])('SLOT-POOL-1: a pool is not laid out with %o', (wrong) => {
  const layout = { count: 4, control: 0, slots: 8_000, strideWords: 4, linkWord: 0, ...wrong };
  expect(() => createSlotPool(wordsOf(9_000), layout as never))
    .toThrow(coded('MEMORY_OPTION_INVALID'));
});

test.each(['bytes', 'doubles', 'buffer'] as const)('the %s of a region are no words', (view) => {
  const region = createRegion(planRegion([{ name: 'queue', count: 2 ** 14, elementBytes: 4 }]));
  expect(() => createBoundedQueue(region[view] as never, {}))
    .toThrow('a bounded queue of 256 records lies in an Int32Array, such as the words of a region');
});
