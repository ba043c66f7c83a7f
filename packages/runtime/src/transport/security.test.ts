import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { connect as connectSocket } from 'node:net';
import { connect, createSecureContext } from 'node:tls';
import { inspect } from 'node:util';

import { describe, expect, it, onTestFinished } from 'vitest';

import type { Refusals } from '../contract.js';
import { byteAccess } from '../fixtures/byte-access.js';
import { certified } from '../fixtures/certificates.js';
import { listening, observer, rawServer } from '../fixtures/transport-observer.js';
import type { Listening } from '../fixtures/transport-observer.js';
import { mutualTls, requireSecurity, sharedSecret } from './security.js';
import type { Security } from './security.js';
import { tcpTransport } from './stream.js';
import { wsTransport } from './ws.js';

const PEM = { type: 'pkcs8', format: 'pem' } as const;
const SECRET = 'a secret of 24 bytes....';

/** What a peer may come with. */
const peers: Readonly<Record<string, Security | undefined>> = {
  'the secret': sharedSecret(SECRET),
  'another secret': sharedSecret('another secret, as long.'),
  'a certificate': mutualTls(certified('member')),
  'a strange certificate': mutualTls(certified('stranger')),
  'no security': undefined,
};

const transports = {
  tcp: { make: tcpTransport, free: () => 'tcp://127.0.0.1:0' },
  ws: { make: wsTransport, free: (secured: boolean) => `ws${secured ? 's' : ''}://127.0.0.1:0` },
};

async function listeningWith(kind: keyof typeof transports, name: string): Promise<Listening> {
  const { make, free } = transports[kind];
  const security = peers[name];
  const options = security === undefined ? {} : { security };
  const found = await listening(make(options), free(security !== undefined));
  onTestFinished(() => found.listener.close());
  return found;
}

/** A client that does not trust the listener leaves it. */
const cases: readonly [string, string, keyof Refusals][] = [
  ['the secret', 'another secret', 'credential'],
  ['the secret', 'a certificate', 'credential'],
  ['the secret', 'no security', 'protocol'],
  ['a certificate', 'a strange certificate', 'credential'],
  ['a certificate', 'the secret', 'unfinished'],
  ['a certificate', 'no security', 'protocol'],
  ['a strange certificate', 'a certificate', 'unfinished'],
  ['no security', 'the secret', 'protocol'],
  ['no security', 'a certificate', 'protocol'],
];

describe.each(['tcp', 'ws'] as const)('security of %s', (kind) => {
  it.each(cases)('RUNTIME_CONNECTION_REFUSED: %s meets %s', async (ours, theirs, reason) => {
    const { listener, server } = await listeningWith(kind, ours);
    const security = peers[theirs];
    const client = transports[kind].make(security === undefined ? {} : { security });
    const scheme = kind === 'ws' && security !== undefined ? 'wss' : kind;
    const address = listener.address.replace(/^\w+/, scheme);
    const refused: unknown = await client.connect(address, observer()).catch((error) => error);
    expect(refused).toMatchObject({ code: 'RUNTIME_CONNECTION_REFUSED' });
    expect((refused as Error).message).toMatch({
      'no security': /does it ask for `security`, or is it full\?$/,
      'the secret': /do both ends have the same secret, or is it full\?$/,
      'another secret': /do both ends have the same secret, or is it full\?$/,
    }[theirs] ?? /do both ends have valid certificates of one authority, or is it full\?$/);
    await expect.poll(() => listener.refusals, { interval: 1 })
      .toEqual({ credential: 0, full: 0, protocol: 0, unfinished: 0, [reason]: 1 });
    expect(listener.refusedPeers)
      .toEqual({ [reason]: expect.stringMatching(/^127\.0\.0\.1:\d+$/) });
    expect(server.frames).toBe(0);
  });
});

it('wss names its host, and ends a connection on which TLS is not answered in time', async () => {
  const ended = Promise.withResolvers<string>();
  const { server, port } = await rawServer((socket) => {
    socket.once('data', (hello) => socket.on('close', () => ended.resolve(hello.toString())));
  });
  onTestFinished(() => void server.close());
  const client = wsTransport({ security: sharedSecret(SECRET), connectTimeoutMs: 300 });
  await expect(client.connect(`wss://localhost:${port}`, observer()))
    .rejects.toThrow('it has not answered in 300 ms');
  expect(await ended.promise).toContain('localhost');
});

