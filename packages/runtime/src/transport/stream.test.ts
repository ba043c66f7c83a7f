import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawnSync } from 'node:child_process';

import { describe, expect, it, onTestFinished } from 'vitest';

import { listening, observer, rawServer } from '../fixtures/transport-observer.js';
import type { Listening } from '../fixtures/transport-observer.js';
import { nodeRuntime } from '../node-runtime.js';
import type { SocketTransportOptions } from './options.js';
import { tcpTransport, unixTransport } from './stream.js';

/** 60 characters that are 120 bytes. */
const LONG = 'é'.repeat(60);
const GREETING = 'ganglion/1\n';

/** A listener that ends with the test. */
async function tcpListening(options: SocketTransportOptions = {}): Promise<Listening> {
  const found = await listening(tcpTransport(options), 'tcp://127.0.0.1:0');
  onTestFinished(() => found.listener.close());
  return found;
}

/** A client that a test drives by hand, with what it was sent. */
function stranger(
  address: string,
  localAddress = '127.0.0.1',
): { socket: Socket; received: Promise<string> } {
  const port = Number(address.split(':').at(-1));
  const socket = connect({ port, host: '127.0.0.1', localAddress });
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.on('error', () => undefined);
  const received = new Promise<string>((resolve) => {
    socket.on('close', () => resolve(Buffer.concat(chunks).toString('latin1')));
  });
  return { socket, received };
}

/** The address of a TCP server that a test drives by hand. */
async function strangerAddress(onSocket: (socket: Socket) => void): Promise<string> {
  const { server, port } = await rawServer((socket) => {
    socket.on('error', () => undefined);
    onSocket(socket);
  });
  onTestFinished(() => void server.close());
  return `tcp://127.0.0.1:${port}`;
}

it('a frame is read into shared memory that its handler gives', async () => {
  const frame = Uint8Array.from({ length: 1_000_000 }, (_, at) => at % 251);
  const given = new Uint8Array(new SharedArrayBuffer(frame.length));
  const { promise: arrived, resolve } = Promise.withResolvers<Uint8Array>();
  const listener = await tcpTransport().listen('tcp://127.0.0.1:0', () =>
    ({ allocate: () => given, onFrame: resolve, onClose: () => undefined }));
  onTestFinished(() => listener.close());
  const connection = await tcpTransport().connect(listener.address, observer());
  connection.send(frame);
  expect((await arrived) === given).toBe(true);
  expect(Buffer.compare(given, frame)).toBe(0);
  connection.close();
});

