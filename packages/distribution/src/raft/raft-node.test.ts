import { seededRandom } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';
import { earlierTermScene } from '../fixtures/raft-scenes.js';
import { among, RaftWire } from '../fixtures/raft-wire.js';
import type { Lets } from '../fixtures/raft-wire.js';
import type { RaftMessage } from './contract.js';
import { RaftNode } from './raft-node.js';

const THREE = ['a', 'b', 'c'] as const;

function led(options = {}): RaftWire {
  const wire = new RaftWire(RaftNode, THREE, options);
  wire.elect('a');
  return wire;
}

describe('CLUSTER-C7: elections', () => {
  it('make one of three the leader, whom the others know', () => {
    const wire = led();
    const seen = THREE.map((id) => [wire.node(id).status.role, wire.node(id).status.leader]);
    expect(seen).toEqual([['leader', 'a'], ['follower', 'a'], ['follower', 'a']]);
  });

  it('RAFT-2: a node that was cut off raises no term and takes the leader from nobody', () => {
    const wire = led();
    const { term } = wire.node('a').status;
    wire.tick('c', 100, among('a', 'b'));
    wire.tick('c', 100, (message) => message.from === 'c');
    expect(wire.node('a').status).toMatchObject({ role: 'leader', term });
    wire.tick('a', 1);
    expect(wire.node('c').status).toMatchObject({ leader: 'a', term });
  });

  it('RAFT-6: a voter that doubts alone follows on; a majority of them elects another', () => {
    const wire = new RaftWire(RaftNode, THREE, { random: seededRandom(1) });
    wire.elect('a');
    const doubt = (...ids: string[]): void => {
      for (let ticks = 0; ticks < 50 && wire.node('a').status.role === 'leader'; ticks += 1) {
        for (const id of THREE) wire.node(id).doubt(ids.includes(id));
        for (const id of THREE) wire.tick(id, 1);
      }
    };
    doubt('a', 'b');
    wire.node('a').propose(Uint8Array.of(1));
    wire.tick('a', 2);
    expect(wire.node('b').status).toMatchObject({ term: 1, leader: 'a', committed: 2 });
    doubt('b', 'c');
    expect(wire.node('a').status).toMatchObject({ term: 2, role: 'follower' });
  });

  it.for([0, 5])('RAFT-6: it asks once in an election, if it has entry %i', (joinedEntry) => {
    const node = new RaftWire(RaftNode, THREE, { random: seededRandom(1), joinedEntry }).node('b');
    node.step({ kind: 'heartbeat', from: 'a', to: 'b', term: 1, committed: 0, round: 1 });
    for (let ticks = 0; ticks < 1_000; ticks += 1) node.doubt(true);
    const asked = node.ready()?.messages.filter(({ to }) => to === 'c') ?? [];
    expect(Math.round(asked.length / 100)).toBe(joinedEntry === 0 ? 1 : 0);
  });

  it('RAFT-6: a doubt ends with its term, and a candidate has none', () => {
    const node = led().node('b');
    node.doubt(true);
    node.step({ kind: 'timeoutNow', from: 'a', to: 'b', term: 1 });
    const beat = { kind: 'heartbeat', from: 'c', to: 'b', committed: 0, round: 1 } as const;
    node.step({ ...beat, term: 2 });
    expect(node.status.role).toBe('follower');
    node.step({ kind: 'timeoutNow', from: 'c', to: 'b', term: 2 });
    node.doubt(true);
    node.step({ ...beat, term: 3 });
    expect(node.status.role).toBe('follower');
  });

  it('voters stand in turns when their leader is silent, and draw no time for it', () => {
    const wire = led();
    const rest = among('b', 'c');
    for (let ticks = 0; ticks < 10; ticks += 1) for (const id of ['b', 'c']) wire.tick(id, 1, rest);
    expect(wire.node('b').status).toMatchObject({ role: 'follower', leader: 'a' });
    wire.tick('c', 1, rest);
    expect(wire.node('c').status.role).toBe('follower');
    wire.tick('b', 1, rest);
    expect(wire.node('b').status.role).toBe('leader');
  });

  it('a log that ends before a node joined has not its vote, even if it is its own', () => {
    const alone = new RaftWire(RaftNode, ['a'], { joinedEntry: 5 });
    alone.tick('a', 100);
    expect(alone.node('a').status).toMatchObject({ role: 'follower', term: 0 });
    const answers = [4, 5].map((lastIndex) => {
      const node = new RaftWire(RaftNode, THREE, { joinedEntry: 5 }).node('a');
      const asked = { from: 'b', to: 'a', term: 2, pre: false, transfer: false, lastTerm: 1 };
      node.step({ kind: 'vote', ...asked, lastIndex });
      return node.ready()?.messages[0];
    });
    expect(answers).toMatchObject([{ granted: false }, { granted: true }]);
  });

  it('a candidate counts no votes by a configuration that it has fetched since it stood', () => {
    const wire = new RaftWire(RaftNode, [...THREE, 'd', 'e']);
    const late: RaftMessage[] = [];
    wire.tick('b', 19, (message) => {
      if (message.kind === 'voteReply' && !message.pre) late.push(message);
      return ('pre' in message && message.pre) || message.to === 'e';
    });
    expect(late).toMatchObject([{ from: 'e', term: 1, granted: true }]);
    wire.tick('a', 19, among('a', 'c', 'd'));
    wire.node('a').reconfigure(['a', 'b', 'e'], []);
    wire.tick('a', 2, among('a', 'c', 'd', 'e'));
    wire.node('b').fetch('e', false);
    wire.settle(among('b', 'e'));
    for (const message of late) wire.node('b').step(message);
    expect(['a', 'b'].map((id) => wire.node(id).status)).toMatchObject([
      { role: 'leader', term: 1, committed: 3 }, { role: 'follower', term: 1, committed: 3 },
    ]);
  });

  it('a leader that hears of no majority steps down', () => {
    const wire = led();
    wire.tick('a', 20, () => false);
    expect(wire.node('a').status).toMatchObject({ role: 'follower', leader: undefined });
  });

  it('leadership goes to whom it is handed, once that has the whole log', () => {
    const wire = led();
    wire.propose('a', 'x');
    wire.node('a').transferLeadership('b');
    expect(() => wire.propose('a', 'y')).toThrow(
      expect.objectContaining({ code: 'DISTRIBUTION_NOT_LEADER' }));
    wire.settle();
    expect(wire.node('b').status.role).toBe('leader');
    expect(wire.commands('b')).toEqual(['x']);
  });
});

