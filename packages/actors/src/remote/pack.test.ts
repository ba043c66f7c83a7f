import { expect, test } from 'vitest';
import { encodeFrame, FrameKind, FrameReader } from './frame.js';
import type { Frame, FrameRun } from './frame.js';
import { Pack, unpack } from './pack.js';
import type { PackTarget, Parcel } from './pack.js';

class Target implements PackTarget {
  readonly packs: Frame[][] = [];

  get numbers(): readonly number[] {
    return this.packs.flat().map(({ number }) => number);
  }

  push({ frames }: Parcel): void {
    const pack: Frame[] = [];
    const reader = new FrameReader(frames);
    while (reader.next()) pack.push({ ...reader, payload: reader.payload, rest: reader.rest });
    this.packs.push(pack);
  }
}

const runOf = (reader: FrameReader): FrameRun =>
  reader.takeRun((attachment) => attachment, (length) => new Uint8Array(length).fill(9));

test('PACK-1: frames of every size keep their order for each node', async () => {
  const pack = new Pack();
  const [one, other] = [new Target(), new Target()];
  const sizes = [0, 4, 4_000, 100_000, 8, 4_096, 4_097, 0];
  for (let number = 0; number < 200; number++) {
    const payload = new Uint8Array(sizes[number % sizes.length] ?? 0).fill(number);
    for (const target of [one, ...(number % 3 === 0 ? [other] : [])])
      pack.add(target, FrameKind.tell, { number, payload, rest: payload.subarray(0, 3) });
  }
  expect(one.numbers.length).toBeLessThan(200);
  await Promise.resolve();
  expect(one.numbers).toEqual(Array.from({ length: 200 }, (_, number) => number));
  expect(other.numbers).toEqual(one.numbers.filter((number) => number % 3 === 0));
  for (const { number, payload, rest } of one.packs.flat()) {
    expect([payload.length, rest.length]).toEqual([
      sizes[number % sizes.length], Math.min(3, payload.length),
    ]);
    expect([...payload, ...rest].every((byte) => byte === number % 256)).toBe(true);
  }
});

test('what one callback sends to a node travels as one', async () => {
  const pack = new Pack();
  const target = new Target();
  for (let number = 0; number < 500; number++) pack.add(target, FrameKind.tell, { number });
  expect(target.packs).toEqual([]);
  await Promise.resolve();
  expect(target.packs.map(({ length }) => length)).toEqual([500]);
  pack.close();
  expect(target.packs.length).toBe(1);
});

test('a run has the messages that follow each other for one actor, and leaves the rest', () => {
  const bytes: number[] = [];
  const target = { push: ({ frames }: Parcel) => void bytes.push(...frames) };
  const pack = new Pack();
  const frames: readonly (readonly [kind: number, low: number, number: number])[] = [
    [FrameKind.tell, 1, 0], [FrameKind.ask, 1, 1], [FrameKind.tell, 1, 2], [FrameKind.exit, 1, 3],
    [FrameKind.tell, 2, 4],
  ];
  for (const [kind, low, number] of frames)
    pack.add(target, kind, { low, number, payload: Uint8Array.of(number) });
  pack.close();
  const reader = new FrameReader(Uint8Array.from(bytes));
  reader.next();
  const run = runOf(reader);
  expect([run.frames, run.reader.number, ...run.reader.payload]).toEqual([3, 0, 0]);
  expect([run.reader.next(), run.reader.number, ...run.reader.payload]).toEqual([true, 1, 1]);
  expect([run.reader.next(), run.reader.next()]).toEqual([true, false]);
  expect([reader.next(), reader.kind, reader.number]).toEqual([true, FrameKind.exit, 3]);
  expect(reader.next()).toBe(true);
  expect([runOf(reader).frames, reader.next()]).toEqual([1, false]);
});

test('a plain tell has the bytes of any other, whatever the pack held before', () => {
  const packs: Uint8Array[] = [];
  const target = { push: ({ frames }: Parcel) => void packs.push(frames) };
  const pack = new Pack();
  const words = Int32Array.of(9, -2, 3, 9);
  const head = { low: 5, high: -6, detail: 7 };
  const payload = new Uint8Array(words.buffer, 4, 8);
  pack.add(target, FrameKind.ask, { number: 1, fromLow: 1, fromHigh: 1, rest: payload });
  pack.close();
  pack.addPlainTell(target, { ...head, words, word: 1, bytes: 8 });
  pack.close();
  const frame = encodeFrame(FrameKind.tell, { ...head, payload });
  expect(packs[1]).toEqual(frame);
  const reader = new FrameReader(frame);
  reader.next();
  reader.copyPayload(words.fill(0), 2);
  expect([...words]).toEqual([0, 0, -2, 3]);
});

/** Packs of tells with the numbers from 0 on, all but the first sent as repeats. */
function repeats(count: number): readonly Uint8Array[] {
  const packs: Uint8Array[] = [];
  const target = { push: ({ frames }: Parcel) => void packs.push(frames) };
  const pack = new Pack();
  const words = Int32Array.from({ length: count }, (_, number) => number);
  const tell = { low: 5, high: 6, detail: 7, words, word: 0, bytes: 4 };
  pack.addPlainTell(target, tell);
  pack.repeat(target, { ...tell, word: 1 }, count - 1);
  pack.close();
  return packs;
}

test('repeats take one word more than their fields, and each pack begins with a head', () => {
  const packs = repeats(5_000);
  expect(packs.map(({ length }) => length)).toEqual([32 + 8 * 4_092, 32 + 8 * 908]);
  const target = new Target();
  for (const frames of packs) target.push({ frames });
  expect(target.packs.flat().map(({ kind, low, high, detail, payload }) =>
    `${kind} ${low} ${high} ${detail} ${Buffer.from(payload).readInt32LE()}`))
    .toEqual(Array.from({ length: 5_000 }, (_, number) => `${FrameKind.tell} 5 6 7 ${number}`));
});

test('a run may begin at a repeat', () => {
  const reader = new FrameReader(repeats(4)[0] as Uint8Array);
  expect([reader.next(), reader.next()]).toEqual([true, true]);
  const { reader: run, frames } = runOf(reader);
  expect([frames, run.low, run.detail, run.payload[0]]).toEqual([3, 5, 7, 1]);
  expect([run.next(), run.next(), run.payload[0], run.next()]).toEqual([true, true, 3, false]);
});

test('a run keeps its payload and rest when the seat uses the parcel again', () => {
  const sent = { payload: new Uint8Array(200).fill(1), rest: Uint8Array.of(2) };
  const frames = encodeFrame(FrameKind.tell, sent);
  const reader = new FrameReader(frames);
  reader.next();
  const { payload, rest } = runOf(reader).reader;
  frames.fill(0);
  expect({ payload, rest }).toEqual(sent);
});

test.each([
  ['is cut', FrameKind.tell, 47, '7 bytes are no whole frame'],
  ['follows no tell', FrameKind.ask, 48, '8 bytes are no whole frame'],
])('a repeat that %s is told of', (_name, kind, length, message) => {
  const frames = (repeats(2)[0] as Uint8Array).slice(0, length).fill(kind, 0, 1);
  const seen: unknown[] = [];
  unpack({ frames }, (frame) => seen.push(frame.kind), (error) => seen.push(error));
  expect(seen).toEqual([kind, message]);
});
