/** The work of placing shards, counted in looks at the nodes that host a type. */
import { expect, test } from 'vitest';
import type { Frame } from './frame.js';
import type { Peer } from './peer.js';
import { ShardHolder } from './shard-holder.js';
import { SHARDS } from './shard-map.js';
import type { ShardTenureParts } from './shard-tenure.js';

/** Looks that one more host of one type costs, and a change of members, at a node that has none. */
function looks(types: number, nodes: number): { readonly host: number; readonly change: number } {
  let count = 0;
  const counted = <T extends object>(peer: T): T => new Proxy(peer, {
    get: (target, key) => {
      count += 1;
      return Reflect.get(target, key);
    },
  });
  const parts = { self: { id: 'self' }, peers: () => [] };
  const holder = new ShardHolder(parts as unknown as ShardTenureParts); // it gets no shard
  const tell = (node: number, type: number): void => holder.hosted(
    counted({ id: `node ${node}`, state: 'alive' }) as Peer,
    { detail: 1, payload: new TextEncoder().encode(`type ${type}`) } as Frame);
  for (let type = 0; type < types; type += 1) {
    for (let node = 1; node < nodes; node += 1) tell(node, type);
  }
  for (let type = 0; type < types; type += 1) holder.host(`type ${type}`, 0);
  count = 0;
  tell(nodes, 0);
  const host = count;
  holder.assign();
  return { host, change: count - host };
}

test.each([[1, 8], [1, 64], [4, 16]])(
  'placing takes two looks for each shard and host, of %i types on %i nodes', (types, nodes) => {
    const { host, change } = looks(types, nodes);
    expect(host).toBeGreaterThanOrEqual(nodes);
    expect(host).toBeLessThanOrEqual(2 * SHARDS * nodes);
    expect(change).toBeLessThanOrEqual(2 * SHARDS * nodes * types);
  });

test('who asks with another version of the behaviour is told that it is the version', () => {
  const thread = { behaviourName: () => 'Account' };
  const parts = { self: { id: 'self' }, peers: () => [], thread };
  const holder = new ShardHolder(parts as unknown as ShardTenureParts); // it gets no shard
  holder.host('accounts', 0);
  expect(() => holder.open({ id: 'asker' } as Peer, 'accounts', 'alice', 1))
    .toThrow('actors of accounts behave as another version of Account');
});
