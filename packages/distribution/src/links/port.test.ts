import {
  memoryNetwork, memoryTransport, msgpackCodec, RuntimeError, seededRandom,
} from '@ganglion/runtime';
import type { Connection, ConnectionHandler, Transport } from '@ganglion/runtime/contract';
import { virtualTime } from '@ganglion/runtime/testing';
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { Consensus } from '../contract.js';
import { RaftMembers } from '../fixtures/raft-members.js';
import { MessageLinks } from '../message-links.js';
import type { PortOptions } from './port-options.js';
import type { Port } from './port.js';
import { openPort } from './port.js';

const NOBODY: ConnectionHandler = { onFrame: () => undefined, onClose: () => undefined };

function helloOf(fields: unknown): Uint8Array {
  return Uint8Array.from([0x47, 0x4c, 27, ...msgpackCodec().encode(fields)]);
}

function scene() {
  const network = memoryNetwork();
  const time = virtualTime();
  const random = seededRandom(1);
  const open = (id: string, options: Partial<PortOptions> = {}): Promise<Port> => openPort({
    transport: memoryTransport({ network }),
    address: id,
    cluster: 'farm',
    id,
    timers: time.timers,
    random,
    ...options,
  });
  /** Lets time pass until that is settled. */
  const pass = async <T>(awaited: Promise<T>, stepMs = 1): Promise<T> => {
    const wait = { isOver: false };
    const end = (): void => {
      wait.isOver = true;
    };
    awaited.then(end, end);
    for (let steps = 0; steps < 20_000 && !wait.isOver; steps += 1) await time.run(stepMs);
    return wait.isOver ? awaited : Promise.reject(new Error(`not after ${20_000 * stepMs} ms`));
  };
  return { network, time, open, pass };
}

/** Listens for a service and counts who comes. */
async function serve(port: Port, service: string): Promise<readonly Connection[]> {
  const accepted: Connection[] = [];
  await port.service(service).listen(port.address, (connection) => {
    accepted.push(connection);
    return NOBODY;
  });
  return accepted;
}

it('TRANSPORT-4: who has connected is told of a frame that comes in parts', async () => {
  const { network, time, open, pass } = scene();
  const memory = memoryTransport({ network });
  const below: ConnectionHandler[] = [];
  const connect: Transport['connect'] = (address, handler) => {
    below.push(handler);
    return memory.connect(address, handler);
  };
  await serve(await open('a'), 's');
  const transport = { ...memory, listen: memory.listen.bind(memory), connect };
  const b = await open('b', { transport });
  const onProgress = vi.fn<() => void>();
  await pass(b.service('s').connect('a', { ...NOBODY, onProgress }));
  await time.run(1);
  below[0]?.onProgress?.();
  expect(onProgress).toHaveBeenCalledOnce();
});

it('a node that is superseded loses its connections, and is told why at the next', async () => {
  const { open, pass, time } = scene();
  let current = 1;
  const a = await open('a', { isSuperseded: (_id, generation) => generation < current });
  const seen: unknown[] = [];
  await a.service('raft').listen('a', () =>
    ({ onFrame: ([first]) => void seen.push(first), onClose: () => void seen.push('closed') }));
  const old = (await open('b', { generation: () => 1 })).service('raft');
  const connection = await pass(old.connect('a', NOBODY));
  for (; current < 3; current += 1) {
    connection.send(Uint8Array.of(current));
    await pass(time.timers.sleep(10));
  }
  expect(seen).toEqual([1, 'closed']);
  await expect(pass(old.connect('a', NOBODY)))
    .rejects.toMatchObject({ cause: { code: 'DISTRIBUTION_JOIN_REFUSED' } });
  await pass((await open('new', { id: 'b' })).service('raft').connect('a', NOBODY));
  expect(a.refusals.superseded).toBe(1);
});

it('the bytes of a node that is superseded are no progress', async () => {
  const { network, open, pass } = scene();
  const transport = memoryTransport({ network });
  const listen = transport.listen.bind(transport);
  const below: ConnectionHandler[] = [];
  vi.spyOn(transport, 'listen').mockImplementation((address, accept) =>
    listen(address, (connection) => (below[0] = accept(connection))));
  let current = 1;
  const a = await open('a', { transport, isSuperseded: (_id, generation) => generation < current });
  const onProgress = vi.fn<() => void>();
  await a.service('raft').listen('a', () => ({ ...NOBODY, onProgress }));
  await pass((await open('b', { generation: () => 1 })).service('raft').connect('a', NOBODY));
  for (; current < 3; current += 1) below[0]?.onProgress?.();
  expect(onProgress).toHaveBeenCalledOnce();
});

