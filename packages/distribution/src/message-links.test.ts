import { memoryTransport } from '@ganglion/runtime';
import type { ConnectionHandler } from '@ganglion/runtime/contract';
import { virtualTime } from '@ganglion/runtime/testing';
import { describe, expect, it } from 'vitest';
import { decode, encode, text } from './binary.js';
import { MessageLinks } from './message-links.js';

/** Links to two peers, whose frames wait until the test lets them leave. */
function scene(connectMs = 0) {
  const time = virtualTime();
  const waiting = { slow: [] as Uint8Array[], quick: [] as Uint8Array[] };
  const handlers = new Map<string, ConnectionHandler>();
  const closed: string[] = [];
  const moved = new Map<string, string>();
  const links = new MessageLinks<string>({
    clock: time.clock,
    addressOf: (peer) => moved.get(peer) ?? peer,
    encode: (message, to) => encode(text, message, to),
    decode: (frame) => decode(text, frame),
    receive: () => undefined,
    transport: {
      ...memoryTransport(),
      connect: async (remote, handler) => {
        handlers.set(remote, handler);
        if (connectMs > 0) await time.timers.sleep(connectMs);
        const frames = remote === 'slow' ? waiting.slow : waiting.quick;
        return {
          remote,
          get bufferedBytes() {
            return frames.length;
          },
          send: (frame) => void frames.push(frame),
          close: () => void closed.push(remote),
        };
      },
    },
  });
  const leave = (peer: keyof typeof waiting): string[] =>
    waiting[peer].splice(0).map((frame) => (frame.length === 0 ? 'ping' : decode(text, frame)));
  return { time, waiting, handlers, closed, moved, links, leave };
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
  expect(waiting.quick.at(-1)?.buffer.byteLength).toBe(65_536);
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

it('beyond 1,024 peers, those that were used least recently lose their connections', async () => {
  const { time, closed, links } = scene();
  for (let peer = 0; peer < 1_024; peer += 1) links.send(`${peer}`, 'x');
  await time.run(0);
  for (const peer of ['0', 'new', 'newer']) links.send(peer, 'x');
  expect(closed).toEqual(['1', '2']);
});

it('a connection to where a peer was is closed when it comes', async () => {
  const { time, closed, moved, links, leave } = scene();
  links.send('slow', 'first');
  moved.set('slow', 'quick');
  links.send('slow', 'second');
  await time.run(0);
  expect([closed, leave('slow'), leave('quick')]).toEqual([['slow'], [], ['second']]);
});

it('makes no connection when it is closed', async () => {
  const { handlers, links } = scene();
  await links.close();
  links.send('quick', 'x');
  expect(handlers.size).toBe(0);
});

/** A connection that is open, and has carried one message. */
async function connected(connectMs = 0) {
  const { time, handlers, closed, links, leave } = scene(connectMs);
  links.send('quick', 'first');
  await time.run(connectMs);
  leave('quick');
  /** What leaves when a message is sent so much later. */
  const after = async (ms: number, message = 'x'): Promise<string[]> => {
    await time.run(ms);
    links.send('quick', message);
    await time.run(0);
    return leave('quick');
  };
  return { closed, after, answer: () => handlers.get('quick')?.onFrame(new Uint8Array()) };
}

describe('a connection that may be silent', () => {
  it('KEEP-ALIVE-1: is pinged every two seconds while it is used, and stays', async () => {
    const { closed, after, answer } = await connected();
    for (let round = 0; round < 3; round += 1) {
      expect(await after(1_999)).toEqual(['x']);
      expect(await after(1)).toEqual(['ping', 'x']);
      answer();
    }
    expect(await after(3_600_000)).toEqual(['ping', 'x']);
    expect(closed).toEqual([]);
  });

  it('KEEP-ALIVE-1: gives way to another after a second without an answer', async () => {
    const { closed, after } = await connected();
    await after(2_000);
    expect([await after(999), closed]).toEqual([['x'], []]);
    expect([await after(2, 'by the next'), closed]).toEqual([['by the next'], ['quick']]);
  });

  it('KEEP-ALIVE-2: has longer if it was slow to be made, and is pinged once', async () => {
    const { closed, after } = await connected(3_000);
    await after(2_000);
    expect([await after(3_999), closed]).toEqual([['x'], []]);
    await after(2);
    expect(closed).toEqual(['quick']);
  });

  it('KEEP-ALIVE-2: has time for the bytes before a ping, but not for earlier ones', async () => {
    const { closed, after, answer } = await connected();
    await after(0, 'x'.repeat(1_250_000));
    expect(await after(0)).toEqual(['ping', 'x']);
    await after(10_999);
    answer();
    expect([await after(0), closed]).toEqual([['ping', 'x'], []]);
    await after(1_001);
    expect(closed).toEqual(['quick']);
  });
});
