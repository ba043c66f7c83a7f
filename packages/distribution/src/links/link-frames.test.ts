import { msgpackCodec } from '@ganglion/runtime';
import { expect, it } from 'vitest';
import { decodeHello, encodeHello } from './hello.js';
import { decodeBatch, decodeGreeting, decodeWelcome, encodeBatch } from './link-frames.js';

const codec = msgpackCodec();

/** The fields with one too few, one too many, and each in turn replaced. */
function spoilt(fields: readonly unknown[], others: readonly unknown[]): Uint8Array[] {
  const replaced = fields.flatMap((_, at) => others.map((other) => fields.with(at, other)));
  return [fields.slice(0, -1), [...fields, 0], ...replaced].map((each) => codec.encode(each));
}

it.each([
  ['greeting', decodeGreeting, ['a', 'b', 1, 2, 3, 4]],
  ['welcome', decodeWelcome, [1, 2, 3, 65_536]],
] as const)('a %s is none with any field wrong', (_name, decode, fields) => {
  expect(decode(codec.encode(fields))).toBeDefined();
  for (const frame of spoilt(fields, [null, -1, 0.5])) expect(decode(frame)).toBeUndefined();
});

it('nor is a hello', () => {
  const hello = { cluster: 'c', clusterId: 'i', id: 'a', token: 1, service: 's', generation: 2 };
  const head = encodeHello(hello).subarray(0, 3);
  const decode = (rest: Uint8Array) => decodeHello(Uint8Array.of(...head, ...rest));
  expect(decode(codec.encode(Object.values(hello)))).toEqual(hello);
  for (const rest of spoilt(Object.values(hello), [null])) expect(decode(rest)).toBe('malformed');
});

const headOf = (...frames: Uint8Array[]) =>
  encodeBatch(1, { frames, large: new Uint8Array(9), bytes: 9 });

it('the head of what follows as it is has its whole length, and nothing more', () => {
  for (const head of [headOf(), headOf(new Uint8Array())]) {
    expect(decodeBatch(head)?.large).toBe(9);
    expect(decodeBatch(head.subarray(0, -1))).toBeUndefined();
  }
  expect(decodeBatch(Uint8Array.of(...headOf(), 0))).toBeUndefined();
});
