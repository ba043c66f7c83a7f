import { expect, it } from 'vitest';
import type { RaftMessage } from './contract.js';
import { Electorate } from './electorate.js';
import { raftNodeDefaults } from './options.js';

const group = (voters: string, learners = '') =>
  ({ voters: [...voters], outgoing: [], learners: [...learners] });

/** That of a, who has just begun to lead. */
function scene() {
  const electorate = new Electorate('a', () => true);
  const hear = (ids: string, kind = 'appended'): void => {
    for (const from of ids) electorate.hear({ kind, from } as RaftMessage);
  };
  const wait = (): void => {
    for (let ticks = 0; ticks <= raftNodeDefaults.electionTicks; ticks += 1) electorate.tick(true);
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
