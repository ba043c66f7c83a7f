import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { expect, it, onTestFinished } from 'vitest';

import { etcd } from '../node/index.js';
import { parseNodeArguments } from './node-arguments.js';

const parse = (...args: string[]) => parseNodeArguments(['node', '--id', 'a', ...args]).options;

it('an option on the line replaces those of the file that it excludes', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ganglion-node-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const config = join(folder, 'node.json');
  writeFileSync(config, JSON.stringify({ dns: 'nodes:1', expect: 3 }));
  expect(parse('--config', config)).toMatchObject({ bootstrap: { expect: 3 }, discovery: {} });
  const options = parse('--config', config, '--found', '--join', 'tcp://b:1');
  expect([options.bootstrap, options.seeds, options.discovery])
    .toEqual([true, ['tcp://b:1'], undefined]);
});

it.each([
  ['b:1', '--join b:1 and --listen tcp://127.0.0.1:7420 must have one scheme'],
  ['tcp://b:1,tcp://c', '--join: tcp://c is not tcp://host:port with a port up to 65535'],
  ['tcp://b:0', '--join tcp://b:0 has port 0, at which nobody listens'],
])('APP_USAGE: --join %s is not tried', (seeds, message) => {
  expect(() => parse('--join', seeds))
    .toThrow(expect.objectContaining({ code: 'APP_USAGE', message }));
});

it('nor is a socket whose path does not begin at the root', () => {
  expect(parse('--listen=unix:/a', '--join=unix:/b:0').seeds).toEqual(['unix:/b:0']);
  expect(() => parse('--listen=unix:/a', '--join=unix:b')).toThrow('"unix:b" is not unix:/path');
});

it('an address without a scheme is told that of the node, unless help is asked for', () => {
  expect(() => parse('--public=localhost:1')).toThrow('localhost:1 is not tcp://host:port');
  expect(parseNodeArguments(['node', '--listen=x', '--help']).help).toBe(true);
});

it('the root of a script behind a symbolic link is where its modules say that they are', () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'ganglion-node-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'release'));
  writeFileSync(join(folder, 'release', 'main.mjs'), '');
  symlinkSync('release', join(folder, 'current'));
  expect(parse(join(folder, 'current', 'main.mjs')).root)
    .toBe(pathToFileURL(`${folder}/release/`).href);
});

it('a list in the file is not taken for one name with commas', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ganglion-node-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const config = join(folder, 'node.json');
  writeFileSync(config, JSON.stringify({ folder: ['a', 'b'] }));
  expect(() => parse('--config', config)).toThrow('folder takes one value, and no list');
});

it.each([
  [[], {}],
  [['--etcd-ca=a'], { tls: { authorityFile: 'a' } }],
  [['--etcd-cert=c,k'], { tls: { certificateFile: 'c', keyFile: 'k' } }],
  [['--etcd-user=ada', '--etcd-password-file=p'], { user: 'ada', passwordFile: 'p' }],
])('etcd is given the credentials %j and no others', (flags, credentials) => {
  expect(parse('--etcd=https://e:1', ...flags).consensus)
    .toEqual(etcd({ endpoints: ['https://e:1'], ...credentials }));
});

it('the files for etcd begin at the folder of the file that names them', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ganglion-node-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const at = (name: string): string => join(folder, name);
  writeFileSync(at('node.json'), JSON.stringify({
    'etcd-ca': 'a', 'etcd-cert': ['c', 'k'], 'etcd-user': 'ada', 'etcd-password-file': 'p',
  }));
  expect(parse('--config', at('node.json'), '--etcd=https://e:1').consensus).toEqual(etcd({
    endpoints: ['https://e:1'],
    tls: { authorityFile: at('a'), certificateFile: at('c'), keyFile: at('k') },
    user: 'ada',
    passwordFile: at('p'),
  }));
});

const TWO_FILES = '--etcd-cert takes two files with a comma between: certificate and key';
const TOGETHER = '--etcd-user and --etcd-password-file go together, and one of them is missing';

it.each([
  ['--etcd-ca=a', '--etcd-ca needs --etcd, the URLs of an etcd cluster'],
  ['--etcd-password-file=p', '--etcd-password-file needs --etcd, the URLs of an etcd cluster'],
  ['--etcd=https://e:1 --etcd-cert=c', TWO_FILES],
  ['--etcd=https://e:1 --etcd-cert=,k', TWO_FILES],
  ['--etcd=https://e:1 --etcd-cert=c,k,a', TWO_FILES],
  ['--etcd=https://e:1 --etcd-user=ada:hunter2', TOGETHER],
  ['--etcd=https://e:1 --etcd-password-file=p', TOGETHER],
])('APP_USAGE: %s', (line, message) => {
  expect(() => parse(...line.split(' ')))
    .toThrow(expect.objectContaining({ code: 'APP_USAGE', message }));
});
