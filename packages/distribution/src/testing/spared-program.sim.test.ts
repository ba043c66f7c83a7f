/**
 * Clusters of which a minority has all the faults, sound ones and ones that are broken on purpose.
 * @module-tag long
 */
import { afterEach, expect, test, vi } from 'vitest';
import { SecondOpinions } from '../cluster/second-opinions.js';
import { toldOf } from '../fixtures/mistakes.js';
import type { Mistake } from '../fixtures/mistakes.js';
import { Roster } from '../membership/roster.js';
import { HeldLeases } from '../raft/held-leases.js';
import { RaftNode } from '../raft/raft-node.js';
import { simulateCluster } from './cluster-simulation.js';
import { storeProgram } from './store-program.js';

afterEach(() => void vi.restoreAllMocks());

test.each([
  { consensus: 'raft', nodes: 3, victims: 1, seeds: 40 },
  { consensus: 'raft', nodes: 5, victims: 2, seeds: 15 },
  { consensus: 'raft', nodes: 8, victims: 1, seeds: 5, votersMax: 3 },
  { consensus: 'etcd', nodes: 3, victims: 1, seeds: 20 },
  { consensus: 'etcd', nodes: 5, victims: 2, seeds: 8 },
] as const)('SPARED-1 to -4: $consensus, $victims of $nodes nodes', async ({ seeds, ...given }) => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violations, counts } =
      await simulateCluster({ ...given, seed, windows: 1, programs: [storeProgram] });
    expect(violations, `seed ${seed}`).toEqual([]);
    expect(counts['sparedCalls'], `seed ${seed}`).toBeGreaterThan(20);
  }
});

test('nothing is asked of the others where half of the voters may fail', async () => {
  const options = { seed: 1, nodes: 5, votersMax: 3, victims: 2, windows: 1 };
  expect((await simulateCluster(options)).counts).not.toHaveProperty('sparedCalls');
});

/** Only the founder stands for election. */
function keepFirstLeader(): void {
  const { tick } = RaftNode.prototype;
  vi.spyOn(RaftNode.prototype, 'tick').mockImplementation(function (this: RaftNode) {
    if (this.id === 'n0') tick.call(this);
  });
}

const MISTAKES: readonly Mistake[] = [
  {
    what: 'SPARED-1: a removal without a second opinion',
    make: () =>
      void vi.spyOn(SecondOpinions.prototype, 'seconded').mockImplementation((due) => due),
    options: { consensus: 'etcd' },
    sentence: /: n[12] ends, at /,
  },
  {
    what: 'SPARED-2: belief in hearsay',
    make: () => void vi.spyOn(Roster.prototype, 'isHearsay').mockReturnValue(false),
    sentence: /: n[12] suspects n[12], at /,
  },
  { what: 'SPARED-3: a lapse', make: keepFirstLeader, sentence: /loses its lease, at / },
  { what: 'SPARED-3: an outage', make: keepFirstLeader, sentence: /for 8000 ms n[12] cannot read/ },
  {
    what: 'SPARED-3: a lease that never comes',
    make: () => void vi.spyOn(HeldLeases.prototype, 'grant').mockReturnValue(),
    sentence: /for 8000 ms n[12] cannot get a lease/,
  },
];

test.each(MISTAKES)('$what is found', async (mistake) => {
  expect(await toldOf(mistake, { nodes: 3, victims: 1, windows: 1 })).toMatch(mistake.sentence);
});
