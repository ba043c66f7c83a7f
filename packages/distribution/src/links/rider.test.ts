import { memoryNetwork, memoryTransport, seededRandom } from '@ganglion/runtime';
import type { ConnectionHandler, Transport } from '@ganglion/runtime/contract';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished } from 'vitest';
import { batchBytes, decodeBatch, decodeRider, encodeBatch, encodeRider } from './link-frames.js';
import { links } from './links.js';
import type { Links } from './links.js';
import { openPort } from './port.js';
import { RIDER_BYTES_MAX } from './rider.js';

/** The connection of a link: that of node a, or that of b. */
type Way = 'a' | 'b';

interface Passage {
  readonly way: Way;
  readonly frame: Uint8Array;
  readonly deliver: (frame: Uint8Array) => void;
}

const isRider = ({ frame }: Passage): boolean => decodeRider(frame) !== undefined;
const isBatch = ({ frame }: Passage): boolean => decodeBatch(frame) !== undefined;

/** Shows `pass` every frame that arrives, over a connection that was made or accepted. */
function tapped(id: Way, inner: Transport, pass: (passage: Passage) => void): Transport {
  const tap = (way: Way, handler: ConnectionHandler): ConnectionHandler => ({
    onFrame: (frame) => pass({ way, frame, deliver: (bytes) => handler.onFrame(bytes) }),
    onClose: (cause) => handler.onClose(cause),
  });
  const other = id === 'a' ? 'b' : 'a';
  return {
    name: 'tapped',
    frameBytesMax: inner.frameBytesMax,
    listen: (address, accept) => inner.listen(address, (one) => tap(other, accept(one))),
    connect: (address, handler) => inner.connect(address, tap(id, handler)),
  };
}

/** Two nodes whose links are open and have nothing to do. A frame is its number, over and over. */
async function pair() {
  const time = virtualTime();
  const network = memoryNetwork();
  const told: string[] = [];
  const ways: string[] = [];
  const held: Passage[] = [];
  const net: { holds(passage: Passage): boolean } = { holds: () => false };
  const pass = (passage: Passage): void => {
    if (isRider(passage)) ways.push(`rider on ${passage.way}`);
    else if (isBatch(passage)) ways.push(`batch on ${passage.way}`);
    if (net.holds(passage)) held.push(passage);
    else passage.deliver(passage.frame);
  };
  const start = async (id: Way): Promise<Links> => {
    const node = await links({
      id, boot: 1, address: id, clock: time.clock, timers: time.timers, random: seededRandom(1),
      transport: tapped(id, memoryTransport({ network }), pass),
      addressOf: (other) => other,
      receive: (_, frame) => void told.push(`${id} ${frame[0]}`),
      returned: (_, frame, cause) => void told.push(`${cause} ${frame[0]}`),
    });
    onTestFinished(() => node.stop());
    return node;
  };
  const nodes = { a: await start('a'), b: await start('b') };
  const wait = async (ms: number): Promise<void> => {
    for (let step = 0; step < 20; step += 1) await time.run(step < 10 ? ms / 10 : 0);
  };
  const send = async (from: Way, number: number, length = 1): Promise<void> => {
    nodes[from].send(from === 'a' ? 'b' : 'a', new Uint8Array(length).fill(number));
    await wait(0);
  };
  const release = (): void => held.splice(0).forEach(({ deliver, frame }) => deliver(frame));
  await send('a', 0);
  await send('b', 0);
  await wait(100);
  told.length = ways.length = 0;
  return { nodes, told, ways, held, net, send, wait, release };
}

type Scene = Awaited<ReturnType<typeof pair>>;

const NO_REFUSALS = { malformed: 0, replayed: 0 };

it.each([['a', 'b'], ['b', 'a']] as const)(
  'two nodes that take turns use only the connection of %s, who began',
  async (first, second) => {
    const { nodes, told, ways, send, wait } = await pair();
    for (let number = 1; number <= 6; number += 1) await send(number % 2 ? first : second, number);
    await wait(200);
    expect(told).toEqual([1, 2, 3, 4, 5, 6].map((at) => `${at % 2 ? second : first} ${at}`));
    expect(ways).toEqual([1, 2, 3].flatMap(() => [`batch on ${first}`, `rider on ${first}`]));
    expect([nodes.a.bufferedBytes('b'), nodes.b.bufferedBytes('a')]).toEqual([0, 0]);
  },
);

it.each([
  [RIDER_BYTES_MAX - batchBytes(0, 1), 'rider on a'],
  [RIDER_BYTES_MAX - batchBytes(0, 1) + 1, 'batch on b'],
  [20_000, 'batch on b'],
])('RIDER-1: an answer of %i bytes is a %s', async (length, way) => {
  const { told, ways, send } = await pair();
  await send('a', 1);
  await send('b', 2, length);
  expect([told, ways]).toEqual([['b 1', 'a 2'], ['batch on a', way]]);
});

it('RIDER-1: nothing rides past a batch that is on its way', async () => {
  const { told, ways, net, send, release } = await pair();
  net.holds = ({ way }) => way === 'b';
  await send('b', 1);
  await send('a', 2);
  await send('b', 3);
  release();
  expect([told, ways]).toEqual([['b 2', 'a 1', 'a 3'], ['batch on b', 'batch on a', 'batch on b']]);
});

it('nothing rides on a connection that has not just brought something', async () => {
  const { ways, send, wait } = await pair();
  await send('a', 1);
  await wait(20);
  await send('b', 2);
  expect(ways).toEqual(['batch on a', 'batch on b']);
});

