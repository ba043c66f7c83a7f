/** A node that answers the others, and gets no leases. */
import { expect, test } from 'vitest';
import { Till } from '../fixtures/keyed.js';
import { WholeNodes } from '../fixtures/whole-nodes.js';

const IDS = ['a', 'b', 'c'];
const PATIENT = { timeout: 30_000 };
const KEYS = Array.from({ length: 24 }, (_, n) => `key ${n}`);

async function started() {
  const nodes = new WholeNodes(Till);
  for (const id of IDS) void nodes.join(id);
  await nodes.time.run(10_000);
  const host = (id: string, type = 'tills') => nodes.node(id).system.sharded(type, Till);
  /** The nodes on which the keys answer, and `nobody`. */
  const holders = async (type = 'tills'): Promise<string> => {
    const tills = nodes.node('a').system.sharded(type, Till, { hosts: false });
    const numbers = Promise.all(KEYS.map((key) =>
      tills.of(key).ask.pay().then(({ node }) => node, () => 0)));
    await nodes.time.run(6_000);
    const ids = (await numbers).map((number) =>
      IDS.find((id) => nodes.node(id).member.number === number) ?? 'nobody');
    return [...new Set(ids)].toSorted().join(' ');
  };
  return { nodes, host, holders };
}

test.each([
  ['has its shards', ['a', 'b', 'c'], []],
  ['has had none yet', ['a', 'b'], ['c']],
])('SHARD-9: others host for a node whose disk hangs when it %s', PATIENT, async (
  _when, early, late,
) => {
  const { nodes, host, holders } = await started();
  for (const id of early) host(id);
  await nodes.time.run(3_000);
  expect(await holders()).toBe(early.join(' '));
  nodes.node('c').host.degrade({ diskMs: 100_000 });
  for (const id of late) host(id);
  await nodes.time.run(late.length === 0 ? 19_000 : 23_000);
  expect([await holders(), nodes.report('c')?.state]).toEqual(['a b', 'alive']);
  nodes.node('c').host.degrade({});
  await nodes.time.run(110_000);
  expect(await holders()).toBe('a b c');
});

test('SHARD-9: one whose leases come late hosts only what no other does', PATIENT, async () => {
  const { nodes, host, holders } = await started();
  for (const id of IDS) host(id);
  host('c', 'own');
  await nodes.time.run(3_000);
  const { consensus } = nodes.node('c').member;
  const lease = consensus.lease.bind(consensus);
  consensus.lease = (...call) => nodes.time.timers.sleep(3_000).then(() => lease(...call));
  nodes.node('c').host.degrade({ diskMs: 30_000 });
  await nodes.time.run(25_000);
  nodes.node('c').host.degrade({});
  await nodes.time.run(60_000);
  expect([await holders(), await holders('own')]).toEqual(['a b', 'c']);
});

test('SHARD-9: so it is after a refused leave, and for a later type', PATIENT, async () => {
  const { nodes, host, holders } = await started();
  for (const type of ['tills', 'later']) for (const id of ['a', 'b']) host(id, type);
  await nodes.time.run(3_000);
  nodes.node('c').host.degrade({ diskMs: 1_000_000 });
  host('c');
  await nodes.time.run(5_000);
  const left = nodes.node('c').system.leave().catch(() => 'refused');
  await nodes.time.run(60_000);
  host('c', 'later');
  await nodes.time.run(3_000);
  expect([await left, await holders(), await holders('later')]).toEqual(['refused', 'a b', 'a b']);
});

test('SHARD-9: after a time without a majority all host again', PATIENT, async () => {
  const { nodes, host, holders } = await started();
  for (const id of IDS) host(id);
  await nodes.time.run(3_000);
  for (const id of IDS) for (const other of IDS) nodes.network.cut(id, other);
  await nodes.time.run(30_000);
  nodes.network.heal();
  await nodes.time.run(20_000);
  expect(await holders()).toBe('a b c');
});
