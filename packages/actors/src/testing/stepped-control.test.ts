import { expect, test } from 'vitest';
import { steppedSystem } from './stepped.js';

test('two calls of leave both end, as of a system with threads', async () => {
  const system = steppedSystem({ behaviours: [] });
  const ended: number[] = [];
  for (const call of [1, 2]) void system.leave().then(() => ended.push(call));
  await system.settle();
  expect(ended).toEqual([1, 2]);
});
