/** Partitions between nodes that all still reach a consensus from outside, such as an etcd. */
import { expect, it, vi } from 'vitest';
import type { ConsensusStatus, MemberChange } from '../contract.js';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { swimPresets } from '../membership/options.js';
import { single } from '../single/single.js';
import { ConsensusFacade } from './consensus-facade.js';

vi.setConfig({ testTimeout: 30_000 });

/** Nodes named by the letters, whose consensus is led by the oldest that runs, as that of etcd. */
async function started(ids: string) {
  const log = single({ id: 'outside' });
  const [members, running] = [new Set<string>(), new Set<string>()];
  class Outside extends ConsensusFacade {
    readonly #id: string;

    constructor(id: string) {
      super(log);
      this.#id = id;
      running.add(id);
    }

    override members(): readonly string[] {
      return [...members];
    }

    override async changeMembers(change: MemberChange): Promise<void> {
      if ('add' in change) members.add(change.add);
      else members.delete(change.remove);
    }

    override status(): ConsensusStatus {
      const [leader] = running;
      return { ...log.status(), leader, role: leader === this.#id ? 'leader' : 'follower' };
    }

    override stop(): Promise<void> {
      running.delete(this.#id);
      return super.stop();
    }
  }
  members.add('a');
  const machines = new ClusterMachines({
    timings: swimPresets.lan, consensus: async ({ id }) => new Outside(id),
  });
  const nodes = [];
  for (const id of ids)
    nodes.push(await machines.pass(machines.join(id, { bootstrap: id === 'a' })));
  await machines.time.run(10_000);
  const split = (sides: readonly string[]): void => {
    for (const side of sides)
      for (const id of side)
        for (const other of ids) if (!side.includes(other)) machines.network.cut(id, other);
  };
  return { machines, nodes, split, running: () => [...running].join('') };
}

it.each([
  ['a bc', 'bc'],
  ['ab c', 'ab'],
  ['a bcd', 'bcd'],
  ['ab cde', 'cde'],
  ['abc defg', 'defg'],
  ['abcde fghijklm', 'fghijklm'],
  ['ab cd', 'ab'],
  ['abc def', 'abc'],
  ['abcd efgh', 'abcd'],
  ['a b c', 'a'],
])('CARETAKER-5: of the sides %s, %s goes on', async (sides, survivors) => {
  const { machines, nodes, split, running } = await started(sides.replaceAll(' ', ''));
  split(sides.split(' '));
  await machines.time.run(120_000);
  expect(running()).toBe(survivors);
  const first = nodes.find(({ node }) => survivors.includes(node));
  expect(first?.nodes().map(({ id }) => id).join('')).toBe(survivors);
});

it('CARETAKER-5: a leader whose others have died removes them in the time of a lease', async () => {
  const { machines, nodes: [a] } = await started('abc');
  for (const id of 'bc') await machines.crash(id);
  await machines.time.run(16_000);
  expect(a?.nodes().map(({ id }) => id)).toEqual(['a']);
});

it.each(['a', 'c'])('CARETAKER-5: %s stays, if it is heard soon after the others', async (last) => {
  const { machines, nodes: [, b], split, running } = await started('abc');
  split(['a', 'b', 'c']);
  await machines.time.run(9_000);
  machines.network.heal();
  split([last, 'abc'.replace(last, '')]);
  await machines.until(() => b?.nodes().filter(({ state }) => state === 'alive').length === 2);
  await machines.time.run(1_000);
  machines.network.heal();
  await machines.time.run(60_000);
  expect(running()).toBe('abc');
});
