import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

import { listening, observer } from '../fixtures/transport-observer.js';
import { closeTimer } from './close-timer.js';
import { tcpTransport } from './stream.js';
import { wsTransport } from './ws.js';

afterEach(() => void vi.useRealTimers());

it('expires once, and not before its time', () => {
  vi.useFakeTimers();
  const expire = vi.fn<() => void>();
  closeTimer(1_001, expire);
  vi.advanceTimersByTime(1_000);
  expect(expire).not.toHaveBeenCalled();
  vi.advanceTimersByTime(4);
  expect([expire.mock.calls.length, vi.getTimerCount()]).toEqual([1, 0]);
});

it.each([
  ['tcp', tcpTransport],
  ['ws', wsTransport],
])('%s: what waits at a close outlasts a pause of the thread', async (scheme, make) => {
  const closeTimeoutMs = 2_000;
  const { listener, server } = await listening(make(), `${scheme}://127.0.0.1:0`);
  onTestFinished(() => listener.close());
  const connection = await make({ closeTimeoutMs }).connect(listener.address, observer());
  let sent = 0;
  // More than the system's buffers take.
  for (; connection.bufferedBytes < 2 ** 23; sent += 1) connection.send(new Uint8Array(2 ** 16));
  connection.close();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, closeTimeoutMs + 10);
  expect([await server.closed, server.frames]).toEqual([undefined, sent]);
});
