import { simulateCluster } from '@ganglion/distribution/testing';
import type { ClusterProgram, SimulationScene } from '@ganglion/distribution/testing';
import { expect, test } from 'vitest';
import type { SteppedExit } from '../stepped.js';
import { MemberSystems } from './member-systems.js';

function failingAtLast(scene: SimulationScene): ClusterProgram {
  const systems = new MemberSystems(scene, {}, 'whole');
  const exits = new Map<string, SteppedExit[]>();
  return {
    async run(member) {
      const { woken } = await systems.start(member, []);
      exits.set(member.id, woken.system.exits as SteppedExit[]);
    },
    crashed: (id) => void exits.get(id)?.push({ index: 1, reason: 'crashed', text: 'at last' }),
    missing: () => undefined,
    checkWindow: () => undefined,
    finish: () => ({}),
  };
}

test('MEMBERS-1: an error just before the end of its process is found', async () => {
  const options = { seed: 1, nodes: 3, windows: 1, faults: ['crash'] } as const;
  const { violations } = await simulateCluster({ ...options, programs: [failingAtLast] });
  expect(violations[0]).toMatch(/^n\d\.\d+ has an error: at last$/);
});
