import { expect, test } from 'vitest';
import { ThreadBlock } from '../layouts.js';
import { steppedSystem } from '../testing/index.js';
import { createSpinGate } from './spin.js';

test('ACTORS-T2: a worker spins only while no more are awake than there are CPUs', () => {
  const { workers } = steppedSystem({ behaviours: [], workers: 4 });
  const gates = [0, 2, 3, 4].map((cpus) => createSpinGate(workers[0].thread, cpus));
  const open = (): readonly boolean[] => gates.map((gate) => gate());
  expect(open()).toEqual([false, false, false, true]);
  for (const { thread } of [workers[1], workers[3]])
    thread.words[thread.mail.threadBlock + ThreadBlock.word.sleeping] = 1;
  expect(open()).toEqual([false, true, true, true]);
});
