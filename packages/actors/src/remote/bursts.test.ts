import { expect, test, vi } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { near, settled, Total } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import { ActorBlock } from '../layouts.js';
import type { ActorRefObject } from '../ref-object.js';
import { Bursts } from './bursts.js';
import { encodeFrame, FrameKind, FrameReader } from './frame.js';

/** An actor, and a tell for it with the repeats 1 to 200. */
async function scene() {
  const { system } = near();
  const total = system.spawn(0, Total);
  await system.settle();
  const repeats = Array.from({ length: 200 }, (_, n) => [FrameKind.repeat, n + 1]).flat();
  const frame = new FrameReader(Buffer.concat([
    encodeFrame(FrameKind.tell, { payload: new Uint8Array(4) }),
    new Uint8Array(Int32Array.from(repeats).buffer),
  ]));
  frame.next();
  const { main } = system;
  const own = total as ActorRef as ActorRefObject;
  const put = (): object => {
    new Bursts(main).put(own, 0, frame);
    const credits = main.words[main.blockOf(own.low) + ActorBlock.word.remoteDebt];
    return { read: frame.payload[0], credits, slots: systemStats(main).slots.used };
  };
  return { system, total, put };
}

test('BURST-1: a burst takes the credits that there are', async () => {
  const { system, total, put } = await scene();
  expect(put()).toEqual({ read: 160, credits: 160, slots: 160 });
  await system.settle();
  expect(await settled(system, total.ask.get())).toBe((160 * 161) / 2);
});

test.each([0, 3])('BURST-1: with %i slots it gives the other credits back', async (count) => {
  const { system, put } = await scene();
  const { slots } = system.main.mail;
  const left = Array.from({ length: count }, () => slots.take());
  vi.spyOn(slots, 'take').mockImplementation(() => left.pop() ?? 0);
  expect(put()).toEqual({ read: count, credits: count, slots: count });
});

test('BURST-1: it leaves nothing at an actor that has ended', async () => {
  const { system, total, put } = await scene();
  system.exit(total, 'normal');
  await system.settle();
  expect(put()).toEqual({ read: 0, credits: 0, slots: 0 });
});
