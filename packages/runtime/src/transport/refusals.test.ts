import dns from 'node:dns';

import { expect, it, onTestFinished, vi } from 'vitest';

import { observer } from '../fixtures/transport-observer.js';
import { Lookup } from './lookup.js';
import { notInTime } from './refusals.js';
import { sharedSecret } from './security.js';
import { tcpTransport } from './stream.js';
import { wsTransport } from './ws.js';

it('RUNTIME_PEER_SILENT: only who has taken the connection is known to be there', async () => {
  const name = new Lookup();
  await new Promise((resolve) => name.lookup('localhost', {}, resolve));
  expect(notInTime(20, { connecting: false }, name)).toHaveProperty('code', 'RUNTIME_PEER_SILENT');
  expect(notInTime(20, { connecting: true }, name)).toHaveProperty('code', 'ETIMEDOUT');
  expect(notInTime(20, null, name)).toHaveProperty('code', 'ETIMEDOUT');
});

it.each([
  ['tcp', tcpTransport, {}],
  ['tcp', tcpTransport, { security: sharedSecret('a secret of many bytes') }],
  ['ws', wsTransport, {}],
])('a silent resolver is not taken for a silent host: %s', async (scheme, make, options) => {
  const lookup = vi.spyOn(dns, 'lookup').mockReturnValue();
  onTestFinished(() => lookup.mockRestore());
  const transport = make({ ...options, connectTimeoutMs: 20 });
  await expect(transport.connect(`${scheme}://localhost:1`, observer())).rejects.toMatchObject({
    message: expect.stringContaining('no resolver has answered') as string,
    cause: { code: 'EAI_AGAIN' },
  });
});
