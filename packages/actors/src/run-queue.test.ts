import { expect, test } from 'vitest';
import { PASSED_OVER_MAX } from './contract/scheduling.js';
import { FRONT_ENTRIES, PrivateBlock, TOP_ENTRIES } from './private-block.js';
import { AHEAD_MAX, RunQueue } from './run-queue.js';

function drain(queue: RunQueue): number[] {
  const entries: number[] = [];
  for (let index = queue.pop(); index !== 0; index = queue.pop()) entries.push(index);
  return entries;
}

test('first in, first out; the last can be taken from the tail', () => {
  const queue = new RunQueue(8);
  for (const index of [1, 2, 3, 4]) queue.push(index);
  expect([queue.popLast(), queue.size]).toEqual([4, 3]);
  expect(drain(queue)).toEqual([1, 2, 3]);
  expect([queue.popLast(), queue.pop(), queue.size]).toEqual([0, 0, 0]);
});

test('RUN-QUEUE-1: what is pushed first runs next, the last such before the others', () => {
  const queue = new RunQueue(8);
  queue.push(1);
  queue.push(2);
  queue.pushFirst(3);
  queue.pushFirst(4);
  queue.push(5);
  expect(drain(queue)).toEqual([4, 3, 1, 2, 5]);
});

test('RUN-QUEUE-1: after every 64 that were pushed first, the others that wait run once', () => {
  const queue = new RunQueue(512);
  for (const index of [1, 2, 3]) queue.push(index);
  const ran: number[] = [];
  queue.pushFirst(1_000);
  for (let next = 1_001; ran.length < 2 * AHEAD_MAX + 6; next++) {
    const index = queue.pop();
    ran.push(index);
    if (index < 1_000) queue.push(index);
    queue.pushFirst(next);
  }
  const row = Array.from({ length: AHEAD_MAX }, () => 0);
  expect(ran.map((index) => (index < 1_000 ? index : 0))).toEqual([
    ...row, 1, 2, 3, ...row, 1, 2, 3,
  ]);
});

test('RUN-QUEUE-1: those pushed first go on when the others were taken meanwhile', () => {
  const queue = new RunQueue(128);
  for (const index of [1, 2]) queue.push(index);
  for (let index = 10; index < 10 + AHEAD_MAX + 2; index++) queue.pushFirst(index);
  for (let ran = 0; ran < AHEAD_MAX; ran++) queue.pop();
  expect([queue.pop(), queue.popLast(), queue.size]).toEqual([1, 2, 2]);
  queue.push(3);
  expect(drain(queue)).toEqual([3, 11, 10]);
});

test('RUN-QUEUE-1: the tail can be taken from those pushed first', () => {
  const queue = new RunQueue(16);
  for (const index of [1, 2]) queue.push(index);
  for (const index of [3, 4, 5]) queue.pushFirst(index);
  const last = [queue.popLast(), queue.popLast(), queue.popLast()];
  queue.push(6);
  expect([last, drain(queue)]).toEqual([[2, 1, 3], [5, 4, 6]]);
});

test('RUN-QUEUE-2: what overflows the front keeps its order, and closes it meanwhile', () => {
  const own = new Int32Array(PrivateBlock.size / 4);
  const { frontHead, frontTail, frontLimit } = PrivateBlock.plain;
  own[frontHead] = own[frontTail] = 2 ** 31 - 5;
  const queue = new RunQueue(2 * FRONT_ENTRIES, own);
  const indices = Array.from({ length: FRONT_ENTRIES + 2 }, (_, n) => 2 + n);
  queue.push(1);
  expect([queue.pop(), own[frontLimit]]).toEqual([1, FRONT_ENTRIES]);
  for (const index of indices) queue.push(index);
  expect([queue.pop(), own[frontLimit]]).toEqual([2, 0]);
  queue.push(1);
  expect(indices.map(() => queue.pop())).toEqual([...indices.slice(1), 1]);
});

test('RUN-QUEUE-3: what overflows the top keeps its order, at both ends', () => {
  const queue = new RunQueue(4 * TOP_ENTRIES);
  const indices = Array.from({ length: 2 * TOP_ENTRIES + 5 }, (_, n) => 1 + n);
  for (const index of indices) queue.pushFirst(index);
  expect([queue.size, queue.pop(), queue.popLast()]).toEqual([indices.length, indices.at(-1), 1]);
  expect(drain(queue)).toEqual(indices.slice(1, -1).toReversed());
});

test('RUN-QUEUE-4: who was pushed first runs, though a newer one comes for each that ran', () => {
  const queue = new RunQueue(8);
  for (const index of [1, 2, 3]) queue.pushFirst(index);
  const ran: number[] = [];
  for (let pops = 0; pops < 2 * PASSED_OVER_MAX; pops++) {
    const index = queue.pop();
    if (index === 3) queue.pushFirst(index);
    else ran.push(index);
  }
  expect([ran, drain(queue)]).toEqual([[1, 2], [3]]);
});

test('RUN-QUEUE-4: under a chain, the k-th oldest runs after k times 8,192 new ones', () => {
  const queue = new RunQueue(8);
  for (const index of [1, 2, 3, 4]) queue.pushFirst(index);
  const passedOver: number[] = [];
  for (let links = 0; links < 4 * 8_192;) {
    if (queue.pop() !== 4) passedOver.push(links);
    else {
      links += 1;
      queue.pushFirst(4);
    }
  }
  expect(passedOver).toEqual([8_192, 2 * 8_192, 3 * 8_192]);
});

test.each(['push', 'pushFirst'] as const)(
  'SCHEDULER-1: with stale entries, %s takes more than there are actors and loses none',
  (method) => {
    const queue = new RunQueue(4);
    const indices = Array.from({ length: FRONT_ENTRIES + 50 }, (_, n) => 1 + n);
    for (const index of indices) queue[method](index);
    expect(drain(queue)).toEqual(method === 'push' ? indices : indices.toReversed());
  },
);
