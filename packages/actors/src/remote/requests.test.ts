/** What a node keeps of the requests that it has made. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Till } from '../fixtures/keyed.js';
import { FAR, near } from '../fixtures/near-node.js';
import { FrameKind } from './frame.js';
import { Requests } from './requests.js';
import { shardOf } from './shard-map.js';

test('REQUEST-1: that for the actor of a key ends with the node that was asked', async () => {
  const ask = vi.spyOn(Requests.prototype, 'ask');
  onTestFinished(() => ask.mockRestore());
  const { link, system } = near({ behaviours: [Till] });
  const payload = new TextEncoder().encode('tills');
  link.receive(FrameKind.shard, { number: 1, detail: shardOf('key'), payload });
  system.sharded('tills', Till, { hosts: false }).of('key').ask.pay().catch(() => undefined);
  await system.settle();
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  const [[{ peer }]] = ask.mock.calls;
  const [requests] = ask.mock.contexts as Requests[];
  expect(requests.take(peer, link.last(FrameKind.open).number) !== undefined).toBe(false);
});
