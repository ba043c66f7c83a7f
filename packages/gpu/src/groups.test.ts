import { expect, test } from 'vitest';
import { spanAt } from './groups.js';

test('an operation is found in its span, and in none before, between or behind them', () => {
  const spans = [{ from: 1, to: 3 }, { from: 3, to: 4 }, { from: 6, to: 8 }];
  const found = Array.from({ length: 10 }, (_, at) => spanAt(spans, at - 1)?.from ?? '-');
  expect(found.join('')).toBe('--113--66-');
  expect(spanAt([], 0)).toBeUndefined();
});

test('of 4,096 spans at most 13 are looked at, since every operation of a tape asks', () => {
  const spans = Array.from({ length: 4_096 }, (_, from) => ({ from, to: from + 1 }));
  for (const index of [0, 1_000, 4_095, 4_096]) {
    let looks = 0;
    const counted = new Proxy(spans, {
      get(target, key): unknown {
        if (key !== 'length') looks += 1;
        return Reflect.get(target, key);
      },
    });
    expect(spanAt(counted, index)).toBe(spans[index]);
    expect(looks).toBeLessThanOrEqual(13);
  }
});
