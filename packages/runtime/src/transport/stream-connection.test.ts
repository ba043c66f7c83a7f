import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as pass } from 'node:timers/promises';

import { expect, it, onTestFinished, vi } from 'vitest';

import { untakenBytes } from './handles.js';
import { Intake } from './intake.js';
import { resolveSocketTransportOptions } from './options.js';
import type { SocketTransportOptions } from './options.js';
import { StreamConnection } from './stream-connection.js';

const MIB = 2 ** 20;
const LARGE = 70_000;
const CLOSE_MS = 5_000;

/** Over a Unix socket, of whose bytes the kernel keeps only some hundred kilobytes. */
async function connected(options: SocketTransportOptions = {}, marks: object = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'ganglion-stream-'));
  const path = join(folder, 'socket');
  const server = createServer({ pauseOnConnect: true }).listen(path);
  const socket = Object.assign(connect(path), marks);
  const [[peer]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')]);
  onTestFinished(() => {
    vi.useRealTimers();
    for (const each of [socket, peer as Socket]) each.destroy();
    server.close();
    rmSync(folder, { recursive: true });
  });
  const resolved = resolveSocketTransportOptions('test', { closeTimeoutMs: CLOSE_MS, ...options });
  const connection = new StreamConnection(socket, new Intake(() => undefined), path, resolved);
  /** Lets the peer read so many bytes, and the kernel take the next. */
  const take = async (bytes: number): Promise<void> => {
    for (let left = bytes; left > 0 && !socket.destroyed; await pass())
      left -= ((peer as Socket).read() as Buffer | null)?.length ?? 0;
    for (let passes = 0; passes < 10; passes += 1) await pass();
  };
  /** A turn with so many large frames, and the peer takes them. */
  const turnOf = async (frames: number): Promise<void> => {
    for (let sent = 0; sent < frames; sent += 1) connection.send(new Uint8Array(LARGE));
    await take(frames * LARGE);
  };
  return { socket, connection, take, turnOf };
}

it('in a stream, the large frames of a turn leave at its end, in one write', async () => {
  const { socket, connection, turnOf } = await connected();
  await turnOf(2);
  connection.send(new Uint8Array(1));
  await Promise.resolve(); // the first frames of the pass have left
  for (const length of [10, MIB, 10, MIB]) connection.send(new Uint8Array(length));
  expect(socket.writableLength).toBe(0);
  await Promise.resolve();
  expect(untakenBytes(socket)).toBeGreaterThan(MIB);
  expect(socket.writableLength).toBe(2 * MIB + 20 + 4 * 4);
});

it.each([
  ['4 MiB', {}, {}, [0, 0, 0, 4]],
  ['under TLS 1 MiB', {}, { encrypted: true }, [1, 1, 1, 1]],
  ['an eighth of the limit', { bufferedBytesMax: 16 * MIB }, {}, [0, 2, 2, 2]],
])('%s of a stream does not wait for the end of the turn', async (_, options, marks, frames) => {
  const { socket, connection, turnOf } = await connected(options, marks);
  await turnOf(2);
  const given = [1, 2, 3, 4].map(() => {
    connection.send(new Uint8Array(MIB));
    return socket.writableLength;
  });
  expect(given).toEqual(frames.map((count) => count * (MIB + 4)));
});

it.each([
  { turns: [] }, { turns: [1, 1] }, { turns: [2, 1] },
])('after turns of $turns large frames, the next leaves at once', async ({ turns }) => {
  const { connection, turnOf } = await connected();
  for (const frames of turns) await turnOf(frames);
  connection.send(new Uint8Array(LARGE));
  expect(connection.bufferedBytes).toBe(0);
});

it('what is gathered is not the reason for a refusal', async () => {
  const { connection, turnOf } = await connected({ bufferedBytesMax: MIB, frameBytesMax: MIB });
  await turnOf(2);
  connection.send(new Uint8Array(LARGE));
  expect(connection.bufferedBytes).toBeGreaterThan(LARGE);
  expect(() => connection.send(new Uint8Array(1_000_000))).not.toThrow();
});

it('small frames are not gathered after a stream', async () => {
  const { socket, connection, turnOf } = await connected();
  await turnOf(2);
  for (let count = 0; count < 100; count += 1) connection.send(new Uint8Array(10_000));
  expect(socket.writableLength).toBeGreaterThan(0);
});

it.each([
  [MIB, false],
  [0.125 * MIB, true],
])('a close whose peer takes %i bytes of a larger write in its time ends it: %s', async (
  bytes, isEnded,
) => {
  const { socket, connection, take } = await connected();
  connection.send(new Uint8Array(8 * MIB));
  await take(0);
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  connection.close();
  await take(bytes);
  vi.advanceTimersByTime(CLOSE_MS);
  expect(socket.destroyed).toBe(isEnded);
  vi.advanceTimersByTime(CLOSE_MS);
  expect(socket.destroyed).toBe(true);
});