describe('tcpTransport against peers that misbehave', () => {
  it('RUNTIME_CONNECTION_REFUSED: a peer that answers something else', async () => {
    const address = await strangerAddress((socket) => socket.end('SSH-2.0-other\r\n'));
    await expect(tcpTransport().connect(address, observer())).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED',
      message: `cannot connect to ${address}: what answers there is no transport of this kind`,
    });
  });

  it('RUNTIME_CONNECTION_REFUSED: a peer that hangs up', async () => {
    const address = await strangerAddress((socket) => socket.end());
    await expect(tcpTransport().connect(address, observer())).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED',
      message: `cannot connect to ${address}: it hung up; `
        + 'does it ask for `security`, or is it full?',
      cause: { code: 'RUNTIME_PEER_SILENT' },
    });
  });

  it('RUNTIME_CONNECTION_REFUSED: a peer that does not answer in time', async () => {
    const address = await strangerAddress((socket) => socket.resume());
    const connecting = tcpTransport({ connectTimeoutMs: 20 }).connect(address, observer());
    await expect(connecting).rejects.toMatchObject({
      code: 'RUNTIME_CONNECTION_REFUSED',
      message: `cannot connect to ${address}: it has not answered in 20 ms`,
      cause: { code: 'RUNTIME_PEER_SILENT' },
    });
  });

  it('RUNTIME_CONNECTION_LOST: a frame whose buffer is transferred while it waits', async () => {
    const { listener } = await tcpListening();
    const client = observer();
    const frame = new Uint8Array(40_000);
    (await tcpTransport().connect(listener.address, client)).send(frame);
    structuredClone(frame, { transfer: [frame.buffer] });
    await expect(client.closed).resolves.toMatchObject({
      code: 'RUNTIME_CONNECTION_LOST', message: expect.stringContaining('transferred') as string,
    });
  });

  it('RUNTIME_CONNECTION_LOST: a peer that ends inside a frame', async () => {
    const { listener, server } = await tcpListening();
    const { socket } = stranger(listener.address);
    socket.end(`${GREETING}\u0001\0\0\0a\u0005\0\0\0abc`);
    await expect(server.closed).resolves.toMatchObject({
      code: 'RUNTIME_CONNECTION_LOST',
      message: expect.stringMatching(
        /^the connection to 127\.0\.0\.1:\d+ was lost: it ended inside a frame$/,
      ) as string,
    });
    expect(server.frames).toBe(1);
  });

  it('RUNTIME_CONNECTION_LOST: a peer that resets the connection', async () => {
    const { listener, server, accepted } = await tcpListening();
    const { socket } = stranger(listener.address);
    socket.write(GREETING);
    await accepted;
    socket.resetAndDestroy();
    await expect(server.closed).resolves.toMatchObject({
      code: 'RUNTIME_CONNECTION_LOST',
      message: expect.stringMatching(/ was lost: read ECONNRESET$/) as string,
    });
  });

  it('a close after the loss leaves no timer, which would keep the process', async () => {
    const { listener, server, accepted } = await tcpListening();
    const { socket } = stranger(listener.address);
    socket.write(GREETING);
    const connection = await accepted;
    socket.resetAndDestroy();
    await server.closed;
    const before = process.getActiveResourcesInfo();
    connection.close();
    expect(process.getActiveResourcesInfo()).toEqual(before);
  });

  it('outlives a peer that resets the connection before it has greeted', async () => {
    const { listener } = await tcpListening();
    const { socket } = stranger(listener.address);
    await new Promise((resolve) => socket.write('gang', resolve));
    await tcpTransport().connect(listener.address, observer()).then((other) => other.close());
    socket.resetAndDestroy();
    await expect.poll(() => listener.refusals?.unfinished).toBe(1);
  });

  it('RUNTIME_CONNECTION_LOST: a peer that ends its half, and reads nothing', async () => {
    const address = await strangerAddress((socket) => socket.pause().end(GREETING));
    const client = observer();
    const connection = await tcpTransport({ closeTimeoutMs: 20 }).connect(address, client);
    connection.send(new Uint8Array(15 * 2 ** 20));
    await expect(client.closed).resolves.toMatchObject({ code: 'RUNTIME_CONNECTION_LOST' });
  });

  it('TRANSPORT-3: a client is told of a listener that closes at once', async () => {
    const listener = await tcpTransport().listen('tcp://127.0.0.1:0', (connection) => {
      connection.close();
      return observer();
    });
    const client = observer();
    await tcpTransport().connect(listener.address, client);
    await expect(client.closed).resolves.toBe(undefined);
    await listener.close();
  });

  it('TRANSPORT-2: tells the peer that its frame is refused', async () => {
    const { listener, server } = await tcpListening({ frameBytesMax: 4 });
    const { socket, received } = stranger(listener.address);
    socket.write(`${GREETING}\u0005\0\0\0abcde`);
    socket.once('end', () => socket.end());
    await expect(server.closed).resolves.toMatchObject({ code: 'RUNTIME_FRAME_TOO_LARGE' });
    await expect(received).resolves.toBe(`${GREETING}\u00fe\u00ff\u00ff\u00ff`);
    expect(server.frames).toBe(0);
  });

  it('TRANSPORT-3: close ends although the peer does not answer it', async () => {
    const sockets: Socket[] = [];
    const address = await strangerAddress((socket) => {
      sockets.push(socket);
      socket.write(GREETING);
    });
    const client = observer();
    const connection = await tcpTransport({ closeTimeoutMs: 20 }).connect(address, client);
    connection.close();
    await expect(client.closed).resolves.toBe(undefined);
    for (const socket of sockets) socket.destroy();
  });

  it.each([
    ['goes on while', false], ['that is hurried ends although', true],
  ])('a close %s the peer takes more', async (_how, isHurried) => {
    const [frames, frame] = [48, new Uint8Array(2 ** 20)];
    const { timers } = nodeRuntime();
    let takenBytes = 0;
    const { promise: ended, resolve } = Promise.withResolvers<unknown>();
    const address = await strangerAddress((socket) => {
      socket.on('close', resolve).write(GREETING);
      socket.on('data', ({ length }) => {
        takenBytes += length;
        socket.pause();
        void timers.sleep(2).then(() => socket.resume());
      });
    });
    const client = observer();
    const connection = await tcpTransport({ closeTimeoutMs: 750 }).connect(address, client);
    for (let sent = 0; sent < frames; sent += 1) connection.send(frame);
    connection.close();
    if (isHurried) connection.hurry?.();
    await expect(client.closed).resolves.toBe(undefined);
    await ended;
    expect(takenBytes < frames * frame.length).toBe(isHurried);
  }, 30_000);

  it('TRANSPORT-1: a close comes after what was sent, also when both ends close', async () => {
    const { listener, accepted } = await tcpListening();
    const client = observer();
    const connection = await tcpTransport().connect(listener.address, client);
    const other = await accepted;
    const frame = new Uint8Array(4 * 2 ** 20);
    for (let sent = 0; sent < 8; sent += 1) other.send(frame);
    other.close();
    connection.close();
    await expect(client.closed).resolves.toBe(undefined);
    expect(client.frames).toBe(8);
  });

  it('ends clients that do not greet in time, and counts them', async () => {
    const { listener } = await tcpListening({ handshakeTimeoutMs: 20 });
    await expect(stranger(listener.address).received).resolves.toBe('');
    await expect.poll(() => listener.refusals, { interval: 1 })
      .toEqual({ credential: 0, full: 0, protocol: 0, unfinished: 1 });
  });

  it('gives the places of the oldest silent clients to the next', async () => {
    const { listener } = await tcpListening({ halfOpenMax: 2 });
    const oldest = stranger(listener.address);
    await new Promise((resolve) => oldest.socket.once('connect', resolve));
    const others = Array.from({ length: 5 }, () => stranger(listener.address));
    await expect(oldest.received).resolves.toBe('');
    await expect.poll(() => listener.refusals, { interval: 1 })
      .toEqual({ credential: 0, full: 0, protocol: 0, unfinished: 4 });
    for (const { socket } of others) socket.destroy();
  });

  // Other systems have one address of loopback.
  it.runIf(process.platform === 'linux')('lets no host crowd out another', async () => {
    const { listener } = await tcpListening({ halfOpenMax: 2, handshakeTimeoutMs: 60_000 });
    const slow = stranger(listener.address);
    await new Promise((resolve) => slow.socket.once('connect', resolve));
    for (let n = 0; n < 5; n += 1) stranger(listener.address, '127.0.0.2');
    await expect.poll(() => listener.refusals.unfinished, { interval: 1 }).toBe(4);
    slow.socket.end(GREETING);
    await expect(slow.received).resolves.toBe(GREETING);
  });
});

