import { expect, it } from 'vitest';
import { DirectProducts, PRODUCTS_KEPT } from './direct-products.js';

it('the oldest product is released for a new one, if that can be made', () => {
  const released: number[] = [];
  const products = new DirectProducts(({ values }) => {
    const rows = values[0]?.shape[0] ?? 0;
    if (rows > PRODUCTS_KEPT) throw new Error('no memory');
    return { place: () => {}, run: () => {}, release: () => released.push(rows) };
  });
  const runnerOf = (m: number): unknown =>
    products.runnerOf({ m, n: 1, k: 1, transposeA: false, transposeB: false });
  for (let m = 1; m <= PRODUCTS_KEPT; m += 1) runnerOf(m);
  const first = runnerOf(1);
  expect(() => runnerOf(PRODUCTS_KEPT + 1)).toThrow('no memory');
  expect(runnerOf(1)).toBe(first);
  expect(released).toEqual([]);
  runnerOf(0);
  expect(released).toEqual([1]);
});

it('direct products keep a bounded number of sizes', () => {
  let made = 0;
  const products = new DirectProducts(() => {
    made += 1;
    return { place: () => {}, run: () => {} };
  });
  const size = { m: 0, n: 1, k: 1, transposeA: false, transposeB: false };
  const runner = (m: number): unknown => {
    size.m = m; // one object, as a caller may keep it
    return products.runnerOf(size);
  };
  for (let m = 0; m < PRODUCTS_KEPT; m += 1) expect(runner(m)).toBe(runner(m));
  for (let m = 0; m < PRODUCTS_KEPT; m += 1) runner(m);
  expect(made).toBe(PRODUCTS_KEPT);
  runner(PRODUCTS_KEPT);
  runner(1);
  expect(made).toBe(PRODUCTS_KEPT + 1);
  runner(0);
  expect(made).toBe(PRODUCTS_KEPT + 2);
  expect(runner(2)).not.toBe(runner(3));
  for (const other of [{ n: 2 }, { k: 2 }, { transposeA: true }, { transposeB: true }]) {
    const before = products.runnerOf(size);
    expect(products.runnerOf({ ...size, ...other })).not.toBe(before);
  }
});
