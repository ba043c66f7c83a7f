/** Links between nodes that do not reach each other, on simulated machines. */
import { nodeRuntime, seededRandom, tcpTransport, wsTransport } from '@ganglion/runtime';
import { SimulatedHost, SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { passRequest } from './guide.js';
import { links } from './links.js';
import type { Links } from './links.js';
import { openPort } from './port.js';
import type { Port } from './port.js';

interface Node {
  readonly host: SimulatedHost;
  readonly port: Port;
  readonly links: Links;
}

const MIB = 1_024 * 1_024;

/** Nodes named by the letters; `a` and `b` do not reach each other. */
async function started(ids = 'abc') {
  const time = virtualTime();
  const random = seededRandom(1);
  const network = new SimulatedNetwork({ timers: time.timers, random, noticeMsMax: 50 });
  const arrived: Uint8Array[] = [];
  const told: string[] = [];
  const rules = { hasGuides: true, refusesA: false, delayMs: 0 };
  const nodes = new Map<string, Node>();
  for (const id of ids) {
    const host =
      new SimulatedHost({ name: id, clock: time.clock, timers: time.timers, random, network });
    const { clock, timers, transport } = host.start();
    const port = await openPort({
      transport, address: id, cluster: 'c', id, timers, random,
      generation: () => 0,
      isSuperseded: (other) => rules.refusesA && id === 'b' && other === 'a',
    });
    const direct = port.service('links');
    const connect: typeof direct.connect = async (...call) => {
      if (rules.delayMs > 0) await timers.sleep(rules.delayMs);
      return direct.connect(...call);
    };
    nodes.set(id, {
      host, port,
      links: await links({
        id, boot: 1, address: id, clock, timers, random,
        transport: { ...direct, connect },
        addressOf: (other) => (ids.includes(other) ? other : undefined),
        receive: (_from, frame, attachment) => void arrived.push(attachment ?? frame),
        returned: (to, _frame, cause) => void told.push(`${cause} ${to}`),
        awaits: () => true,
        detours: {
          transport: port.service('tunnels'),
          guidesTo: (to) => [...ids].filter((each) => rules.hasGuides && ![id, to].includes(each)),
          changed: (to, guide) => void told.push(`${id} to ${to} through ${guide}`),
        },
      }),
    });
  }
  network.cut('a', 'b');
  network.cut('b', 'a');
  const node = (id: string): Node => nodes.get(id) as Node; // it was started
  /** Whether a frame from `a` reaches `b` in so long. */
  const arrives = async (ms: number, frame = Uint8Array.of(7)): Promise<boolean> => {
    const count = arrived.length;
    node('a').links.send('b', frame);
    await time.run(ms);
    return arrived.length === count + 1 && Buffer.compare(arrived[count] ?? frame, frame) === 0;
  };
  return { time, network, node, arrived, told, rules, arrives };
}

describe('a link whose node is out of reach', () => {
  it('DETOUR-1: takes a detour after a second', async () => {
    const { time, arrives, arrived } = await started();
    expect(await arrives(1_000)).toBe(false);
    await time.run(1_500);
    expect([arrived.length, await arrives(50)]).toEqual([1, true]);
  });

  it.each([0, 16_383, 16_384, 16_385, 32_768, 100_000])('carries %i bytes', async (length) => {
    const { time, node, arrived } = await started();
    const attachment = Uint8Array.from({ length }, (_, at) => at % 251);
    node('a').links.send('b', Uint8Array.of(1), attachment);
    await time.run(3_000);
    expect(arrived.map((bytes) => Buffer.compare(bytes, attachment))).toEqual([0]);
  });

  it('DETOUR-1: takes one while its own attempt has no answer, and closes that later', async () => {
    const { time, network, node, rules, arrives, told } = await started();
    network.heal();
    rules.delayMs = 3_000;
    expect(await arrives(1_200)).toBe(true);
    await time.run(30_000);
    expect([told, node('b').links.refusals.silence, await arrives(1_200)]).toEqual([[], 0, true]);
  });

  it('DETOUR-1: does not go around a port that refuses it', async () => {
    const { network, rules, arrives } = await started();
    network.heal();
    rules.refusesA = true;
    expect(await arrives(30_000)).toBe(false);
  });

  it('DETOUR-1: waits where nobody guides, and finds the one who can', async () => {
    const { time, network, rules, arrives, arrived } = await started('abcde');
    for (const id of 'cd') network.cut(id, 'b');
    rules.hasGuides = false;
    expect(await arrives(10_000)).toBe(false);
    rules.hasGuides = true;
    await time.run(60_000);
    expect(arrived).toHaveLength(1);
  });

  it('DETOUR-2: tells of it once, and goes back when it can', async () => {
    const { time, network, node, told, arrives } = await started();
    await arrives(5_000);
    expect(told).toEqual([]);
    await time.run(30_000);
    network.heal();
    await time.run(5_500);
    node('c').host.freeze();
    expect(await arrives(200)).toBe(true);
    expect(told).toEqual(['a to b through c', 'a to b through undefined']);
  });

  it('LINK-1: loses nothing with its guide', async () => {
    const { time, node, arrived, told } = await started('abcd');
    const numbers = Array.from({ length: 200 }, (_, number) => number);
    for (const number of numbers) {
      node('a').links.send('b', Uint8Array.of(number));
      await time.run(50);
      if (number !== 150) continue;
      await node(told[0]?.at(-1) ?? '').host.crash();
    }
    await time.run(30_000);
    expect(arrived.map(([number]) => number)).toEqual(numbers);
  });

  it.each(['a', 'b'])('TRANSPORT-4: keeps a tunnel that is slow at %s', async (id) => {
    const { node, arrives } = await started();
    node(id).host.degrade({ bytesPerMs: 20 });
    expect(await arrives(60_000, new Uint8Array(MIB))).toBe(true);
  });
});

/** With a peer on `a` that speaks for itself. */
async function visited() {
  const scene = await started();
  /** So many connections to `c`, over each of which it sends these frames. */
  const ask = async (frames: readonly Uint8Array[], count = 1) => {
    const connecting = Array.from({ length: count }, async () => {
      const peer = { frames: 0, isClosed: false };
      const connection = await scene.node('a').port.service('tunnels').connect('c', {
        onFrame: () => void (peer.frames += 1), onClose: () => void (peer.isClosed = true),
      });
      for (const frame of frames) connection.send(frame);
      return Object.assign(peer, { connection });
    });
    await scene.time.run(200);
    return Promise.all(connecting);
  };
  const refusals = (): object => Object.fromEntries(
    Object.entries(scene.node('c').links.refusals).filter(([, count]) => count > 0));
  return { ...scene, ask, refusals };
}

const END = Uint8Array.of(2);
const more = (length: number): Uint8Array => new Uint8Array(1 + length).fill(1);

describe('a guide', () => {
  it.each([
    ['an empty request', [new Uint8Array()], 'malformed'],
    ['one of no kind', [Uint8Array.of(3)], 'malformed'],
    ['one with more than its kind', [Uint8Array.of(2, 0)], 'malformed'],
    ['an id that is too long', [passRequest('b'.repeat(513))], 'malformed'],
    ['GUIDE-1: a node that it does not know', [passRequest('z')], 'address'],
    ['an empty piece', [END, new Uint8Array()], 'malformed'],
    ['a short piece before another', [END, more(5), more(5)], 'malformed'],
    ['a frame that is too large', [END, ...Array(1_025).fill(more(16_384))], 'malformed'],
  ])('refuses %s', async (_what, frames, reason) => {
    const { ask, refusals } = await visited();
    const [{ isClosed }] = await ask(frames);
    expect([isClosed, refusals()]).toEqual([true, { [reason]: 1 }]);
  });

  it('refuses who asks for nothing', async () => {
    const { time, ask, refusals } = await visited();
    const [peer] = await ask([]);
    await time.run(5_000);
    expect([peer.isClosed, refusals()]).toEqual([true, { silence: 1 }]);
  });

  it('ends a tunnel that is used before it is open, and all when it stops', async () => {
    const { time, node, ask } = await visited();
    const [early] = await ask([passRequest('b'), Uint8Array.of(0)]);
    const [open] = await ask([passRequest('b')]);
    expect([early, open]).toMatchObject([{ frames: 0, isClosed: true }, { isClosed: false }]);
    await node('c').links.stop();
    await time.run(100);
    expect(open).toMatchObject({ frames: 1, isClosed: true });
  });

  it('GUIDE-2: has a limit of tunnels', async () => {
    const { ask, refusals } = await visited();
    const peers = await ask([passRequest('b')], 257);
    expect([peers.filter(({ isClosed }) => isClosed).length, refusals()]).toEqual([1, { full: 1 }]);
  });

  it('GUIDE-2: has a limit of bytes', async () => {
    const { time, node, ask, refusals } = await visited();
    const peers = await ask([passRequest('b')], 5);
    node('b').host.degrade({ bytesPerMs: 1 });
    for (const { connection } of peers)
      for (let count = 0; count < 4; count += 1) connection.send(new Uint8Array(15 * MIB));
    await time.run(200);
    expect([peers.filter(({ isClosed }) => isClosed).length, refusals()]).toEqual([1, { full: 1 }]);
  });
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