it.each([
  ['the next batch', (scene: Scene) => scene.send('b', 3), ['a 3']],
  ['a tick', (scene: Scene) => scene.wait(50), []],
  ['the end of its link', async ({ nodes, wait }: Scene) => {
    nodes.b.forget('a');
    await wait(0);
  }, ['unknown 2']],
])('RIDER-2: a rider that is held up arrives once, with %s', async (_, act, others) => {
  const scene = await pair();
  const { nodes, told, net, send, wait, release } = scene;
  net.holds = isRider;
  await send('a', 1);
  await send('b', 2);
  expect(told).toEqual(['b 1']);
  await act(scene);
  expect(told.toSorted()).toEqual(['a 2', 'b 1', ...others].toSorted());
  release();
  await wait(200);
  expect(told).toHaveLength(2 + others.length);
  expect([nodes.a.refusals, nodes.b.refusals]).toMatchObject([NO_REFUSALS, NO_REFUSALS]);
});

it('RIDER-2: a rider that a receipt has named is not sent again', async () => {
  const { nodes, ways, send, wait } = await pair();
  await send('a', 1);
  await send('b', 2);
  await send('a', 3);
  nodes.b.forget('a');
  await wait(0);
  expect(ways).toEqual(['batch on a', 'rider on a', 'batch on a']);
});

it('an answer does not wait for a tick if its way back has just closed', async () => {
  const { nodes, told, send, wait } = await pair();
  await send('a', 1);
  nodes.b.send('a', Uint8Array.of(2));
  nodes.b.refuse('a');
  nodes.b.flush();
  await wait(0);
  expect(told).toEqual(['b 1', 'a 2']);
});

it('LINK-1: batches that follow their riders late are passed over, but not twice', async () => {
  const { nodes, told, held, net, send, wait, release } = await pair();
  net.holds = ({ way }) => way === 'b';
  await send('a', 1);
  await send('b', 2);
  await wait(50);
  await send('a', 3);
  await send('b', 4);
  await send('b', 5);
  const [again, ...later] = held.filter(isBatch);
  expect([told.at(-1), later.length]).toEqual(['a 4', 2]);
  release();
  expect(told).toEqual(['b 1', 'a 2', 'b 3', 'a 4', 'a 5']);
  expect(nodes.a.refusals).toMatchObject(NO_REFUSALS);
  again?.deliver(again.frame);
  expect([told.length, nodes.a.refusals.replayed]).toEqual([5, 1]);
});

it('LINK-1: a rider of a session that is over is no part of the next', async () => {
  const { nodes, told, net, send, wait, release } = await pair();
  net.holds = isRider;
  await send('a', 1);
  await send('b', 2); // the second batch of its session
  nodes.b.forget('a');
  await wait(100);
  await send('b', 3); // the first of the next
  release();
  await send('b', 4);
  expect(told.filter((line) => line.startsWith('a'))).toEqual(['a 2', 'a 3', 'a 4']);
});

it.each([
  ['is refused', (a: Links) => a.refuse('b')],
  ['stops', (a: Links) => void a.stop()],
])('no rider counts once the connection of its node %s', async (_, end) => {
  const { nodes, told, net, send, release } = await pair();
  net.holds = isRider;
  await send('a', 1);
  await send('b', 2);
  end(nodes.a);
  release();
  expect(told).not.toContain('a 2');
});

it.each([
  ['no batch', new Uint8Array(30)],
  ['a batch that is not due', encodeBatch(9, { frames: [], bytes: 0 })],
])('a rider with %s closes the connection, and harms nothing', async (_, batch) => {
  const { nodes, told, held, net, send, wait } = await pair();
  net.holds = isRider;
  await send('a', 1);
  await send('b', 2);
  held[0]?.deliver(encodeRider({ boot: 1, number: 1 }, batch));
  net.holds = () => false;
  await send('a', 3);
  await wait(500);
  expect([told.toSorted(), nodes.a.refusals.malformed]).toEqual([['a 2', 'b 1', 'b 3'], 1]);
});

it('no rider of a node counts that its port takes for superseded', async () => {
  const { clock, timers, run } = virtualTime();
  const network = memoryNetwork();
  const seen = { answers: 0, isSuperseded: false };
  const start = async (id: Way, receive: () => void): Promise<Links> => {
    const parts = { id, address: id, timers, random: seededRandom(1).fork(id) };
    const port = await openPort({
      ...parts, transport: memoryTransport({ network }), cluster: 'c', generation: () => 1,
      isSuperseded: (other) => other === 'b' && seen.isSuperseded,
    });
    const node = await links({
      ...parts, boot: 1, clock, transport: port.service('links'), addressOf: (other) => other,
      receive, returned: () => undefined,
    });
    onTestFinished(() => node.stop());
    return node;
  };
  const a = await start('a', () => void (seen.answers += 1));
  const b: Links = await start('b', () => b.send('a', Uint8Array.of(2)));
  for (const isSuperseded of [false, false, true]) {
    seen.isSuperseded = isSuperseded;
    a.send('b', Uint8Array.of(1));
    for (let step = 0; step < 50; step += 1) await run(2);
  }
  expect(seen.answers).toBe(2);
});

it('a link that ends does not wait for its connection to write a rider\'s batch', async () => {
  const { nodes, told, ways, net, send } = await pair();
  net.holds = (passage) => passage.way === 'b' && passage.frame.length === 8; // acknowledgements
  await send('b', 1, 20_000);
  await send('a', 2, 2_000);
  await send('b', 3);
  nodes.b.forget('a');
  expect([ways.at(-1), told.at(-1)]).toEqual(['rider on a', 'unknown 3']);
});
