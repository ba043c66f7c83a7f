/** Two disks have had one id, and neither is a copy of the other. */
import { describe, expect, it } from 'vitest';
import { ClusterMachines, started } from '../fixtures/cluster-machines.js';
import { swimPresets } from '../membership/options.js';
import { seeds } from './discovery.js';

const SUPERSEDED = {
  code: 'DISTRIBUTION_JOIN_REFUSED',
  message: 'c has joined with another storage since it had this one: ' +
    'join with an empty one, under an id that no other node has',
};

/** The machine `new` has taken the id of c. Nobody is removed for a short partition. */
async function replaced(fault: 'crash' | 'isolate' = 'crash') {
  const { machines, nodes: [a, b, old] } = await started([...'abc'], { timings: swimPresets.lan });
  await machines[fault]('c');
  await machines.until(() => !a.consensus.members().includes('c'));
  const options = { discovery: seeds(['a']), reuseId: true };
  const heir = await machines.pass(machines.join('c', options, 'new'));
  await machines.time.run(5_000);
  return { machines, a, b, old, heir };
}

describe('ADMISSION-1 (CLUSTER-C3): the id of a node that went', () => {
  it.each(['crash', 'leave'])('by a %s stays with its disk', async (how) => {
    const { machines, nodes: [a, , c] } = await started([...'abc']);
    if (how === 'leave') await machines.pass(c.leave());
    await machines.crash('c');
    await machines.until(() => !a.consensus.members().includes('c'));
    await expect(machines.pass(machines.join('c', {}, 'new'))).rejects.toMatchObject({
      code: 'DISTRIBUTION_JOIN_REFUSED',
      message: 'the id c was that of a node with another disk: take a new id, or give reuseId ' +
        '(--reuse-id) if that disk will never run again',
    });
    expect((await machines.pass(machines.join('c'))).start).toBe(2);
    // The storage that was refused is good for the new id.
    expect((await machines.pass(machines.join('d', {}, 'new'))).id).toBe(a.id);
  });

  it('is asked for once', async () => {
    const { machines, a, heir } = await replaced();
    await machines.pass(heir.leave());
    expect((await machines.pass(machines.join('c', {}, 'new'))).id).toBe(a.id);
  });
});

describe('REGISTRY-4: a disk whose id has passed to another', () => {
  it('makes no second majority', async () => {
    const { machines, a, b } = await replaced();
    for (const [one, other] of [['a', 'b'], ['a', 'c'], ['new', 'b'], ['new', 'c']]) {
      machines.network.cut(one, other);
      machines.network.cut(other, one);
    }
    const leases = Promise.allSettled([a, b].map(({ consensus }) => consensus.lease('x')));
    const back = machines.join('c').catch((error: unknown) => error);
    const outcomes = await machines.pass(leases);
    expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
    expect(await machines.pass(back)).toMatchObject(SUPERSEDED);
  });

  it('does not oust its heir, however often it starts', async () => {
    const { machines, a, heir } = await replaced();
    for (let start = 0; start < 3; start += 1) {
      await expect(machines.pass(machines.join('c'))).rejects.toMatchObject(SUPERSEDED);
    }
    await machines.pass(heir.consensus.read());
    expect(a.nodes().at(-1)).toMatchObject({ id: 'c', address: 'new', state: 'alive' });
  });

  it('stays out when its heir has left', async () => {
    const { machines, heir } = await replaced();
    await machines.pass(heir.leave());
    await expect(machines.pass(machines.join('c'))).rejects.toMatchObject(SUPERSEDED);
  });

  it('stops if it has run all the time', async () => {
    const { machines, old } = await replaced('isolate');
    machines.network.heal();
    expect((await machines.pass(old.ended))?.message).toContain('has removed c');
  });
});

it('SEEKERS-2: two nodes of one id do not each found with the same followers', async () => {
  const machines = new ClusterMachines({ bootstrap: { expect: 3 }, discovery: seeds(['b', 'c']) });
  const founded = new Set<string>();
  const join = (id: string, machine?: string): void =>
    void machines.join(id, {}, machine).then((node) => founded.add(node.id), () => undefined);
  for (const id of 'bca') join(id);
  await machines.time.run(300);
  join('a', 'twin');
  await machines.time.run(6_000);
  expect(founded.size).toBe(1);
});

it('SEEKERS-2: the follower of a lost disk counts again once its own is emptied', async () => {
  const machines = new ClusterMachines({ bootstrap: { expect: 3 } });
  const joins: Promise<unknown>[] = [];
  for (const [id, isEmptied] of [['a'], ['b'], ['a', true], ['c'], ['b', true]] as const) {
    if (isEmptied) await machines.crash(id).then(() => machines.replace(id));
    joins.push(machines.join(id).then(({ node }) => node, () => undefined));
    await machines.time.run(1_500);
  }
  expect(await machines.pass(Promise.all(joins.slice(2)))).toEqual([...'acb']);
});
