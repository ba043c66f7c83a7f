/** Two nodes that do not reach each other, while a third reaches both. */
import { expect, test } from 'vitest';
import { Till } from '../fixtures/keyed.js';
import { WholeNodes } from '../fixtures/whole-nodes.js';
import { guidesAmong } from './seat.js';

const IDS = ['a', 'b', 'c'];
const KEYS = Array.from({ length: 24 }, (_, n) => `key ${n}`);

async function started() {
  const nodes = new WholeNodes(Till);
  for (const id of IDS) void nodes.join(id);
  await nodes.time.run(10_000);
  const [, tills] = IDS.map((id) => nodes.node(id).system.sharded('tills', Till));
  await nodes.time.run(3_000);
  /** How many nodes answer `b` for the keys; 0 if one does not. */
  const holders = async (): Promise<number> => {
    const answers = Promise.all(KEYS.map((key) => tills.of(key).ask.pay()))
      .then((all) => new Set(all.map(({ node }) => node)).size, () => 0);
    await nodes.time.run(5_100);
    return answers;
  };
  return { nodes, holders };
}

test.each(['bc', 'cb', 'bc cb'])('DETOUR-1: keys answer past the cuts %s', async (cuts) => {
  const { nodes, holders } = await started();
  expect(await holders()).toBe(3);
  for (const [from, to] of cuts.split(' ')) nodes.network.cut(from, to);
  await nodes.time.run(10_000);
  for (let round = 0; round < 3; round += 1) expect(await holders()).toBe(3);
  nodes.network.heal();
  await nodes.time.run(6_000);
  expect(nodes.warnings.filter((text) => text.startsWith('b'))).toEqual([
    'b: this node cannot connect to c; its mail takes a detour through a',
    'b: this node reaches c directly again',
  ]);
});

test('guides are the others that are alive, for a node that is', () => {
  const neighbours = (['alive', 'alive', 'suspect'] as const)
    .map((state, number) => ({ id: IDS[number], number, state }));
  expect(IDS.map((id) => guidesAmong(neighbours, id))).toEqual([['b'], ['a'], []]);
});
