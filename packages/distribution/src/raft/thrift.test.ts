import { describe, expect, it } from 'vitest';
import { among, RaftWire } from '../fixtures/raft-wire.js';
import type { Lets } from '../fixtures/raft-wire.js';
import { RaftNode } from './raft-node.js';

/** A group whose leader `a` economizes after each commit, and has begun to. */
function thrifty(ids = 'abc', options = {}) {
  const wire = new RaftWire(RaftNode, ids.split(''), options);
  wire.elect('a');
  wire.afterReady = (node, { committed }) => {
    if (committed.length > 0) node.economize();
  };
  /** Those whose logs are as long as the leader's. */
  const equal = (): string => ids.split('')
    .filter((id) => wire.node(id).status.lastIndex === wire.node('a').status.lastIndex).join('');
  const commit = (lets?: Lets): string => {
    wire.propose('a', 'four');
    wire.settle(lets);
    const { committed, lastIndex } = wire.node('a').status;
    expect(committed).toBe(lastIndex);
    return equal();
  };
  expect(commit()).toBe(ids);
  return { wire, equal, commit };
}

describe('THRIFT-1', () => {
  it.each([['ab', 'ab'], ['abc', 'ab'], ['abcd', 'abc'], ['abcde', 'abc']])(
    'of %s, entries go to %s', (ids, majority) => {
      expect(thrifty(ids).commit()).toBe(majority);
    });

  it.each([[4, 'abc'], [5, 'ac']])('after %d commits without b, %s get entries', (misses, ids) => {
    const { wire, commit } = thrifty();
    wire.node('a').announce();
    for (let miss = 0; miss < misses; miss += 1) commit(among('a', 'c'));
    expect(commit()).toBe(ids);
    // It is first in turn, and has its place again as soon as it is in time.
    wire.tick('a', 1);
    expect([commit(), commit()]).toEqual(['abc', 'ab']);
  });

  it('a change of voters chooses anew', () => {
    const { wire, commit } = thrifty();
    wire.node('a').reconfigure(['a', 'c'], ['b']);
    wire.settle();
    expect(commit()).toBe('ac');
  });
});

describe('RAFT-LEADER-3', () => {
  it.each(['tick', 'announce'] as const)('%s brings the rest in one message', (call) => {
    const { wire, equal, commit } = thrifty();
    for (let count = 0; count < 5; count += 1) commit();
    wire.node('a')[call]();
    const lengths: number[] = [];
    wire.settle((message) => {
      if (message.kind === 'append') lengths.push(message.entries.length);
      return true;
    });
    expect([equal(), lengths.filter((length) => length > 0)]).toEqual(['abc', [5]]);
  });

  it.each([
    { trailingEntries: 2 }, { appendBytesMax: 12 }, { trailingBytesMax: 12 },
  ])('%o bounds what waits', (options) => {
    const { commit } = thrifty('abc', options);
    expect([commit(), commit(), commit(), commit()]).toEqual(['ab', 'ab', 'abc', 'ab']);
  });

  it('leadership is handed to a spared follower without a tick', () => {
    const { wire, commit } = thrifty();
    commit();
    wire.node('a').transferLeadership('c');
    wire.settle();
    expect(wire.node('c').status.role).toBe('leader');
  });
});

function afterFirstTurn(ids: string, silentTicks: number): string {
  const wire = new RaftWire(RaftNode, ids.split(''));
  wire.elect('a');
  wire.propose('a', 'x');
  wire.settle(({ to }) => to !== 'b');
  const survivors = among(...ids.slice(1).split(''));
  for (const id of ids.slice(2)) wire.tick(id, silentTicks, survivors);
  wire.tick('b', 11, survivors);
  return wire.node('c').status.role;
}

describe('when the first in turn has the shorter log', () => {
  it('the other of three stands at once', () => {
    expect(afterFirstTurn('abc', 10)).toBe('leader');
  });

  it('RAFT-2: but not while it believes in its leader', () => {
    expect(afterFirstTurn('abc', 9)).toBe('follower');
    const node = thrifty().wire.node('c');
    const { term } = node.status;
    const stale = { term, pre: true, transfer: false, lastIndex: 0, lastTerm: 0 };
    node.step({ kind: 'vote', from: 'b', to: 'c', ...stale });
    expect(node.status.leader).toBe('a');
  });

  it('the others of five keep their turns, or they would split the vote', () => {
    expect(afterFirstTurn('abcde', 10)).toBe('follower');
  });
});
