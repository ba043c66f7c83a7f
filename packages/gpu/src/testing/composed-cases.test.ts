import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { cpu } from '../cpu/cpu.js';
import { composedErrors } from './operation-errors.js';
import { gelu } from './oracle/composed.js';

/** Units in the last place. A sum near 0 keeps the roundings of its larger partial sums. */
const BOUNDS = {
  sigmoid: 2, silu: 2, gelu: 2, rowSum: 32, rowMax: 0, sum: 32, mean: 2, crossEntropy: 2,
  maxPool2d: 0, averagePool2d: 2, scatter: 32, dropout: 1,
};

test('KERNELS-K4: operations that are made of others mean what their own loops say', () => {
  const arena = createHostArena({ id: 35, sizeBytes: 2 ** 22 });
  const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
  const errors = new Map(composedErrors(backend).map(({ name, largest }) => [name, largest]));
  backend.close();
  expect([...errors.keys()]).toEqual(Object.keys(BOUNDS));
  for (const [name, bound] of Object.entries(BOUNDS)) {
    expect(errors.get(name), `error of ${name}`).toBeLessThanOrEqual(bound);
  }
});

test('the loop of gelu has the chances of the normal distribution', () => {
  expect(gelu(1)).toBeCloseTo(0.841_344_746_069, 11);
  expect(gelu(-2)).toBeCloseTo(-2 * 0.022_750_131_948, 11);
});
