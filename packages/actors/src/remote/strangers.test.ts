/** References to actors of a node that only a third one has met. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { far, near, settled, Total } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { ref, reply } from '../kinds.js';
import { FrameKind } from './frame.js';

const THIRD = { low: 9, high: 3 << 16 };

export const Agent = actor(import.meta.url, 'Agent', {
  state: {},
  messages: { find: reply(ref<typeof Total>()) },
  receive: { find: () => undefined },
});

/** Asks the far node twice for an actor, which is one of node 3. */
async function introduced() {
  const { link, system } = near({ behaviours: [Total, Agent] });
  system.spawnOn('far', Total);
  await system.settle();
  const total = link.last(FrameKind.behaviour);
  link.receive(FrameKind.behaviour, total);
  const agent = system.spawnOn('far', Agent);
  await system.settle();
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  const found: ActorRef<typeof Total>[] = [];
  for (let n = 0; n < 2; n += 1) {
    const asked = agent.ask.find();
    await system.settle();
    link.receive(FrameKind.reply, {
      number: link.last(FrameKind.ask).number,
      payload: new Uint8Array(Int32Array.of(THIRD.low, THIRD.high).buffer),
      rest: new Uint8Array(Int32Array.of(total.number).buffer),
    });
    found.push(await settled(system, asked));
  }
  expect(systemStats(system.main).actors.used).toBe(3); // one for both answers
  return { link, system, stranger: found[0] as ActorRef<typeof Total> };
}

test('STRANGER-1: its mail leaves when the node is met', async () => {
  const { link, system, stranger } = await introduced();
  stranger.tell.add({ by: 1 });
  await system.settle();
  link.handler?.changed({ id: 'third', number: 3, state: 'alive' });
  await system.time.run(6_000).then(() => system.settle());
  expect([link.last(FrameKind.watch), link.last(FrameKind.tell)]).toMatchObject([THIRD, THIRD]);
  expect(stranger.alive).toBe(true);
});

test('STRANGER-1: it ends if the node is never met', async () => {
  const { system, stranger } = await introduced();
  await system.time.run(6_000).then(() => system.settle());
  expect(stranger.alive).toBe(false);
});
