import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { nodeRuntime, sharedSecret, tcpTransport, wsTransport } from '@ganglion/runtime';
import type { Connection, Transport } from '@ganglion/runtime/contract';
import { afterEach, describe, expect, it } from 'vitest';
import type { Links } from './links.js';
import { links } from './links.js';

const running: Links[] = [];
afterEach(async () => {
  for (const each of running.splice(0)) await each.stop();
});

/** Bytes that other threads may have as well, each with the same value. */
function shared(length: number, value: number): Uint8Array {
  return new Uint8Array(new SharedArrayBuffer(length)).fill(value);
}

/** Two nodes, and what each was told. */
async function pairScene(transport: Transport, address: string) {
  const { clock, timers, random } = nodeRuntime();
  const told: string[] = [];
  const arrived: Uint8Array[] = [];
  const berths = new Set<Uint8Array>();
  const addresses = new Map<string, string>();
  const connections: Connection[] = [];
  const bound: Transport = {
    ...transport,
    name: transport.name,
    frameBytesMax: transport.frameBytesMax,
    listen: async (where, accept) => {
      const listener = await transport.listen(where, (connection) => {
        connections.push(connection);
        return accept(connection);
      });
      addresses.set(addresses.size === 0 ? 'a' : 'b', listener.address);
      return listener;
    },
    connect: (where, handler) => transport.connect(where, handler),
  };
  const start = async (id: string): Promise<Links> => {
    const node = await links({
      id, boot: 1, address, transport: bound, clock, timers, random,
      addressOf: (other) => addresses.get(other),
      receive: (_from, frame, attachment) => {
        const isWhole = attachment?.every((byte) => byte === frame[0]);
        const isInBerth = attachment !== undefined && berths.delete(attachment);
        const where = isInBerth ? 'berth' : 'own memory';
        told.push(`${frame.length} with ${attachment?.length} ${isWhole} in ${where}`);
      },
      returned: (_to, frame, cause, attachment) => {
        told.push(`${cause}: ${frame.length} with ${attachment?.length}`);
      },
      attachments: {
        allocate: (length) => {
          const berth = shared(length, 0);
          berths.add(berth);
          return berth;
        },
        free: (attachment) => {
          if (!berths.delete(attachment)) arrived.push(attachment);
        },
      },
    });
    running.push(node);
    return node;
  };
  const a = await start('a');
  const b = await start('b');
  return { a, b, told, arrived, berths, connections };
}

const security = sharedSecret('a secret of more than 32 bytes, for tests');

describe('attachments', () => {
  it.each([
    ['tcp', tcpTransport(), 'tcp://127.0.0.1:0', 'berth'],
    ['tcp with TLS', tcpTransport({ security }), 'tcp://127.0.0.1:0', 'berth'],
    ['ws', wsTransport(), 'ws://127.0.0.1:0', 'own memory'],
  ])('leave shared memory and arrive in it, over %s', async (_name, transport, address, where) => {
    const { a, told, arrived, berths } = await pairScene(transport, address);
    const attachments = [300_000, 1, 3_000_000].map((length) => shared(length, 7));
    for (const attachment of attachments) a.send('b', Uint8Array.of(7, 8), attachment);
    a.send('b', Uint8Array.of(7));
    a.send('b', new Uint8Array(), shared(5, 7));
    while (told.length < 5) await eventLoopTurn();
    expect(told[0]).toBe(`2 with 300000 true in ${where}`);
    expect(told[1]).toContain('2 with 1 true');
    expect(told[2]).toBe(`2 with 3000000 true in ${where}`);
    expect(told[3]).toContain('1 with undefined');
    expect(told[4]).toContain('0 with 5');
    while (a.bufferedBytes('b') > 0) await eventLoopTurn();
    expect(arrived.map((attachment) => attachments.indexOf(attachment))).toEqual([0, 1, 2, -1]);
    expect(berths.size).toBe(0);
  });

  it('LINK-1: arrive once, though connections close on the way, and leave no berth', async () => {
    const { a, told, berths, connections } = await pairScene(tcpTransport(), 'tcp://127.0.0.1:0');
    let n = 0;
    // One may arrive whole within a turn, and then closes nothing.
    for (; n < 10 || (connections.length <= 5 && n < 100); n += 1) {
      a.send('b', Uint8Array.of(n), shared(5_000_000, n));
      while (berths.size === 0 && told.length <= n) await eventLoopTurn();
      if (told.length <= n) connections.at(-1)?.close();
      while (told.length <= n) await eventLoopTurn();
    }
    expect(connections.length).toBeGreaterThan(5);
    expect(told).toEqual(Array.from({ length: n }, () => '1 with 5000000 true in berth'));
    while (berths.size > 0) await eventLoopTurn();
  }, 30_000);

  it('LINK-2: come back with their frame', async () => {
    const { a, told } = await pairScene(tcpTransport(), 'tcp://127.0.0.1:0');
    a.send('nobody', Uint8Array.of(1), shared(20, 1));
    a.forget('nobody');
    await eventLoopTurn();
    expect(told).toEqual(['notDelivered: 1 with 20']);
    expect(() => a.send('b', new Uint8Array(16_385), shared(1, 1))).toThrow('the limit is 16384');
  });
});
