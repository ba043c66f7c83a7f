/**
 * One node and one rule at a time: those that a simulation meets only by rare chance. Sections are
 * those of Ongaro's dissertation.
 */
import { seededRandom } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';
import type { RaftMessage, Ready } from './contract.js';
import { noticeOf } from './group-message.js';
import { RaftNode } from './raft-node.js';

const ELECTION_TICKS = 10;
const configuration = { voters: ['a', 'b', 'c'], outgoing: [], learners: ['d'] };
const SNAPSHOT = { index: 0, term: 0, configuration, data: new Uint8Array() };
const VOTE = { kind: 'vote', pre: false, transfer: false, lastIndex: 2, lastTerm: 2 };
const CONSENT = { kind: 'voteReply', pre: false, granted: true, term: 3 };
const HEARTBEAT = { kind: 'heartbeat', committed: 0, round: 0 };
const PENDING = expect.objectContaining({ code: 'DISTRIBUTION_CHANGE_PENDING' }) as Error;

const empty = (index: number, term: number) => ({ kind: 'empty', index, term } as const);

/** Node a in term 2, with an entry of each term. Messages are b's in that term, by default. */
function follower() {
  const node = new RaftNode({ id: 'a', random: seededRandom(1), electionTicks: ELECTION_TICKS }, {
    hardState: { term: 2, vote: undefined },
    snapshot: SNAPSHOT,
    entries: [empty(1, 1), empty(2, 2)],
  });
  const hear = (...messages: object[]): Ready | undefined => {
    for (const each of messages) node.step({ from: 'b', to: 'a', term: 2, ...each } as RaftMessage);
    const ready = node.ready();
    if (ready !== undefined) node.advance();
    return ready;
  };
  return { node, hear };
}

/** In term 3. */
function candidate() {
  const scene = follower();
  return { ...scene, asked: scene.hear({ kind: 'timeoutNow' })?.messages };
}

/** In term 3, whose first entry is committed. */
function leader() {
  const scene = candidate();
  scene.hear(CONSENT);
  scene.hear({ kind: 'appended', term: 3, index: 3 });
  expect(scene.node.status).toMatchObject({ role: 'leader', committed: 3 });
  return scene;
}

describe('CLUSTER-C7: a vote', () => {
  it('§3.8: is stored before it is told, also in a term that is stored already', () => {
    expect(follower().hear(VOTE))
      .toMatchObject({ hardState: { vote: 'b' }, urgent: [], messages: [{ granted: true }] });
  });

  it('§3.4: is given to the same candidate again, and is promised to no other', () => {
    const other = { ...VOTE, from: 'c' };
    expect(follower().hear(VOTE, other, { ...other, pre: true }, VOTE)?.messages)
      .toMatchObject([true, false, false, true].map((granted) => ({ granted })));
  });

  it('§3.6.1: is not given to a longer log that ends in an earlier term, nor used up by it', () => {
    expect(follower().hear({ ...VOTE, lastIndex: 9, lastTerm: 1 }))
      .toMatchObject({ hardState: undefined, messages: [{ granted: false }] });
  });

  it('is not given in a term whose leader is known', () => {
    expect(follower().hear(HEARTBEAT, { ...VOTE, from: 'c' })?.messages.at(-1))
      .toMatchObject({ granted: false });
  });

  it.each([true, false])('§4.2.3: is not considered while there is a leader (pre: %s)', (pre) => {
    const [led, leading] = [follower(), leader()];
    led.hear(HEARTBEAT);
    for (const { hear } of [led, leading])
      expect(hear({ ...VOTE, from: 'c', term: 9, lastTerm: 8, pre })).toBeUndefined();
  });

  it('is refused to a candidate of an earlier term, who learns the present one', () => {
    expect(follower().hear({ ...VOTE, term: 1 })?.messages)
      .toMatchObject([{ kind: 'voteReply', granted: false, term: 2 }]);
  });

  it('is asked of the other voters alone', () => {
    expect(candidate().asked).toMatchObject([{ to: 'b' }, { to: 'c' }]);
  });

  it.for([
    ['a lower id', { from: 'A' }, 2],
    ['a lower id and an older log', { from: 'A', lastIndex: 1 }, 3],
    ['a higher id', { from: 'c' }, 3],
  ] as const)('RAFT-5: is left to a rival only if that comes first: %s', ([, rival, term]) => {
    const { node, hear } = follower();
    for (let ticks = 0; ticks < 2 * ELECTION_TICKS; ticks += 1) node.tick();
    hear({ ...VOTE, pre: true, term: 3, ...rival }, { ...CONSENT, pre: true });
    expect(node.status.term).toBe(term);
  });

  it('§9.6: counts only for the term and the round that it was asked for', () => {
    const { node, hear } = candidate();
    hear({ ...CONSENT, term: 2 }, { ...CONSENT, pre: true, term: 4 });
    expect(node.status).toMatchObject({ role: 'candidate', term: 3 });
    for (let ticks = 0; ticks < 2 * ELECTION_TICKS; ticks += 1) node.tick();
    hear({ ...CONSENT, pre: true });
    expect(node.status.term).toBe(3);
    hear({ ...CONSENT, pre: true, term: 4 });
    expect(node.status.term).toBe(4);
  });
});

