import { seededRandom } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import { SerialHeap } from './serial-heap.js';

test('its top is the lowest, through pushes and pops at random', () => {
  const random = seededRandom(1);
  const heap = new SerialHeap<string>();
  const sorted: number[] = [];
  for (let step = 0; step < 2_000; step++) {
    if (random.below(5) < 3) {
      const serial = random.below(500);
      heap.push(`item ${serial}`, serial);
      sorted.push(serial);
      sorted.sort((one, other) => one - other);
    } else {
      heap.pop();
      sorted.shift();
    }
    expect(heap.top?.item).toBe(sorted.length === 0 ? undefined : `item ${sorted[0]}`);
    expect(heap.secondSerial).toBe(sorted[1] ?? Infinity);
  }
});

test('serials that rise do not make it deep', () => {
  const heap = new SerialHeap<undefined>();
  for (let serial = 0; serial < 100_000; serial++) heap.push(undefined, serial);
  heap.pop();
  expect(heap.top?.serial).toBe(1);
});
