import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, it } from 'vitest';

import { parseNodeArguments } from '../cli/node-arguments.js';
import { seeds } from './discovery.js';
import { placeOf } from './options.js';
import type { NodeOptions, NodePlace } from './options.js';
import { makePart } from './part.js';
import type { PartContext } from './part.js';
import { tcp } from './transport.js';

const transportOf = ({ transport, listen, publicAddress = listen }: NodePlace) =>
  makePart(transport, { listen, publicAddress } as PartContext);

let folder = '';
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'ganglion-secret-'))));
afterEach(() => rmSync(folder, { recursive: true }));

const node = (listen: string, secretFile?: string): NodeOptions => ({
  id: 'a', cluster: 'c', folder: 'f', root: 'file:///r/', listen,
  ...(secretFile !== undefined && { secretFile }),
});

it('an address that other machines reach needs a secret', async () => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, 'a secret of many bytes\n');
  const local = ['tcp://127.0.0.1:1', 'ws://localhost:1', 'tcp://LOCALHOST:1', 'tcp://[::1]:1'];
  for (const listen of [...local, 'unix:/x']) await transportOf(placeOf(node(listen)));
  const names = ['tcp://127.example.org:1', 'ws://127.0.0.1.:1'];
  for (const listen of ['tcp://10.0.0.1:1', 'ws://10.0.0.1:1', ...names]) {
    await expect(transportOf(placeOf(node(listen)))).rejects.toThrow('so the node needs a secret');
    await transportOf(placeOf(node(listen.replace('ws:', 'wss:'), secret)));
  }
});

it.each(['tcp://0.0.0.0:1', 'tcp://[::]:1'])('%s needs a public address too', async (listen) => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, 'a secret of many bytes');
  const start = (...flags: string[]) => transportOf(
    placeOf(parseNodeArguments(['node', '--id=a', '--listen', listen, ...flags]).options));
  await expect(start('--public=tcp://127.0.0.1:1')).rejects.toThrow('needs a secret');
  for (const flags of [[], ['--public=ws://a:1']])
    await expect(start('--secret-file', secret, ...flags)).rejects.toThrow('a public address');
  await start('--secret-file', secret, '--public=tcp://a:1');
});

it.each([
  ['listen', 'tcp://127.0.0.1:99999'], ['listen', 'tcp:127.0.0.1:1'],
  ['public', 'tcp://127.0.0.1:99999'], ['public', 'tcp://127.0.0.1'],
])('--%s %s is refused as no address', async (flag, address) => {
  expect(() => parseNodeArguments(['node', '--id=a', `--${flag}`, address]))
    .toThrow(`--${flag}: ${address} is not tcp://host:port`);
  const options = flag === 'listen'
    ? node(address)
    : { ...node('tcp://127.0.0.1:1'), publicAddress: address };
  await expect(transportOf(placeOf(options))).rejects.toMatchObject({
    code: 'RUNTIME_TRANSPORT_ADDRESS',
    message: `${address} is not tcp://host:port with a port up to 65535`,
  });
});

it.each([
  [{ seeds: ['tcp://b:1', 'ws://c:1'] }, 'ws://c:1'],
  [{ seeds: ['b:1'], transport: tcp() }, 'b:1'],
  [{ discovery: seeds(['wss://ada:hunter2@b:1']) }, 'wss://…@b:1'],
])('APP_OPTION_INVALID: a seed of another scheme is not tried: %#', (given, shown) => {
  const message = `the seed ${shown} and listen tcp://127.0.0.1:1 must have one scheme`;
  expect(() => placeOf({ ...node('tcp://127.0.0.1:1'), ...given }))
    .toThrow(expect.objectContaining({ code: 'APP_OPTION_INVALID', message }));
});

it("a transport of one's own has the addresses that it likes", () => {
  const transport = { ...tcp(), module: 'file:///r/both.js' };
  expect(placeOf({ ...node('tcp://127.0.0.1:1'), transport, seeds: ['ws://b:1'] }).discovery)
    .toEqual(seeds(['ws://b:1']));
});

it('port 0 is no public one', () => {
  const listen = 'tcp://127.0.0.1:0';
  expect(() => placeOf({ ...node(listen), publicAddress: listen }))
    .toThrow('the public address has port 0, at which no other node reaches this one');
});

it.each(['listen', 'public', 'join', 'dns', 'etcd'])('a password in --%s is not shown', (flag) => {
  expect(() => parseNodeArguments(['node', '--id=a', `--${flag}=tcp://ada:hun,ter2@a:1`]))
    .toThrow(new RegExp(`^--${flag} is tcp://…@a:1, and an address takes no user or password$`));
});

it.each([
  ['tcp://ada:hunter2@a:1', 'tcp://…@a:1 is no script; an address follows --listen or --join'],
  ['ada:hunter2@a:1', '…@a:1 is no script'],
  ['--found=tcp://ada:hunter2@a:1', '--found takes no value, it was given tcp://…@a:1'],
  ['--expect=tcp://ada:hunter2@a:1', '--expect is "tcp://…@a:1", it must be'],
  ['--join=tcp://a:1?password=hunter2', '--join is tcp://a:1?…, and an address takes no user'],
])('nor is that of %s', (argument, message) => {
  expect(() => parseNodeArguments(['node', '--id=a', argument])).toThrow(message);
});

