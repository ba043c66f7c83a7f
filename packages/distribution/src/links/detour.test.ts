/** Links between nodes that do not reach each other. */
import {
  memoryNetwork, memoryTransport, nodeRuntime, tcpTransport, wsTransport,
} from '@ganglion/runtime';
import { expect, it, onTestFinished } from 'vitest';
import { CutNodes } from '../fixtures/cut-nodes.js';
import { links } from './links.js';
import { openPort } from './port.js';

const MIB = 1_024 * 1_024;
/** What a cut that drops packets makes of an attempt to connect. */
const HANG_MS = 10_000;

/** The ways from `a` to the guides that it has asked. */
const askedBy = ({ dialed }: CutNodes): string[] => dialed.filter((way) => /^a[^b]/.test(way));

it('DETOUR-1: a link takes a detour after a second', async () => {
  const nodes = await CutNodes.start();
  expect([await nodes.arrives(990), nodes.dialed.includes('ac')]).toEqual([false, false]);
  await nodes.time.run(1_500);
  expect([nodes.arrived.length, await nodes.arrives(50)]).toEqual([1, true]);
});

it.each([0, 16_383, 16_384, 16_385, 32_768, 100_000])('tunnels carry %i bytes', async (length) => {
  const nodes = await CutNodes.start();
  const attachment = Uint8Array.from({ length }, (_, at) => at % 251);
  nodes.node('a').links.send('b', Uint8Array.of(1), attachment);
  await nodes.time.run(3_000);
  expect(nodes.arrived.map((bytes) => Buffer.compare(bytes, attachment))).toEqual([0]);
});

it.each([
  ['a', 20, MIB], ['b', 20, MIB], ['b', 1, 32_768],
])('TRANSPORT-4: a tunnel is kept that %s has at %i kB/s', async (id, bytesPerMs, length) => {
  const nodes = await CutNodes.start();
  nodes.node(id).host.degrade({ bytesPerMs });
  expect(await nodes.arrives(60_000, new Uint8Array(length))).toBe(true);
  expect(askedBy(nodes)).toEqual(['ac']);
});

it('DETOUR-1: a link that is slow to connect takes one detour, and no more', async () => {
  const nodes = await CutNodes.start();
  nodes.network.heal();
  nodes.delaysMs.set('ab', 1_500);
  expect(await nodes.arrives(1_200)).toBe(true);
  await nodes.time.run(5_000);
  await nodes.arrives(5_000);
  expect([await nodes.arrives(50), nodes.told, nodes.open]).toEqual([true, [], ['ab']]);
  expect(nodes.dialed).toEqual(['ab', 'ac', 'cb', 'ab']);
});

it('DETOUR-1: a link that was slow to connect long ago waits no longer than others', async () => {
  const nodes = await CutNodes.start();
  nodes.network.heal();
  nodes.delaysMs.set('ab', 4_000);
  await nodes.arrives(70_000);
  nodes.network.cut('a', 'b');
  expect(await nodes.arrives(1_500)).toBe(true);
});

it('DETOUR-1: a guide that has failed is asked again while the direct way hangs', async () => {
  const nodes = await CutNodes.start();
  nodes.delaysMs.set('ab', HANG_MS);
  nodes.network.cut('c', 'b');
  await nodes.arrives(1_500);
  nodes.network.heal();
  await nodes.time.run(700);
  expect(nodes.arrived).toHaveLength(1);
});

it('DETOUR-1: after many in vain, a guide that has helped once is one among others', async () => {
  const nodes = await CutNodes.start('abcd');
  nodes.network.cut('d', 'b');
  await nodes.arrives(5_000);
  nodes.network.cut('c', 'b');
  await nodes.arrives(120_000);
  nodes.network.heal();
  for (const id of 'ac') nodes.network.cut(id, 'b');
  await nodes.time.run(60_000);
  expect(nodes.arrived).toHaveLength(2);
});

it('DETOUR-1: a guide that hangs holds up no direct connection, and does not end it', async () => {
  const nodes = await CutNodes.start();
  nodes.delaysMs.set('ac', HANG_MS);
  await nodes.arrives(3_000);
  nodes.network.heal();
  await nodes.time.run(1_100);
  expect(nodes.arrived).toHaveLength(1);
  await nodes.time.run(2 * HANG_MS);
  const dials = nodes.dialed.length;
  expect([await nodes.arrives(50), nodes.dialed.length, nodes.open]).toEqual([true, dials, ['ab']]);
});

it.each([0, HANG_MS])('DETOUR-1: of 15 guides the one is found, with cuts of %i ms', async (ms) => {
  const nodes = await CutNodes.start('abcdefghijklmnopq');
  for (const id of 'acdefghijklmnop') {
    nodes.network.cut(id, 'b');
    nodes.delaysMs.set(`${id}b`, ms);
  }
  expect(await nodes.arrives(5_000)).toBe(true);
  await nodes.time.run(2 * HANG_MS);
  nodes.network.silence('a');
  nodes.dialed.length = 0;
  expect(await nodes.arrives(17_000)).toBe(true);
  expect(askedBy(nodes)).toEqual(['aq']);
});

