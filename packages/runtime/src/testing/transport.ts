/** What every implementation of `Transport` must do, seen through the contract alone. */
import assert from 'node:assert/strict';
import { setImmediate as eventLoopTurn } from 'node:timers/promises';

import { isAbsence } from '../transport/absence.js';
import type { ConformanceCase } from './conformance.js';
import { noBytes } from './no-bytes.js';
import { codeOf, LIMITS, Peer, setScene, withPair } from './transport-scene.js';
import type { TransportSubject } from './transport-scene.js';
import { strangerCases } from './transport-strangers.js';

const frameCases: readonly ConformanceCase<TransportSubject>[] = [
  withPair('TRANSPORT-1: frames arrive whole, once and in order, both ways', async (
    client, server,
  ) => {
    const sent = Array.from({ length: 500 }, (_, index) => `${index}:${'x'.repeat(index % 97)}`);
    for (const text of sent) {
      client.send(text);
      server.send(`back ${text}`);
    }
    await client.until(() => server.frames.length >= 500 && client.frames.length >= 500);
    assert.deepEqual(server.frames, sent);
    assert.deepEqual(client.frames, sent.map((text) => `back ${text}`));
  }),
  withPair('TRANSPORT-1: many small frames arrive in order', async (client, server) => {
    const sent = Array.from({ length: 5_000 }, (_, index) => `${index}`);
    for (const text of sent) client.send(text);
    await client.until(() => server.frames.length >= sent.length);
    assert.deepEqual(server.frames, sent);
  }),
  withPair('TRANSPORT-1: a large frame keeps its place between small ones', async (
    client, server,
  ) => {
    const sent = ['before', 'large '.repeat(40_000), 'between', 'large '.repeat(3_000), 'after'];
    for (const text of sent) client.send(text);
    await client.until(() => server.frames.length >= sent.length);
    assert.deepEqual(server.frames, sent);
  }),
  withPair('TRANSPORT-1: what is no bytes is refused, alone', async (client, server) => {
    client.send('before');
    for (const wrong of noBytes())
      assert.throws(() => client.connection.send(wrong), { code: 'RUNTIME_OPTION_INVALID' });
    client.send('after');
    await client.until(() => server.frames.length >= 2);
    assert.deepEqual(server.frames, ['before', 'after']);
  }),
  withPair('TRANSPORT-1: an empty frame is a frame', async (client, server) => {
    client.send('');
    client.send('after');
    await client.until(() => server.frames.length === 2);
    assert.deepEqual(server.frames, ['', 'after']);
  }),
  withPair('TRANSPORT-1: a frame of the largest size keeps every byte', async (client, server) => {
    const frame = Uint8Array.from({ length: LIMITS.frameBytesMax }, (_, at) => at * 31);
    let received = new Uint8Array();
    server.onFrame = (bytes) => {
      received = Uint8Array.from(bytes);
    };
    client.connection.send(frame);
    await client.until(() => received.length > 0);
    assert.ok(Buffer.from(frame).equals(received));
  }),
  withPair('TRANSPORT-1: the receiver owns the bytes of a frame', async (client, server) => {
    server.onFrame = (bytes) => {
      server.frames.push(new TextDecoder().decode(bytes));
      bytes.fill(0);
    };
    const sent = new TextEncoder().encode('sent');
    client.connection.send(sent);
    for (const text of ['one', 'two']) client.send(text);
    await client.until(() => server.frames.length === 3);
    assert.deepEqual(server.frames, ['sent', 'one', 'two']);
    assert.equal(new TextDecoder().decode(sent), 'sent');
  }),
  withPair('TRANSPORT-1: memory that the receiver gives has one frame, filled', async (
    client, server,
  ) => {
    const given: Uint8Array[] = [];
    const received: Uint8Array[] = [];
    server.onFrame = (frame) => void received.push(frame);
    server.allocate = (length) => {
      if (given.length === 2) return undefined;
      given.push(new Uint8Array(length));
      return given.at(-1);
    };
    const lengths = [200_000, 3, 100_000, 150_000];
    const sent = lengths.map((length) => new Uint8Array(length).fill(length));
    for (const frame of sent) client.connection.send(frame);
    await client.until(() => received.length === sent.length);
    for (const [at, frame] of sent.entries()) {
      assert.ok(Buffer.from(frame).equals(received[at] ?? new Uint8Array()));
    }
    // Who has every frame whole does not ask.
    assert.ok(given.every((memory) => received.includes(memory)));
  }),
  {
    name: 'TRANSPORT-1: a frame sent while accepting waits for the client to be told',
    run: async (subject) => {
      const peer = new Peer();
      const server = new Peer();
      const listener = await subject.create(LIMITS).listen(subject.freeAddress(), (connection) => {
        server.open(connection).send('welcome');
        return server;
      });
      const connecting = subject.create(LIMITS).connect(listener.address, peer);
      const framesAtConnect = await connecting.then(() => peer.frames.length);
      assert.equal(framesAtConnect, 0);
      await peer.until(() => peer.frames.length === 1);
      assert.deepEqual(peer.frames, ['welcome']);
      server.connection.close();
      await Promise.all([peer.closed(), server.closed()]);
      await listener.close();
    },
  },
];

