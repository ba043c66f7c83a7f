import { expect, it } from 'vitest';
import type { RaftMessage } from './contract.js';
import { Electorate } from './electorate.js';
import { raftNodeDefaults } from './options.js';

const group = (voters: string, learners = '') =>
  ({ voters: [...voters], outgoing: [], learners: [...learners] });

/** That of a, who has just begun to lead. */
function scene() {
  const electorate = new Electorate('a', () => true);
  const hear = (ids: string, kind = 'appended', index = 0): void => {
    for (const from of ids) electorate.hear({ kind, from, index } as RaftMessage);
  };
  const wait = (committed = 0, ticks = raftNodeDefaults.electionTicks + 1): void => {
    for (let tick = 0; tick < ticks; tick += 1) electorate.tick({ role: 'leader', committed });
  };
  return { electorate, hear, wait };
}

it('ELECTORATE-1: a request is no answer, for its sender may hear nothing', () => {
  const { electorate, hear } = scene();
  hear('bc', 'fetch');
  expect(electorate.promotion(group('a', 'bc'))).toBeUndefined();
  hear('bc');
  expect(electorate.promotion(group('a', 'bc'))).toEqual(group('abc'));
});

it('ELECTORATE-1: a new leader takes no vote from those who had no time to answer', () => {
  const { electorate, hear } = scene();
  expect(electorate.after(group('abc'), { add: 'd' })).toBeUndefined();
  hear('bc');
  expect(electorate.after(group('abc'), { add: 'd' })).toEqual(group('abc', 'd'));
});

it('ELECTORATE-2: a voter is removed on fresh answers only, and a learner at once', () => {
  const { electorate, hear, wait } = scene();
  const without = (remove: string) => electorate.after(group('abc', 'd'), { remove });
  for (let attempts = 0; attempts < 2; attempts += 1) {
    hear('bcd');
    expect([without('d'), without('c')]).toEqual([group('abc'), undefined]);
    hear('b');
    expect(without('c')).toEqual(group('abd'));
    wait();
  }
});

it('ELECTORATE-3: learners vote once they have what was committed at their first answer', () => {
  const { electorate, hear, wait } = scene();
  wait(5);
  for (const committed of [100, 200, 300]) {
    hear('bc', 'appended', 4);
    wait(committed, 8);
  }
  expect(electorate.promotion(group('a', 'bc'))).toBeUndefined();
  hear('b', 'appended', 5);
  expect(electorate.promotion(group('a', 'bc'))).toEqual(group('abc'));
  wait(400);
  hear('bc', 'heartbeatReply');
  expect(electorate.promotion(group('a', 'bc')), 'it was away').toBeUndefined();
});

it('ELECTORATE-3: a learner of old needs what was committed when a third member came', () => {
  const { electorate, hear, wait } = scene();
  wait(5);
  for (const committed of [5, 100]) {
    hear('b', 'appended', 5);
    wait(committed, 8);
  }
  expect(electorate.after(group('a', 'b'), { add: 'c' })).toEqual(group('a', 'bc'));
  wait(200, 1);
  expect(electorate.promotion(group('a', 'bc'))).toBeUndefined();
  hear('b', 'appended', 100);
  expect(electorate.promotion(group('a', 'bc'))).toEqual(group('abc'));
});

it('ELECTORATE-3: voters that lag keep their votes', () => {
  const { electorate, hear, wait } = scene();
  wait(5);
  hear('bc', 'appended', 1);
  expect(electorate.after(group('abc'), { add: 'd' })).toEqual(group('abc', 'd'));
});

it.for([
  ['it was removed', (of: Electorate) => of.changed(group('a', 'c'))],
  ['another has led', (of: Electorate) => of.tick({ role: 'follower', committed: 5 })],
] as const)('ELECTORATE-3: what a member had does not count after %s', ([, happen]) => {
  const { electorate, hear, wait } = scene();
  wait(5);
  hear('b', 'appended', 5);
  happen(electorate);
  hear('bc', 'heartbeatReply');
  expect(electorate.promotion(group('a', 'bc'))).toBeUndefined();
});
