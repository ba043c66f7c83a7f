import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { EndedStandIns, KEPT } from './ended-stand-ins.js';
import type { StandIn } from './peer.js';

function scene() {
  const time = virtualTime();
  const ended = new EndedStandIns(time.timers);
  let keys = 0;
  const add = (count: number): void => {
    for (let n = 0; n < count; n++) ended.add(keys++, {} as StandIn);
  };
  const has = (key: number): boolean => ended.get(key) !== undefined;
  return { time, ended, add, has };
}

test('ENDED-1: a burst is kept for its time, the last of it for good', () => {
  const { time, ended, add, has } = scene();
  add(3_000);
  time.advance(KEPT.ms - 1);
  add(2_000);
  expect(ended.size).toBe(5_000);
  time.advance(KEPT.ms);
  expect(has(3_000)).toBe(true);
  time.advance(1);
  expect([ended.size, has(4_999), time.pending]).toEqual([KEPT.least, true, 0]);
});

test('ENDED-1: of too many the older half goes, and the others keep their time', () => {
  const { time, ended, add, has } = scene();
  add(2_000);
  time.advance(2 * KEPT.ms - 1);
  add(KEPT.most - ended.size + 1);
  expect([ended.size, has(2_000)]).toEqual([KEPT.most / 2 + 1, false]);
  time.advance(1);
  expect(ended.size).toBe(KEPT.most / 2 + 1);
});