const memoryCases: readonly ConformanceCase<TransportSubject>[] = [
  withPair('TRANSPORT-1: parts of a buffer are frames, and stay as they arrived', async (
    client, server,
  ) => {
    const kept: Uint8Array[] = [];
    server.onFrame = (frame) => void kept.push(frame);
    const memory = Uint8Array.of(1, 2, 3, 4);
    for (const at of [1, 2]) {
      client.connection.send(memory.subarray(at, at + 1));
      await client.until(() => kept.length === at);
    }
    assert.deepEqual(kept.map((frame) => [...frame]), [[2], [3]]);
  }),
  withPair('TRANSPORT-1: bytes may be changed when bufferedBytes is 0', async (client, server) => {
    const whole: boolean[] = [];
    server.onFrame = (frame) => void whole.push(frame.every((byte) => byte === 7));
    for (const length of [16, LIMITS.frameBytesMax]) {
      const frame = new Uint8Array(length).fill(7);
      client.connection.send(frame);
      await client.until(() => client.connection.bufferedBytes === 0);
      frame.fill(0);
    }
    await client.until(() => whole.length === 2);
    assert.deepEqual(whole, [true, true]);
  }),
  withPair('TRANSPORT-1: allocate and onProgress are optional', async (client, server) => {
    Object.assign(server, { allocate: undefined, onProgress: undefined });
    client.send('large '.repeat(40_000));
    await client.until(() => server.frames.length + server.closes.length > 0);
    assert.equal(server.frames[0]?.length, 240_000);
  }),
  {
    ...withPair('TRANSPORT-4: each end is told of a large frame behind others', async (...ends) => {
      for (const [count, text] of ['small', 'large '.repeat(40_000)].entries()) {
        for (const end of ends) end.send(text);
        for (const end of ends) await end.until(() => end.frames.length > count);
      }
      assert.deepEqual(ends.map(({ progress }) => progress > 0), [true, true]);
    }),
    requires: ({ bytes }) => bytes !== undefined,
  },
  {
    name: 'TRANSPORT-1: two connections of one transport to one listener are apart',
    run: (subject) => setScene(subject, LIMITS, async ({ accepted, connect }) => {
      const transport = subject.create(LIMITS);
      const first = await connect(transport);
      await first.until(() => accepted.length === 1);
      const second = await connect(transport);
      await first.until(() => accepted.length === 2);
      first.send('first');
      second.send('second');
      await first.until(() => accepted.flatMap(({ frames }) => frames).length === 2);
      assert.deepEqual(accepted.map(({ frames }) => frames), [['first'], ['second']]);
      first.connection.close();
      await accepted[0]?.closed();
      accepted[1]?.send('still');
      await second.until(() => second.frames.length + second.closes.length > 0);
      assert.deepEqual(second.frames, ['still']);
    }),
  },
];

