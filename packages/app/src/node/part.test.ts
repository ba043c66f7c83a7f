import { swimPresets } from '@ganglion/distribution';
import { nodeRuntime } from '@ganglion/runtime';
import { expect, it } from 'vitest';

import { parseNodeArguments } from '../cli/node-arguments.js';
import { dns, etcd, gpus, phiAccrual, raft, seedFile, swim, tcp } from './index.js';
import { placeOf } from './options.js';
import { makePart } from './part.js';
import type { NodePart, PartContext, PartProducts } from './part.js';

const NODE = { id: 'a', cluster: 'c', folder: 'f', root: 'file:///r/', listen: 'tcp://[::1]:1' };
const CONTEXT = { root: NODE.root, listen: NODE.listen, publicAddress: NODE.listen } as PartContext;
const tls = { certificateFile: 'c', keyFile: 'k', authorityFile: 'a' };
const native = `data:text/javascript,${encodeURIComponent(`export const native = () => ({
  cuda: {
    open() {},
    devices: () => [{ name: 'one', driver: '1', memoryBytes: 8 }],
    readUsage: () => [0.5],
  },
  rocm: { open() {}, devices: () => [] },
})`)}`;

const parse = (...flags: string[]) => parseNodeArguments(['node', '--id=a', ...flags]).options;

it('membership has the timings of its network, its own, and its detector', async () => {
  const part = swim({ network: 'wan', gossipFanout: 9, detector: phiAccrual({ pauseMs: 0 }) });
  const { detector: create, ...timings } = await makePart(part, CONTEXT);
  expect(timings).toEqual({ ...swimPresets.wan, gossipFanout: 9 });
  const detector = create?.();
  detector?.heartbeat(0);
  expect(detector?.silent(3_000)).toBe(true);
});

it('discovery by name gives addresses with the scheme of the node', async () => {
  const discovery = await makePart(dns({ host: '127.0.0.1', port: 7 }), CONTEXT);
  expect(await discovery.find()).toEqual(['tcp://127.0.0.1:7']);
});

it('devices are those that the drivers find, as busy as they say', async () => {
  const made = await makePart(gpus({ backends: ['cuda'], native }), CONTEXT);
  expect(made.gpus).toEqual([{ backend: 'cuda', name: 'one', driver: '1', memoryBytes: 8 }]);
  expect(await made.readUsage?.()).toEqual([0.5]);
});

it.each<[string | RegExp, NodePart<keyof PartProducts>]>([
  ['no device of rocm: its driver finds none', gpus({ backends: ['rocm'], native })],
  ['the options of tls are null', etcd({ endpoints: ['https://a:1'], tls: null as never })],
  ['the etcd authority file', etcd({ endpoints: ['https://a:1'], tls: { authorityFile: '' } })],
  ['were both given', tcp({ tls, secretFile: 's' })],
  [/^the certificate file cannot be read: ENOENT$/, tcp({ tls })],
  ['threshold is 0', swim({ detector: phiAccrual({ threshold: 0 }) })],
  ['path is undefined, must be a text', seedFile({} as never)],
  ['network is moon', swim({ network: 'moon' as never })],
  ['raft has no option voters', raft({ voters: 3 } as never)],
  ['exports no transport under the name quic', { ...tcp(), name: 'quic' }],
])('a part is refused: %s', async (text, part) => {
  await expect(makePart(part, CONTEXT)).rejects.toThrow(text);
});

it.each([null, false, 'a secret'])('%j are no options of a part', (options) => {
  expect(() => tcp(options as never)).toThrow(/^the options of tcp must be an object$/);
});

it('what cannot be a node is refused before a thread starts', () => {
  expect(() => placeOf({ ...NODE, transport: raft() as never })).toThrow('must be a part');
  expect(() => placeOf({ ...NODE, transport: tcp(), secretFile: 's' })).toThrow('both given');
  expect(() => placeOf({ ...NODE, id: 'leastLoaded' })).toThrow('is a placement');
  expect(() => swim({ detector: phiAccrual as never })).toThrow('must be plain data');
});

it.each(['/srv/app/', '.', 'file:///srv/app', 'file:///srv/app/main.js', 'https://host/app/'])(
  'a root of %s is refused, since no other node would find a behaviour by it', (root) => {
    expect(() => placeOf({ ...NODE, root })).toThrow(`root is ${root}, must be the file: URL`);
  });

it('seeds are a list of texts, and a public address is a text', () => {
  for (const seeds of ['tcp://a:1', null, [7420]])
    expect(() => placeOf({ ...NODE, seeds: seeds as never })).toThrow('seeds must be a list');
  expect(() => placeOf({ ...NODE, publicAddress: 7420 as never })).toThrow('must be a text');
});

it('an id that is a path names no folder', () => {
  const line = ['node', '--id=../a'];
  expect(() => parseNodeArguments(line)).toThrow('is no name of a folder');
  expect(parseNodeArguments([...line, '--folder=f']).options.id).toBe('../a');
});

it('the command line chooses parts', () => {
  expect(parse('--tls=c,k,a', '--dns=shop:7', '--network=wan', '--etcd=x,y', '--gpus=cuda'))
    .toMatchObject({
      transport: tcp({ tls }),
      discovery: dns({ host: 'shop', port: 7 }),
      membership: swim({ network: 'wan' }),
      consensus: etcd({ endpoints: ['x', 'y'] }),
      gpu: gpus({ backends: ['cuda'] }),
    });
  expect(parse('--seed-file=s').discovery).toEqual(seedFile({ path: 's' }));
  expect(() => parse('--dns=shop:7', '--seed-file=s')).toThrow('were both given');
  expect(() => parse('--tls=c,k')).toThrow('takes three files');
});

it('spaces beside the commas of a list are no part of an address', () => {
  expect(parse('--join=tcp://b:1, tcp://c:1, ', '--etcd=x, y', '--gpus= cuda')).toMatchObject({
    gpu: gpus({ backends: ['cuda'] }),
    seeds: ['tcp://b:1', 'tcp://c:1'], consensus: etcd({ endpoints: ['x', 'y'] }),
  });
});

it('a node that listens at a path cannot look for others by DNS', async () => {
  const context = { ...CONTEXT, listen: 'unix:/run/a' };
  await expect(makePart(dns({ host: 'shop', port: 7 }), context))
    .rejects.toThrow('dns gives hosts and ports, and this node listens at unix:/run/a');
});

it('a node without options is refused in a sentence', () => {
  expect(() => placeOf(undefined as never))
    .toThrow('the options of a node are undefined, must be an object');
});

it('the options of etcd are looked at before there is a cluster', async () => {
  const context = { ...CONTEXT, ...nodeRuntime(), id: 'a' };
  const make = (endpoint: string, prefix: string) =>
    makePart(etcd({ endpoints: [endpoint], prefix }), context);
  await make('http://a:1', '');
  await expect(make('http://a:0', '')).rejects.toThrow('endpoint http://a:0 is none');
  await expect(make('http://a:1', 'x'.repeat(1_020))).rejects.toThrow('prefix has 1037');
});
