import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { Self } from '../contract/behaviour.js';
import { ACTOR_STACK_SIZE } from '../limits.js';
import { steppedSystem } from '../testing/stepped.js';

let task: (self: Omit<Self<unknown, unknown>, 'ref'>) => void;

const Runner = actor(import.meta.url, 'Runner', {
  state: {},
  messages: { run: {}, idle: {} },
  receive: { run: (self) => task(self), idle: () => undefined },
});

test('ACTORS-S4: scratch is aligned, bounded, zero, and back after a throw', async () => {
  const system = steppedSystem({ behaviours: [Runner] });
  const seen: unknown[] = [];
  task = (self) => {
    self.scratch(3, (outer) => {
      outer.fill(7);
      self.scratch(2, (inner) => seen.push(inner.fill(9).byteOffset, [...outer]));
      for (const size of [ACTOR_STACK_SIZE, -1, 0.5])
        expect(() => self.scratch(size, () => 0)).toThrow('scratch has 0 to 65520 left');
    });
    expect(() => self.scratch(1, (bytes) => bytes)).toThrow('slice() makes a copy');
    seen.push(self.scratch(ACTOR_STACK_SIZE, (bytes) => bytes.every((byte) => byte === 0)));
  };
  system.spawn(0, Runner).tell.run();
  await system.settle();
  expect([seen, system.exits]).toEqual([[16, [7, 7, 7], true], []]);
});

test('leastLoaded spreads over the workers that are neither in a turn nor behind', async () => {
  const system = steppedSystem({ behaviours: [Runner], workers: 4 });
  system.spawn(2, Runner).tell.idle();
  system.step(2, 0);
  system.workers[2]?.scheduler.stealing.share(0);
  const workers = new Set<number>();
  task = (self) => {
    for (let n = 0; n < 20; n++) self.spawn(Runner, {}, { worker: 'leastLoaded' }).tell.run();
    task = ({ worker }) => void workers.add(worker);
  };
  system.spawn(0, Runner).tell.run();
  await system.settle();
  expect([...workers].toSorted()).toEqual([1, 3]);
});
