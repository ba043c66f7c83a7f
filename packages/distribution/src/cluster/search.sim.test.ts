import { expect, it, onTestFinished, vi } from 'vitest';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { Exchange } from '../membership/exchange.js';
import { Roster } from '../membership/roster.js';
import { seeds } from './discovery.js';

it('SEARCH-1: two members that gossip has missed meet soon, and search no more', async () => {
  onTestFinished(() => void vi.restoreAllMocks());
  const { learn } = Roster.prototype;
  const missing = vi.spyOn(Roster.prototype, 'learn');
  missing.mockImplementation(function (this: Roster, fact, ...rest) {
    if (this.options.id === 'a' || fact.id === 'a') learn.call(this, fact, ...rest);
  });
  const machines = new ClusterMachines({ bootstrap: { expect: 3 } });
  const nodes = await machines.pass(Promise.all(['a', 'b', 'c'].map((id) => machines.join(id))));
  const met = (): readonly number[] => nodes.map((node) => node.nodes().length);
  await machines.time.run(6_000);
  expect(met()).toEqual([3, 2, 2]);

  missing.mockRestore();
  await machines.time.run(2_000); // exchanges in turn are 15 s apart
  expect(met()).toEqual([3, 3, 3]);

  const searches = vi.spyOn(Exchange.prototype, 'join');
  await machines.time.run(5_000);
  expect(searches).not.toHaveBeenCalled();
});

it('a node meets the others at once, although most of its seeds are down', async () => {
  const down = Array.from({ length: 30 }, (_, n) => `down ${n}`);
  const machines = new ClusterMachines();
  await machines.pass(machines.join('a', { bootstrap: true }));
  const late = await machines.pass(machines.join('late', { discovery: seeds([...down, 'a']) }));
  await machines.time.run(500);
  expect(late.nodes()).toHaveLength(2);
});
