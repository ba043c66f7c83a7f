/** Mail that waits for the actor of a key or a singleton must not keep that actor from starting. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { pass } from '../fixtures/stepping.js';
import { value } from '../kinds.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedSystem } from '../testing/stepped.js';

let handled = 0;

export const Store = actor(import.meta.url, 'Store', {
  init: (_self, key: string) => key,
  messages: { put: value<string>() },
  receive: { put: () => void (handled += 1) },
});

const STORES = {
  key: (system: SteppedSystem) => system.sharded('stores', Store).of('one'),
  singleton: (system: SteppedSystem) => system.singleton('store', Store, 'one'),
};

test.for(Object.entries(STORES))(
  'LAST-SEGMENT-1: a %s starts although its mail has filled the heap',
  async ([, storeOn]) => {
    const nodes = steppedCluster(['a'], { behaviours: [Store], workers: 1, heapMiB: 4 });
    const store = storeOn(nodes.system('a'));
    let sent = 0;
    handled = 0;
    expect(() => {
      for (; ; sent++) store.tell.put('x'.repeat(100_000));
    }).toThrow(/heapMiB/);
    await pass(nodes, 10_000, 100);
    expect([handled, sent]).toEqual([23, 23]);
  },
);

test('LAST-SEGMENT-1: with no more segments than threads, any thread may take the last', () => {
  const nodes = steppedCluster(['a'], { behaviours: [Store], workers: 1, heapMiB: 3 });
  const { heap } = nodes.system('a').main;
  expect([1, 2, 3].map(() => heap.tryAllocate(2 ** 20))).not.toContain(0);
});