describe('CLUSTER-C1: a port refuses, and says why, a node', () => {
  it.each<[string, Partial<PortOptions>, string, string | undefined, string]>([
    [
      'of another cluster', { cluster: 'shop' }, 'cluster', 'DISTRIBUTION_CLUSTER_DIFFERS',
      'cannot connect to a: it belongs to the cluster farm, this node to shop',
    ],
    [
      'of another cluster of the same name', { clusterId: () => 'two' }, 'clusterId',
      'DISTRIBUTION_CLUSTER_DIFFERS',
      'cannot connect to a: it belongs to another cluster of the name farm: its id is one, this ' +
      'node\'s is two',
    ],
    [
      'with its own id', { id: 'a' }, 'id', 'DISTRIBUTION_ID_TAKEN',
      'cannot connect to a: it has the id of this node, a, and each node needs its own',
    ],
  ])('%s', async (_name, options, reason, code, message) => {
    const { open, pass } = scene();
    const a = await open('a', { clusterId: () => 'one' });
    const accepted = await serve(a, 'gossip');
    const other = await open('b', options);
    await expect(pass(other.service('gossip').connect('a', NOBODY))).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED', message, cause: { code },
    });
    expect(a.refusals).toMatchObject({ [reason]: 1 });
    expect(a.refusedPeers).toEqual({ [reason]: 'memory client 1' });
    expect(accepted).toHaveLength(0);
  });

  it('but not one that does not know the id of its cluster yet', async () => {
    const { open, pass } = scene();
    const a = await open('a', { clusterId: () => 'one' });
    const accepted = await serve(a, 'gossip');
    await pass((await open('b')).service('gossip').connect('a', NOBODY));
    expect(accepted).toHaveLength(1);
  });

  it('but not itself', async () => {
    const { open, pass } = scene();
    const a = await open('a');
    const accepted = await serve(a, 'gossip');
    await pass(a.service('gossip').connect('a', NOBODY));
    expect(accepted).toHaveLength(1);
  });
});

