import { pack } from 'msgpackr';
import { expect, test } from 'vitest';

import { msgpackCodec } from './msgpack.js';

const codec = msgpackCodec();
const bytes = Uint8Array.from({ length: 70_000 }, (_, at) => at % 251);
const floats = new Float32Array(20_000).fill(0.5).subarray(3);

test.each([
  ['no large array', { small: bytes.subarray(0, 65_535) }, 1],
  ['an array alone', bytes.subarray(1, 65_537), 2],
  ['a Float16Array', [new Float16Array(40_000).fill(3), new Float16Array(3)], 3],
  ['a Buffer', [Buffer.from(bytes), 1], 3],
  ['arrays in containers', { b: bytes, 1: new Map([[floats, new Set([bytes])]]), end: -0 }, 7],
  ['so much behind an array that the writer moves', [bytes, 'x'.repeat(2 ** 21)], 1],
])('the parts of a value with %s are its bytes', (_name, value, count) => {
  pack('another user of msgpackr moves the place where it writes');
  const { parts, length } = codec.encodeParts(value);
  const joined = Buffer.concat(parts);
  expect([parts.length, length]).toEqual([count, joined.length]);
  expect(joined.equals(codec.encode(value))).toBe(true);
});

test('a large array is not copied, and counts for the limit', () => {
  expect(codec.encodeParts({ bytes }).parts[1]?.buffer).toBe(bytes.buffer);
  expect(() => msgpackCodec({ bytesMax: 70_006 }).encodeParts(bytes)).toThrow('takes 70007 bytes');
});
