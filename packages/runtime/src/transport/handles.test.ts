import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';

import { expect, it, onTestFinished } from 'vitest';

import { rawServer } from '../fixtures/transport-observer.js';
import { writeAtOnce } from './handles.js';

/** The far end reads nothing until it is asked. */
async function pair(): Promise<{ near: Socket; far: Socket }> {
  const { server, port } = await rawServer((socket) => void socket.on('error', () => undefined));
  const near = connect({ port, host: '127.0.0.1' });
  const [[far]] = await Promise.all([once(server, 'connection'), once(near, 'connect')]);
  onTestFinished(() => {
    near.destroy();
    far.destroy();
    server.close();
  });
  return { near, far };
}

it('takes what the kernel has room for, and never waits', async () => {
  const { near, far } = await pair();
  const bytes = Buffer.alloc(2 ** 26, 'seven b');
  let at = 0;
  for (let taken = 1; taken > 0; at += taken) taken = writeAtOnce(near, bytes, at, 50_001);
  expect(at > 0).toBe(process.platform !== 'win32');
  near.end();
  expect(Buffer.concat(await far.toArray()).equals(bytes.subarray(0, at))).toBe(true);
});

it('overtakes nothing that waits in the stream', async () => {
  const { near } = await pair();
  near.cork();
  near.write('first');
  expect(writeAtOnce(near, Uint8Array.of(1), 0, 1)).toBe(0);
});

it('writes to no descriptor that was closed, and may be another by now', async () => {
  const { near } = await pair();
  near.destroy();
  await pair();
  expect(writeAtOnce(near, Uint8Array.of(1), 0, 1)).toBe(0);
});

it('a write that fails ends the socket with its cause', async () => {
  const { near, far } = await pair();
  far.resetAndDestroy();
  while (writeAtOnce(near, Uint8Array.of(1), 0, 1) > 0);
  expect(await once(near, 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
});