describe('a port', () => {
  it.each([
    ['an empty frame', new Uint8Array(), 'malformed', 1],
    ['another protocol', new TextEncoder().encode('GET / HTTP/1.1'), 'malformed', 1],
    ['no fields', Uint8Array.from([0x47, 0x4c, 27]), 'malformed', 1],
    ['fields of other types', helloOf([1, 2, 3, 4, 5, 6]), 'malformed', 1],
    ['too few fields', helloOf(['farm', '', 'b']), 'malformed', 1],
    ['another version', Uint8Array.from([0x47, 0x4c, 1, 7]), 'version', 2],
  ])('closes a connection that begins with %s', async (_name, hello, reason, number) => {
    const { network, open, pass } = scene();
    const port = await open('a');
    const frames: Uint8Array[] = [];
    const closed = new Promise<Error | undefined>((onClose) => {
      const handler = { onFrame: (frame: Uint8Array) => void frames.push(frame), onClose };
      void memoryTransport({ network }).connect('a', handler).then((peer) => {
        for (const frame of [hello, hello]) peer.send(frame);
      });
    });
    expect(await pass(closed)).toBeUndefined();
    expect(frames.map(([first]) => first)).toEqual([number]);
    expect(port.refusals).toMatchObject({ [reason]: 1 });
  });

  it('counts why connections of a service ended, and takes nothing after a bad frame', async () => {
    const { network, time, open, pass } = scene();
    const port = await open('a', { transport: memoryTransport({ network, frameBytesMax: 100 }) });
    const [codec, received] = [msgpackCodec(), [] as unknown[]];
    await new MessageLinks({
      transport: port.service('s'), clock: time.clock, timers: time.timers, silenceMs: 3_000,
      addressOf: () => undefined,
      encode: (message) => codec.encode(message), decode: (frame) => codec.decode(frame),
      receive: (message) => received.push(message),
    }).listen('a');
    const other = await open('b');
    for (const bad of [Uint8Array.of(0xc1), new Uint8Array(101)]) {
      const connection = await pass(other.service('s').connect('a', NOBODY));
      for (const frame of [Uint8Array.of(1), bad, Uint8Array.of(2)]) connection.send(frame);
    }
    await expect.poll(() => port.faults).toEqual({ malformed: 1, oversized: 1, lost: 0 });
    expect(received).toEqual([1, 1]);
  });

  it.each([
    ['ERR_SSL_DECRYPTION_FAILED_OR_BAD_RECORD_MAC', 'malformed'], ['ECONNRESET', 'lost'],
  ])('counts a connection that ends by %s as %s', async (code, fault) => {
    const { network, open, pass } = scene();
    const inner = memoryTransport({ network });
    const error = new RuntimeError('RUNTIME_CONNECTION_LOST', 'lost', { cause: { code } });
    const listen: Transport['listen'] = (address, accept) => inner.listen(address, (connection) => {
      const handler = accept(connection);
      return { ...NOBODY, onClose: () => handler.onClose(error) };
    });
    const port = await open('a', { transport: { ...inner, listen } });
    (await pass(inner.connect('a', NOBODY))).close();
    await expect.poll(() => port.faults)
      .toEqual({ malformed: 0, oversized: 0, lost: 0, [fault]: 1 });
  });

  it('closes a connection that says nothing, and one that is not answered', async () => {
    const { network, time, open, pass } = scene();
    const port = await open('a', { handshakeMs: 100 });
    const closed = new Promise<Error | undefined>((onClose) => {
      void memoryTransport({ network }).connect('a', { ...NOBODY, onClose });
    });
    await pass(closed);
    expect(time.clock.monotonicMs()).toBeGreaterThanOrEqual(100);
    expect(port.refusals.silence).toBe(1);
    await memoryTransport({ network }).listen('mute', () => NOBODY);
    await expect(pass(port.service('gossip').connect('mute', NOBODY))).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED',
      message: 'cannot connect to mute: it did not answer the hello within 100 ms',
    });
  });

  it('tells a node of another version which one it speaks', async () => {
    const { network, open, pass } = scene();
    const newer = { onFrame: () => undefined, onClose: () => undefined };
    await memoryTransport({ network }).listen('new', (connection) => {
      connection.send(Uint8Array.from([2, 0x32, 0x38]));
      return newer;
    });
    await expect(pass((await open('a')).service('s').connect('new', NOBODY))).rejects
      .toMatchObject({
        message:
          'cannot connect to new: it speaks version 28 of the protocol, this node version 27',
        cause: { code: 'DISTRIBUTION_PROTOCOL_DIFFERS' },
      });
  });

  it('keeps services apart, and refuses one that nobody listens for', async () => {
    const { open, pass } = scene();
    const [a, b] = [await open('a'), await open('b')];
    const [gossip, bulk] = [await serve(a, 'gossip'), await serve(a, 'bulk')];
    await pass(b.service('bulk').connect('a', NOBODY));
    expect([gossip.length, bulk.length]).toEqual([0, 1]);
    await expect(pass(b.service('raft').connect('a', NOBODY))).rejects.toMatchObject({
      message: 'cannot connect to a: it has no service raft now',
      cause: { code: 'RUNTIME_PEER_SILENT' },
    });
    expect(a.refusals.service).toBe(1);
  });

  it('listens at its own address only, for each service once', async () => {
    const { open } = scene();
    const port = await open('a');
    const listen = (address: string) => port.service('s').listen(address, () => NOBODY);
    await expect(listen('b')).rejects.toMatchObject({
      code: 'RUNTIME_TRANSPORT_ADDRESS', message: 'cannot listen on b: the port has a',
    });
    const first = await listen('a');
    await expect(listen('a')).rejects.toMatchObject({ code: 'RUNTIME_TRANSPORT_ADDRESS' });
    await first.close();
    const second = await listen('a');
    await first.close();
    await expect(listen('a')).rejects.toMatchObject({ code: 'RUNTIME_TRANSPORT_ADDRESS' });
    await second.close();
  });

  it('ends the connections of its services when it closes, and makes no more', async () => {
    const { open, pass } = scene();
    const [a, b] = [await open('a'), await open('b')];
    await serve(a, 's');
    await serve(b, 's');
    const closings = [[a, 'b'], [b, 'a']].map(([from, to]) => new Promise<unknown>((onClose) => {
      void (from as Port).service('s').connect(to as string, { ...NOBODY, onClose });
    }));
    await pass(Promise.resolve(), 1);
    await a.close();
    expect(await pass(Promise.all(closings))).toEqual([undefined, undefined]);
    await expect(a.service('s').connect('b', NOBODY)).rejects.toMatchObject({
      message: 'cannot connect to b: this port is closed',
    });
    await expect(pass(b.service('s').connect('a', NOBODY))).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED',
    });
  });

  it('refuses options that cannot be', async () => {
    const { open } = scene();
    for (const options of [{ cluster: '' }, { id: 'x'.repeat(129) }, { handshakeMs: 0 }]) {
      await expect(open('a', options)).rejects.toMatchObject({
        code: 'DISTRIBUTION_OPTION_INVALID',
      });
    }
  });
});

describe('CLUSTER-C7: raft() over ports', () => {
  const stops: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const stop of stops.splice(0)) await stop();
  });

  it('three members on one port each agree', async () => {
    const { time, open, pass } = scene();
    const founders = ['a', 'b', 'c'];
    const { clock, timers } = time;
    const members = new RaftMembers({ founders, clock, timers, tickMs: 20, leaseMs: 1_000 });
    stops.push(() => members.stopAll());
    const group: Consensus[] = [];
    for (const id of founders) {
      const port = await open(id);
      stops.push(() => port.close());
      const transport: Transport = port.service('raft');
      group.push(await members.start(id, { transport, address: port.address }));
    }
    const indices = group.map((member, at) => member.propose(Uint8Array.of(at)));
    expect((await pass(Promise.all(indices), 5)).toSorted()).toEqual([1, 2, 3]);
  });
});

it('a port that is closed while it connects says no hello', async () => {
  const { open, pass } = scene();
  const [a, b] = [await open('a'), await open('b')];
  const accepted = await serve(b, 's');
  const connecting = a.service('s').connect('b', NOBODY);
  await expect(pass(Promise.all([connecting, a.close()]))).rejects.toThrow('this port is closed');
  expect(accepted).toEqual([]);
});
