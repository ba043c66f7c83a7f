import { seededRandom } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { MEASURED } from '../fixtures/cluster-machines.js';
import { LoadBoard } from './load-board.js';
import { LoadReporter } from './load-reporter.js';

it.each([
  [0, []], [1, [1, 1, 1, 1]], [2, [2, 2]], [8, [3, 3]],
])('with %i others, a report for four goes to %j of them in turn', async (others, rounds) => {
  const time = virtualTime();
  const told: number[] = [];
  const reporter = new LoadReporter({
    id: 'a', boot: 'first', gpus: [], loadMs: 60_000, clock: time.clock, random: seededRandom(1),
    probe: { sample: async () => MEASURED },
    board: new LoadBoard(),
    timings: { gossipFanout: 3 },
    others: () => Array.from({ length: others }, (_, n) => ({ address: `n${n}` })),
    sentMax: () => 4,
    spread: (addresses) => void told.push(new Set(addresses).size),
  });
  for (let tick = 0; tick < 10; tick += 1) {
    reporter.tick(time.clock.monotonicMs());
    await time.run(200);
  }
  expect(told).toEqual(rounds);
});