/** So many nodes, none of which reaches `b`. */
async function withoutWay(count: number): Promise<CutNodes> {
  const ids = String.fromCodePoint(...Array.from({ length: count }, (_, n) => 0x61 + n));
  const nodes = await CutNodes.start(ids);
  for (const id of ids) nodes.network.cut(id, 'b');
  nodes.delaysMs.set('ab', 1_500);
  nodes.node('a').links.send('b', Uint8Array.of(1));
  await nodes.time.run(500);
  return nodes;
}

it('DETOUR-1: rounds double up to a limit, and begin anew after a connection', async () => {
  const nodes = await withoutWay(40);
  const counts = [];
  for (let round = 0; round < 6; round += 1) {
    await nodes.time.run(1_000);
    counts.push(new Set(askedBy(nodes)).size);
  }
  expect(counts).toEqual([1, 3, 7, 15, 31, 31]);
  await nodes.time.run(60_000);
  expect(askedBy(nodes).length - 31).toSatisfy((more: number) => more > 5 && more < 20);
  nodes.network.heal();
  await nodes.time.run(20_000);
  for (const id of nodes.guides) nodes.network.cut(id, 'b');
  nodes.dialed.length = 0;
  await nodes.arrives(12_000);
  expect(askedBy(nodes).length).toBeGreaterThanOrEqual(31);
});

it('DETOUR-2: the rounds end when the port refuses the node', async () => {
  const nodes = await withoutWay(10);
  nodes.refused.add('ab');
  await nodes.time.run(900);
  nodes.network.heal();
  nodes.delaysMs.clear();
  expect(await nodes.arrives(30_000)).toBe(false);
  expect([nodes.arrived, askedBy(nodes).length]).toEqual([[], 1]);
});

it('DETOUR-2: one probe is under way at a time', async () => {
  const nodes = await CutNodes.start();
  nodes.delaysMs.set('ab', HANG_MS);
  await nodes.arrives(HANG_MS);
  expect(nodes.dialed).toEqual(['ab', 'ac', 'cb', 'ab']);
});

it('DETOUR-1: mail waits where nobody guides', async () => {
  const nodes = await CutNodes.start();
  nodes.guides = ['z'];
  expect(await nodes.arrives(10_000)).toBe(false);
  nodes.guides = ['c'];
  await nodes.time.run(5_200);
  expect(nodes.arrived).toHaveLength(1);
});

it('DETOUR-2: a detour is told of once, and left when the direct way is back', async () => {
  const nodes = await CutNodes.start();
  await nodes.arrives(3_000);
  expect(nodes.told).toEqual([]);
  await nodes.time.run(30_000);
  nodes.network.heal();
  await nodes.time.run(2_200);
  expect([nodes.open, nodes.hurried.includes('ac')]).toEqual([[], true]);
  expect([await nodes.arrives(200), nodes.open]).toEqual([true, ['ab']]);
  expect(nodes.told).toEqual(['a to b through c', 'a to b through undefined']);
  nodes.dialed.length = 0;
  await nodes.time.run(10_000);
  expect(nodes.dialed).toEqual([]);
});

it('DETOUR-2: a port that refuses the node is not gone around', async () => {
  const nodes = await CutNodes.start();
  await nodes.arrives(3_000);
  nodes.refused.add('ab');
  nodes.network.heal();
  await nodes.time.run(2_200);
  expect(await nodes.arrives(30_000)).toBe(false);
});

it('DETOUR-2: a guide that is none any more is left for another, but not for nobody', async () => {
  const nodes = await CutNodes.start('abcd');
  nodes.guides = ['c'];
  await nodes.arrives(5_000);
  nodes.guides = [];
  await nodes.time.run(5_000);
  expect(await nodes.arrives(50)).toBe(true);
  nodes.guides = ['d'];
  await nodes.time.run(2_200);
  expect([await nodes.arrives(5_000), nodes.open]).toEqual([true, ['ad', 'db']]);
  expect(nodes.told).toEqual(['a to b through c', 'a to b through d']);
});

/** `a` has a direct connection to `b`, and has just heard of it. */
async function connected(): Promise<CutNodes> {
  const nodes = await CutNodes.start();
  nodes.network.heal();
  await nodes.arrives(200);
  nodes.dialed.length = 0;
  return nodes;
}

/** All packets between `a` and `b` are dropped from now on. */
function drop(nodes: CutNodes): void {
  nodes.network.silence('a');
  nodes.network.cut('a', 'b');
  nodes.delaysMs.set('ab', HANG_MS);
  nodes.closeMs = 5_000;
}

it.each([
  [1, 6_000], [MIB, 11_000],
])('DETOUR-3: where packets are dropped, %i bytes take a detour after %i ms', async (bytes, ms) => {
  const nodes = await connected();
  drop(nodes);
  expect([await nodes.arrives(ms, new Uint8Array(bytes)), askedBy(nodes)]).toEqual([false, []]);
  await nodes.time.run(500);
  expect(nodes.arrived).toHaveLength(2);
  await nodes.time.run(30_000);
  expect([await nodes.arrives(50), askedBy(nodes)]).toEqual([true, ['ac']]);
  expect(nodes.told).toEqual(['a to b through c']);
});

