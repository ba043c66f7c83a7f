import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';

import { chainOf, requireHandshake, requireInDate, warnOfExpiry } from './certificates.js';
import type { TlsFiles } from './credentials.js';
import { makePart } from './part.js';
import type { PartContext } from './part.js';
import { tcp, ws } from './transport.js';

const pathOf = (name: string): string =>
  fileURLToPath(new URL(`../../../runtime/src/fixtures/certificates/${name}`, import.meta.url));
const [member, authority, stranger, serverOnly, clientOnly] =
  ['member', 'authority', 'stranger', 'server-only', 'client-only']
    .map((name) => readFileSync(pathOf(`${name}.pem`), 'utf8'));
const key = readFileSync(pathOf('member.key'), 'utf8');
const FILES: TlsFiles = {
  certificateFile: pathOf('member.pem'),
  keyFile: pathOf('member.key'),
  authorityFile: pathOf('authority.pem'),
};

const pemsOf = (chain: readonly X509Certificate[]): string[] => chain.map(String);

function nodeAt(date: string, listen = 'tcp://10.0.0.1:1') {
  const { clock, timers, advance } = virtualTime({ wallOriginMs: Date.parse(date) });
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const context = { listen, publicAddress: listen, clock, timers, warn } as PartContext;
  return { context, advance, warnings };
}

it.each([null, false, '', 0])('tls: %j is no way to listen without a credential', async (tls) => {
  for (const [part, listen] of [[tcp, 'tcp://10.0.0.1:1'], [ws, 'ws://10.0.0.1:1']] as const) {
    await expect(makePart(part({ tls: tls as never }), nodeAt('2030', listen).context))
      .rejects.toThrow(`the options of tls are ${tls}, must be an object`);
  }
});

it.each([
  [{ crlFile: 'list' }, 'tls has no option crlFile'],
  [{ keyFile: undefined }, 'tls needs the option keyFile'],
  [{ authorityFile: pathOf('stranger.pem') }, 'whose key is not in the authority file'],
  [
    { certificateFile: pathOf('server-only.pem'), authorityFile: pathOf('server-only.pem') },
    'no node would accept the certificate',
  ],
])('a transport is refused with %j', async (wrong, message) => {
  const part = tcp({ tls: { ...FILES, ...wrong } as TlsFiles });
  await expect(makePart(part, nodeAt('2030').context)).rejects.toThrow(message);
});

it('a transport is made within the dates of its certificate, late with a warning', async () => {
  const nodes = ['2019', '2030', '2119', '2121'].map((date) => nodeAt(date));
  const made = await Promise.allSettled(
    nodes.map(({ context }) => makePart(tcp({ tls: FILES }), context)));
  expect(made.map(({ status }) => status))
    .toEqual(['rejected', 'fulfilled', 'fulfilled', 'rejected']);
  expect(nodes.map(({ warnings }) => warnings.length)).toEqual([0, 0, 1, 0]);
});

it('a chain ends with the authority that has signed it, of all that are trusted', () => {
  const trusted = authority.replaceAll(' CERTIFICATE', ' TRUSTED CERTIFICATE');
  expect(pemsOf(chainOf(member, stranger + trusted))).toEqual([member, authority]);
  expect(pemsOf(chainOf(member + authority, authority))).toEqual([member, authority]);
  expect(pemsOf(chainOf(serverOnly + member, authority))).toEqual([serverOnly, member, authority]);
  // These two have one key.
  expect(pemsOf(chainOf(serverOnly, serverOnly + member))).toEqual([serverOnly, member]);
  expect(() => chainOf(member, stranger))
    .toThrow(/^the certificate is signed by CN=.*, whose key is not in the authority file$/);
});

it('a damaged certificate is named by its file and place', () => {
  expect(() => chainOf(member, authority + stranger.replace(/\n.*\n/, '\n')))
    .toThrow(/^certificate 2 of the authority file is damaged$/);
});

it('each certificate of a chain is refused before and after its dates', () => {
  const chain = [member, serverOnly].map((pem) => new X509Certificate(pem));
  const at = (wallMs: number) => (): void => requireInDate(chain, wallMs);
  expect(at(Date.parse('2110'))).not.toThrow();
  expect(at(Date.parse('2020') - 1)).toThrow('is valid from Jan  1 00:00:00 2020 GMT to');
  expect(at(Date.parse('2110') + 1)).toThrow(/^the certificate of CN=server is .* and not now$/);
});

it.each([
  ['only listens', serverOnly, serverOnly, /INVALID_PURPOSE; it needs both usages/],
  ['only connects', clientOnly, clientOnly, /INVALID_PURPOSE; it needs both usages/],
  ['has a signer\'s behind it', serverOnly + authority, authority, /handshake with itself fails/],
])('a certificate is refused that %s', async (_what, certificate, trusted, message) => {
  await expect(requireHandshake({ certificate, key, authority: trusted })).rejects.toThrow(message);
});

it('the first end in a chain is told once before, and once when it has come', () => {
  const { context, advance, warnings } = nodeAt('2030');
  let wallMs = Date.parse('2100');
  const chain = [member, serverOnly].map((pem) => new X509Certificate(pem));
  warnOfExpiry(chain, { ...context, clock: { ...context.clock, wallMs: () => wallMs } });
  const counts = ['2100', '2102', '2109', '2111', '2112'].map((date) => {
    wallMs = Date.parse(date);
    advance(60_000);
    return warnings.length;
  });
  expect(counts).toEqual([0, 1, 1, 2, 2]);
  expect(warnings[0]).toMatch(/^the certificate of CN=server ends on Jan {2}1 00:00:00 2110 GMT/);
  expect(warnings[1]).toMatch(/has ended on .*, and every new connection fails/);
});
