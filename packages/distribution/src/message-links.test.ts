import { memoryTransport } from '@ganglion/runtime';
import type { ConnectionHandler } from '@ganglion/runtime/contract';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { decode, encode, text } from './binary.js';
import { MessageLinks } from './message-links.js';

/** Links to two peers, whose frames wait until the test lets them leave. */
function scene() {
  const time = virtualTime();
  const waiting = { slow: [] as Uint8Array[], quick: [] as Uint8Array[] };
  const handlers = new Map<string, ConnectionHandler>();
  const links = new MessageLinks<string>({
    clock: time.clock,
    addressOf: (peer) => peer,
    encode: (message, to) => encode(text, message, to),
    decode: (frame) => decode(text, frame),
    receive: () => undefined,
    transport: {
      ...memoryTransport(),
      connect: async (remote, handler) => {
        handlers.set(remote, handler);
        const frames = remote === 'slow' ? waiting.slow : waiting.quick;
        return {
          remote,
          get bufferedBytes() {
            return frames.length;
          },
          send: (frame) => void frames.push(frame),
          close: () => undefined,
        };
      },
    },
  });
  const leave = (peer: keyof typeof waiting): string[] =>
    waiting[peer].splice(0).map((frame) => decode(text, frame));
  return { time, waiting, handlers, links, leave };
}

it('the first four messages wait for a connection', async () => {
  const { time, links, leave } = scene();
  for (const message of 'abcde') links.send('quick', message);
  await time.run(0);
  expect(leave('quick')).toEqual(['a', 'b', 'c', 'd']);
});

it('the memory of a snapshot is not kept for later frames', async () => {
  const { time, waiting, links, leave } = scene();
  links.send('quick', 'x'.repeat(2 ** 22));
  await time.run(0);
  leave('quick');
  links.send('quick', 'small');
  expect(waiting.quick[0]?.buffer.byteLength).toBe(65_536);
});

it('TRANSPORT-1: the memory of a frame is used again only when that has left', async () => {
  const { time, waiting, links, leave } = scene();
  links.sendAll(['quick', 'slow'], 'first');
  await time.run(0);
  const [first] = waiting.quick;
  expect(leave('quick')).toEqual(['first']);
  links.sendAll(['quick', 'slow'], 'second');
  links.send('quick', 'third');
  expect([leave('slow'), leave('quick')]).toEqual([['first', 'second'], ['second', 'third']]);
  links.send('quick', 'again');
  expect(decode(text, first ?? new Uint8Array())).toBe('again');
});

it('a connection that is lost with frames in it holds no memory back', async () => {
  const { time, waiting, handlers, links } = scene();
  links.send('slow', 'first');
  await time.run(0);
  handlers.get('slow')?.onClose(new Error('lost'));
  links.send('quick', 'again');
  await time.run(0);
  expect(waiting.slow.map((frame) => decode(text, frame))).toEqual(['again']);
});
