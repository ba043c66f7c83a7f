import { expect, it } from 'vitest';
import type { RaftStatus } from './contract.js';
import { Trickle } from './trickle.js';

function scene() {
  const trickle = new Trickle({ tickMs: 1_000, leaseMs: 10_000 });
  const hear = (term: number, round = 0): boolean =>
    trickle.passes({ kind: 'heartbeat', from: 'a', to: 'b', committed: 0, term, round });
  /** Whether a notice passes after so many seconds. */
  const after = (seconds: number, term: number, role: RaftStatus['role'] = 'follower'): boolean => {
    for (let tick = 0; tick < seconds; tick += 1) trickle.tick(role);
    return hear(term);
  };
  return { hear, after };
}

it('TRICKLE-1: notices count for half a lease after a heartbeat, or after a term began', () => {
  const { hear, after } = scene();
  expect([after(99, 1), after(4, 1), hear(1, 7), after(4, 1)]).not.toContain(false);
  expect([after(1, 1), after(1, 1, 'candidate')]).toEqual([false, false]);
  expect([hear(1, 8), after(1, 1)]).toEqual([true, true]);
});

it('TRICKLE-1: who has no vote gains nothing by giving up', () => {
  const { after } = scene();
  expect([after(0, 1), after(99, 1, 'observer'), after(99, 1, 'learner')]).not.toContain(false);
});

it('TRICKLE-2: the next leader is given up on only ten minutes later', () => {
  const { hear, after } = scene();
  expect([after(0, 1), after(5, 1), after(0, 2)]).toEqual([true, false, true]);
  expect([after(595, 2), after(4, 2), after(6, 2)]).toEqual([true, true, false]);
  expect(hear(1), 'an earlier one is still to be told of its successor').toBe(true);
});

it('TRICKLE-2: so it is if a heartbeat of the last has come during the election', () => {
  const { hear, after } = scene();
  expect([after(0, 1), after(5, 1)]).toEqual([true, false]);
  expect([hear(1, 7), after(1, 2), after(5, 2)]).not.toContain(false);
});

it('TRICKLE-2: so it is if the next leader was this node', () => {
  const { after } = scene();
  expect([after(0, 1), after(5, 1)]).toEqual([true, false]);
  expect([after(20, 1, 'leader'), after(0, 3), after(5, 3)]).not.toContain(false);
});

it('TRICKLE-1, TRICKLE-2: who has given up alone follows again, and needs no rest', () => {
  const { hear, after } = scene();
  expect([after(0, 1), after(5, 1), after(4, 1), after(1, 1)]).toEqual([true, false, false, true]);
  expect([after(5, 1), hear(1, 7)]).toEqual([false, true]);
  expect([after(10, 2), after(5, 2)]).toEqual([true, false]);
});
