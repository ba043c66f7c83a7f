/** The rules of contract/cluster.ts as cases that any test runner can run against any seat. */
import assert from 'node:assert/strict';
import type { Lease } from '@ganglion/distribution/contract';
import type { ConformanceCase } from '@ganglion/runtime/testing';
import type { Neighbour } from '../contract/cluster.js';
import { SeatScene } from './seat-scene.js';
import type { SeatNotes, SeatSubject } from './seat-scene.js';

const NUMBER_MAX = 65_535;
const LENGTHS = [4, 64, 5, 20_000, 300];
/** The largest message, and as much for its references. */
const FRAME_BYTES_MAX = 2 ** 21;
/** Too short for anybody to be removed. */
const CUT_MS = 1_500;

/** No two of a case are alike. */
function bytesOf(number: number, length = LENGTHS[number % LENGTHS.length] ?? 0): Uint8Array {
  const bytes = new Uint8Array(length).map((_, at) => at * 7 + number);
  new DataView(bytes.buffer).setUint32(0, number);
  return bytes;
}

const times = (letters: SeatNotes['returns'], sent: Uint8Array): number =>
  letters.filter(({ frame }) => Buffer.compare(frame, sent) === 0).length;

const line = ({ id, number }: Omit<Neighbour, 'state'>): string => `${id} ${number}`;

function send(from: SeatNotes, to: SeatNotes, count: number, first = 0): readonly Uint8Array[] {
  const frames = Array.from({ length: count }, (_, at) => bytesOf(first + at));
  for (const frame of frames) from.seat.send(to.seat.id, frame);
  return frames;
}

async function arrive(
  scene: SeatScene,
  [from, to]: readonly [SeatNotes, SeatNotes],
  frames: readonly Uint8Array[],
): Promise<void> {
  await scene.until('all frames arrive', () => to.framesOf(from).length >= frames.length);
  const found = to.framesOf(from);
  assert.equal(found.length, frames.length, 'each frame arrives once');
  const wrong = frames.findIndex((frame, at) => Buffer.compare(frame, found[at] ?? frame) !== 0);
  assert.equal(wrong, -1, `frame ${wrong} is another than was sent in that place`);
  assert.equal(from.returns.length, 0, 'no frame comes back');
  assert.equal(from.seat.bufferedBytes(to.seat.id), 0, 'no bytes wait any more');
}

async function leave(scene: SeatScene, node: SeatNotes): Promise<void> {
  const others = scene.nodes.filter((other) => other !== node);
  const { number } = node.seat;
  await scene.result('the node leaves', node.seat.leave());
  await scene.until('it is gone', () => others.every((other) => other.knowsGone(number)));
}

async function leaderOf(scene: SeatScene, nodes: readonly SeatNotes[]): Promise<SeatNotes> {
  const named = (): SeatNotes | undefined =>
    nodes.find(({ seat: { id } }) => nodes.every(({ seat }) => seat.status().leader === id));
  await scene.until('all name the same one of them as leader', () => named() !== undefined);
  const leading = nodes.filter(({ seat }) => seat.status().role === 'leader');
  assert(leading.length === 1 && leading[0] === named(), 'it alone has the role of the leader');
  return leading[0] as SeatNotes;
}

type Play = (scene: SeatScene, ...nodes: SeatScene['nodes']) => Promise<void>;

/** @param taken how many of the seats are taken before it begins */
function seatCase(name: string, play: Play, taken = 3): ConformanceCase<SeatSubject> {
  return {
    name,
    async run(subject) {
      const scene = new SeatScene(await subject.open());
      for (const node of scene.nodes.slice(0, taken)) node.take();
      try {
        await play(scene, ...scene.nodes);
      } finally {
        await scene.close();
      }
    },
  };
}

