import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';

import { requireAccepted, warnOfExpiry } from './certificates.js';
import { etcd } from './consensus.js';
import type { TlsFiles } from './credentials.js';
import { makePart } from './part.js';
import type { PartContext } from './part.js';
import { tcp, ws } from './transport.js';

const pathOf = (name: string): string =>
  fileURLToPath(new URL(`../../../runtime/src/fixtures/certificates/${name}`, import.meta.url));
const read = (name: string): string => readFileSync(pathOf(`${name}.pem`), 'utf8');
const [member, authority, stranger, serverOnly, clientOnly] =
  ['member', 'authority', 'stranger', 'server-only', 'client-only'].map(read);
const [leaf, middle, ended, root] = ['leaf', 'middle', 'middle-ended', 'root'].map(read);
const key = readFileSync(pathOf('member.key'), 'utf8');
const FILES: TlsFiles = {
  certificateFile: pathOf('member.pem'),
  keyFile: pathOf('member.key'),
  authorityFile: pathOf('authority.pem'),
};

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
  [{ authorityFile: pathOf('stranger.pem') }, 'to a root in the authority file'],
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

const pathWith = async (certificate: string, trusted: string): Promise<string[]> =>
  (await requireAccepted({ certificate, key, authority: trusted }, Date.parse('2030'))).map(String);

it('a certificate depends on its signers up to the root, and on no others', async () => {
  const trusted = authority.replaceAll(' CERTIFICATE', ' TRUSTED CERTIFICATE');
  expect(await pathWith(member, stranger + trusted)).toEqual([member, authority]);
  expect(await pathWith(member.replaceAll(' CERT', ' X509 CERT'), authority))
    .toEqual([member, authority]);
  expect(await pathWith(member + ended + authority, authority)).toEqual([member, authority]);
  for (const [chain, roots] of [[leaf + ended + middle, root], [leaf, middle + root]])
    expect(await pathWith(chain, roots)).toEqual([leaf, middle, root]);
});

it.each([
  ['only listens', serverOnly, serverOnly, /INVALID_PURPOSE; it needs both usages/],
  ['only connects', clientOnly, clientOnly, /INVALID_PURPOSE; it needs both usages/],
  ['has a root behind it that is not its own', leaf + authority, authority, /no chain leads/],
  ['has no root', leaf, middle, /signed by CN=middle, from which no chain leads to a root/],
  ['has a signer that has ended', leaf + ended, root, /CN=middle is valid .* 2021 GMT, and not/],
  ['has such a signer among the trusted', leaf + middle, ended + root, /CN=middle is valid/],
  ['is none', '', root, /the certificate file has no certificate/],
  [
    'has a damaged authority', member, authority + stranger.replace(/\n.*\n/, '\n'),
    /^certificate 2 of the authority file is damaged$/,
  ],
])('a certificate is refused that %s', async (_what, certificate, trusted, message) => {
  await expect(pathWith(certificate, trusted)).rejects.toThrow(message);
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

/** What a node is told that has these certificates while its clock shows one date after another. */
function toldAt(pems: readonly string[], dates: readonly string[]): readonly string[] {
  const { context, advance, warnings } = nodeAt('2030');
  let wallMs = Date.parse('2030');
  const chain = pems.map((pem) => new X509Certificate(pem));
  warnOfExpiry(chain, { ...context, clock: { ...context.clock, wallMs: () => wallMs } });
  return dates.map((date) => {
    wallMs = Date.parse(date);
    advance(60_000);
    return warnings.splice(0).join('\n');
  });
}

it('a clock that was beyond the end and is corrected silences no later warning', () => {
  expect(toldAt([member], ['2121', '2030', '2031', '2119', '2121', '2119'])).toEqual([
    expect.stringContaining('has ended on'),
    'the certificates of this node are in date after all: ' +
      'this machine\'s time is 2030-01-01T00:00:00.000Z',
    '',
    expect.stringContaining('ends on'),
    expect.stringContaining('has ended on'),
    expect.stringContaining('ends on'),
  ]);
});

it('a clock that is set back before the start is named, once each time', () => {
  const early = 'the certificate of CN=member is not valid yet, and new connections fail: ' +
    'it begins on Jan  1 00:00:00 2020 GMT, and this machine\'s time is 2019-01-01T00:00:00.000Z';
  expect(toldAt([member], ['2019', '2018', '2030', '2019']))
    .toEqual([early, '', expect.stringContaining('in date after all'), early]);
});

async function toldOfEtcdAt(date: string): Promise<readonly string[]> {
  const { context, warnings } = nodeAt(date);
  await makePart(etcd({ endpoints: ['https://e:1'], tls: FILES }), { ...context, id: 'a' });
  return warnings;
}

it('the certificate for etcd has its dates looked at too', async () => {
  expect(await toldOfEtcdAt('2030')).toEqual([]);
  expect(await toldOfEtcdAt('2119'))
    .toEqual([expect.stringMatching(/^the etcd certificate of CN=member ends on Jan/)]);
  await expect(toldOfEtcdAt('2121')).rejects.toThrow('the etcd certificate of CN=member is valid');
});
