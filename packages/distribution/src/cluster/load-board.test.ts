import { expect, it } from 'vitest';
import { MEASURED } from '../fixtures/cluster-machines.js';
import { LoadBoard } from './load-board.js';
import type { LoadReport } from './messages.js';
import { REPORTS_MAX } from './messages.js';

const report = (id: string, sequence: number, ageMs = 0, boot = 'first'): LoadReport =>
  ({ id, boot, sequence, ageMs, gpus: [], load: MEASURED });

it('ages add up on the way, and the latest report stands', () => {
  const [one, other] = [new LoadBoard(), new LoadBoard()];
  one.put(report('a', 1), 1_000);
  one.put(report('a', 2), 2_000);
  one.put(report('a', 1, 700), 2_000); // a late one
  const [passedOn] = one.take(1, 2_300);
  expect(passedOn).toMatchObject({ sequence: 2, ageMs: 300 });
  other.put(passedOn as LoadReport, 50);
  expect(other.of({ id: 'a', boot: 'first' })?.measuredMs).toBe(-250);
  expect(other.of({ id: 'a', boot: 'second' })).toBeUndefined();
  other.put(report('a', 1, 0, 'second'), 90);
  expect(other.of({ id: 'a', boot: 'second' })?.measuredMs).toBe(90);
});

it('each report is passed on a limited number of times, and so many in a message', () => {
  const board = new LoadBoard();
  for (let n = 0; n < REPORTS_MAX + 3; n += 1) board.put(report(`n${n}`, 1), 0);
  const sizes = Array.from({ length: 4 }, () => board.take(2, 0).length);
  expect(sizes).toEqual([REPORTS_MAX, REPORTS_MAX, 6, 0]);
});

it('members take turns where more reports come than can go', () => {
  const board = new LoadBoard();
  const passedOn = [1, 2, 3].flatMap((round) => {
    for (let n = 0; n < 3 * REPORTS_MAX; n += 1) board.put(report(`n${n}`, round), round);
    return board.take(1, round).map(({ id }) => id);
  });
  expect(new Set(passedOn).size).toBe(3 * REPORTS_MAX);
});
