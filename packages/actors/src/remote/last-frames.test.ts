/** Mail that reaches a whole node while its leave is being decided. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { WholeNodes } from '../fixtures/whole-nodes.js';
import { ref, u32, value } from '../kinds.js';

/** By the number of a message. */
const fates: string[][] = [];

interface Load {
  readonly n: number;
  readonly bytes: Uint8Array;
}

/** Has shared state: while it is idle nobody hears of its end before that of its node. */
export const Porter = actor(import.meta.url, 'Porter', {
  state: {},
  messages: { send: { n: u32, to: ref() }, take: value<Load>() },
  receive: {
    send: (_self, { n, to }): void => {
      if (!to.alive) return;
      to.as(Porter).tell.take({ n, bytes: new Uint8Array(20_000) });
      fates[n] = [];
    },
    take: (_self, message): void => void fates[message.value.n].push('handled'),
  },
  returned: (_self, { payload, cause }): void => void fates[(payload as Load).n].push(cause),
});

test.for([9, 12, 15])('SHUTDOWN-6: mail at each %d ms is handled or comes back', async (gapMs) => {
  fates.length = 0;
  const nodes = new WholeNodes(Porter);
  for (const id of ['a', 'b', 'c']) void nodes.join(id);
  await nodes.time.run(5_000);
  const { system } = nodes.node('a');
  const sender = system.spawn(0, Porter, {});
  const receivers = Array.from({ length: 100 }, () => system.spawnOn('b', Porter, {}));
  await nodes.time.run(1_000);
  const left = nodes.node('b').system.leave();
  for (const [n, to] of receivers.entries()) {
    sender.tell.send({ n, to });
    await nodes.time.run(gapMs);
  }
  await nodes.time.run(3_000);
  await left;
  expect(fates.filter(({ length }) => length !== 1)).toEqual([]);
  expect(fates.flat()).toContain('notDelivered');
});
