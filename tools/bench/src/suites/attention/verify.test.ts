import { expect, test } from 'vitest';
import { errorOf, expectedOf } from './verify.js';

test('a query of zeros takes the mean of the values that it sees', () => {
  const [q, k, v, g] = [[[0], [0]], [[1], [3]], [[2], [6]], [[1], [1]]];
  expect(expectedOf([q, k, v, g])).toEqual([[[2], [4]], [[0], [2]], [[0], [0]], [[1.5], [0.5]]]);
});

test('the error is that of the worst matrix, and NaN is not lost', () => {
  const exact = [[[3, 4]], [[1, 0]]];
  expect(errorOf([[[3, 5]], [[1, 0]]], exact)).toBe(0.2);
  expect(errorOf([[[Number.NaN, 4]], [[1, 0]]], exact)).toBe(Number.NaN);
});
