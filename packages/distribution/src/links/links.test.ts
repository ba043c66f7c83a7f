import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import {
  memoryNetwork, memoryTransport, nodeRuntime, seededRandom, wsTransport,
} from '@ganglion/runtime';
import type { MemoryNetwork } from '@ganglion/runtime';
import type { Connection, Transport } from '@ganglion/runtime/contract';
import { virtualTime } from '@ganglion/runtime/testing';
import { afterEach, describe, expect, it } from 'vitest';
import { slowTransport } from '../fixtures/slow-transport.js';
import {
  decodeWelcome, encodeAcknowledgement, encodeBatch, encodeGreeting, encodeWelcome,
} from './link-frames.js';
import type { LinksOptions } from './links-options.js';
import type { Links } from './links.js';
import { links } from './links.js';
import { openPort } from './port.js';

const running: Links[] = [];
afterEach(async () => {
  for (const each of running.splice(0)) await each.stop();
});

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (frame: Uint8Array): string => new TextDecoder().decode(frame);

/** Nodes in one process, and what each was told. */
function linkScene() {
  const network = memoryNetwork();
  const time = virtualTime();
  const told: string[] = [];
  const start = async (id: string, options: Partial<LinksOptions> = {}): Promise<Links> => {
    const started = await links({
      id,
      boot: 1,
      address: id,
      transport: memoryTransport({ network }),
      clock: time.clock,
      timers: time.timers,
      random: seededRandom(1).fork(id),
      addressOf: (other) => other,
      receive: (from, frame) => void told.push(`${from} to ${id}: ${textOf(frame)}`),
      returned: (to, frame, cause) => void told.push(`${cause} ${to}: ${textOf(frame)}`),
      ...options,
    });
    running.push(started);
    return started;
  };
  /** Lets time pass in small steps: what is on its way needs turns of the event loop as well. */
  const pass = async (ms: number): Promise<void> => {
    for (let step = 0; step < 50; step += 1) await time.run(ms / 50);
  };
  /** A peer that speaks for itself. */
  const connect = (address: string, onFrame: (frame: Uint8Array) => void = () => undefined) => {
    const peer = { closes: 0 };
    const handler = { onFrame, onClose: () => void (peer.closes += 1) };
    const connecting = memoryTransport({ network }).connect(address, handler);
    return connecting.then((connection) => Object.assign(peer, { connection }));
  };
  return { network, time, told, start, pass, connect };
}

/** What a test sees of the connections that a node makes, and changes about them. */
interface Watch {
  frames: number;
  latest?: Connection;
  /** Instead of what the connection says. */
  bufferedBytes?: number;
}

function watched(transport: Transport, seen: Watch): Transport {
  return {
    name: 'watched',
    frameBytesMax: transport.frameBytesMax,
    listen: (address, accept) => transport.listen(address, accept),
    connect: async (address, handler) => {
      const connection = await transport.connect(address, handler);
      seen.latest = connection;
      return {
        remote: connection.remote,
        get bufferedBytes() {
          return seen.bufferedBytes ?? connection.bufferedBytes;
        },
        close: () => connection.close(),
        send: (frame) => {
          seen.frames += 1;
          connection.send(frame);
        },
      };
    },
  };
}

/** A node that answers one greeting, and nothing else. */
async function listenMutely(
  network: MemoryNetwork,
  address: string,
  onClose: () => void,
): Promise<readonly Connection[]> {
  const accepted: Connection[] = [];
  const session = { boot: 1, number: 1 };
  let frames = 0;
  await memoryTransport({ network }).listen(address, (connection) => ({
    onFrame: () => {
      frames += 1;
      if (frames > 1) return;
      accepted.push(connection);
      connection.send(encodeWelcome({ session, received: 0, frameBytesMax: 65_536 }));
    },
    onClose,
  }));
  return accepted;
}