describe('tcpTransport addresses and options', () => {
  it.each([
    '', 'tcp://', '127.0.0.1:80', 'ws://127.0.0.1:0', 'tcp://127.0.0.1:0/path', 'tcp://a:b@c:1',
    'tcp://127.0.0.1:65536', 'tcp://::1:80',
  ])('RUNTIME_TRANSPORT_ADDRESS: %j', async (address) => {
    const refused = {
      code: 'RUNTIME_TRANSPORT_ADDRESS',
      message: `${address.replace('a:b', '…')} is not tcp://host:port with a port up to 65535`,
    };
    await expect(tcpTransport().listen(address, observer)).rejects.toMatchObject(refused);
    await expect(tcpTransport().connect(address, observer())).rejects.toMatchObject(refused);
  });

  it.each<[object, string]>([
    [{ handshakeTimeoutMs: 0 }, 'handshakeTimeoutMs is 0, must be an integer'],
    [{ halfOpenMax: 0 }, 'halfOpenMax is 0, must be an integer 1 to 65536'],
    [{ frame: 1 }, 'tcp transport: unknown option frame; known are frameBytesMax'],
  ])('RUNTIME_OPTION_INVALID: %j', (options, message) => {
    expect(() => tcpTransport(options)).toThrow(message);
  });
});