describe('CLUSTER-C7: the log', () => {
  it('applies a command everywhere once a majority has it', () => {
    const wire = led();
    wire.propose('a', 'x');
    wire.settle(among('a'));
    expect(wire.commands('a')).toEqual([]);
    wire.tick('a', 1, among('a', 'b'));
    expect(THREE.map((id) => wire.commands(id))).toEqual([['x'], ['x'], []]);
    wire.tick('a', 1);
    expect(wire.commands('c')).toEqual(['x']);
  });

  it('RAFT-3: entries that no majority has give way to the next leader\'s', () => {
    const wire = led();
    wire.propose('a', 'lost');
    wire.settle(among('a'));
    wire.elect('b', among('b', 'c'));
    wire.propose('b', 'kept');
    wire.settle(among('b', 'c'));
    wire.tick('b', 1);
    wire.settle();
    expect(THREE.map((id) => wire.commands(id))).toEqual([['kept'], ['kept'], ['kept']]);
  });

  it('RAFT-LEADER-1: an entry of an earlier term is not committed by count', () => {
    expect(earlierTermScene(RaftNode)).toEqual(['late']);
  });

  it('a follower that lacks dropped entries gets the snapshot and what follows', () => {
    const wire = led({ trailingEntries: 0 });
    for (const command of ['1', '2', '3']) wire.propose('a', command);
    wire.settle(among('a', 'b'));
    wire.compact('a');
    wire.propose('a', '4');
    wire.tick('a', 12);
    expect(wire.commands('c')).toEqual(['4']);
    expect(wire.node('c').status.committed).toBe(wire.node('a').status.committed);
  });

  it.each([[6, ['11', '22', '33']], [5, []]])('of a trail of %i bytes it gets %j', (bytes, got) => {
    const wire = led({ trailingBytesMax: bytes });
    for (const command of ['11', '22', '33']) wire.propose('a', command);
    wire.settle(among('a', 'b'));
    wire.compact('a');
    wire.tick('a', 12);
    expect(wire.commands('c')).toEqual(got);
    expect(wire.node('c').status.committed).toBe(wire.node('a').status.committed);
  });

  it('PROGRESS-3: a snapshot that is slow goes once, one that was lost again', () => {
    const wire = led({ trailingEntries: 0 });
    wire.propose('a', 'x');
    wire.settle(among('a', 'b'));
    wire.compact('a');
    let snapshots = 0;
    const holdsUp: Lets = ({ kind, to }) => {
      if (kind === 'snapshot') snapshots += 1;
      return to !== 'c' || snapshots === 0;
    };
    wire.tick('a', 2, holdsUp);
    const { term, committed } = wire.node('a').status;
    wire.node('a').step({ kind: 'heartbeatReply', from: 'c', to: 'a', term, round: 0 }); // late
    wire.tick('a', 50, holdsUp);
    expect(snapshots).toBe(1);
    wire.tick('a', 12);
    expect(wire.node('c').status.committed).toBe(committed);
  });

  it('a restarted node goes on from its disk', () => {
    const wire = led();
    wire.propose('a', 'x');
    wire.settle();
    for (const id of THREE) wire.restart(id);
    wire.elect('b');
    expect(wire.commands('b')).toEqual(['x']);
  });

  it('takes nothing into its log that a disk could not give back', () => {
    const wire = led();
    expect(() => wire.node('a').propose('text' as never)).toThrow('the command is no Uint8Array');
    expect(() => wire.node('a').reconfigure(['a'], [7 as never])).toThrow('a member is 7');
  });

  it.for<[string, (node: RaftNode) => unknown]>([
    ['a is listed twice', (node) => node.reconfigure(['a', 'a', 'b'], [])],
    ['b is listed twice', (node) => node.reconfigure(['a', 'b'], ['b'])],
    ['c is listed twice', () => new RaftWire(RaftNode, ['c', 'c', 'd'])],
    ['voters.length is 0', (node) => node.reconfigure([], ['a'])],
    ['which a is not', (node) => node.transferLeadership('a')],
    ['which d is not', (node) => node.transferLeadership('d')],
  ])('refuses in one sentence: %s', ([text, call]) => {
    expect(() => call(led().node('a'))).toThrow(expect.objectContaining({
      code: 'DISTRIBUTION_OPTION_INVALID', message: expect.stringContaining(text),
    }));
  });

  it('keeps the members that it was given, whatever becomes of their lists', () => {
    const node = led().node('a');
    const [voters, learners] = [['a', 'b'], ['c']];
    node.reconfigure(voters, learners);
    learners.push(...voters.splice(1));
    expect(node.log.latest.configuration).toMatchObject({ voters: ['a', 'b'], learners: ['c'] });
  });

  it('refuses commands beyond the bytes that may wait, and where nobody leads', () => {
    const wire = led({ uncommittedBytesMax: 8 });
    wire.propose('a', '12345');
    expect(() => wire.propose('a', '6789')).toThrow(
      expect.objectContaining({ code: 'DISTRIBUTION_UNCOMMITTED_FULL' }));
    wire.settle();
    wire.propose('a', '6789');
    expect(() => wire.propose('b', 'x')).toThrow(/^b does not lead: a leads$/);
  });
});