describe('CLUSTER-C8: links()', () => {
  it('bring frames both ways, those of one callback and its promises together', async () => {
    const { network, told, start, pass } = linkScene();
    const seen = { frames: 0 };
    const a = await start('a', { transport: watched(memoryTransport({ network }), seen) });
    const b = await start('b');
    for (const text of ['1', '2', '3']) a.send('b', bytes(text));
    b.send('a', bytes('4'));
    expect(a.bufferedBytes('b')).toBe(3);
    await pass(50);
    expect(told.toSorted()).toEqual(['a to b: 1', 'a to b: 2', 'a to b: 3', 'b to a: 4']);
    expect([a.bufferedBytes('b'), seen.frames]).toEqual([0, 2]); // a greeting and a batch
    for (let count = 0; count < 10; count += 1) {
      await Promise.resolve();
      a.send('b', bytes('5'));
    }
    await pass(50);
    expect([told.length, seen.frames]).toEqual([14, 3]);
  });

  it('leave frames with their sender once they stop receiving, and go on sending', async () => {
    const { told, start, pass } = linkScene();
    const [a, b] = [await start('a'), await start('b')];
    a.send('b', bytes('1'));
    await pass(50);
    b.stopReceiving();
    await pass(1);
    a.send('b', bytes('2'));
    b.send('a', bytes('3'));
    await pass(1_000);
    expect([a.bufferedBytes('b'), b.bufferedBytes('a')]).toEqual([1, 0]);
    a.forget('b');
    await pass(50);
    expect(told).toEqual(['a to b: 1', 'b to a: 3', 'notDelivered b: 2']);
  });

  it('write at a flush what waits, and what follows it later and in order', async () => {
    const { network, told, start, pass } = linkScene();
    const seen = { frames: 0 };
    const a = await start('a', { transport: watched(memoryTransport({ network }), seen) });
    await start('b');
    a.send('b', bytes('1'));
    await pass(50);
    seen.frames = 0;
    for (const text of ['2', '3']) a.send('b', bytes(text));
    a.flush();
    a.send('b', bytes('4'));
    expect(seen.frames).toBe(1);
    await pass(50);
    expect(told).toEqual(['1', '2', '3', '4'].map((text) => `a to b: ${text}`));
    expect(seen.frames).toBe(2);
  });

  it('bring frames of all sizes over sockets', async () => {
    const { clock, timers, random } = nodeRuntime();
    const lengths = [1, 70_000, 0, 16_383, 16_384, 3_000_000, 2];
    const addresses = new Map<string, string>();
    const open = async (id: string) => {
      const port = await openPort({
        transport: wsTransport(), address: 'ws://127.0.0.1:0', cluster: 'c', id, timers, random,
      });
      const { address } = port;
      addresses.set(id, address);
      const got: string[] = [];
      const node = await links({
        id, boot: 1, address, transport: port.service('s'), clock, timers, random,
        addressOf: (other) => addresses.get(other),
        receive: (_from, frame) => {
          got.push(`${frame.length} ${frame.every((byte) => byte === frame.length % 256)}`);
        },
        returned: (_to, frame) => void got.push(`${frame.length} came back`),
      });
      return { node, port, got };
    };
    const [a, b] = [await open('a'), await open('b')];
    for (const length of lengths) {
      const frame = new Uint8Array(length).fill(length % 256);
      a.node.send('b', frame);
      b.node.send('a', frame);
    }
    for (const { got } of [a, b]) while (got.length < lengths.length) await eventLoopTurn();
    for (const { node, port, got } of [a, b]) {
      expect(got).toEqual(lengths.map((length) => `${length} true`));
      await node.stop();
      await port.close();
    }
  });

  it('LINK-1: go on when a connection has closed, with a large frame on its way', async () => {
    const { network, told, start, pass } = linkScene();
    const seen: Watch = { frames: 0 };
    const a = await start('a', { transport: watched(memoryTransport({ network }), seen) });
    await start('b', { receive: (_from, frame) => void told.push(`${frame.length}`) });
    const sent = [1, 20_000, 2, 30_000, 3];
    for (const length of sent) {
      a.send('b', new Uint8Array(length));
      await pass(1);
      seen.latest?.close();
    }
    await pass(2_000);
    expect(told).toEqual(sent.map(String));
    expect(a.bufferedBytes('b')).toBe(0);
  });

  it('keep what is for a node that does not admit their start yet', async () => {
    const { told, start, pass } = linkScene();
    const known = new Set<string>();
    const admits = (id: string, boot: number): boolean => known.has(`${id} ${boot}`);
    const a = await start('a', { boot: 2 });
    const b = await start('b', { admits });
    a.send('b', bytes('1'));
    known.add('a 1');
    await pass(500);
    expect([told, a.bufferedBytes('b')]).toEqual([[], 1]);
    expect(b.refusals.stranger).toBeGreaterThan(1);
    known.add('a 2');
    await pass(5_000);
    expect([told, a.bufferedBytes('b')]).toEqual([['a to b: 1'], 0]);
  });

  it('keep what is for a node from a start of it that they do not admit yet', async () => {
    const { told, start, pass } = linkScene();
    let known = 1;
    const a = await start('a', { admits: (_id, boot) => boot === known });
    await start('b', { boot: 2 });
    a.send('b', bytes('an answer to the first'));
    await pass(500);
    known = 2;
    a.forget('b');
    a.send('b', bytes('1'));
    await pass(500);
    expect(told).toEqual(['notDelivered b: an answer to the first', 'a to b: 1']);
    expect(a.refusals.malformed).toBe(0);
  });

  it('LINK-2: give back what was for an earlier start of a node, sent or not', async () => {
    const { told, start, pass } = linkScene();
    const a = await start('a');
    const first = await start('b', { receive: () => undefined });
    a.send('b', bytes('0'));
    await pass(50);
    a.send('b', bytes('1'));
    await pass(1);
    await first.stop();
    await pass(1);
    a.send('b', bytes('2'));
    await start('b', { boot: 2 });
    await pass(500);
    a.send('b', bytes('3'));
    await pass(50);
    expect(told).toEqual(['unknown b: 1', 'notDelivered b: 2', 'a to b: 3']);
  });

  it('LINK-3: do not give back what was answered, though it was not acknowledged', async () => {
    const { told, start, pass } = linkScene();
    const a = await start('a');
    const b = await start('b');
    a.send('b', bytes('1'));
    await pass(1);
    b.send('a', bytes('2'));
    await pass(1);
    a.send('b', bytes('3'));
    await pass(1);
    a.forget('b');
    expect(told).toEqual(['a to b: 1', 'b to a: 2', 'a to b: 3', 'unknown b: 3']);
  });

  it('take frames for the next start of a node if none waits for the last one', async () => {
    const { told, start, pass } = linkScene();
    const a = await start('a');
    const first = await start('b');
    a.send('b', bytes('1'));
    await pass(50);
    await first.stop();
    await start('b', { boot: 2 });
    await pass(50);
    a.send('b', bytes('2'));
    await pass(100);
    expect(told).toEqual(['a to b: 1', 'a to b: 2']);
  });

  it('give back what waits for a node at once when it is forgotten', async () => {
    const { told, start, pass } = linkScene();
    const a = await start('a');
    await start('b', { receive: () => undefined });
    a.send('b', bytes('1'));
    await pass(2);
    a.send('b', bytes('2'));
    a.forget('b');
    expect(told).toEqual(['unknown b: 1', 'notDelivered b: 2']);
    expect(a.bufferedBytes('b')).toBe(0);
    a.forget('b');
    a.forget('nobody');
    expect(told).toHaveLength(2);
  });

  it('keep a large frame until its connection reads it no more', async () => {
    const { network, told, start, pass } = linkScene();
    const seen: Watch = { frames: 0, bufferedBytes: 1 };
    const a = await start('a', {
      transport: watched(memoryTransport({ network }), seen),
      returned: (_to, frame, cause) => void told.push(`${cause} ${frame.length}`),
    });
    await listenMutely(network, 'b', () => void told.push('closed'));
    a.send('b', new Uint8Array(20_000));
    await pass(10);
    a.forget('b');
    expect(told).toEqual([]);
    await pass(10);
    expect(told).toEqual(['closed', 'unknown 20000']);
  });

  it('learn of a new start from the node itself, while the old connection seems open', async () => {
    const { network, told, start, pass } = linkScene();
    const a = await start('a');
    await listenMutely(network, 'b', () => undefined);
    a.send('b', bytes('1'));
    await pass(10);
    a.send('b', bytes('22'));
    await pass(10);
    const b = await start('b', { address: 'b2', boot: 2 });
    b.send('a', bytes('3'));
    await pass(10);
    expect(told).toEqual(['unknown b: 1', 'unknown b: 22', 'b to a: 3']);
  });

  it('give up a node that cannot be reached, and try with longer and longer pauses', async () => {
    const { time, told, start, pass } = linkScene();
    const attempts: Record<string, number[]> = { a: [], c: [] };
    for (const [id, times] of Object.entries(attempts)) {
      const addressOf = (): undefined => void times.push(time.clock.monotonicMs());
      (await start(id, { addressOf, giveUpMs: 30_000 })).send('b', bytes(id));
    }
    await pass(29_900);
    expect(told).toEqual([]);
    await pass(200);
    expect(told).toEqual(['notDelivered b: a', 'notDelivered b: c']);
    expect(attempts['a']?.length).toBeGreaterThan(8);
    expect(attempts['a']?.length).toBeLessThan(20);
    expect(attempts['a']).not.toEqual(attempts['c']); // nodes do not come all at once
  });

  it('do not give up on a node that is awaited', async () => {
    const { told, start, pass } = linkScene();
    const awaited = new Set(['b']);
    (await start('a', { giveUpMs: 200, awaits: (id) => awaited.has(id) })).send('b', bytes('1'));
    await pass(1_000);
    expect(told).toEqual([]);
    awaited.clear();
    await pass(100);
    expect(told).toEqual(['notDelivered b: 1']);
  });

  it('acknowledge nothing of a node that is full, until it connects anew', async () => {
    const { told, start, pass } = linkScene();
    const a = await start('a', { silenceMs: 1_000 });
    await start('b', { isFull: (id) => id === 'a' });
    a.send('b', new Uint8Array(2 ** 22));
    await pass(500);
    expect([told.length, a.bufferedBytes('b')]).toEqual([1, 2 ** 22]);
    await pass(1_000);
    expect([told.length, a.bufferedBytes('b')]).toEqual([1, 0]);
  });

  it('keep a connection for a frame that takes longer than silenceMs, through ports', async () => {
    const { network, time, told, start, pass } = linkScene();
    const slow = slowTransport(memoryTransport({ network }), time.timers, 10);
    const [a] = await Promise.all(['a', 'b'].map(async (id) => {
      const parts = { id, address: id, cluster: 'c', timers: time.timers, random: seededRandom(1) };
      const port = await openPort({ ...parts, transport: slow });
      return start(id, { transport: port.service('s'), silenceMs: 1_000 });
    }));
    a?.send('b', new Uint8Array(100_000));
    for (let seconds = 0; seconds < 12; seconds += 1) await pass(1_000);
    expect([told.length, a?.bufferedBytes('b')]).toEqual([1, 0]);
    expect(slow.counted.bytes).toBeLessThan(101_000);
  });

  it('try soon again after frames have arrived', async () => {
    const { network, told, start, pass } = linkScene();
    const seen: Watch = { frames: 0 };
    const reachable = { isOn: false };
    const a = await start('a', {
      transport: watched(memoryTransport({ network }), seen),
      addressOf: (id) => (reachable.isOn ? id : undefined),
    });
    await start('b');
    a.send('b', bytes('1'));
    await pass(10_000);
    reachable.isOn = true;
    await pass(5_000);
    seen.latest?.close();
    await pass(10);
    a.send('b', bytes('2'));
    await pass(150);
    expect(told).toEqual(['a to b: 1', 'a to b: 2']);
  });

  it('do not give up while frames arrive, though there are always some that wait', async () => {
    const { time, told, start } = linkScene();
    const a = await start('a', { giveUpMs: 200 });
    await start('b');
    for (let count = 0; count < 500; count += 1) {
      a.send('b', bytes('1'));
      await time.run(1);
      expect(a.bufferedBytes('b')).toBeGreaterThan(0);
    }
    expect(told.filter((line) => line !== 'a to b: 1')).toEqual([]);
  });

  it('make no use of a connection that comes when its node is forgotten', async () => {
    const { network, start, pass } = linkScene();
    const seen: Watch = { frames: 0 };
    const closes: string[] = [];
    const a: Links = await start('a', {
      transport: watched(memoryTransport({ network }), seen),
      addressOf: (id) => {
        queueMicrotask(() => a.forget(id)); // runs before there is a connection
        return id;
      },
    });
    await listenMutely(network, 'b', () => void closes.push('b'));
    a.send('b', bytes('1'));
    await pass(10);
    expect([seen.frames, closes]).toEqual([0, ['b']]);
  });

  it('bring nothing more once they are stopped', async () => {
    const { told, start, pass } = linkScene();
    const a = await start('a');
    const b: Links = await start('b', {
      receive: (_from, frame) => {
        told.push(textOf(frame));
        void b.stop();
      },
    });
    for (const text of ['1', '2']) a.send('b', bytes(text));
    await pass(10);
    expect(told).toEqual(['1']);
    a.forget('b');
    expect(told).toEqual(['1', 'unknown b: 1', 'unknown b: 2']);
  });

  it('LINK-2: acknowledge nothing while they stop', async () => {
    const { network, told, start, pass } = linkScene();
    const transport = memoryTransport({ network });
    const lingering: Transport = {
      ...watched(transport, { frames: 0 }),
      listen: async (address, accept) =>
        ({ ...await transport.listen(address, accept), close: async () => undefined }),
    };
    const a = await start('a');
    await (await start('b', { transport: lingering })).stop();
    a.send('b', bytes('1'));
    await pass(500);
    a.forget('b');
    expect(told).toEqual(['notDelivered b: 1']);
  });

  it('replace a connection that answers nothing any more', async () => {
    const { network, told, start, pass } = linkScene();
    await listenMutely(network, 'b', () => void told.push('closed'));
    const a = await start('a', { silenceMs: 1_000 });
    a.send('b', bytes('1'));
    await pass(990);
    expect(told).toEqual([]);
    await pass(100);
    expect(told).toEqual(['closed']);
    await pass(5_500); // the next connection does not even answer the greeting
    expect(told).toEqual(['closed', 'closed']);
    expect(a.bufferedBytes('b')).toBe(1);
  });

  it('close a connection that nobody uses, and make another when there is need', async () => {
    const { network, told, start, pass } = linkScene();
    const closes: unknown[] = [];
    const b = memoryTransport({ network });
    const transport: Transport = {
      name: 'b',
      frameBytesMax: b.frameBytesMax,
      connect: (address, handler) => b.connect(address, handler),
      listen: (address, accept) => b.listen(address, (connection) => {
        const handler = accept(connection);
        return {
          onFrame: (frame) => handler.onFrame(frame),
          onClose: (cause) => {
            closes.push(cause);
            handler.onClose(cause);
          },
        };
      }),
    };
    await start('b', { transport });
    const a = await start('a', { idleMs: 1_000 });
    a.send('b', bytes('1'));
    await pass(900);
    expect(closes).toEqual([]);
    await pass(300);
    expect(closes).toEqual([undefined]);
    a.send('b', bytes('2'));
    await pass(50);
    expect(told).toEqual(['a to b: 1', 'a to b: 2']);
  });

  it('refuse what is over a limit, and everything after stop', async () => {
    const { network, told, start } = linkScene();
    const transport = memoryTransport({ network, frameBytesMax: 65_536 });
    const a = await start('a', {
      transport, bufferedBytesMax: 10, bufferedFramesMax: 2, nodesMax: 1,
    });
    const refused = (to: string, length: number): unknown => {
      try {
        a.send(to, new Uint8Array(length));
      } catch (error) {
        return error;
      }
      return undefined;
    };
    expect(refused('b', 65_537)).toMatchObject({ code: 'DISTRIBUTION_FRAME_TOO_LARGE' });
    expect(() => a.send('b', new Uint8Array(1), new Uint8Array(65_537))).toThrow('65537 bytes');
    expect(() => a.send('b', 'text' as never)).toThrow('the frame is no Uint8Array');
    expect(() => a.send('b', new Uint8Array(1), [] as never)).toThrow('the attachment is no');
    expect(() => a.send('b', new Uint8Array(1), new Uint8Array(10))).toThrow('one of 11 is too');
    expect(refused('b', 10)).toBeUndefined();
    expect(refused('b', 1)).toMatchObject({
      code: 'DISTRIBUTION_LINK_FULL',
      message: '1 frames of 10 bytes wait for b, one of 1 is too much: the limit is 2 frames or ' +
        '10 bytes',
    });
    expect([refused('b', 0), refused('b', 0)]).toMatchObject([undefined, {
      code: 'DISTRIBUTION_LINK_FULL',
    }]);
    expect(refused('c', 0)).toMatchObject({
      code: 'DISTRIBUTION_LINK_FULL', message: 'frames wait for 1 nodes, the limit is reached',
    });
    await a.stop();
    expect(told).toHaveLength(2);
    expect(refused('b', 0)).toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
    await expect(start('a', { boot: 0 })).rejects.toMatchObject({
      code: 'DISTRIBUTION_OPTION_INVALID',
    });
  });
});

