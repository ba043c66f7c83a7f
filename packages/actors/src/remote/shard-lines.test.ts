/** Places in line for the leases of shards, on whole nodes. */
import { expect, test } from 'vitest';
import { Till } from '../fixtures/keyed.js';
import { WholeNodes } from '../fixtures/whole-nodes.js';

const IDS = ['a', 'b', 'c', 'd', 'e'];
const KEYS = Array.from({ length: 100 }, (_, n) => `key ${n}`);

test('SHARD-10: a move does not wait for a dead node that has once wanted the shard', {
  timeout: 30_000,
}, async () => {
  const nodes = new WholeNodes(Till);
  for (const id of IDS) void nodes.join(id);
  await nodes.time.run(10_000);
  for (const id of IDS) nodes.node(id).system.sharded('tills', Till);
  await nodes.time.run(3_000);
  const tills = nodes.node('a').system.sharded('tills', Till);
  const holdersOf = async (keys: readonly string[]): Promise<readonly number[]> => {
    const holders = keys.map((key) =>
      tills.of(key).ask.pay({ timeoutMs: 2_000 }).then(({ node }) => node, () => 0));
    await nodes.time.run(2_100);
    return Promise.all(holders);
  };
  const leaver = nodes.node('d');
  const holders = await holdersOf(KEYS);
  const moving = KEYS.filter((_, n) => holders[n] === leaver.member.number);

  leaver.host.freeze();
  await nodes.happens(() => nodes.report('d')?.state === 'suspect', 5_000);
  await nodes.time.run(1_500);
  leaver.host.thaw();
  await nodes.time.run(5_000);
  await nodes.node('e').host.crash();
  await nodes.time.run(5_000);
  void leaver.system.leave();
  await nodes.time.run(1_000);

  expect(moving.length).toBeGreaterThan(10);
  expect(await holdersOf(moving)).not.toContain(0);
});