describe('CLUSTER-C2: members', () => {
  it('a new voter gets the log; two changes at once are refused', () => {
    const wire = led();
    wire.propose('a', 'x');
    wire.settle();
    wire.join('d');
    wire.node('a').reconfigure(['a', 'b', 'd'], ['c']);
    expect(() => wire.node('a').reconfigure(['a'], [])).toThrow(
      expect.objectContaining({ code: 'DISTRIBUTION_CHANGE_PENDING' }));
    wire.settle();
    expect(wire.commands('d')).toEqual(['x']);
    expect(['c', 'd'].map((id) => wire.node(id).status.role)).toEqual(['learner', 'follower']);
  });

  it('a leader that is removed commits that and leads no more', () => {
    const wire = led();
    wire.node('a').reconfigure(['b', 'c'], []);
    wire.settle(({ kind }) => kind !== 'timeoutNow');
    expect(wire.node('a').status.role).toBe('observer');
    wire.elect('b', among('b', 'c'));
    wire.propose('b', 'x');
    wire.settle(among('b', 'c'));
    expect(wire.commands('c')).toEqual(['x']);
  });
});

const heirsOf = (wire: RaftWire): string[] => wire.node('a').resign().map(({ to }) => to);

describe('RAFT-LEADER-4: the heir of a leader', () => {
  it('leads without a tick when that one is removed', () => {
    const wire = led();
    wire.node('a').reconfigure(['b'], ['c']);
    wire.settle();
    expect(['a', 'b', 'c'].map((id) => wire.node(id).status.role))
      .toEqual(['observer', 'leader', 'learner']);
  });

  it.each([['b', 'c'], ['c', 'b']])('is %s, who has more of the log than %s', (ahead, behind) => {
    const wire = led();
    wire.propose('a', 'x');
    wire.settle(among('a', ahead));
    wire.tick('a', 1, (message) => among('a', behind)(message) && message.kind !== 'append');
    expect(heirsOf(wire)).toEqual([ahead]);
  });

  it.each(['b', 'c'])('is %s, who still answers, where logs are equal', (alive) => {
    const wire = led();
    wire.tick('a', 1, among('a', alive));
    expect(heirsOf(wire)).toEqual([alive]);
  });

  it('is no learner', () => {
    const wire = led();
    wire.node('a').reconfigure(['a', 'b'], ['c']);
    wire.settle();
    wire.tick('a', 1, among('a', 'c'));
    expect(heirsOf(wire)).toEqual(['b']);
  });

  it('is named once, and by no follower', () => {
    const wire = led();
    expect([wire.node('b').resign(), wire.node('b').status.leader]).toEqual([[], 'a']);
    expect([heirsOf(wire).length, heirsOf(wire), wire.node('a').status.role])
      .toEqual([1, [], 'follower']);
  });
});

