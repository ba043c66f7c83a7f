import { expect, it } from 'vitest';
import type { RaftStatus } from './contract.js';
import { Trickle } from './trickle.js';

/** A lease of 20 ticks, whose first leader the voter has just met. */
function scene() {
  const trickle = new Trickle({ tickMs: 1_000, leaseMs: 20_000 });
  let status: RaftStatus = { role: 'follower', term: 1, leader: 'a', committed: 0, lastIndex: 0 };
  const beat = (round: number, term = status.term): void =>
    trickle.hear({ kind: 'heartbeat', from: 'a', to: 'b', committed: 0, term, round });
  /** For each tick `!` if it doubts, else `.`; a heartbeat of that round comes before each. */
  const pass = (ticks: number, round: number, change: Partial<RaftStatus> = {}): string => {
    status = { ...status, ...change };
    return Array.from({ length: ticks }, () => {
      beat(round);
      return trickle.tick(status) ? '!' : '.';
    }).join('');
  };
  pass(1, 1);
  return { beat, pass };
}

const [NOTICES, BEATS] = [0, 7];

it('TRICKLE-1: notices count for half a lease, and the doubt lasts for as long again', () => {
  const { pass } = scene();
  expect(pass(8, NOTICES) + pass(1, BEATS)).toBe('.........');
  expect(pass(10, NOTICES)).toBe('........!!');
  expect(pass(2, NOTICES, { role: 'candidate' })).toBe('!!');
  expect(pass(12, BEATS)).toBe('!!!!!!!!!!..');
});

it('TRICKLE-1: the heartbeats of an earlier leader count for nothing', () => {
  const { beat, pass } = scene();
  expect(pass(10, NOTICES, { term: 2 })).toBe('..........');
  beat(BEATS, 1);
  expect(pass(1, NOTICES)).toBe('!');
});

it('TRICKLE-1: an entry may be uncommitted for half a lease, however many follow', () => {
  const { pass } = scene();
  const growing = Array.from({ length: 12 }, (_, n) => pass(1, BEATS, { lastIndex: n + 1 }));
  expect(growing.join('')).toBe('..........!!');
});

it('TRICKLE-1: of two in a row, each for a quarter', () => {
  const { pass } = scene();
  const entries = [5, 10, 5, 6, 6].map((ticks, committed) =>
    pass(ticks, BEATS, { committed, lastIndex: committed + 1 }));
  expect(entries).toEqual(['.....', '..........', '.....', '......', '.....!']);
});

it('TRICKLE-1: an entry that was cut off is not waited for', () => {
  const { pass } = scene();
  pass(1, BEATS, { lastIndex: 40 });
  expect(pass(30, BEATS, { committed: 2, lastIndex: 2 })).not.toContain('!');
});

it.for([
  { role: 'observer' }, { role: 'learner' }, { role: 'leader' }, { leader: undefined },
] as const)('TRICKLE-1: with %o there is no doubt, and that time does not count', (change) => {
  const { pass } = scene();
  pass(8, BEATS, { lastIndex: 1 });
  expect(pass(1, NOTICES, change) + pass(9, NOTICES, { role: 'follower', leader: 'a' }))
    .not.toContain('!');
  expect(pass(1, NOTICES) + pass(30, NOTICES, change)).toBe(`!${'.'.repeat(30)}`);
});

it.for(['follower', 'leader'] as const)('TRICKLE-2: a %s of the next term rests', (role) => {
  const { pass } = scene();
  expect(pass(10, NOTICES) + pass(2, BEATS)).toBe('.........!!!');
  expect(pass(20, NOTICES, { term: 2, role })).not.toContain('!');
  expect(pass(600, NOTICES, { term: 3, role: 'follower' }).indexOf('!')).toBe(600 - 20 + 9);
});

it('TRICKLE-2: who has doubted alone, a lease ago, needs no rest', () => {
  const { pass } = scene();
  expect(pass(10, NOTICES) + pass(19, BEATS)).toContain('!');
  expect(pass(11, NOTICES, { term: 2 })).toBe('..........!');
});