const ofFrames: readonly ConformanceCase<SeatSubject>[] = [
  seatCase('SEAT-1: the frames of each sender arrive once and in order', async (scene, a, b, c) => {
    const [ofA, ofB, back] = [send(a, c, 100), send(b, c, 100, 100), send(c, a, 10, 200)];
    const bytes = ofA.reduce((sum, { length }) => sum + length, 0);
    assert.ok(a.seat.bufferedBytes(c.seat.id) >= bytes, 'bytes that wait are counted');
    await arrive(scene, [a, c], ofA);
    await arrive(scene, [b, c], ofB);
    await arrive(scene, [c, a], back);
    assert.equal(b.received.length, 0, 'no frame goes to a third');
  }),

  seatCase('SEAT-1: a frame may have 2 MiB', async (scene, a, b) => {
    const frames = [bytesOf(0), bytesOf(1, FRAME_BYTES_MAX), bytesOf(2)];
    for (const frame of frames) a.seat.send(b.seat.id, frame);
    await arrive(scene, [a, b], frames);
  }),

  seatCase('SEAT-1: frames outlast a cut', async (scene, a, b) => {
    const before = send(a, b, 50);
    await scene.group.pass(1);
    const heal = scene.group.isolate(b.seat.id);
    const during = send(a, b, 50, 50);
    await scene.group.pass(CUT_MS);
    heal();
    await arrive(scene, [a, b], [...before, ...during, ...send(a, b, 50, 100)]);
  }),

  {
    ...seatCase('SEAT-1: frames outlast a refusal', async (scene, a, b) => {
      const before = send(a, b, 10);
      await arrive(scene, [a, b], before);
      const during = send(a, b, 10, 10);
      b.seat.refuse(a.seat.id);
      await arrive(scene, [a, b], [...before, ...during, ...send(a, b, 10, 20)]);
    }),
    requires: ({ refuses }) => refuses,
  },

  seatCase('SEAT-4: frames wait until their seat is taken', async (scene, a, _, c) => {
    const frames = send(a, c, 10);
    await scene.group.pass(CUT_MS);
    c.take();
    await arrive(scene, [a, c], frames);
  }, 2),

  ...[true, false].map((hasRoom) => seatCase(
    `SEAT-1: attachments arrive and are freed, ${hasRoom ? 'with' : 'without'} room for them`,
    async (scene, a, b) => {
      b.hasRoom = hasRoom;
      const [frames, attachment] = [[0, 1, 2].map((at) => bytesOf(at)), bytesOf(3, 300_000)];
      frames.forEach((frame, at) =>
        a.seat.send(b.seat.id, frame, at === 1 ? attachment : undefined));
      await arrive(scene, [a, b], frames);
      const [first, second, third] = b.received.map((letter) => letter.attachment);
      assert.ok(first === undefined && third === undefined, 'only its frame has the attachment');
      assert.equal(Buffer.compare(second ?? new Uint8Array(0), attachment), 0, 'it is whole');
      assert.ok(a.freed.length === 1 && a.freed[0] === attachment, 'its sender frees it once');
      const lost = b.allocated.filter((memory) => memory !== second && !b.freed.includes(memory));
      assert.equal(lost.length, 0, 'memory that was allocated holds it, or is freed');
    },
  )),

  seatCase('SEAT-2: what a node that leaves has not had comes back', async (scene, a, b) => {
    const leaving = leave(scene, b);
    const before = send(a, b, 20);
    await leaving;
    const [last, attachment] = [bytesOf(20), bytesOf(21, 100)];
    a.seat.send(b.seat.id, last, attachment);
    await scene.until('every frame arrives or comes back', () =>
      [...before, last].every((frame) => times([...b.received, ...a.returns], frame) > 0));
    for (const frame of [...before, last]) {
      assert.ok(times(a.returns, frame) <= 1, 'no frame comes back twice');
    }
    assert.ok(a.returns.at(-1)?.attachment === attachment, 'an attachment comes back with it');
    assert.equal(a.freed.length, 0, 'what comes back is not freed');
  }),

  {
    ...seatCase('SEAT-6: a seat that has stopped receiving only sends', async (scene, a, b) => {
      await arrive(scene, [a, b], send(a, b, 5));
      assert.ok(b.seat.stopReceiving, 'it has stopReceiving');
      b.seat.stopReceiving();
      await scene.group.pass(1);
      const late = send(a, b, 10, 5);
      await arrive(scene, [b, a], send(b, a, 10, 15));
      await leave(scene, b);
      assert.equal(b.received.length, 5, 'no frame arrives after the stop');
      await scene.until('each comes back', () => late.every((one) => times(a.returns, one) === 1));
    }),
    requires: ({ stopsReceiving }) => stopsReceiving,
  },
];

const ofNodes: readonly ConformanceCase<SeatSubject>[] = [
  seatCase('SEAT-3: all know each other, by numbers of their own', async ({ group: { seats } }) => {
    assert.equal(new Set(seats.map(({ number }) => number)).size, seats.length);
    for (const seat of seats) {
      assert.ok(Number.isInteger(seat.number) && seat.number >= 1 && seat.number <= NUMBER_MAX);
      const alive = seat.neighbours().filter(({ state }) => state === 'alive');
      assert.deepEqual([seat, ...alive].map(line).toSorted(), seats.map(line).toSorted());
      const reported = seat.reports().map(({ id }) => id);
      assert.deepEqual(reported.toSorted(), seats.map(({ id }) => id).toSorted());
    }
  }),

  seatCase('SEAT-5: all name one leader, and another when that has left', async (scene, ...all) => {
    const first = await leaderOf(scene, all);
    await leave(scene, first);
    await leaderOf(scene, all.filter((node) => node !== first));
  }),

  seatCase('SHUTDOWN-2: a majority confirms no node that is cut off', async (scene, a, b) => {
    await scene.result('a majority answers', a.seat.confirm());
    const heal = scene.group.isolate(a.seat.id);
    const outcome = a.seat.confirm().then(() => 'confirmed', () => 'refused');
    assert.equal(await scene.result('the call ends', outcome), 'refused');
    await scene.result('a majority answers another', b.seat.confirm());
    heal();
  }),

  seatCase('SEAT-3: a node that leaves is gone once, and for good', async (scene, a, b, c) => {
    await leave(scene, c);
    const known = a.seat.neighbours().filter(({ state }) => state !== 'gone');
    assert.deepEqual(known.map(({ id }) => id), [b.seat.id]);
    await arrive(scene, [a, b], send(a, b, 10));
  }),

  ...(['releases it', 'leaves'] as const).map((end) =>
    seatCase(`CLUSTER-C6: a lease passes on when its holder ${end}`, async (scene, a, b, c) => {
      const first = await scene.result('a lease is given', a.seat.lease('one'));
      let second: Lease | undefined;
      const waiting = b.seat.lease('one').then((lease) => (second = lease));
      const other = await scene.result('another lease is given', c.seat.lease('other'));
      assert.ok(first.isHeld() && other.isHeld(), 'both are held');
      assert.equal(second, undefined, 'a lease has one holder');
      if (end === 'leaves') await leave(scene, a);
      else await scene.result('the lease is released', first.release());
      const next = await scene.result('the lease passes on', waiting);
      assert.ok(next.isHeld() && !first.isHeld(), 'only the next holds it');
      assert.ok(next.epoch > first.epoch, 'its epoch rises');
    })),
];

/** What every seat passes. */
export const seatConformance: readonly ConformanceCase<SeatSubject>[] =
  Object.freeze([...ofFrames, ...ofNodes]);