describe('a listener', () => {
  it('has to prove the secret, also with a certificate that is trusted', async () => {
    const { listener } = await listeningWith('tcp', 'a certificate');
    const { authority } = certified('member');
    const socket = connect({
      ...requireSecurity(peers['the secret'])?.connecting(),
      port: Number(new URL(listener.address).port),
      secureContext: createSecureContext({ ca: authority }),
    });
    const error = await new Promise((resolve) => socket.once('error', resolve));
    expect(error).toMatchObject({ message: 'it has not proved the secret' });
  });

  it('RUNTIME_CONNECTION_LOST: ends a connection whose bytes were changed', async () => {
    const { listener, server, accepted } = await listeningWith('tcp', 'the secret');
    const security = peers['the secret'] as Security; // it is one
    const bytes = byteAccess('stream', security);
    const raw = await bytes.open(listener.address);
    const stream = await bytes.enter(raw);
    stream.on('error', () => undefined);
    await accepted;
    raw.write('no record of TLS');
    await expect(server.closed).resolves.toMatchObject({
      code: 'RUNTIME_CONNECTION_LOST',
      message: expect.stringMatching(/ was lost: ERR_SSL_\w+$/) as string,
    });
  });

  it('outlives a member that breaks TLS before it says what it wants', async () => {
    const { listener } = await listeningWith('tcp', 'the secret');
    const raw = connectSocket(Number(new URL(listener.address).port), '127.0.0.1');
    const own = requireSecurity(peers['the secret'])?.connecting();
    const socket = connect({ ...own, socket: raw }).on('error', () => undefined);
    await new Promise((resolve) => socket.once('session', resolve)); // the listener is done
    raw.write('no record of TLS');
    await expect.poll(() => listener.refusals, { interval: 1 })
      .toEqual({ credential: 0, full: 0, protocol: 0, unfinished: 1 });
  });

  it('resumes no session, which would need no certificate', async () => {
    const { listener } = await listeningWith('tcp', 'a certificate');
    const { authority } = certified('member');
    const port = Number(new URL(listener.address).port);
    const own = requireSecurity(peers['a certificate'])?.connecting();
    const member = connect({ ...own, port });
    const session = await new Promise<Buffer>((resolve) => member.once('session', resolve));
    const thief = connect({
      ...own, port, session, secureContext: createSecureContext({ ca: authority }),
    });
    const error = await new Promise((resolve) => thief.once('error', resolve));
    expect(error).toMatchObject({ code: 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED' });
    member.destroy();
  });
});

describe('what is secret', () => {
  it('RUNTIME_OPTION_INVALID: a short secret, which is not repeated', () => {
    expect(() => sharedSecret('tiny secret')).toThrow(
      /^the secret has 11 bytes, must have at least 16$/,
    );
  });

  it('RUNTIME_OPTION_INVALID: a secret in place of a security, which is not repeated', () => {
    expect(() => tcpTransport({ security: SECRET as unknown as Security })).toThrow( // a mistake
      /^security is neither a sharedSecret nor a mutualTls$/,
    );
  });

  const member = certified('member');
  const der = new X509Certificate(member.certificate).raw.toString();
  const ed448 = generateKeyPairSync('ed448').privateKey.export(PEM);
  const noCertificate = 'the certificate is no certificate in PEM';
  const noAuthority = 'the authority is no certificate in PEM';
  const notItsKey = "the key is not the certificate's";

  it.each<[string, object, string]>([
    ['a certificate that is none', { certificate: 'none' }, noCertificate],
    ['a certificate in DER', { certificate: der }, noCertificate],
    ['certificate and key swapped', { certificate: member.key, key: member.certificate },
      noCertificate],
    ['a key that is none', { key: 'none' }, 'the key is no private key in PEM'],
    ['an authority that is none', { authority: 'none' }, noAuthority],
    ['a key as the authority', { authority: member.key }, noAuthority],
    ['a key of another algorithm', { key: ed448 }, notItsKey],
    ['the key of another', { key: certified('stranger').key }, notItsKey],
    ['a chain that is damaged', { certificate: member.certificate + member.authority.slice(0, 99) },
      'TLS refuses the certificate or its chain'],
  ])('RUNTIME_OPTION_INVALID: %s', (_name, wrong, text) => {
    expect(() => mutualTls({ ...member, ...wrong })).toThrow(new RegExp(`^${text}(: \\w+)?$`));
  });

  it.each(['pkcs8', 'sec1'] as const)('RUNTIME_OPTION_INVALID: an encrypted key, %s', (type) => {
    const key = createPrivateKey(certified('member').key)
      .export({ type, format: 'pem', cipher: 'aes-128-cbc', passphrase: 'hunter2' }).toString();
    expect(() => mutualTls({ ...certified('member'), key })).toThrow('the key is encrypted');
  });

  it.each(['the secret', 'a certificate'])('is in no inspection: %s', async (name) => {
    const { listener, server, accepted } = await listeningWith('tcp', name);
    const security = peers[name] as Security; // one of them
    const client = observer();
    const transport = tcpTransport({ security });
    const connection = await transport.connect(listener.address, client);
    const everything = inspect(
      [security, transport, listener, connection, await accepted],
      { depth: Infinity, showHidden: true },
    ) + JSON.stringify([security, transport, listener, connection]);
    connection.close();
    await Promise.all([client.closed, server.closed]);
    const { key } = certified('member');
    expect(everything).not.toContain(SECRET);
    expect(everything).not.toContain(key.split('\n')[1]);
    expect(everything).not.toContain('psk');
  });
});