/** A path in a folder that ends with the test. */
function place(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'unix-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, name);
}

/** The path of a socket whose process was killed. */
function staleSocket(): string {
  const path = place('socket');
  const program = 'require("node:net").createServer().listen(process.argv[1],'
    + ' () => process.kill(process.pid, "SIGKILL"))';
  spawnSync(process.execPath, ['-e', program, path]);
  expect(existsSync(path)).toBe(true);
  return path;
}

describe('unixTransport', () => {
  // Other systems cap the queue of a listener far lower.
  it.runIf(process.platform === 'linux')('takes a burst of more than 511 connections', async () => {
    const transport = unixTransport();
    const { listener } = await listening(transport, `unix:${place('burst')}`);
    onTestFinished(() => listener.close());
    const burst = await Promise.allSettled(Array.from({ length: 600 }, async () =>
      (await transport.connect(listener.address, observer())).close()));
    expect(burst.filter(({ status }) => status === 'rejected')).toHaveLength(0);
  });

  it('leaves a socket that another process replaces', async () => {
    const path = staleSocket();
    writeFileSync(`${path}.ganglion-lock`, `${process.ppid}\n`);
    await expect(unixTransport().listen(`unix:${path}`, observer)).rejects.toThrow(/in use/);
  });

  it('replaces the socket of a dead process', async () => {
    const path = staleSocket();
    const { listener } = await listening(unixTransport(), `unix:${path}`);
    const client = observer();
    const connection = await unixTransport().connect(`unix:${path}`, client);
    connection.close();
    await client.closed;
    await listener.close();
    expect([existsSync(path), existsSync(`${path}.ganglion-lock`)]).toEqual([false, false]);
  });

  it('RUNTIME_TRANSPORT_ADDRESS: says that a folder is missing, not forbidden', async () => {
    const folder = place('none');
    await expect(unixTransport().listen(`unix:${folder}/a`, observer)).rejects.toMatchObject({
      code: 'RUNTIME_TRANSPORT_ADDRESS',
      message: `cannot listen on unix:${folder}/a: there is no folder ${folder}`,
    });
  });

  it('RUNTIME_TRANSPORT_ADDRESS: leaves a file that is no socket', async () => {
    const path = place('file');
    writeFileSync(path, 'kept');
    await expect(unixTransport().listen(`unix:${path}`, observer)).rejects.toMatchObject({
      code: 'RUNTIME_TRANSPORT_ADDRESS',
    });
    expect(existsSync(path)).toBe(true);
  });

  it.each([
    ['unix:', '"unix:" is not unix:/path'],
    ['unix:a', '"unix:a" is not unix:/path'],
    ['unix:/a/', '"unix:/a/" is not unix:/path'],
    ['unix:/a\0b', '"unix:/a\\u0000b" is not unix:/path'],
    [`unix:/${LONG}`, `/${LONG} has 121 bytes, a socket's path has at most 103`],
  ])('RUNTIME_TRANSPORT_ADDRESS: %j', async (address, message) => {
    await expect(unixTransport().connect(address, observer())).rejects.toMatchObject({
      code: 'RUNTIME_TRANSPORT_ADDRESS', message,
    });
  });
});