const limitCases: readonly ConformanceCase<TransportSubject>[] = [
  {
    name: 'TRANSPORT-2: a transport tells its limit',
    run: (subject) => assert.equal(subject.create(LIMITS).frameBytesMax, LIMITS.frameBytesMax),
  },
  withPair('TRANSPORT-2: a frame over the own limit is refused and the connection goes on', async (
    client, server,
  ) => {
    const tooLarge = new Uint8Array(LIMITS.frameBytesMax + 1);
    assert.throws(() => client.connection.send(tooLarge), { code: 'RUNTIME_FRAME_TOO_LARGE' });
    client.send('small');
    await client.until(() => server.frames.length === 1);
    assert.deepEqual(server.frames, ['small']);
  }),
  {
    name: 'TRANSPORT-2: a frame over the receiver\'s limit closes both ends and is not delivered',
    run: (subject) => setScene(subject, { ...LIMITS, frameBytesMax: 100 }, async (scene) => {
      const client = await scene.connect(subject.create(LIMITS));
      client.send('before');
      client.connection.send(new Uint8Array(101));
      client.send('after');
      assert.equal(codeOf(await client.closed()), 'RUNTIME_FRAME_TOO_LARGE');
      const server = scene.accepted[0] as Peer; // the client was accepted
      assert.equal(codeOf(await server.closed()), 'RUNTIME_FRAME_TOO_LARGE');
      assert.deepEqual(server.frames, ['before']);
    }),
  },
  withPair('TRANSPORT: bufferedBytes is 0 again when all was handed over', async (
    client, server,
  ) => {
    assert.equal(client.connection.bufferedBytes, 0);
    for (let count = 0; count < 3; count += 1) {
      client.connection.send(new Uint8Array(LIMITS.frameBytesMax));
    }
    await client.until(() => server.frames.length === 3);
    await client.until(() => client.connection.bufferedBytes === 0);
  }),
  withPair('TRANSPORT: what a slow peer lets wait is bounded', async (client, server) => {
    const frame = new Uint8Array(LIMITS.frameBytesMax);
    let taken = 0;
    assert.throws(() => {
      // Kernel buffers take some frames at once; far more than they can take are sent.
      for (; taken < 1_000; taken += 1) client.connection.send(frame);
    }, { code: 'RUNTIME_SEND_BUFFER_FULL' });
    assert.ok(client.connection.bufferedBytes > 0, 'what waits is counted');
    assert.ok(client.connection.bufferedBytes <= LIMITS.bufferedBytesMax);
    await client.until(() => server.frames.length === taken);
    await client.until(() => client.connection.bufferedBytes === 0);
    client.send('goes on');
    await client.until(() => server.frames.at(-1) === 'goes on');
  }),
];

