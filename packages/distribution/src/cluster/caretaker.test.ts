/** Who is removed, and who stays, when nodes do not agree on who is silent. */
import { seededRandom } from '@ganglion/runtime';
import { expect, it, vi } from 'vitest';
import type { ConsensusStatus, MemberChange } from '../contract.js';
import { ClusterMachines, started as startedWithRaft } from '../fixtures/cluster-machines.js';
import { swimPresets } from '../membership/options.js';
import { single } from '../single/single.js';
import { ConsensusFacade } from './consensus-facade.js';

vi.setConfig({ testTimeout: 30_000 });

/** Nodes named by the letters, whose consensus is led by the oldest that runs, as that of etcd. */
async function started(ids: string, timings = swimPresets.lan) {
  const log = single({ id: 'outside' });
  const [members, running] = [new Set<string>(), new Map<string, ConsensusFacade>()];
  /** What the commands of a node wait for, and whether one that stops gives up the lead. */
  const gates = { propose: new Map<string, unknown>(), stop: true };
  class Outside extends ConsensusFacade {
    readonly #id: string;

    constructor(id: string) {
      super(log);
      this.#id = id;
      running.set(id, this);
    }

    override async propose(command: Uint8Array): Promise<number> {
      await gates.propose.get(this.#id);
      return log.propose(command);
    }

    override members(): readonly string[] {
      return [...members];
    }

    override async changeMembers(change: MemberChange): Promise<void> {
      if ('add' in change) members.add(change.add);
      else members.delete(change.remove);
    }

    override status(): ConsensusStatus {
      const [leader] = running.keys();
      return { ...log.status(), leader, role: leader === this.#id ? 'leader' : 'follower' };
    }

    override stop(): Promise<void> {
      if (gates.stop && running.get(this.#id) === this) running.delete(this.#id);
      return super.stop();
    }
  }
  members.add('a');
  const machines = new ClusterMachines({
    timings, consensus: async ({ id }) => new Outside(id),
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
  return { machines, nodes, split, gates, running: () => [...running.keys()].join('') };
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

it('CARETAKER-5: a leader does not count on those whom hearsay accuses', async () => {
  const { machines, split, running } = await started('abcdefg', swimPresets.local);
  await machines.time.run(3_014); // then its first removal is due while there is such hearsay
  split(['abg', 'cdef']);
  await machines.time.run(30_000);
  expect(running()).toBe('cdef');
});

it('CARETAKER-5: a leader whose others have died removes them in the time of a lease', async () => {
  const { machines, nodes: [a] } = await started('abc');
  for (const id of 'bc') await machines.crash(id);
  await machines.time.run(16_000);
  expect(a?.nodes().map(({ id }) => id)).toEqual(['a']);
});

it('CARETAKER-5: a dead leader is removed while its consensus still keeps it', async () => {
  const { machines, nodes: [, b], gates } = await started('abc');
  gates.stop = false;
  await machines.crash('a');
  await machines.time.run(8_000);
  expect(b?.nodes().map(({ id }) => id)).toEqual(['b', 'c']);
  expect([b?.consensus.members().length, b?.lossesMax]).toEqual([3, 1]);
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

it('CARETAKER-5: so it is with sides that have never met', async () => {
  const { machines, nodes, split, running } = await started('abc');
  await machines.pass(Promise.all(nodes.map((node) => node.stop())));
  for (const id of 'abc') await machines.crash(id);
  split(['a', 'bc']);
  await machines.pass(Promise.all([...'abc'].map((id) => machines.join(id))));
  await machines.time.run(120_000);
  expect(running()).toBe('bc');
});

it('REGISTRY-5: one stays when the sides remove each other', async () => {
  const { machines, split, gates, running } = await started('abc');
  const healed = Promise.withResolvers<void>();
  for (const id of 'bc') gates.propose.set(id, healed.promise);
  split(['a', 'bc']);
  await machines.until(() => running() === 'a');
  healed.resolve();
  await machines.time.run(10_000);
  expect(running()).toBe('a');
});

it.each([...'abc'])('SECOND-OPINION-1: %s flaps, and the others stay', async (sick) => {
  const random = seededRandom(1);
  const healthy = 'abc'.replace(sick, '');
  for (let round = 0; round < 10; round += 1) {
    const { machines, split, running } = await started('abc');
    for (let flaps = 0; flaps < 30; flaps += 1) {
      split([sick, healthy]);
      await machines.time.run(random.below(5_000));
      machines.network.heal();
      await machines.time.run(random.below(1_500));
    }
    expect(running().replace(sick, '')).toBe(healthy);
  }
});

it('SECOND-OPINION-1: a leader that reaches few removes nobody whom others hear', async () => {
  const ids = [...'abcdefghi'];
  const { machines } = await startedWithRaft(ids, { timings: swimPresets.lan });
  for (const far of ids.slice(4)) {
    machines.network.cut('a', far);
    machines.network.cut(far, 'a');
  }
  await machines.time.run(600_000);
  expect(machines.events.filter(({ kind, id }) => kind === 'removed' && id !== 'a')).toEqual([]);
});

it('nodes that find no leader of a consensus from outside wait for one member', async () => {
  const { machines, nodes, gates } = await started('abc');
  await machines.pass(Promise.all(nodes.map((node) => node.stop())));
  for (const id of 'abc') {
    await machines.crash(id);
    gates.propose.set(id, new Promise(() => undefined));
  }
  const reasons = Promise.all([...'bc'].map((id) =>
    machines.join(id, { joinMs: 7_000 }).then(() => 'ready', String)));
  for (const reason of await machines.pass(reasons))
    expect(reason).toContain('waits for one of the members');
});
