import { describe, expect, it } from 'vitest';

import { Suspicions } from './suspicions.js';

const SUSPECT = 7;
/** Four accusers besides the first would be heard; the least time-out is 500 ms, the most 2 s. */
const OPTIONS = { probeIntervalMs: 100, suspicionFactor: 5, suspicionMaxFactor: 4 };

/** The first millisecond at which the removal is due. */
function dueAfter(suspicions: Suspicions): number {
  for (let nowMs = 0; nowMs < 10_000; nowMs += 1) {
    if (suspicions.takeDue(nowMs).includes(SUSPECT)) return nowMs;
  }
  return Infinity;
}

describe('suspicions', () => {
  it.each([
    [[], 2_000],
    [['b'], 1_250],
    [['b', 'c'], 811],
    [['b', 'c', 'd'], 500],
    [['b', 'c', 'd', 'e'], 500],
    [['b', 'b', 'a', 'b'], 1_250], // neither twice nor the first accuser again
  ])('with the confirmations %j a removal is due after %d ms', (accusers, expected) => {
    const suspicions = new Suspicions(OPTIONS);
    suspicions.begin(SUSPECT, 'a', 10, 0);
    for (const accuser of accusers) suspicions.confirm(SUSPECT, accuser);
    expect(dueAfter(suspicions)).toBe(expected);
  });

  it('only a confirmation that counts is news', () => {
    const suspicions = new Suspicions(OPTIONS);
    expect(suspicions.confirm(SUSPECT, 'b')).toBe(false);
    suspicions.begin(SUSPECT, 'a', 10, 0);
    const news = ['a', 'b', 'b', 'c', 'd', 'e'].map((by) => suspicions.confirm(SUSPECT, by));
    expect(news).toEqual([false, true, false, true, true, false]);
  });

  it.each([[4, 100], [100, 200]])('SWIM-6: among %i it is hearsay for %i ms', (members, ms) => {
    const suspicions = new Suspicions(OPTIONS);
    suspicions.begin(SUSPECT, 'a', members, 0);
    suspicions.confirm(SUSPECT, 'b');
    const isHearsay = [ms - 1, ms].map((nowMs) => {
      suspicions.takeDue(nowMs);
      return suspicions.isHearsay(SUSPECT);
    });
    expect(isHearsay).toEqual([true, false]);
  });

  it('where too few could confirm, the least time-out holds', () => {
    const suspicions = new Suspicions(OPTIONS);
    suspicions.begin(SUSPECT, 'a', 4, 0);
    expect(dueAfter(suspicions)).toBe(500);
  });

  it('a removal is due once, and not at all for a suspicion that ended', () => {
    const suspicions = new Suspicions(OPTIONS);
    suspicions.begin(SUSPECT, 'a', 4, 0);
    suspicions.begin(8, 'a', 4, 0);
    suspicions.end(8);
    expect(suspicions.takeDue(5_000)).toEqual([SUSPECT]);
    expect(suspicions.takeDue(5_000)).toEqual([]);
  });
});
