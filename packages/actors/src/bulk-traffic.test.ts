import { expect, test } from 'vitest';
import { BulkTraffic } from './bulk-traffic.js';
import { steppedSystem } from './testing/index.js';

function views() {
  const [one, other] = steppedSystem({ behaviours: [] }).workers;
  return { counter: new BulkTraffic(one.thread), reader: new BulkTraffic(other.thread) };
}

test('BULK-1: 512 KiB between two waits are heavy for 5 ms; less does not add up', () => {
  const { counter, reader } = views();
  const after = (kiB: number, nowMs: number): boolean => {
    counter.add(kiB * 1_024);
    return reader.isHeavy(nowMs);
  };
  expect([after(511, 1), after(511, 2), after(512, 3), after(0, 7.9), after(0, 8)])
    .toEqual([false, false, true, true, false]);
});

test('BULK-1: the count may wrap around', () => {
  const { counter, reader } = views();
  for (let gibibyte = 0; gibibyte < 5_000; gibibyte++) {
    counter.add(2 ** 30);
    expect([reader.isHeavy(gibibyte * 10), reader.isHeavy(gibibyte * 10 + 5)])
      .toEqual([true, false]);
  }
});