it.each(['listen', 'public', 'join', 'dns', 'found'])('nor is a secret given for --%s', (flag) => {
  const parse = () => parseNodeArguments(['node', '--id=a', `--${flag}=c2VjcmV0IG9mIHRoZQ/+8=`]);
  expect(parse).toThrow(/^(?!.*(c2Vj|password)).*<22 characters, perhaps a secret>/);
});

it('a script may lie in a package with an @', () => {
  const { script } = parseNodeArguments(['node', '--id=a', '/node_modules/@shop/start.js']);
  expect(script).toBe('/node_modules/@shop/start.js');
});

it.each([
  { listen: 'tcp://ada:hunter2@127.0.0.1:1' },
  { listen: 'udp://ada:hunter2@127.0.0.1:1' },
  { publicAddress: 'ws://ada:hunter2@127.0.0.1:1' },
  { publicAddress: 'unix://ada:hunter2@127.0.0.1:1' },
])('nor is that of %j', async (given) => {
  const start = async () => transportOf(placeOf({ ...node('tcp://127.0.0.1:1'), ...given }));
  await expect(start()).rejects.toThrow('://…@127.0.0.1:1');
});

it('a secret that is short or not there is refused, and not shown', async () => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, 'short');
  const refused: unknown = await transportOf(placeOf(node('tcp://127.0.0.1:1', secret)))
    .catch((error: unknown) => error);
  expect(refused).toMatchObject({ code: 'RUNTIME_OPTION_INVALID' });
  expect(String(refused)).not.toContain('short,');
  await expect(transportOf(placeOf(node('tcp://127.0.0.1:1', `${secret}s`))))
    .rejects.toThrow('the secret file cannot be read');
});

it('the white space at the ends of a secret that is a text is no part of it', async () => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, ` short${'\n'.repeat(16)}`);
  await expect(transportOf(placeOf(node('tcp://127.0.0.1:1', secret))))
    .rejects.toThrow('the secret has 5 bytes');
});

it('a secret that is no text has the bytes of its file', async () => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, new Uint8Array(6).fill(0xff));
  await expect(transportOf(placeOf(node('tcp://127.0.0.1:1', secret))))
    .rejects.toThrow('the secret has 6 bytes');
});

it('a secret that a Unix socket would not ask for is refused', async () => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, 'a secret of many bytes');
  await expect(transportOf(placeOf(node('unix:/x', secret)))).rejects.toThrow('takes no secret');
});

it('a secret that is given as the configuration is not shown', () => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, 'a secret of many bytes');
  expect(() => parseNodeArguments(['node', '--config', secret])).toThrow(/read: it is not JSON$/);
});

it('a mistake in a configuration is told with its place', () => {
  const file = join(folder, 'node.json');
  writeFileSync(file, '{\n  "id": "a",\n}');
  expect(() => parseNodeArguments(['node', '--config', file]))
    .toThrow(/it is not JSON \(line 3 column 1\)$/);
});

it.each([[null], [{}], [[['a']]], [[null]]])('a configured %j is refused', (value) => {
  const file = join(folder, 'node.json');
  writeFileSync(file, JSON.stringify({ id: 'a', join: value }));
  expect(() => parseNodeArguments(['node', '--config', file]))
    .toThrow('join must be a text, a number or a list of them');
});

it.each([
  [{ config: 'base.json' }, 'has no option "config"'],
  [{ '': true, 'secret-file': 's' }, 'has no option ""'],
  [{ 'secret-fil': false }, 'has no option "secret-fil"'],
  [{ secretFile: 's' }, 'has no option "secretFile"; it is spelt secret-file'],
  [{ folder: '~/node' }, 'folder begins with ~, which only a shell knows'],
  [{ 'secret-file': false }, 'secret-file must be a text'],
  [{ tls: [] }, 'tls must be a text'],
])('nothing of the configuration %j is dropped', (fields, message) => {
  const file = join(folder, 'node.json');
  writeFileSync(file, JSON.stringify({ id: 'a', ...fields }));
  expect(() => parseNodeArguments(['node', '--config', file])).toThrow(message);
});

it('a list of seeds that are all empty, as of variables without a value, is refused', () => {
  expect(() => parseNodeArguments(['node', '--id=a', '--found', '--join= ,']))
    .toThrow('--join names no address');
});

it('a configuration may begin with a byte order mark, and an empty list is none', () => {
  const file = join(folder, 'node.json');
  writeFileSync(file, `\uFEFF${JSON.stringify({ id: 'a', join: [], found: true })}`);
  expect(parseNodeArguments(['node', '--config', file]).options)
    .toMatchObject({ id: 'a', seeds: [], bootstrap: true, folder: join(folder, 'nodes/a') });
});

it('the paths of a configuration begin at its folder', () => {
  const file = join(folder, 'node.json');
  writeFileSync(file, JSON.stringify({ id: 'a', folder: 'data', 'secret-file': 'secret' }));
  expect(parseNodeArguments(['node', '--config', file]).options)
    .toMatchObject({ folder: join(folder, 'data'), secretFile: join(folder, 'secret') });
});

it('wss: goes with a credential, and ws: without', async () => {
  const secret = join(folder, 'secret');
  writeFileSync(secret, 'a secret of many bytes');
  for (const options of [node('wss://localhost:1'), node('ws://localhost:1', secret)])
    await expect(transportOf(placeOf(options))).rejects.toThrow('must be wss: with a credential');
});
