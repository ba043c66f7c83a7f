import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { connect as connectSocket, Socket } from 'node:net';
import type { AddressInfo } from 'node:net';

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';

import { listening, observer, rawServer } from '../fixtures/transport-observer.js';
import type { Listening } from '../fixtures/transport-observer.js';
import { wsTransport } from './ws.js';
import type { SocketTransportOptions } from './options.js';

/** A listener that ends with the test. */
async function wsListening(options: SocketTransportOptions = {}): Promise<Listening> {
  const found = await listening(wsTransport(options), 'ws://127.0.0.1:0');
  onTestFinished(() => found.listener.close());
  return found;
}

/** The address of a TCP server that a test drives by hand. */
async function strangerAddress(onSocket: (socket: Socket) => void): Promise<string> {
  const { server, port } = await rawServer((socket) => onSocket(socket.on('error', () => {})));
  onTestFinished(() => void server.close());
  return `ws://127.0.0.1:${port}`;
}

describe('wsTransport against peers that misbehave', () => {
  it('RUNTIME_TRANSPORT_ADDRESS: a host that no URL can have', async () => {
    await expect(wsTransport().connect('ws://127.0.0.256:7420', observer()))
      .rejects.toMatchObject({ code: 'RUNTIME_TRANSPORT_ADDRESS' });
  });

  it('refuses a web page', async () => {
    const { listener } = await wsListening();
    const page = new WebSocket(listener.address, { origin: 'https://example.org' });
    await expect(once(page, 'open')).rejects.toThrow('401');
  });

  it('RUNTIME_FRAME_MALFORMED: closes on a text message', async () => {
    const { listener, server } = await wsListening();
    const stranger = new WebSocket(listener.address);
    stranger.on('open', () => stranger.send('a text'));
    const code = await new Promise((resolve) => stranger.on('close', resolve));
    expect(code).toBe(1003);
    const cause = await server.closed;
    expect(cause).toMatchObject({ code: 'RUNTIME_FRAME_MALFORMED' });
    expect(cause?.message)
      .toMatch(/^127\.0\.0\.1:\d+ sent a text message, frames are binary$/);
    expect(server.frames).toBe(0);
  });

  it('RUNTIME_FRAME_MALFORMED: closes on bytes that are no WebSocket frame', async () => {
    const { listener, server, accepted } = await wsListening();
    const stranger = new WebSocket(listener.address);
    stranger.on('error', () => undefined);
    await accepted;
    await new Promise((resolve) => stranger.once('open', resolve));
    const { _socket: socket } = stranger as unknown as { _socket: Socket }; // below the protocol
    socket.write(Buffer.from([0xff, 0xff, 0xff]));
    await expect(server.closed).resolves.toMatchObject({ code: 'RUNTIME_FRAME_MALFORMED' });
  });

  it('TRANSPORT-2: refuses a frame by its length, before its bytes arrive', async () => {
    const { listener, server, accepted } = await wsListening({ frameBytesMax: 1_000 });
    const stranger = new WebSocket(listener.address);
    stranger.on('error', () => undefined);
    await accepted;
    await new Promise((resolve) => stranger.once('open', resolve));
    const { _socket: socket } = stranger as unknown as { _socket: Socket }; // below the protocol
    // A masked binary frame that announces 2^40 bytes, and nothing after its header.
    socket.write(Buffer.from([0x82, 0xff, 0, 0, 1, 0, 0, 0, 0, 0, 1, 2, 3, 4]));
    await expect(server.closed).resolves.toMatchObject({ code: 'RUNTIME_FRAME_TOO_LARGE' });
  });

  it('RUNTIME_CONNECTION_LOST: tells both ends when the socket breaks', async () => {
    const { listener, server } = await wsListening();
    const stranger = new WebSocket(listener.address);
    await new Promise((resolve) => stranger.once('open', resolve));
    stranger.terminate();
    await expect(server.closed).resolves.toMatchObject({
      code: 'RUNTIME_CONNECTION_LOST',
      message: expect.stringMatching(/^the connection to 127\.0\.0\.1:\d+ was lost: /) as string,
    });
  });

  it('RUNTIME_CONNECTION_REFUSED: a peer that speaks first, and no WebSocket', async () => {
    const address = await strangerAddress((socket) => socket.end('SSH-2.0-other\r\n'));
    const client = observer();
    // Node hangs up on bytes that have come before its request, and parses later ones.
    await expect(wsTransport().connect(address, client)).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED',
      cause: { code: expect.stringMatching(/^(ECONNRESET|HPE_.*)$/) as string },
    });
  });

  it('RUNTIME_PEER_SILENT: a peer that is full is known to be there', async () => {
    const address = await strangerAddress((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 503 Full\r\n\r\n')));
    await expect(wsTransport().connect(address, observer())).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED', cause: { code: 'RUNTIME_PEER_SILENT' },
    });
  });

  it('RUNTIME_CONNECTION_REFUSED: a peer that does not answer in time', async () => {
    const sockets: Socket[] = [];
    const address = await strangerAddress((socket) => {
      sockets.push(socket);
      socket.once('data', () => socket.write('HTTP/1.1 101 and\r\nthen: nothing\r\n'));
    });
    onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
    const connecting = wsTransport({ connectTimeoutMs: 20 }).connect(address, observer());
    await expect(connecting).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED',
      message: `cannot connect to ${address}: it has not answered in 20 ms`,
      cause: { code: 'RUNTIME_PEER_SILENT' },
    });
  });

  it('TRANSPORT-3: close ends although the peer does not answer it', async () => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    onTestFinished(() => void server.close());
    server.on('connection', (socket) => socket.pause());
    await new Promise((resolve) => server.once('listening', resolve));
    const address = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const client = observer();
    const connection = await wsTransport({ closeTimeoutMs: 20 }).connect(address, client);
    connection.close();
    await expect(client.closed).resolves.toBe(undefined);
    for (const socket of server.clients) socket.terminate();
  });

  it('ends a peer that does not read with one error, not one for each waiting write', async () => {
    const { listener, server, accepted } = await wsListening({ closeTimeoutMs: 20 });
    const stranger = new WebSocket(listener.address);
    onTestFinished(() => stranger.terminate());
    await once(stranger, 'open');
    stranger.pause();
    const destroy = vi.spyOn(Socket.prototype, 'destroy');
    (await accepted).close();
    await expect(server.closed).resolves.toBe(undefined);
    const errors = destroy.mock.calls.flat();
    expect(errors).toContainEqual(new Error('no close within 20 ms'));
  });

  it.each<[string, (stranger: WebSocket) => void]>([
    ['closes', (stranger) => stranger.close()],
    ['sends a text', (stranger) => stranger.send('a text')],
  ])('does so too with one that %s', async (_, end) => {
    const { listener, server } = await wsListening({ closeTimeoutMs: 20 });
    const stranger = new WebSocket(listener.address);
    onTestFinished(() => stranger.terminate());
    await once(stranger, 'open');
    stranger.pause();
    const destroy = vi.spyOn(Socket.prototype, 'destroy').mockClear();
    end(stranger);
    await server.closed;
    const errors = destroy.mock.calls.flat();
    expect(errors).toContainEqual(new Error('no close within 20 ms'));
  });

  it('ends in time a peer that has ended its half without a close and does not read', async () => {
    const { listener, server, accepted } = await wsListening({ closeTimeoutMs: 20 });
    const stranger = new WebSocket(listener.address);
    onTestFinished(() => stranger.terminate());
    const [{ socket }] = await once(stranger, 'upgrade') as [IncomingMessage];
    stranger.pause();
    const connection = await accepted;
    // More than the system's buffers take, or our own end would go through.
    while (connection.bufferedBytes < 2 ** 24) connection.send(new Uint8Array(2 ** 16));
    socket.end();
    expect((await server.closed)?.message).toMatch(/was lost: no close within 20 ms$/);
    expect(() => connection.send(new Uint8Array(1)))
      .toThrow(expect.objectContaining({ code: 'RUNTIME_CONNECTION_CLOSED' }));
  });

  it('counts a reset before the first byte as unfinished', async () => {
    const { listener } = await wsListening();
    const socket = connectSocket(Number(new URL(listener.address).port), '127.0.0.1');
    await once(socket, 'connect');
    socket.resetAndDestroy();
    await expect.poll(() => listener.refusals).toMatchObject({ unfinished: 1, protocol: 0 });
  });

  it('bounds the frames that wait, of which each takes far more than its bytes', async () => {
    const limits = { bufferedBytesMax: 2 ** 17, frameBytesMax: 2 ** 17 };
    const { listener, accepted } = await wsListening(limits);
    const stranger = new WebSocket(listener.address);
    onTestFinished(() => stranger.terminate());
    await once(stranger, 'open');
    const connection = await accepted;
    const fill = (frames: number): void => {
      while (connection.bufferedBytes === 0) connection.send(new Uint8Array(2 ** 16));
      for (let count = 0; count < frames; count += 1) connection.send(new Uint8Array(1));
    };
    fill(16_384);
    expect(() => fill(1)).toThrow(expect.objectContaining({ code: 'RUNTIME_SEND_BUFFER_FULL' }));
    await expect.poll(() => connection.bufferedBytes, { timeout: 10_000 }).toBe(0);
    expect(() => fill(100)).not.toThrow();
  });

  it('answers a request that is no upgrade with 426', async () => {
    const { listener } = await wsListening();
    const { port } = new URL(listener.address);
    const response = await new Promise<string>((resolve) => {
      const socket = connectSocket(Number(port), '127.0.0.1');
      socket.on('data', (data) => {
        resolve(data.toString());
        socket.destroy();
      });
      socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    });
    expect(response).toMatch(/^HTTP\/1\.1 426 /);
  });
});

