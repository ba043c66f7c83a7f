import { expect, test } from 'vitest';
import { MAX_ACTORS, MAX_NAMES, MAX_RELATIONS, MAX_TIMERS, MAX_WORKERS } from './limits.js';
import { planOf } from './memory.js';
import { steppedDefaults } from './testing/stepped.js';

test('every size may be at its limit at once', () => {
  const { sizeBytes } = planOf({
    ...steppedDefaults, node: 0, slots: 2 ** 22, heapMiB: 2_048, workers: MAX_WORKERS,
    maxActors: MAX_ACTORS, names: MAX_NAMES, timers: MAX_TIMERS, relations: MAX_RELATIONS,
  });
  expect(sizeBytes).toBeLessThanOrEqual(2 ** 32);
});
