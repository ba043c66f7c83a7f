import { expect, it } from 'vitest';
import { simulateGroup } from './group-simulation.js';

const SEEDS = 8;

it(`CLUSTER-C9: ${SEEDS} groups of raft() members keep their promises for a minute`, async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const report = await simulateGroup({ seed, nodes: 3 + 2 * (seed % 2), minutes: 1 });
    expect(report.violations, `seed ${seed}`).toEqual([]);
    expect(report.committed).toBeGreaterThan(100);
  }
});

it('SUBMISSIONS-2, CONSENSUS-1: they do under bursts that pass every limit', async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const nodes = 3 + 2 * (seed % 2);
    const report = await simulateGroup({ seed, nodes, minutes: 1, load: 'bursts' });
    expect(report.violations, `seed ${seed}`).toEqual([]);
    expect(report.committed).toBeGreaterThan(1_000);
    expect(report.operations - report.committed, 'refused').toBeGreaterThan(100);
  }
});

it('CLUSTER-C9: a seed gives the same run again', async () => {
  const options = { seed: 1, nodes: 3, minutes: 0.2 };
  const first = await simulateGroup(options);
  expect(await simulateGroup(options)).toEqual(first);
  expect((await simulateGroup({ ...options, seed: 2 })).trace).not.toBe(first.trace);
});