/** With a node outside of the group. */
function observed(options = {}): RaftWire {
  const wire = led(options);
  wire.join('d');
  wire.propose('a', 'x');
  wire.settle();
  return wire;
}

describe('RAFT-4: an observer', () => {
  it('gets from any node what is committed, and no more', () => {
    const wire = observed();
    wire.propose('a', 'open');
    wire.settle(among('a'));
    wire.node('d').fetch('a', false);
    wire.settle(among('a', 'd'));
    expect(wire.commands('d')).toEqual(['x']);
    expect(wire.node('d').status).toMatchObject({ role: 'observer', leader: 'a' });
    wire.join('e');
    wire.node('e').fetch('d', false);
    wire.settle(among('d', 'e'));
    expect(wire.commands('e')).toEqual(['x']);
    expect(wire.node('e').status.leader).toBeUndefined(); // d is no member
  });

  it('gets a snapshot for what was dropped', () => {
    const wire = observed({ trailingEntries: 0 });
    wire.compact('b');
    wire.propose('a', 'y');
    wire.settle();
    for (let times = 0; times < 2; times += 1) {
      wire.node('d').fetch('b', false);
      wire.settle();
    }
    expect(wire.commands('d')).toEqual(['y']);
  });

  it('ROUTE-7: that waits is answered, although an earlier question comes again', () => {
    const wire = observed();
    wire.node('d').fetch('b', false);
    wire.settle();
    const { committed: index, term } = wire.node('d').status;
    for (const each of [index, index - 1])
      wire.node('b').step({ kind: 'fetch', from: 'd', to: 'b', term, index: each, waits: true });
    wire.settle();
    wire.propose('a', 'y');
    wire.settle();
    expect(wire.commands('d')).toEqual(['x', 'y']);
  });

  it('that waits is answered when there is something, or half an election later', () => {
    const wire = observed();
    const answers: number[] = [];
    const count: Lets = (message) => {
      if (message.kind === 'fetched') answers.push(message.entries.length);
      return true;
    };
    wire.node('d').fetch('b', false);
    wire.settle();
    wire.node('d').fetch('b', true);
    wire.settle(count);
    expect(answers).toEqual([]);
    wire.propose('a', 'y');
    wire.settle(count);
    expect(answers).toEqual([1]);
    wire.node('d').fetch('b', true);
    wire.settle(count);
    wire.tick('b', 4, count);
    expect(answers).toEqual([1]);
    wire.tick('b', 1, count);
    expect(answers).toEqual([1, 0]);
  });

  it('asks for more once what it has got is stored', () => {
    const node = observed().node('d');
    node.fetch('a', false);
    const ready = node.ready();
    expect([ready?.urgent, ready?.messages.map(({ kind }) => kind)]).toEqual([[], ['fetch']]);
  });

  it('never asks for votes, and takes the leader from nobody', () => {
    const wire = observed();
    wire.node('d').fetch('a', false);
    wire.settle();
    const before = wire.node('a').status;
    const kinds = new Set<string>();
    wire.tick('d', 100, (message) => {
      if (message.from === 'd') kinds.add(message.kind);
      return true;
    });
    expect([...kinds]).toEqual([]);
    expect(wire.node('a').status).toEqual(before);
  });
});

describe('RAFT-LEADER-2: reads', () => {
  it('are confirmed by a majority, on any node', () => {
    const wire = led();
    const node = wire.node('b');
    node.read(7);
    const asked = node.ready();
    expect(asked?.urgent).toMatchObject([{ kind: 'read', to: 'a', read: 7 }]);
    node.advance();
    const leader = wire.node('a');
    for (const message of asked?.urgent ?? []) leader.step(message);
    expect(leader.ready()?.urgent.map(({ kind }) => kind)).toEqual(['heartbeat', 'heartbeat']);
  });

  it('are refused beyond their limit, and where no leader is known', () => {
    const wire = led({ readsMax: 1 });
    wire.node('a').read(1);
    expect(() => wire.node('a').read(2)).toThrow(
      expect.objectContaining({ code: 'DISTRIBUTION_READS_FULL' }));
    wire.restart('b');
    expect(() => wire.node('b').read(3)).toThrow(/^b does not lead: no leader is known$/);
  });
});
