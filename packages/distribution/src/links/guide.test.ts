/** The guide `c`, and a peer on `a` that speaks for itself. */
import { expect, it } from 'vitest';
import { CutNodes } from '../fixtures/cut-nodes.js';
import { passRequest } from './guide.js';

const MIB = 1_024 * 1_024;
const END = Uint8Array.of(2);
const TO_B = passRequest('b');
const more = (length: number): Uint8Array => new Uint8Array(1 + length).fill(1);

async function visited() {
  const nodes = await CutNodes.start();
  /** So many connections to `c`, over each of which it sends these frames. */
  const ask = async (frames: readonly Uint8Array[], count = 1) => {
    const connecting = Array.from({ length: count }, async () => {
      const peer = { frames: 0, isClosed: false };
      const connection = await nodes.node('a').port.service('tunnels').connect('c', {
        onFrame: () => void (peer.frames += 1), onClose: () => void (peer.isClosed = true),
      });
      for (const frame of frames) connection.send(frame);
      return Object.assign(peer, { connection });
    });
    await nodes.time.run(200);
    return Promise.all(connecting);
  };
  const refusals = (): object => Object.fromEntries(
    Object.entries(nodes.node('c').links.refusals).filter(([, count]) => count > 0));
  return { nodes, ask, refusals };
}

it.each([
  ['an empty request', [new Uint8Array()], 'malformed'],
  ['one of no kind', [Uint8Array.of(3)], 'malformed'],
  ['one with more than its kind', [Uint8Array.of(2, 0)], 'malformed'],
  ['an id that is too long', [passRequest('b'.repeat(513))], 'malformed'],
  ['GUIDE-1: a node that it does not know', [passRequest('z')], 'address'],
  ['an empty piece', [END, new Uint8Array()], 'malformed'],
  ['a short piece before another', [END, more(5), more(5)], 'malformed'],
  ['a frame that is too large', [END, ...Array(1_025).fill(more(16_384))], 'malformed'],
  ['who asks for nothing', [], 'silence'],
])('refuses %s', async (_what, frames, reason) => {
  const { nodes, ask, refusals } = await visited();
  const [peer] = await ask(frames);
  await nodes.time.run(6_000);
  expect([peer.isClosed, refusals()]).toEqual([true, { [reason]: 1 }]);
});

it.each([[[]], [[END]]])('counts nothing for who goes by itself after %j', async (frames) => {
  const { nodes, ask, refusals } = await visited();
  const [{ connection }] = await ask(frames);
  connection.close();
  await nodes.time.run(6_000);
  expect(refusals()).toEqual({});
});

it('ends a tunnel that is used before it is open', async () => {
  const { nodes, ask } = await visited();
  const [peer] = await ask([TO_B, Uint8Array.of(0)]);
  expect([peer.frames, nodes.open]).toEqual([0, []]);
});

it('ends one whose other end does not agree, or is out of reach', async () => {
  const { nodes, ask } = await visited();
  const { port, links } = nodes.node('b');
  await links.stop();
  await ask([TO_B]);
  await port.service('tunnels').listen('b', (connection) =>
    ({ onFrame: () => connection.send(Uint8Array.of(0)), onClose: () => undefined }));
  await ask([TO_B]);
  expect(nodes.open).toEqual([]);
});

it.each(['a', 'b', 'c'])('ends all of one at once when %s goes', async (id) => {
  const { nodes, ask } = await visited();
  const [peer] = await ask([TO_B]);
  expect([peer.frames, nodes.open]).toEqual([1, ['ac', 'cb']]);
  if (id === 'a') peer.connection.close();
  else await nodes.node(id).links.stop();
  await nodes.time.run(100);
  expect([nodes.open, nodes.hurried.includes('cb')]).toEqual([[], true]);
});

it('begins none after it has stopped', async () => {
  const { nodes, ask } = await visited();
  const [{ connection }] = await ask([]);
  await nodes.node('c').links.stop();
  connection.send(TO_B);
  await nodes.time.run(100);
  expect([nodes.dialed, nodes.open]).toEqual([['ac'], []]);
});

it('GUIDE-2: has a limit of tunnels, and room again when one has ended', async () => {
  const { nodes, ask, refusals } = await visited();
  const peers = await ask([TO_B], 256);
  const [refused] = await ask([TO_B]);
  peers[0].connection.close();
  await nodes.time.run(100);
  const [taken] = await ask([TO_B]);
  expect([refused.frames, taken.frames, refusals()]).toEqual([0, 1, { full: 1 }]);
});

it('GUIDE-2: tunnels count for as long as it asks their other ends', async () => {
  const { nodes, ask, refusals } = await visited();
  nodes.delaysMs.set('cb', 3_000);
  for (const { connection } of await ask([TO_B], 256)) connection.close();
  await nodes.time.run(100);
  await ask([TO_B]);
  await nodes.time.run(4_000);
  expect([refusals(), nodes.open]).toEqual([{ full: 1 }, []]);
});

it('GUIDE-2: has a limit of bytes', async () => {
  const { nodes, ask, refusals } = await visited();
  const peers = await ask([TO_B], 5);
  nodes.node('b').host.degrade({ bytesPerMs: 1 });
  for (const { connection } of peers)
    for (let count = 0; count < 4; count += 1) connection.send(new Uint8Array(15 * MIB));
  await nodes.time.run(200);
  expect([peers.filter(({ isClosed }) => isClosed).length, refusals()]).toEqual([1, { full: 1 }]);
});
