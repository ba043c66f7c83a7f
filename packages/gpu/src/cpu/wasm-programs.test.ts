import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { randomOperations } from '../fixtures/random-operations.js';
import type { RandomOperations } from '../fixtures/random-operations.js';
import { randomTask } from '../fixtures/random-task.js';
import { fuseMaps } from '../fuse-maps.js';
import { runOnce } from '../testing/index.js';
import { randomInputs, randomMaps } from '../testing/random-maps.js';
import { LinkedModule } from '../wasm/linked-module.js';
import { cpu } from './cpu.js';

const SEEDS = 150;
const BYTES = 2 ** 27;

/** Pages that nothing touches take no memory. */
const arena = createHostArena({ id: 42, sizeBytes: 2 ** 31 + BYTES });

const PROGRAMS: Readonly<Record<string, (seed: number) => RandomOperations>> = {
  operations: randomOperations,
  maps: (seed) => {
    const program = fuseMaps(randomMaps(seed));
    return { program, inputs: randomInputs(program, seed) };
  },
  gradients: (seed) => {
    const task = randomTask({ seed, edges: [0, 2, 3, 5, 7], sum: seed % 2 === 0 });
    return { program: task.program, inputs: new Map([...task.samples, ...task.parameters]) };
  },
};

describe.for([0, 2 ** 31])('WASM-1: at addresses from %i on', (offset) => {
  const allocator = createAllocator({ arena, offset, sizeBytes: BYTES });

  /** Numbers, so that NaN equals NaN whatever its bits, and 0 does not equal −0. */
  function resultsOf({ program, inputs }: RandomOperations, wasm: false | 'always'): number[][] {
    const backend = cpu({ wasm })({ arenas: [arena], allocator });
    const results = [...runOnce(backend, program, inputs).values()];
    backend.close();
    return results.map((elements) => Array.from(elements));
  }

  it.for(Object.entries(PROGRAMS))('random %s have the bits of TypeScript', ([, draw]) => {
    const called = vi.spyOn(LinkedModule.prototype, 'functionOn');
    onTestFinished(() => called.mockRestore());
    let emitted = 0;
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const drawn = draw(offset + seed);
      called.mockClear();
      expect(resultsOf(drawn, 'always'), `seed ${seed}`).toEqual(resultsOf(drawn, false));
      emitted += Number(called.mock.calls.length > 0);
    }
    expect(emitted).toBeGreaterThan(SEEDS / 3);
  });
});
