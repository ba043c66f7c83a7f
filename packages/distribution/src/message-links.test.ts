import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { memoryTransport } from '@ganglion/runtime';
import type { ConnectionHandler } from '@ganglion/runtime/contract';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { decode, encode, text } from './binary.js';
import type { MessageLinksParts, Notices } from './message-links.js';
import { MessageLinks } from './message-links.js';

/** Links to two peers, whose frames wait until the test lets them leave. */
function scene(parts: Partial<MessageLinksParts<string>> = {}) {
  const memory = memoryTransport();
  const time = virtualTime();
  const waiting = { slow: [] as Uint8Array[], quick: [] as Uint8Array[] };
  const handlers = new Map<string, ConnectionHandler>();
  const closed: string[] = [];
  const moved = new Map<string, string>();
  const links = new MessageLinks<string>({
    clock: time.clock,
    timers: time.timers,
    silenceMs: 3_000,
    addressOf: (peer) => moved.get(peer) ?? peer,
    encode: (message, to) => encode(text, message, to),
    decode: (frame) => decode(text, frame),
    receive: () => undefined,
    transport: {
      ...memory,
      listen: (address, accept) => memory.listen(address, accept),
      connect: async (remote, handler) => {
        handlers.set(remote, handler);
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
    ...parts,
  });
  const leave = (peer: keyof typeof waiting): string[] =>
    waiting[peer].splice(0).map((frame) => decode(text, frame));
  return { time, memory, waiting, handlers, closed, moved, links, leave };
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

it('KEEP-ALIVE-1: a connection stays while beats come, whatever waits in it', async () => {
  const { time, handlers, closed, links, leave } = scene();
  links.send('slow', 'first');
  await time.run(0);
  for (let beat = 0; beat < 100; beat += 1) {
    await time.run(3_000);
    handlers.get('slow')?.onFrame(new Uint8Array());
  }
  await time.run(3_999);
  expect(closed).toEqual([]);
  await time.run(1);
  links.send('slow', 'by the next');
  await time.run(0);
  expect([closed, leave('slow')]).toEqual([['slow'], ['first', 'by the next']]);
  await time.run(1_000);
  await links.close();
  expect([closed, time.pending]).toEqual([['slow', 'slow'], 0]);
});

it('ROUTE-6: a connection that is kept counts only while its beats come', async () => {
  const { time, handlers, closed, links } = scene({ silenceMs: 10_000 });
  links.send('slow', 'first');
  const seen = [];
  for (const ms of [2_999, 1, 7_000]) {
    await time.run(ms);
    seen.push(links.isConnected('slow'));
  }
  handlers.get('slow')?.onFrame(new Uint8Array());
  expect([seen, links.isConnected('slow'), closed]).toEqual([[true, false, false], true, []]);
});

it('the silence of a connection to where a peer was does not end the next one', async () => {
  const { time, closed, moved, links } = scene();
  links.send('slow', 'first');
  await time.run(2_500);
  moved.set('slow', 'quick');
  links.send('slow', 'second');
  await time.run(2_500);
  expect(closed).toEqual(['slow']);
});

it('no timer is left for a connection that has ended', async () => {
  const { time, handlers, links } = scene();
  links.send('quick', 'first');
  await time.run(0);
  handlers.get('quick')?.onClose(undefined);
  await time.run(1_000);
  expect(time.pending).toBe(0);
});

it('KEEP-ALIVE-1: an accepted connection gets beats until 15 minutes after a message', async () => {
  const { time, memory, links } = scene();
  await links.listen('here');
  const heard = { beats: 0, isClosed: false };
  const connection = await memory.connect('here', {
    onFrame: () => void (heard.beats += 1), onClose: () => void (heard.isClosed = true),
  });
  for (let seconds = 10; seconds <= 1_000; seconds += 10) {
    await time.run(10_000);
    connection.send(seconds === 100 ? encode(text, 'x') : new Uint8Array());
    await eventLoopTurn();
  }
  await time.run(1_000);
  await expect.poll(() => heard).toEqual({ beats: 1_000, isClosed: true });
  await time.run(1_000);
  expect(time.pending).toBe(0);
});

it('closes the connections that it has accepted when it is closed', async () => {
  const { memory, links } = scene();
  await links.listen('here');
  const causes: unknown[] = [];
  await memory.connect('here', { onFrame: () => undefined, onClose: (why) => causes.push(why) });
  await links.close();
  await expect.poll(() => causes).toEqual([undefined]);
});

const notices: Notices<string> =
  { pauseMs: 50, to: (peer) => `! ${peer}`, is: (message) => message.startsWith('!') };

it('NOTICE-1: a notice goes before a large message, and among many small ones', async () => {
  const { time, links, leave } = scene({ notices });
  links.send('quick', 'first');
  await time.run(0);
  for (const length of [9_000, 3_000, 3_000, 3_000, 3_000]) links.send('quick', 'x'.repeat(length));
  expect(leave('quick').map((message) => (message[0] === 'x' ? message.length : message)))
    .toEqual(['first', '! quick', 9_000, 3_000, 3_000, '! quick', 3_000, 3_000]);
});

/** A connection that links have accepted, and what they have received of it. */
async function acceptedScene() {
  const memory = memoryTransport();
  const seen = { messages: [] as string[], handlers: [] as ConnectionHandler[], isClosed: false };
  const { time, links } = scene({
    notices,
    receive: (message) => void seen.messages.push(message),
    transport: {
      ...memory,
      connect: (address, handler) => memory.connect(address, handler),
      listen: (address, accept) => memory.listen(address, (connection) => {
        const handler = accept(connection);
        seen.handlers.push(handler);
        return handler;
      }),
    },
  });
  await links.listen('here');
  await memory.connect('here', { onFrame: () => undefined, onClose: () => (seen.isClosed = true) });
  await expect.poll(() => seen.handlers).toHaveLength(1);
  const handler = seen.handlers[0] as ConnectionHandler;
  const trickle = async (times: number, pauseMs: number): Promise<void> => {
    for (let count = 0; count < times; count += 1) {
      await time.run(pauseMs);
      handler.onProgress?.();
    }
  };
  return { seen, trickle, bring: (message: string) => handler.onFrame(encode(text, message)) };
}

it('NOTICE-1: it is received again, with pauses, while the next frame comes', async () => {
  const { seen, trickle, bring } = await acceptedScene();
  bring('!');
  await trickle(10, 10);
  bring('large');
  await trickle(10, 10);
  expect(seen.messages).toEqual(['!', '!', '!', 'large']);
});

it('KEEP-ALIVE-1: an accepted connection stays while a frame comes, however long', async () => {
  const { seen, trickle } = await acceptedScene();
  await trickle(100, 20_000);
  expect(seen.isClosed).toBe(false);
});

it('KEEP-ALIVE-2: an accepted connection ends when it has missed two beats', async () => {
  const { seen, trickle } = await acceptedScene();
  await trickle(1, 23_000);
  expect(seen.isClosed).toBe(false);
  await trickle(1, 24_000);
  await expect.poll(() => seen.isClosed).toBe(true);
});

it('KEEP-ALIVE-2: who has made a connection beats each ten seconds, if nothing waits', async () => {
  const { time, waiting, links, leave } = scene({ silenceMs: 60_000 });
  links.sendAll(['quick', 'slow'], 'first');
  await time.run(0);
  leave('quick');
  const beats = [];
  for (let times = 0; times < 4; times += 1) {
    await time.run(5_000);
    beats.push(waiting.quick.splice(0).map(({ length }) => length));
  }
  expect([beats, leave('slow')]).toEqual([[[], [0], [], [0]], ['first']]);
});