it('LINK-1: the late greeting of a connection that was given up ends no session', async () => {
  const { network, told, start, pass, connect } = linkScene();
  const greetings: Uint8Array[] = [];
  await memoryTransport({ network }).listen('slow', () => ({
    onFrame: (frame) => void greetings.push(frame.slice()),
    onClose: () => undefined,
  }));
  let address = 'slow';
  const [a, b] = [await start('a', { addressOf: () => address }), await start('b')];
  a.send('b', bytes('1'));
  await pass(10);
  a.forget('b');
  address = 'b';
  a.send('b', bytes('2'));
  await pass(100);
  (await connect('b')).connection.send(greetings[0]);
  a.send('b', bytes('3'));
  await pass(1_000);
  expect(told).toEqual(['notDelivered b: 1', 'a to b: 2', 'a to b: 3']);
  expect(b.refusals.replayed).toBe(1);
});

describe('CLUSTER-C8: links() close and count a connection', () => {
  const greeting = { from: 'x', boot: 2, serial: 2, to: 'a', session: undefined };
  const batch = encodeBatch(1, { frames: [bytes('1')], bytes: 1 });

  it.each([
    ['that does not greet', [bytes('hello')], 'malformed', 0],
    ['that is meant for another node', [encodeGreeting({ ...greeting, to: 'b' })], 'address', 0],
    ['of an earlier start', [encodeGreeting({ ...greeting, boot: 1 })], 'boot', 0],
    ['that repeats a greeting', [encodeGreeting({ ...greeting, serial: 1 })], 'replayed', 0],
    ['that repeats a batch', [encodeGreeting(greeting), batch, batch, batch], 'replayed', 1],
    ['that cuts one off', [encodeGreeting(greeting), batch.subarray(0, -1)], 'malformed', 0],
  ])('%s', async (_name, frames, reason, arrived) => {
    const { told, start, pass, connect } = linkScene();
    const a = await start('a');
    const honest = await connect('a');
    honest.connection.send(encodeGreeting({ ...greeting, serial: 1 }));
    await pass(10);
    const peer = await connect('a');
    for (const frame of frames) peer.connection.send(frame);
    await pass(10);
    expect(a.refusals).toMatchObject({ [reason]: 1 });
    expect(Object.values(a.refusals).reduce((sum, count) => sum + count)).toBe(1);
    expect(a.refusedPeers).toEqual({ [reason]: 'memory client 1' });
    expect([peer.closes, told.length]).toEqual([1, arrived]);
  });

  it('that was replaced, and take nothing more from it', async () => {
    const { told, start, pass, connect } = linkScene();
    const a = await start('a');
    const welcomes: ReturnType<typeof decodeWelcome>[] = [];
    const old = await connect('a', (frame) => void welcomes.push(decodeWelcome(frame)));
    for (const frame of [encodeGreeting(greeting), batch]) old.connection.send(frame);
    await pass(1);
    const next = await connect('a', (frame) => void welcomes.push(decodeWelcome(frame)));
    next.connection.send(encodeGreeting({ ...greeting, serial: 4, session: welcomes[0]?.session }));
    await pass(1);
    expect(welcomes.at(-1)).toMatchObject({ session: welcomes[0]?.session, received: 1 });
    expect([old.closes, next.closes]).toEqual([1, 0]);
    next.connection.send(encodeBatch(2, { frames: [bytes('2')], bytes: 1 }));
    await pass(1);
    expect(told).toEqual(['x to a: 1', 'x to a: 2']);
    expect(Object.values(a.refusals).every((count) => count === 0)).toBe(true);
    const late = await connect('a');
    late.connection.send(encodeGreeting({ ...greeting, serial: 3 }));
    await pass(1);
    expect([late.closes, next.closes]).toEqual([1, 0]);
  });

  it('that says nothing, and one beyond the limit of nodes', async () => {
    const { start, pass, connect } = linkScene();
    const a = await start('a', { nodesMax: 1 });
    const silent = await connect('a');
    await pass(4_900);
    expect(silent.closes).toBe(0);
    await pass(200);
    expect(silent.closes).toBe(1);
    const greet = async (from: string) => {
      const peer = await connect('a');
      peer.connection.send(encodeGreeting({ ...greeting, from }));
      await pass(10);
      return peer;
    };
    const first = await greet('x');
    expect((await greet('y')).closes).toBe(1);
    first.connection.close();
    await pass(10);
    expect((await greet('y')).closes).toBe(0);
    expect(a.refusals).toMatchObject({ silence: 1, full: 1 });
  });
});

