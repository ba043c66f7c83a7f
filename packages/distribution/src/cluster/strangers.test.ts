/** Starts that gossip knows and a registry does not. */
import { expect, it } from 'vitest';
import type { Committed, ConsensusStatus } from '../contract.js';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { single } from '../single/single.js';
import { ConsensusFacade } from './consensus-facade.js';

/** A cluster of a, who leads if anybody does; all share one log. */
async function founded() {
  const machines = new ClusterMachines({ unmetMs: 5_000, reuseId: true });
  const log = single({ id: 'a' });
  const group = { isLed: true };
  class Seat extends ConsensusFacade {
    readonly #role: ConsensusStatus['role'];
    /** While it is set, no command is read. */
    held: Promise<void> | undefined;

    constructor(role: ConsensusStatus['role']) {
      super(log);
      this.#role = role;
    }

    override async *committed(from: number): AsyncGenerator<Committed, void> {
      for await (const each of super.committed(from)) {
        await this.held;
        yield each;
      }
    }

    override status(): ConsensusStatus {
      const status = { ...super.status(), role: this.#role };
      return group.isLed ? status : { ...status, role: 'follower', leader: undefined };
    }
  }
  const join = (id: string, seat = new Seat('follower'), joinMs = 5_000) => machines.pass(
    machines.join(id, { bootstrap: id === 'a', joinMs, consensus: async () => seat }));
  const a = await join('a', new Seat('leader'));
  return { machines, group, Seat, join, a };
}

it('CARETAKER-2: a node that has yet to read of a join does not remove that member', async () => {
  const { machines, group, Seat, join, a } = await founded();
  const lagging = new Seat('follower');
  await join('b', lagging);
  lagging.held = new Promise(() => undefined);
  lagging.status = () => ({ role: 'follower', leader: 'a', committedIndex: 2 });
  await join('c');
  await machines.time.run(1_000);
  group.isLed = false;
  for (const other of ['a', 'b']) machines.network.cut('c', other);
  await machines.time.run(25_000);
  machines.network.heal();
  await machines.time.run(5_000);
  expect(machines.events.filter(({ kind }) => kind === 'removed')).toEqual([]);
  expect(a.nodes().map(({ state }) => state)).toEqual(['alive', 'alive', 'alive']);
});

it.each([0, 15_000])(
  'REGISTRY-2: a new disk counts on from starts that never joined, %i ms without a leader later',
  async (leaderlessMs) => {
    const { machines, group, join, a } = await founded();
    await join('b');
    group.isLed = false;
    for (let start = 2; start <= 4; start += 1) {
      await machines.crash('b');
      await expect(join('b', undefined, 2_000)).rejects.toThrow('had no leader');
    }
    await machines.crash('b');
    await machines.time.run(leaderlessMs);
    group.isLed = true;
    await machines.time.run(15_000);
    machines.replace('b');
    await join('b');
    await machines.time.run(2_000);
    expect(a.nodes()[1]).toMatchObject({ id: 'b', start: 5, state: 'alive' });
  },
);
