/**
 * Seeded runs in which a fault meets a leave. The node that has left never comes back: in the
 * simulation of a cluster it does, which heals whatever it has taken with it.
 */
import { seededRandom } from '@ganglion/runtime';
import { expect, it } from 'vitest';
import { started } from '../fixtures/cluster-machines.js';
import { seeds } from './discovery.js';

const SEEDS = Array.from({ length: 100 }, (_, n) => n + 1);

it.each(SEEDS)('those who stay let a new node in, seed %i', async (seed) => {
  const random = seededRandom(seed);
  const pick = <T>(among: readonly T[]): T => among[random.below(among.length)];
  const ids = [...pick(['ab', 'abc', 'abcd'])];
  const options = { votersMax: pick([1, 3, 7]), discovery: seeds(ids) };
  const { machines, nodes } = await started(ids, options);
  const { time, network } = machines;
  const [leaver, victim] = [pick([nodes[0], pick(nodes)]), pick(ids)];
  const crashes = victim !== leaver.node && random.below(2) === 0;
  const left = Promise.allSettled([leaver.leave()]);
  await time.run(random.below(pick([60, 300])));
  if (crashes) await machines.crash(victim);
  else machines.isolate(victim);
  await time.run(pick([500, 4_000, 14_000]));
  network.heal();
  await machines.pass(Promise.all([left, crashes && machines.join(victim)]));
  const { consensus } = await machines.pass(machines.join('new'));
  expect(await machines.pass(consensus.propose(Uint8Array.of(1)))).toBeGreaterThan(0);
});
