import { describe, expect, it } from 'vitest';
import type { Configuration } from './contract.js';
import { configurationAfter } from './members.js';

const group = (voters: string, learners = ''): Configuration =>
  ({ voters: [...voters], outgoing: [], learners: [...learners] });

/** As the leader c decides, who does not hear a. */
const withoutB = (now: Configuration): Configuration =>
  configurationAfter(now, { remove: 'b' }, 'c', (id) => id !== 'a');

describe('CLUSTER-C2: who votes after a change', () => {
  it.each([
    ['', 'a', 'a', ''],
    ['a', 'b', 'a', 'b'],
    ['ab', 'c', 'abc', ''],
    ['abcde', 'f', 'abcde', 'f'],
    ['abcdefg', 'h', 'abcdefg', 'h'],
  ])('of %j and %s: %s, and %j learn', (voters, add, voting, learning) => {
    const after = configurationAfter(group(voters), { add }, 'a', () => true);
    expect(after).toEqual(group(voting, learning));
  });

  it('the leader and those that answer rather than the others', () => {
    expect(withoutB(group('abc', 'd'))).toEqual(group('cda'));
    expect(withoutB(group('abc'))).toEqual(group('c', 'a'));
  });

  it.each([['', 'a', 'bcde'], ['e', 'aeb', 'cd'], ['de', 'adebc', '']])(
    'ELECTORATE-1: where %j answer the leader, %s vote', (alive, voters, learners) => {
      const isAlive = (id: string): boolean => alive.includes(id);
      expect(configurationAfter(group('a', 'bcde'), undefined, 'a', isAlive))
        .toEqual(group(voters, learners));
    });
});
