import { expect, test } from 'vitest';
import { suites } from '../bench/dist/suites/suites.js';
import { benchesOf, GOALS } from './goals.mjs';
import { speedTable, withSpeed } from './table.mjs';

const line = (subject, metric, value) =>
  ({ subject, metric, value, min: value - 1, max: value + 1, unit: 'u' });
const lines = [
  line('ganglion', 'rate', 30), line('ganglion', 'fresh', 40), line('ganglion', 'bytes', 5),
  line('peer', 'rate', 10), line('peer', 'bytes', 4),
];
const runs = { 'a/b': { date: '2000-01-02', machine: 'an abacus', lines } };
const rowOf = (goal) => speedTable([{ bench: 'a/b', ...goal }], runs).split('\n')[2];

test.for([
  [{ peer: 'peer', least: 3 }, '| `a/b` | 30 u | 29 to 31 | `peer` 10 | 3 | ≥ 3 | yes |'],
  [{ peer: 'peer', least: 3.01 }, '| `a/b` | 30 u | 29 to 31 | `peer` 10 | 3 | ≥ 3.01 | **no** |'],
  [{ metric: 'fresh', peer: 'peer' }, '| `a/b`, fresh | 40 u | 39 to 41 | `peer` 10 | 4 |  |  |'],
  [
    { metric: 'bytes', peer: 'peer', most: 1 },
    '| `a/b`, bytes | 5 u | 4 to 6 | `peer` 4 | 1.25 | ≤ 1 | **no** |',
  ],
  [{ metric: 'bytes', most: 5 }, '| `a/b`, bytes | 5 u | 4 to 6 |  |  | ≤ 5 | yes |'],
])('the row of the goal %o', ([goal, row]) => {
  expect(rowOf(goal)).toBe(row);
});

test.for([{ bench: 'a/c' }, { metric: 'other' }, { peer: 'absent' }])(
  'without the figures of %o a goal is neither met nor missed', (goal) => {
    expect(rowOf({ ...goal, least: 0 })).toMatch(/\| not measured \|.* ≥ 0 \| {2}\|$/);
  });

test('a table replaces the last one, and says how many goals are met, and where', () => {
  const goals = { x: [{ least: 1 }, { most: 1 }, {}].map((of) => ({ bench: 'a/b', ...of })) };
  const text = withSpeed('<!-- speed: x -->\nold\n<!-- /speed -->\n', goals, runs);
  expect(text).not.toContain('old');
  expect(text).toContain('\n1 of 2 goals are met. Run on 2000-01-02: an abacus.\n<!-- /speed -->');
});

test('every goal is about a case and peers that the benchmarks have', () => {
  const peersOf = new Map(suites.flatMap(({ cases }) =>
    cases.map(({ suite, name, peers }) => [`${suite}/${name}`, peers])));
  for (const [bench, peers] of benchesOf(Object.values(GOALS).flat()))
    expect(peersOf.get(bench), `peers of ${bench}`).toEqual(expect.arrayContaining(peers));
});
