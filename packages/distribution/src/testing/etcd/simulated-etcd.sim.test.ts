/**
 * Clusters on a simulated etcd, sound ones and ones whose `etcd()` is broken on purpose.
 * @module-tag long
 */
import { afterEach, expect, test, vi } from 'vitest';
import { Gateway } from '../../etcd/gateway.js';
import { Reads } from '../../etcd/reads.js';
import { Grant } from '../../etcd/session.js';
import { toldOf } from '../../fixtures/mistakes.js';
import type { Mistake } from '../../fixtures/mistakes.js';
import { simulateCluster } from '../cluster-simulation.js';
import { leaseProgram } from '../lease-program.js';
import { storeProgram } from '../store-program.js';

afterEach(() => void vi.restoreAllMocks());

const USUAL =
  { nodes: 3, windows: 2, consensus: 'etcd', programs: [storeProgram, leaseProgram] } as const;

test('CLUSTER-C9, SIMULATED-ETCD-1: clusters on etcd keep their promises', async () => {
  const met = { leases: 0, lateCalls: 0, compactedWatches: 0 };
  for (let seed = 1; seed <= 40; seed += 1) {
    const nodes = seed % 4 === 0 ? 5 : 3;
    const { violations, counts } = await simulateCluster({ ...USUAL, seed, nodes });
    expect(violations, `seed ${seed}`).toEqual([]);
    for (const name of ['leases', 'lateCalls', 'compactedWatches'] as const)
      met[name] += counts[name] ?? 0;
  }
  for (const [name, count] of Object.entries(met)) expect(count, `${name}`).toBeGreaterThan(3);
});

test('CLUSTER-C9: a seed gives the same run again', async () => {
  const options = { ...USUAL, seed: 1 };
  expect(await simulateCluster(options)).toEqual(await simulateCluster(options));
});

function overrateGrants(): void {
  const { extend } = Grant.prototype;
  vi.spyOn(Grant.prototype, 'extend').mockImplementation(function (this: Grant, untilMs) {
    extend.call(this, untilMs + 20_000);
  });
}

function readWithoutAsking(): void {
  vi.spyOn(Reads.prototype, 'read').mockResolvedValue();
}

function writeWithoutCondition(): void {
  const { call } = Gateway.prototype;
  vi.spyOn(Gateway.prototype, 'call').mockImplementation(function (this: Gateway, path, body, ms) {
    return call.call(this, path, { ...body, compare: [] }, ms);
  });
}

const MISTAKES: readonly Mistake[] = [
  {
    what: 'a holder that counts on its session for too long',
    make: overrateGrants,
    options: { faults: ['freeze'] },
    sentence: /^one lease holder: /,
  },
  { what: 'a read that asks nobody', make: readWithoutAsking, sentence: /^linearizability: / },
  { what: 'a write without its condition', make: writeWithoutCondition, sentence: /^one order: / },
  {
    what: 'a client that stays at a silent member',
    make: () => void vi.spyOn(Gateway.prototype, 'pass').mockReturnValue(),
    options: { victims: 1 },
    sentence: /^the spared go on: n[12] loses its lease/,
  },
];

test.each(MISTAKES)('$what is found', async (mistake) => {
  expect(await toldOf(mistake, USUAL)).toMatch(mistake.sentence);
});
