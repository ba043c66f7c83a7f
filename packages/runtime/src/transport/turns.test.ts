import { setImmediate } from 'node:timers/promises';

import { expect, it, onTestFinished, vi } from 'vitest';

import { sharedSecret } from './security.js';
import { tcpTransport } from './stream.js';
import { wsTransport } from './ws.js';

const FRAMES = 250;
const security = sharedSecret('a secret of enough bytes for a test');

it.each([
  ['tcp', 'tcp', tcpTransport()],
  ['tcp with TLS', 'tcp', tcpTransport({ security })],
  ['ws', 'ws', wsTransport()],
])('%s: a slow handler gets one read in a pass of the event loop', async (_, scheme, transport) => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const firsts: (number | undefined)[] = [];
  const listener = await transport.listen(`${scheme}://127.0.0.1:0`, () => ({
    onFrame: ([first]) => {
      firsts.push(first);
      nowMs += 1;
    },
    onClose: () => undefined,
  }));
  onTestFinished(() => listener.close());
  const connection = await transport.connect(listener.address, {
    onFrame: () => undefined, onClose: () => undefined,
  });
  const sent = Array.from({ length: FRAMES }, (_each, n) => n);
  for (const n of sent) connection.send(new Uint8Array(2_048).fill(n));
  connection.close();
  let most = 0;
  while (firsts.length < FRAMES) {
    const before = firsts.length;
    await setImmediate();
    most = Math.max(most, firsts.length - before);
  }
  expect(firsts).toEqual(sent);
  // A read has 64 KiB; a stream may have one more in its buffer.
  expect(most).toBeLessThanOrEqual(66);
});
