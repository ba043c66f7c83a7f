import { createHash } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import { queryObjects } from 'node:v8';

import { describe, expect, it } from 'vitest';

import type { Random } from '../contract.js';
import { seededRandom } from '../random.js';
import { FrameReader, FrameWriter, MARK } from './frames.js';
import type { FramesEnd } from './frames.js';

const FRAME_BYTES_MAX = 3_000_000;

/** Lengths around every limit of the writer, and small ones in between. */
const LENGTHS = [0, 1, 3, 4, 64, 8_191, 8_192, 8_193, 65_535, 65_536, 1_048_576, 1_048_577];

function randomFrame(random: Random): Uint8Array {
  const length = random.below(3) === 0
    ? LENGTHS[random.below(LENGTHS.length)] ?? 0 : random.below(200);
  return new Uint8Array(length).fill(random.below(256));
}

/** All bytes of a writer, in the pieces that it gives. */
function taken(writer: FrameWriter): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  while (writer.bytes > 0) pieces.push(writer.take());
  return pieces;
}

/** Cuts bytes anywhere, often within a header. */
function cut(bytes: Uint8Array, random: Random): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const length = random.below(2) === 0 ? random.below(6) : random.below(100_000);
    chunks.push(bytes.slice(at, at + length));
    at += length;
  }
  return chunks;
}

/** Short, and the same for equal bytes only. */
function nameOf(frame: Uint8Array): string {
  return `${frame.length} bytes, ${createHash('sha256').update(frame).digest('hex')}`;
}

/** What a reader finds in the chunks. */
function found(
  chunks: readonly Uint8Array[],
  frameBytesMax = FRAME_BYTES_MAX,
  allocate: (length: number) => Uint8Array | undefined = () => undefined,
): { frames: string[]; ends: FramesEnd[]; isInFrame: boolean } {
  const frames: string[] = [];
  const ends: FramesEnd[] = [];
  const reader = new FrameReader(frameBytesMax, {
    onFrame: (frame) => void frames.push(nameOf(frame)),
    allocate,
    onProgress: () => undefined,
    onEnd: (end) => void ends.push(end),
  });
  for (const chunk of chunks) reader.push(chunk);
  return { frames, ends, isInFrame: reader.isInFrame };
}

describe('frames on a stream', () => {
  it.each([1, 2, 3, 4, 5, 6])('are the same however it is cut, seed %i', (seed) => {
    const random = seededRandom(seed);
    const frames = Array.from({ length: 60 }, () => randomFrame(random));
    const writer = new FrameWriter();
    const pieces = frames.flatMap((frame) => {
      writer.add(frame);
      return random.below(4) === 0 ? taken(writer) : [];
    });
    writer.addMark(MARK.closed);
    const stream = Buffer.concat([...pieces, ...taken(writer)]);
    const expected = { frames: frames.map(nameOf), ends: ['closed'] };
    expect(found([stream])).toMatchObject(expected);
    expect(found(cut(stream, random))).toMatchObject(expected);
  });

  it('that come in pieces are written where the receiver wants them', () => {
    const writer = new FrameWriter();
    for (const length of [3, 4]) writer.add(new Uint8Array(length).fill(length));
    const stream = Buffer.concat(taken(writer));
    const places: Uint8Array[] = [];
    const { frames } = found([stream.subarray(0, 12), stream.subarray(12)], 100, (length) => {
      places.push(new Uint8Array(length));
      return places[0];
    });
    expect(frames).toHaveLength(2);
    expect(places).toEqual([new Uint8Array(4).fill(4)]);
  });

  it('have a length of 4 bytes, little-endian, before them', () => {
    const writer = new FrameWriter();
    writer.add(Uint8Array.of(7, 8));
    writer.add(new Uint8Array());
    writer.addMark(MARK.refused);
    expect(writer.bytes).toBe(14);
    expect([...writer.take()]).toEqual([2, 0, 0, 0, 7, 8, 0, 0, 0, 0, 254, 255, 255, 255]);
    expect(writer.bytes).toBe(0);
    expect(writer.take()).toHaveLength(0);
  });

  it('leave together if they are small, and are not copied if they are large', () => {
    const writer = new FrameWriter();
    const large = new Uint8Array(40_000);
    for (const frame of [new Uint8Array(5), new Uint8Array(6), large, new Uint8Array(7)]) {
      writer.add(frame);
    }
    const pieces = taken(writer);
    expect(pieces.map(({ length }) => length)).toEqual([4 + 5 + 4 + 6 + 4, 40_000, 4 + 7]);
    expect(pieces[1]?.buffer).toBe(large.buffer);
  });

  it.each([
    [101, 'tooLarge'], [0xffff_fffd, 'tooLarge'],
    [MARK.refused, 'refused'], [MARK.closed, 'closed'],
  ] as const)('TRANSPORT-2: nothing follows a length of %i', (length, end) => {
    const writer = new FrameWriter();
    writer.add(Uint8Array.of(1));
    writer.addMark(length);
    writer.add(Uint8Array.of(2));
    writer.addMark(MARK.closed);
    const { frames, ends } = found([...taken(writer), Uint8Array.of(0, 0, 0, 0)], 100);
    expect(frames).toEqual([nameOf(Uint8Array.of(1))]);
    expect(ends).toEqual([end]);
  });

  it.each([
    [[], false], [[1], true], [[1, 0, 0, 0], true], [[2, 0, 0, 0, 9], true],
    [[2, 0, 0, 0, 9, 9], false],
  ])('know whether %j ends inside a frame', (bytes, isInFrame) => {
    expect(found([Uint8Array.from(bytes)]).isInFrame).toBe(isInFrame);
  });
});

it('a writer that is never empty lets go of what it has given', async () => {
  class Frame extends Uint8Array {}
  const writer = new FrameWriter();
  for (let n = 0; n < 200; n += 1) {
    writer.add(new Frame(40_000));
    while (writer.bytes > 80_000) writer.take();
  }
  await setImmediate();
  expect(queryObjects(Frame, { format: 'count' })).toBeLessThan(10);
  expect(writer.bytes).toBeGreaterThan(0);
});

it('what an offer leaves comes next, and what was taken before stays as it is', () => {
  const writer = new FrameWriter();
  const stream: Uint8Array[] = [];
  for (const count of [6, 0, 6, 3, 6, 6]) {
    writer.add(Uint8Array.of(count, stream.length));
    writer.offer((bytes, at) => {
      stream.push(bytes.slice(at, at + count));
      return count;
    });
    stream.push(writer.take());
  }
  expect(Array.from(Buffer.concat(stream)))
    .toEqual([6, 0, 6, 3, 6, 6].flatMap((count, at) => [2, 0, 0, 0, count, 2 * at]));
});
