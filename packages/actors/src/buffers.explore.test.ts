/** Buffers of a worker that dies at each access, and shares that end at once (ACTORS-P1). */
import { instrumentWords, withInstrumentedAtomics } from '@ganglion/memory/testing';
import { expect, test } from 'vitest';
import { THREAD_OWNER } from './buffers.js';
import { DyingWorker, FAR, NEAR } from './fixtures/dying-worker.js';
import { filled, inUse, Scale, Shelf, sumOf } from './fixtures/porters.js';
import { SystemMemory, ThreadHeap } from './memory.js';

/** The main thread keeps one share. @returns the blocks that were lost */
async function perform(stage: DyingWorker): Promise<number> {
  const allocate = (size: number) => stage.main.buffers.allocate(THREAD_OWNER, size);
  const [near, far] = [stage.spawnOf(Scale, NEAR, {}, 0), stage.spawnOf(Scale, FAR, {}, 0)];
  const shelf = stage.spawnOf(Shelf, NEAR, undefined, 0);
  const kept = filled({ allocate }, 64, 1);
  near.tell.weigh({ times: 1, block: kept.share() });
  near.tell.double({ to: far, block: filled({ allocate }, 64, 1) });
  near.tell.passAndFail({ to: far, block: kept.share() });
  shelf.tell.make({ sizeBytes: 64 });
  shelf.tell.lend({ to: far });
  shelf.tell.hoard({ block: kept.share() });
  await stage.settle();
  for (const each of [near, shelf]) stage.kill(each, true);
  await stage.settle();
  expect(far.alive).toBe(true);
  filled({ allocate }, 64, 9).free();
  expect(sumOf(kept)).toBe(64);
  kept.free();
  const { blocks, slots } = inUse(stage.memory);
  expect(slots).toBe(0);
  return blocks;
}

const LONG = { tags: ['long'] };

test('OWNED-1, -2: a death frees no share twice, and loses one block at most', LONG, async () => {
  const whole = new DyingWorker([Scale, Shelf], []);
  const before = whole.accesses;
  expect(await perform(whole)).toBe(0);
  const lost: number[] = [];
  for (let death = 1; death <= whole.accesses - before; death++) {
    const stage = new DyingWorker([Scale, Shelf], [death]);
    lost.push(await perform(stage).catch((cause: unknown) => {
      throw new Error(`with a death at access ${death}`, { cause });
    }));
    expect(stage.deaths).toBe(1);
  }
  expect(Math.max(...lost)).toBe(1);
  // Only within a move or a free.
  expect(lost.filter((blocks) => blocks > 0).length).toBeLessThan(lost.length / 8);
});

test('SHARES-1: of two that let go at once one frees the block, which then has no shares', () => {
  for (const moment of [1, 2, 3]) {
    const stage = new DyingWorker([], []);
    const { memory, main: { heap } } = stage;
    const block = heap.allocateShareable(64, 0);
    heap.share(block);
    let left = Infinity;
    const seen = new SystemMemory(memory.sizes, memory.region.memory, ({ words, longs }) => ({
      longs,
      words: instrumentWords(words, ({ word, write }) => {
        if (--left === 0) stage.asOthers(() => heap.free(block));
        const before = words[word];
        if (write !== undefined) words[word] = write(before);
        return before;
      }),
    }));
    withInstrumentedAtomics(() => {
      const other = new ThreadHeap(seen, FAR);
      left = moment;
      other.free(block);
    });
    expect([inUse(memory).blocks, heap.isShared(block)]).toEqual([0, false]);
  }
});