describe('CLUSTER-C7: a leader', () => {
  it('§3.8: sends nothing ahead of the disk in a term that is not stored', () => {
    const ready = follower().hear({ kind: 'timeoutNow' }, CONSENT);
    expect([ready?.urgent, ready?.messages.at(-1)?.kind]).toEqual([[], 'append']);
  });

  it.each(['cd', 'dc'])('§4.3: needs both majorities to exchange a voter: %s', ([first, last]) => {
    const { node, hear } = leader();
    node.reconfigure(['a', 'b', 'd'], []);
    hear();
    hear({ kind: 'appended', from: first, term: 3, index: 4 });
    expect(node.status.committed).toBe(3);
    hear({ kind: 'appended', from: last, term: 3, index: 4 });
    expect(node.status.committed).toBe(4);
  });

  it('§4.1: begins no change before its first entry, or the last change, is committed', () => {
    const [early, busy] = [candidate(), leader()];
    early.hear(CONSENT);
    busy.node.reconfigure(configuration.voters, []);
    for (const { node } of [early, busy])
      expect(() => node.reconfigure(['a'], [])).toThrow(PENDING);
  });

  it('§6.4: confirms no read before its first entry is committed', () => {
    const { node, hear } = candidate();
    const answer = { kind: 'heartbeatReply', term: 3, round: 99 };
    hear(CONSENT);
    node.read(7);
    hear();
    expect(hear(answer)?.reads).toEqual([]);
    hear({ kind: 'appended', term: 3, index: 3 });
    expect(hear(answer)?.reads).toEqual([{ read: 7, index: 3 }]);
  });

  it('NOTICE-1: sends no heartbeat of round 0, and confirms no read by an answer of it', () => {
    const elected = candidate();
    elected.node.step({ ...CONSENT, from: 'b', to: 'a' } as RaftMessage);
    elected.node.tick();
    expect(elected.hear()?.urgent[0]).toMatchObject({ kind: 'heartbeat', round: 1 });
    const { node, hear } = leader();
    node.read(7);
    hear();
    const notice = noticeOf('b', 'a', { ...node.status, role: 'follower' });
    expect(hear(notice)).toBeUndefined();
  });

  it('§3.10: takes commands again when a transfer has not come about in time', () => {
    const { node } = leader();
    node.transferLeadership('c');
    for (let ticks = 0; ticks < ELECTION_TICKS; ticks += 1) {
      expect(() => node.propose(Uint8Array.of(1))).toThrow('handing over');
      node.tick();
    }
    expect(node.propose(Uint8Array.of(1)).index).toBe(4);
  });
});

describe('CLUSTER-C7: a follower', () => {
  it('§5.1: keeps the entries that follow a snapshot of what it has', () => {
    const { node, hear } = follower();
    hear({ kind: 'snapshot', snapshot: { ...SNAPSHOT, index: 1, term: 1 } });
    expect(node.status).toMatchObject({ committed: 1, lastIndex: 2 });
  });

  it('commits none of its own entries for a fetched one that comes after them', () => {
    const { node, hear } = follower();
    hear({ kind: 'fetched', entries: [empty(3, 2)], committed: 3 });
    expect(node.status).toMatchObject({ committed: 0, lastIndex: 2 });
  });

  it('§4.3: stays a voter while it is among the outgoing ones', () => {
    const { node, hear } = follower();
    const joint = { voters: ['b'], outgoing: configuration.voters, learners: [] };
    const entries = [{ ...empty(3, 2), kind: 'configuration', configuration: joint }];
    hear({ kind: 'append', previousIndex: 2, previousTerm: 2, entries, committed: 0 });
    expect(node.status).toMatchObject({ role: 'follower', lastIndex: 3 });
  });
});