it('DETOUR-3: a node that is full is tried once, and keeps its connection', async () => {
  const nodes = await connected();
  nodes.delaysMs.set('ab', 800);
  nodes.isFull = true;
  await nodes.arrives(14_000);
  expect([nodes.dialed, nodes.node('a').links.bufferedBytes('b')]).toEqual([['ab'], 1]);
  nodes.isFull = false;
  await nodes.time.run(200);
  drop(nodes);
  expect(await nodes.arrives(7_000)).toBe(true);
});

it('DETOUR-3: a tunnel to a node that is full is kept', async () => {
  const nodes = await CutNodes.start();
  await nodes.arrives(3_000);
  nodes.isFull = true;
  await nodes.arrives(14_000);
  expect(askedBy(nodes)).toEqual(['ac']);
});

it('DETOUR-3: nothing is tried for a node without guides, until it has some', async () => {
  const nodes = await connected();
  drop(nodes);
  nodes.guides = [];
  expect([await nodes.arrives(9_000), nodes.dialed]).toEqual([false, []]);
  nodes.guides = ['c'];
  await nodes.time.run(2_500);
  expect(nodes.arrived).toHaveLength(2);
});

it('LINK-1: nothing is lost with a guide', async () => {
  const nodes = await CutNodes.start('abcd');
  const numbers = Array.from({ length: 200 }, (_, number) => number);
  for (const number of numbers) {
    nodes.node('a').links.send('b', Uint8Array.of(number));
    await nodes.time.run(50);
    if (number === 150) await nodes.node(nodes.told[0].slice(-1)).host.crash();
  }
  await nodes.time.run(30_000);
  expect(nodes.arrived.map(([number]) => number)).toEqual(numbers);
});

it.each([500, 3_500])('links that stop after %i ms begin nothing and tell nothing', async (ms) => {
  const nodes = await CutNodes.start();
  nodes.delaysMs.set('ab', 1_000);
  await nodes.arrives(ms);
  await nodes.node('a').links.stop();
  nodes.dialed.length = 0;
  await nodes.time.run(10_000);
  const told = nodes.told.filter((text) => text.includes('through'));
  expect([nodes.dialed, nodes.open, told]).toEqual([[], [], []]);
});

it('a tunnel that brings what is no piece is closed and counted', async () => {
  const nodes = await CutNodes.start();
  const { port, links: guide } = nodes.node('c');
  await guide.stop();
  await port.service('tunnels').listen('c', (connection) => ({
    onFrame: (frame) => connection.send(frame[0] === 1 ? new Uint8Array() : Uint8Array.of(9)),
    onClose: () => undefined,
  }));
  await nodes.arrives(2_000);
  expect([nodes.node('a').links.refusals.malformed, nodes.open]).toEqual([1, []]);
});

it.each([
  ['tcp', tcpTransport], ['ws', wsTransport],
])('DETOUR-1: the largest frame passes a guide over %s', async (scheme, transportOf) => {
  const { clock, timers, random } = nodeRuntime();
  const addresses = new Map<string, string>();
  const arrival = Promise.withResolvers<Uint8Array>();
  const [a] = await Promise.all([...'abc'].map(async (id) => {
    const port = await openPort({
      transport: transportOf(), address: `${scheme}://127.0.0.1:0`, cluster: 'c', id, timers,
      random,
    });
    addresses.set(id, port.address);
    const node = await links({
      id, boot: 1, address: port.address, clock, timers, random,
      transport: port.service('links'),
      addressOf: (to) => (id === 'a' && to === 'b' ? `${scheme}://127.0.0.1:1` : addresses.get(to)),
      receive: (_from, frame) => arrival.resolve(frame),
      returned: (_to, _frame, cause) => arrival.reject(new Error(cause)),
      detours: { transport: port.service('tunnels'), guidesTo: () => ['c'], changed: () => {} },
    });
    onTestFinished(() => node.stop().then(() => port.close()));
    return node;
  }));
  const frame = Buffer.alloc(16 * MIB, 'a text whose length divides no piece');
  a.send('b', frame);
  expect(Buffer.compare(await arrival.promise, frame)).toBe(0);
}, 20_000);

it('links whose detours are of no use are refused, and leave their address free', async () => {
  const { clock, timers, random } = nodeRuntime();
  const transport = memoryTransport({ network: memoryNetwork() });
  const options = {
    id: 'a', boot: 1, address: 'a', transport, clock, timers, random,
    addressOf: () => undefined, receive: () => undefined, returned: () => undefined,
  };
  const detours = { transport, guidesTo: () => [], changed: () => undefined };
  await expect(links({ ...options, detours: { ...detours, guidesTo: undefined as never } }))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_OPTION_INVALID' });
  await expect(links({ ...options, detours }))
    .rejects.toMatchObject({ code: 'RUNTIME_TRANSPORT_ADDRESS' });
  await (await links(options)).stop();
});
