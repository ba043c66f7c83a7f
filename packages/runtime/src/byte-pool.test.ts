import { expect, test } from 'vitest';
import { bytePool } from './byte-pool.js';

const { zeros, copyOf } = bytePool(8_192);

test('pooled bytes are zeroed and given once, across slabs', () => {
  const all = Array.from({ length: 250 }, (_, n) => {
    const bytes = zeros(5 * n);
    expect([bytes.length, bytes.some(Boolean)]).toEqual([5 * n, false]);
    return bytes.fill(n);
  });
  expect(all.filter((bytes, n) => bytes.some((byte) => byte !== n))).toEqual([]);
});

test.each([3, 2_000])('a copy of %i bytes does not change with its source', (length) => {
  const source = new Uint8Array(length).fill(7);
  const copy = copyOf(source);
  source.fill(0);
  expect(copy).toEqual(new Uint8Array(length).fill(7));
});

test('who transfers the buffer of pooled bytes takes nothing from the others', () => {
  const [one, other] = [copyOf(Uint8Array.of(1)), copyOf(Uint8Array.of(2))];
  expect(() => structuredClone(one, { transfer: [one.buffer as ArrayBuffer] }))
    .toThrow(expect.objectContaining({ name: 'DataCloneError' }));
  expect([...one, ...other]).toEqual([1, 2]);
});