describe('wsTransport addresses and options', () => {
  it.each([
    '', 'ws://', 'localhost:80', 'wss://127.0.0.1:0', 'ws://127.0.0.1:0/path', 'ws://a:b@c:1',
    'ws://127.0.0.1:0?q', 'ws://127.0.0.1:99999',
  ])('RUNTIME_TRANSPORT_ADDRESS: %j', async (address) => {
    const transport = wsTransport();
    const shown = address.replace('a:b', '…').replace('?q', '?…');
    await expect(transport.listen(address, observer)).rejects.toMatchObject({
      code: 'RUNTIME_TRANSPORT_ADDRESS',
      message: `${shown} is not ws://host:port with a port up to 65535`,
    });
    await expect(transport.connect(address, observer())).rejects.toMatchObject({
      code: 'RUNTIME_TRANSPORT_ADDRESS',
    });
  });

  it('RUNTIME_TRANSPORT_ADDRESS: a host that is not of this machine', async () => {
    await expect(wsTransport().listen('ws://192.0.2.1:0', observer)).rejects.toMatchObject({
      code: 'RUNTIME_TRANSPORT_ADDRESS',
      message: expect.stringMatching(/^cannot listen on ws:\/\/192\.0\.2\.1:0: /) as string,
    });
  });

  it('has its limits from its options', () => {
    expect(wsTransport().frameBytesMax).toBe(16_777_216);
    expect(wsTransport({ frameBytesMax: 5 }).frameBytesMax).toBe(5);
  });

  it.each<[object, string]>([
    [{ frameBytesMax: 0 }, 'frameBytesMax is 0, must be an integer 1 to 1073741824'],
    [{ bufferedBytesMax: 9 }, 'bufferedBytesMax is 9, must be at least frameBytesMax, 16777216'],
    [{ bufferedBytesMax: -1 }, 'bufferedBytesMax is -1, must be an integer 1 to 2147483647'],
    [{ connectionsMax: 65_537 }, 'connectionsMax is 65537, must be an integer 1 to 65536'],
    [{ connectTimeoutMs: 0 }, 'connectTimeoutMs is 0, must be an integer'],
    [{ closeTimeoutMs: 0.5 }, 'closeTimeoutMs is 0.5, must be an integer'],
    [{ frame: 1 }, 'ws transport: unknown option frame; known are frameBytesMax'],
  ])('RUNTIME_OPTION_INVALID: %j', (options, message) => {
    expect(() => wsTransport(options)).toThrow(message);
  });
});