const closeCases: readonly ConformanceCase<TransportSubject>[] = [
  withPair('TRANSPORT-3: close delivers what was sent, then tells both ends once', async (
    client, server,
  ) => {
    client.send('one');
    client.send('two');
    client.connection.close();
    client.connection.close();
    assert.equal(await server.closed(), undefined);
    assert.equal(await client.closed(), undefined);
    server.connection.close();
    await eventLoopTurn();
    assert.deepEqual(server.frames, ['one', 'two']);
    assert.deepEqual([client.closes.length, server.closes.length], [1, 1]);
  }),
  ...['client', 'server'].map((who) => (
    withPair(`TRANSPORT-3: close by the ${who} delivers a backlog`, async (client, server) => {
      const [closer, other] = who === 'client' ? [client, server] : [server, client];
      const sent = ['one', ...Array.from({ length: 7 }, (_, n) => `${n}`.repeat(100_000)), 'end'];
      for (const text of sent) closer.send(text);
      closer.connection.close();
      assert.deepEqual([await other.closed(), await closer.closed()], [undefined, undefined]);
      assert.deepEqual(other.frames.map(({ length }) => length), sent.map(({ length }) => length));
    })
  )),
  withPair('TRANSPORT-3: both ends may close at once', async (client, server) => {
    client.connection.close();
    server.connection.close();
    assert.equal(await client.closed(), undefined);
    assert.equal(await server.closed(), undefined);
    assert.deepEqual([client.closes.length, server.closes.length], [1, 1]);
  }),
  withPair('TRANSPORT-3: after close, and after onClose, send is refused', async (
    client, server,
  ) => {
    client.connection.close();
    assert.throws(() => client.send('late'), { code: 'RUNTIME_CONNECTION_CLOSED' });
    await server.closed();
    assert.throws(() => server.send('late'), { code: 'RUNTIME_CONNECTION_CLOSED' });
  }),
  {
    name: 'TRANSPORT: a closed listener refuses, and its connections stay open',
    run: (subject) => setScene(subject, LIMITS, async ({ accepted, connect, listener }) => {
      const client = await connect();
      await listener.close();
      await assert.rejects(connect(), { code: 'RUNTIME_CONNECTION_REFUSED' });
      client.send('still');
      await client.until(() => accepted[0]?.frames.length === 1);
    }),
  },
  {
    name: 'TRANSPORT: connections over the listener\'s limit are refused',
    run: (subject) => setScene(subject, { ...LIMITS, connectionsMax: 1 }, async (scene) => {
      const client = await scene.connect();
      await assert.rejects(scene.connect(), (error: Error) => {
        assert.equal(codeOf(error), 'RUNTIME_CONNECTION_REFUSED');
        assert.ok(!isAbsence(error), 'TRANSPORT-5: its cause must not say that nobody listens');
        return true;
      });
      client.send('first');
      await client.until(() => scene.accepted[0]?.frames.length === 1);
      assert.equal(scene.accepted.length, 1);
      await client.until(() => scene.listener.refusals.full === 1);
      client.connection.close();
      await Promise.all([client.closed(), scene.accepted[0]?.closed()]);
      await scene.connect();
      await client.until(() => scene.accepted.length === 2);
    }),
  },
];

const addressCases: readonly ConformanceCase<TransportSubject>[] = [
  {
    name: 'TRANSPORT: a refused connection is one clear error with the address',
    run: async (subject) => {
      const address = await subject.deadAddress();
      const peer = new Peer();
      await assert.rejects(subject.create(LIMITS).connect(address, peer), (error: Error) => {
        assert.equal(codeOf(error), 'RUNTIME_CONNECTION_REFUSED');
        assert.ok(isAbsence(error), 'TRANSPORT-5: its cause needs a code such as ECONNREFUSED');
        assert.ok(error.message.includes(address), error.message);
        assert.equal(error.message.includes('\n'), false);
        return true;
      });
      await eventLoopTurn();
      assert.deepEqual(peer.closes, [], 'a connection that never was is not closed');
    },
  },
  {
    name: 'TRANSPORT: an address that is taken cannot be listened on',
    run: (subject) => setScene(subject, LIMITS, async ({ listener }) => {
      const again = subject.create(LIMITS).listen(listener.address, () => new Peer());
      await assert.rejects(again, { code: 'RUNTIME_TRANSPORT_ADDRESS' });
    }),
  },
  {
    name: 'TRANSPORT: a malformed address is refused',
    run: async (subject) => {
      const transport = subject.create(LIMITS);
      const refused = { code: 'RUNTIME_TRANSPORT_ADDRESS' };
      await assert.rejects(transport.listen(subject.malformedAddress, () => new Peer()), refused);
      await assert.rejects(transport.connect(subject.malformedAddress, new Peer()), refused);
    },
  },
];

/** The conformance kit of `Transport`. */
export const transportConformance: readonly ConformanceCase<TransportSubject>[] = [
  ...frameCases, ...memoryCases, ...limitCases, ...closeCases, ...addressCases, ...strangerCases,
];