it('LINK-1: a frame that is refused closes the connection, and none is lost', async () => {
  const { start, pass, told } = linkScene();
  const a = await start('a');
  let greetings = 0;
  const b: Links = await start('b', {
    admits: () => ++greetings > 0,
    receive: (from, frame) => {
      told.push(textOf(frame));
      if (textOf(frame) === 'bad') b.refuse(from);
    },
  });
  for (const texts of [['one', 'bad', 'bad', 'two'], ['three']]) {
    for (const text of texts) a.send('b', bytes(text));
    await pass(500);
  }
  expect(told).toEqual(['one', 'bad', 'bad', 'two', 'three']);
  expect([b.refusals.malformed, greetings, a.bufferedBytes('b')]).toEqual([1, 2, 0]);
});

it('a link for which nothing waits makes room for another', async () => {
  const { start, pass, told } = linkScene();
  const a = await start('a', { nodesMax: 1 });
  await Promise.all([start('b'), start('c')]);
  for (const to of 'bcb') {
    a.send(to, bytes('x'));
    await pass(200);
  }
  expect(told).toEqual(['a to b: x', 'a to c: x', 'a to b: x']);
});

it('LINK-2: frames come back after those that a closing connection still reads', async () => {
  const { network, start, pass } = linkScene();
  const lengths: number[] = [];
  const a = await start('a', {
    transport: watched(memoryTransport({ network }), { frames: 0, bufferedBytes: 1 }),
    returned: (_to, { length }) => void lengths.push(length),
  });
  await listenMutely(network, 'b', () => undefined);
  a.send('b', new Uint8Array(20_000));
  await pass(10);
  a.forget('b');
  a.send('b', new Uint8Array(1));
  await a.stop();
  expect(lengths).toEqual([20_000, 1]);
});

