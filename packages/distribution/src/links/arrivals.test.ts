import { memoryTransport, seededRandom } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { SessionId } from './link-frames.js';
import { encodeBatch, encodeGreeting } from './link-frames.js';
import { links } from './links.js';

/** Node b, to which a has announced an attachment of 9 bytes. */
async function announced() {
  const time = virtualTime();
  const { clock, timers } = time;
  const transport = memoryTransport();
  const listen = vi.spyOn(transport, 'listen');
  const free = vi.fn<() => void>();
  const attachments = { allocate: (length: number) => new Uint8Array(length), free };
  const node = await links({
    id: 'b', boot: 1, address: 'b', transport, clock, timers, random: seededRandom(1), attachments,
    addressOf: () => undefined, receive: () => undefined, returned: () => undefined,
  });
  onTestFinished(() => node.stop());
  const [[, accept]] = listen.mock.calls;
  const greet = (serial: number, session?: SessionId) => {
    const sent: Uint8Array[] = [];
    const handler = accept({
      remote: 'a', bufferedBytes: 0, send: (frame) => void sent.push(frame), close: () => undefined,
    });
    handler.onFrame(encodeGreeting({ from: 'a', boot: 1, serial, to: 'b', session }));
    return { handler, sent };
  };
  const { handler } = greet(1);
  const large = new Uint8Array(9);
  handler.onFrame(encodeBatch(1, { frames: [Uint8Array.of(1)], large, bytes: 10 }));
  return { time, node, handler, greet, freed: free.mock.calls };
}

it('the berth of an attachment that breaks off is freed', async () => {
  const { handler, freed } = await announced();
  expect(handler.allocate?.(9)).toHaveLength(9);
  handler.onClose(new Error('lost'));
  expect(freed).toEqual([[new Uint8Array(9)]]);
});

it('no berth is taken for another length, or for a connection that was refused', async () => {
  const { node, handler } = await announced();
  expect(handler.allocate?.(8)).toBeUndefined();
  node.refuse('a');
  expect(handler.allocate?.(9)).toBeUndefined();
});

it('bytes on a connection that was replaced are no sign of life for the next', async () => {
  const { time, handler: replaced, greet } = await announced();
  const { handler, sent } = greet(2, { boot: 1, number: 1 });
  const counts = [];
  for (const each of [replaced, handler]) {
    each.onProgress?.();
    await time.run(100);
    counts.push(sent.length);
  }
  expect(counts, 'the welcome, then an acknowledgement').toEqual([1, 2]);
});
