/** Letters that come back from another node when there is no room. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { fillHeap, near, standIn, Total } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { ref } from '../kinds.js';
import { FrameKind } from './frame.js';

const letters: unknown[] = [];

const Writer = actor(import.meta.url, 'Writer', {
  state: {},
  messages: { write: { to: ref<typeof Total>() } },
  receive: { write: (_self, { to }) => to.tell.note('x'.repeat(5_000)) },
  returned: (_self, { message, payload }) => void letters.push([message, payload]),
});

async function afterWriting(): Promise<ReturnType<typeof near>> {
  const node = near({ behaviours: [Total, Writer], slots: 256 });
  node.system.spawn(0, Writer).tell.write({ to: await standIn(node, 7) });
  await node.system.settle();
  letters.length = 0;
  return node;
}

test('LETTER-3: with a full heap a letter comes without its payload', async () => {
  const { link, system } = await afterWriting();
  fillHeap(system);
  link.receive(FrameKind.bounce, link.last(FrameKind.tell));
  await system.settle();
  expect(letters).toEqual([['note', undefined]]);
  expect(systemStats(system.main).deadLetters.waiting).toBe(1);
});

test('LETTER-3, RECEPTION-2: one without a slot is counted, and closes no connection', async () => {
  const { link, system } = await afterWriting();
  for (let n = 0; n < 300; n++) link.receive(FrameKind.bounce, link.last(FrameKind.tell));
  await system.settle();
  expect(letters.length).toBeLessThan(300);
  expect(system.events).toContainEqual(expect.objectContaining({ kind: 'nodeRefused' }));
  expect([systemStats(system.main).deadLetters.waiting, link.refused]).toEqual([300, []]);
});
