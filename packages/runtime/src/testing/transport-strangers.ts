/** What a listener does with peers that are no transports of its kind, or break off. */
import assert from 'node:assert/strict';
import type { Duplex } from 'node:stream';

import type { Refusals } from '../contract.js';
import { seededRandom } from '../random.js';
import type { ConformanceCase } from './conformance.js';
import { codeOf, LIMITS, setScene } from './transport-scene.js';
import type { ByteAccess, Peer, Scene, TransportSubject } from './transport-scene.js';

/** A case with a listener for one connection. */
function withBytes(
  name: string,
  run: (scene: Scene, bytes: ByteAccess) => Promise<void>,
): ConformanceCase<TransportSubject> {
  return {
    name,
    requires: ({ bytes }) => bytes !== undefined,
    run: (subject) => {
      assert.ok(subject.bytes !== undefined, 'the subject gives access to bytes');
      const { bytes } = subject;
      return setScene(subject, { ...LIMITS, connectionsMax: 1 }, (scene) => run(scene, bytes));
    },
  };
}

/** Opens a stream whose errors are no errors of the test. */
async function open(scene: Scene, bytes: ByteAccess): Promise<Duplex> {
  const stream = await bytes.open(scene.listener.address);
  return stream.on('error', () => undefined).resume();
}

const refusedOf = (refusals: Refusals): number =>
  refusals.credential + refusals.full + refusals.protocol + refusals.unfinished;

/** A transport still comes through and is heard. */
async function requireService(scene: Scene): Promise<void> {
  assert.equal(scene.accepted.length, 0, 'no stranger was accepted');
  const client = await scene.connect();
  client.send('heard');
  await client.until(() => scene.accepted[0]?.frames.length === 1);
}

/** Lets an accepted client send some bytes as its last; gives what the listener's end was told. */
async function lastBytes(
  scene: Scene,
  access: ByteAccess,
  bytes: Uint8Array,
): Promise<{ server: Peer; cause: Error | undefined }> {
  const stream = await access.enter(await access.open(scene.listener.address));
  stream.on('error', () => undefined).resume();
  stream.end(bytes);
  while (scene.accepted.length === 0) await new Promise(setImmediate);
  const server = scene.accepted[0] as Peer; // it was just accepted
  return { server, cause: await server.closed() };
}

export const strangerCases: readonly ConformanceCase<TransportSubject>[] = [
  withBytes('TRANSPORT: garbage is refused, counted, and harms nobody', async (scene, bytes) => {
    const random = seededRandom(1);
    const stream = await open(scene, bytes);
    stream.write(Uint8Array.from({ length: 4_096 }, () => random.below(256)));
    await new Promise((resolve) => stream.once('close', resolve));
    await requireService(scene);
    assert.equal(refusedOf(scene.listener.refusals), 1);
  }),
  withBytes('TRANSPORT: peers that say nothing take no place of others', async (scene, bytes) => {
    const silent = await Promise.all([1, 2, 3].map(() => open(scene, bytes)));
    await requireService(scene);
    for (const stream of silent) stream.destroy();
    await scene.accepted[0]?.until(() => refusedOf(scene.listener.refusals) === 3);
    assert.equal(scene.listener.refusals.unfinished, 3);
  }),
  withBytes('TRANSPORT-1: a frame that is cut off is not delivered', async (scene, bytes) => {
    const { server, cause } = await lastBytes(scene, bytes, bytes.half);
    assert.equal(codeOf(cause), 'RUNTIME_CONNECTION_LOST');
    assert.deepEqual(server.frames, []);
  }),
  withBytes('TRANSPORT-4: a part of a frame is told as progress', async (scene, bytes) => {
    const { server } = await lastBytes(scene, bytes, bytes.half);
    assert.ok(server.progress > 0);
  }),
  withBytes('TRANSPORT-2: a frame is refused by its length alone', async (scene, bytes) => {
    const { server, cause } = await lastBytes(scene, bytes, bytes.tooLarge);
    assert.equal(codeOf(cause), 'RUNTIME_FRAME_TOO_LARGE');
    assert.deepEqual(server.frames, []);
  }),
];