it.for<[string, (inner: Connection, own: { bufferedBytes: number }) => Partial<Connection>]>([
  ['hurries a close, however much it has yet to read', (inner) => ({ hurry: () => inner.close() })],
  ['waits for no close that has read all', (_, own) => ({ close: () => (own.bufferedBytes = 0) })],
])('a stop %s', async ([, endOf]) => {
  const { network, start, pass } = linkScene();
  const inner = memoryTransport({ network });
  const connect: Transport['connect'] = async (address, handler) => {
    const connection = await inner.connect(address, handler);
    const own: Connection = {
      remote: address,
      bufferedBytes: 1,
      send: (frame) => connection.send(frame),
      close: () => undefined,
    };
    return Object.assign(own, endOf(connection, own));
  };
  const lengths: number[] = [];
  const a = await start('a', {
    transport: { ...watched(inner, { frames: 0 }), connect },
    returned: (_to, { length }) => void lengths.push(length),
  });
  await listenMutely(network, 'b', () => undefined);
  a.send('b', new Uint8Array(20_000));
  await pass(10);
  void a.stop();
  await pass(10);
  expect(lengths).toEqual([20_000]);
});

it('an arrival is progress, although who hears of it sends the next frame', async () => {
  const { network, start, pass, told } = linkScene();
  const send = (): void => a.send('b', bytes('x'), new Uint8Array(1));
  const attachments = { allocate: () => undefined, free: send };
  const a = await start('a', { giveUpMs: 300, attachments });
  const accepted = await listenMutely(network, 'b', () => undefined);
  send();
  send();
  await pass(100);
  for (let batch = 1; batch <= 8; batch += 1) {
    accepted[0].send(encodeAcknowledgement(batch));
    await pass(100);
    expect(told).toEqual([]);
  }
});

const welcome = (received: number): Uint8Array =>
  encodeWelcome({ session: { boot: 1, number: 1 }, received, frameBytesMax: 65_536 });

describe('a link that is answered with', () => {
  it.each([
    ['noise for a welcome', [bytes('?')]],
    ['a welcome that has more than was sent', [welcome(7)]],
    ['noise for an acknowledgement', [welcome(0), bytes('?')]],
    ['an acknowledgement of what was not sent', [welcome(0), encodeAcknowledgement(7)]],
  ])('%s counts that, closes, and keeps its frame', async (_name, answers) => {
    const { network, start, pass, told } = linkScene();
    const a = await start('a');
    await memoryTransport({ network }).listen('b', (connection) => ({
      onFrame: () => answers.splice(0, 1).forEach((answer) => connection.send(answer)),
      onClose: () => void told.push('closed'),
    }));
    a.send('b', bytes('x'));
    await pass(10);
    expect([a.refusals.malformed, told, a.bufferedBytes('b')]).toEqual([1, ['closed'], 1]);
  });
});
