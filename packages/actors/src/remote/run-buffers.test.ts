import { expect, test } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { near, settled, Total } from '../fixtures/near-node.js';
import type { ActorRefObject } from '../ref-object.js';
import { encodeFrame, FrameKind } from './frame.js';
import { RunBuffers } from './run-buffers.js';

test.each([
  [8_191, 0], [8_192, 32], [32_768, 32], [32_769, 0],
])('of 40 runs of %i bytes, %i have the memory of earlier ones', (length, expected) => {
  const buffers = new RunBuffers();
  const take = (): Uint8Array[] => Array.from({ length: 40 }, () => buffers.take(length));
  for (const bytes of take()) buffers.give(bytes.fill(1));
  const later = take();
  expect(later.filter((bytes) => bytes[0] === 1).length).toBe(expected);
  expect(new Set(later.map(({ buffer }) => buffer)).size).toBe(40);
});

test('INCOMING-1: long runs wait unchanged, though the seat has one buffer for all', async () => {
  const { system, link } = near();
  const total = system.spawn(0, Total);
  await system.settle();
  const { low, high } = total as ActorRef as ActorRefObject;
  const words = new Int32Array(10 + 2 * 2_000).fill(FrameKind.repeat);
  const frames = new Uint8Array(words.buffer);
  const head = { low, high: high | (link.number << 16), payload: new Uint8Array(4) };
  frames.set(encodeFrame(FrameKind.tell, head));
  for (let by = 1; by <= 6; by++) {
    for (let word = 9; word < words.length; word += 2) words[word] = by;
    link.handler?.receive('far', frames);
    if (by % 3 === 0) await system.settle();
  }
  expect(await settled(system, total.ask.get())).toBe(21 * 2_001);
});
