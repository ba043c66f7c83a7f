import { describe, expect, it } from 'vitest';
import { simulateCluster } from './cluster-simulation.js';
import { leaseProgram } from './lease-program.js';
import { storeProgram } from './store-program.js';

describe('CLUSTER-C9: clusters come to one view after each window of faults', () => {
  it.each([[3, 10], [4, 8], [5, 6], [7, 2]])('of %i nodes, %i seeds', async (nodes, seeds) => {
    let removals = 0;
    for (let seed = 1; seed <= seeds; seed += 1) {
      const report = await simulateCluster({ seed, nodes, windows: 2 });
      expect(report.violations, `seed ${seed}`).toEqual([]);
      removals += report.removals;
    }
    expect(removals).toBeGreaterThan(seeds);
  });
});

describe('CLUSTER-C2: so do clusters most of whose nodes observe', () => {
  it.each([[12, 5, 3, 3], [8, 3, 3, 2]])('%i nodes, %i voters, %i seeds, %i windows', async (
    nodes, votersMax, seeds, windows,
  ) => {
    let leasesOfObservers = 0;
    for (let seed = 1; seed <= seeds; seed += 1) {
      const programs = [storeProgram, leaseProgram];
      const report = await simulateCluster({ seed, nodes, votersMax, windows, programs });
      expect(report.violations, `seed ${seed}`).toEqual([]);
      expect(report.counts['snapshotsInstalled'], `seed ${seed}`).toBeGreaterThan(0);
      leasesOfObservers += report.counts['leasesOfObservers'] ?? 0;
    }
    expect(leasesOfObservers).toBeGreaterThanOrEqual(seeds);
  });
});

it('CLUSTER-C9: an only voter keeps its disk, without which no cluster is left', async () => {
  const report = await simulateCluster({ seed: 1, nodes: 3, votersMax: 1, windows: 6 });
  expect(report.violations).toEqual([]);
});
