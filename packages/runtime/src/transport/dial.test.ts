import dns from 'node:dns';
import { Socket } from 'node:net';
import os from 'node:os';

import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import type { Transport } from '../contract.js';
import { observer } from '../fixtures/transport-observer.js';
import { sharedSecret } from './security.js';
import { tcpTransport } from './stream.js';
import { wsTransport } from './ws.js';

const { connect } = Socket.prototype;
const security = sharedSecret('a secret of many bytes');

afterEach(() => void vi.restoreAllMocks());

function resolveTo(...addresses: readonly string[]): void {
  const answer = (_name: string, _options: object, found: (...result: unknown[]) => void): void =>
    found(null, addresses.map((address) => ({ address })));
  vi.spyOn(dns, 'lookup').mockImplementation(answer as never);
}

/** Has `begin` decide when the next socket connects. Gives that socket, once there is one. */
function holdNext(begin: (go: () => void, socket: Socket) => void): () => Socket {
  const spy = vi.spyOn(Socket.prototype, 'connect');
  spy.mockImplementationOnce(function hold(this: Socket, ...given) {
    begin(() => connect.apply(this, given), this);
    return this;
  });
  return () => spy.mock.contexts[0] as Socket;
}

/** An address by name at which 127.0.0.1 listens, and ::1 does not. */
async function listening(transport: Transport, scheme: string): Promise<string> {
  const listener = await transport.listen(`${scheme}://127.0.0.1:0`, observer);
  onTestFinished(() => listener.close());
  return listener.address.replace('127.0.0.1', 'shop');
}

describe.each([
  ['tcp', 'tcp', tcpTransport, {}],
  ['tcp with TLS', 'tcp', tcpTransport, { security }],
  ['ws', 'ws', wsTransport, {}],
  ['wss', 'wss', wsTransport, { security }],
])('%s', (_name, scheme, make, options) => {
  it('DIAL-1: an address that takes its time is waited for, when the next has failed', async () => {
    const transport = make(options);
    const address = await listening(transport, scheme);
    resolveTo('127.0.0.1', '::1');
    holdNext((goFirst) => holdNext((goSecond, second) => {
      second.once('close', goFirst);
      goSecond();
    }));
    const connecting = transport.connect(address, observer());
    await expect(connecting.then((connection) => connection.close())).resolves.toBeUndefined();
  });

  it('a silent resolver is not taken for a silent host', async () => {
    vi.spyOn(dns, 'lookup').mockReturnValue();
    const transport = make({ ...options, connectTimeoutMs: 20 });
    await expect(transport.connect(`${scheme}://shop:1`, observer())).rejects.toMatchObject({
      message: expect.stringContaining('no resolver has answered') as string,
      cause: { code: 'EAI_AGAIN' },
    });
  });
});

it('a silent address does not hold up the next, and is given up then', async () => {
  const transport = tcpTransport();
  const address = await listening(transport, 'tcp');
  resolveTo('::1', '127.0.0.1');
  const silent = holdNext(() => undefined);
  (await transport.connect(address, observer())).close();
  expect(silent().destroyed).toBe(true);
});

it('the families take turns, and addresses that had none are not called silent', async () => {
  resolveTo('::1', '::2', '::3', '127.0.0.1', '::4');
  const tried = vi.spyOn(Socket.prototype, 'connect').mockReturnThis();
  const connecting = tcpTransport({ connectTimeoutMs: 600 }).connect('tcp://shop:1', observer());
  await expect(connecting)
    .rejects.toMatchObject({ cause: { errors: [{ code: 'ETIMEDOUT' }, { code: 'ECANCELED' }] } });
  expect(tried.mock.calls.flat(2).filter(Boolean).slice(0, 2))
    .toMatchObject([{ host: '::1' }, { host: '127.0.0.1' }]);
});

it('a refusal tells what became of each address', async () => {
  resolveTo('::1', '127.0.0.1');
  const silent = holdNext(() => undefined);
  const connecting = tcpTransport({ connectTimeoutMs: 1_000 }).connect('tcp://shop:1', observer());
  await expect(connecting).rejects.toMatchObject({
    message: expect.stringMatching(/127.0.0.1:1, it has not answered in 1000 ms$/) as string,
    cause: { errors: [{ code: 'ECONNREFUSED' }, { code: 'ETIMEDOUT' }] },
  });
  expect(silent().destroyed).toBe(true);
});

it.each([
  ['::1', 'IPv4', 'EAFNOSUPPORT'],
  ['::1', 'IPv6', 'EADDRNOTAVAIL'],
  ['::1', 'a sandbox', 'EADDRNOTAVAIL'],
  ['127.0.0.1', 'IPv4', 'EADDRNOTAVAIL'],
])('no local address for %s on a machine with %s is %s', async (address, family, code) => {
  resolveTo(address);
  vi.spyOn(os, 'networkInterfaces').mockImplementation(() => {
    if (family === 'a sandbox') throw new Error('as told');
    return { lo: [{ family }] as never };
  });
  holdNext((_go, socket) => socket.destroy(Object.assign(new Error(), { code: 'EADDRNOTAVAIL' })));
  await expect(tcpTransport().connect('tcp://shop:1', observer()))
    .rejects.toMatchObject({ cause: { code } });
});
