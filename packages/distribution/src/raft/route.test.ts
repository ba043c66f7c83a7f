import { seededRandom } from '@ganglion/runtime';
import { expect, it } from 'vitest';
import type { RaftStatus } from './contract.js';
import type { GroupMessage } from './group-message.js';
import { isNotice } from './group-message.js';
import { Route } from './route.js';

const CALL = { kind: 'submit', to: 'leader', commands: [] } as const;
const SNAPSHOT = {
  index: 1, term: 1, data: new Uint8Array(),
  configuration: { voters: ['a'], learners: [], outgoing: [] },
};

/** The node `own`, which has no connection to its leader. */
function scene(role: RaftStatus['role'] = 'follower') {
  const sent: GroupMessage[] = [];
  const status = { role, term: 1, leader: 'leader', committed: 0, lastIndex: 0 };
  const state = { isConnected: false, questions: 0 };
  const route = new Route(
    { id: 'own', random: seededRandom(1), contacts: () => [] },
    { status, fetch: () => void (state.questions += 1), read: () => undefined },
    { send: (_peer, message) => void sent.push(message), isConnected: () => state.isConnected },
  );
  const answer = (from: string, leader: string | undefined): void => route.hear({
    kind: 'fetched', from, to: 'own', term: 1, leader, committed: 0, entries: [],
    snapshot: undefined,
  }, undefined);
  /** The ticks, from 1, at which a detour began. The guide answers before each. */
  const pass = (ticks: number, guide?: string, isWaiting = true): number[] =>
    Array.from({ length: ticks }, (_, n) => n + 1).filter(() => {
      if (guide !== undefined) answer(guide, 'leader');
      return route.tick(isWaiting);
    });
  /** To whom a call goes first. */
  const firstHop = (): string | undefined => {
    route.call(CALL);
    return sent.pop()?.to;
  };
  return { route, sent, status, state, answer, pass, firstHop };
}

it('ROUTE-1: tells once of each detour, and of each other guide', () => {
  const { state, pass, firstHop } = scene();
  expect([pass(19, 'a'), firstHop()]).toEqual([[], 'leader']);
  expect([pass(9, 'a'), firstHop(), pass(9, 'b'), firstHop()]).toEqual([[1], 'a', [1], 'b']);
  state.isConnected = true;
  expect([firstHop(), pass(1, 'b')]).toEqual(['leader', []]);
  state.isConnected = false;
  expect(pass(30, 'b')).toEqual([20]);
});

it('ROUTE-1: an observer that waits for nothing is not cut off, and leaves the leader be', () => {
  const { route, sent, pass } = scene('observer');
  expect([pass(99, 'a', false), pass(20, 'a'), pass(9, 'a', false)]).toEqual([[], [20], []]);
  expect(sent).toEqual([]);
  route.call(CALL);
  expect(sent).toMatchObject([{ kind: 'heartbeatReply', to: 'leader', round: 0 }, { to: 'a' }]);
});

it.for([undefined, 'own'])('ROUTE-2: who takes %s for the leader is no guide', (leader) => {
  const { answer, pass, firstHop } = scene();
  pass(20, 'a');
  answer('a', leader);
  expect(firstHop()).toBe('leader');
});

it('a leader that answers for the log is sent the calls themselves', () => {
  const { route, sent, pass } = scene();
  pass(20, 'leader');
  route.call(CALL);
  expect(sent.pop()).toBe(CALL);
});

it('ROUTE-4: a guide lasts for 20 ticks after it has passed a notice back', () => {
  const { route, pass, firstHop } = scene();
  pass(20, 'a');
  pass(15);
  const notice = route.noticeTo('a');
  expect([notice.kind, route.noticeTo('b').kind]).toEqual(['relay', 'heartbeatReply']);
  expect(isNotice(notice), 'and is received again while a large frame comes').toBe(true);
  route.hearEcho({ kind: 'echo', to: 'own', questions: 0 }, 'a');
  pass(20);
  expect([firstHop(), pass(1), firstHop()]).toEqual(['a', [], 'leader']);
});

it.for([
  ['entries', { entries: [{ kind: 'empty', index: 1, term: 1 }], snapshot: undefined }],
  ['a snapshot', { entries: [], snapshot: SNAPSHOT }],
] as const)('ROUTE-7: an answer with %s that comes again brings no question', ([, log]) => {
  const { route, status, state } = scene('observer');
  const answer = { kind: 'fetched', from: 'a', to: 'own', term: 1, leader: 'leader' } as const;
  route.fetch(['a'], true);
  status.committed = 1;
  for (let copy = 0; copy < 3; copy++) {
    route.hear({ ...answer, ...log, committed: 9 }, undefined);
    route.fetch(['a'], true);
  }
  expect(state.questions).toBe(2);
});

it('ROUTE-4: a notice follows only those questions that have left', () => {
  const { route, pass } = scene();
  pass(20, 'a');
  route.fetch(['a'], true);
  expect(route.noticeTo('a')).toMatchObject({ message: { questions: 0 } });
  route.send({ kind: 'fetch', from: 'own', to: 'a', term: 1, index: 0, waits: true });
  expect(route.noticeTo('a')).toMatchObject({ message: { questions: 1 } });
});

it('who leads has no guide, also for a read that is overdue', () => {
  const { route, sent, status, pass } = scene();
  pass(1, 'a');
  Object.assign(status, { role: 'leader', leader: 'own' });
  pass(1);
  route.read(1, true);
  expect(sent).toEqual([]);
});

it('a leader keeps the ways back of 4,096 nodes at most', () => {
  const { route, sent } = scene();
  const firstHops = Array.from({ length: 4_097 }, (_, n) => {
    route.hear({ kind: 'read', from: `n${n}`, to: 'own', term: 1, read: 1 }, 'a');
    route.send({ kind: 'readReply', from: 'own', to: 'n0', term: 1, read: 1, index: 0 });
    return sent.pop()?.to;
  });
  expect(firstHops.indexOf('n0')).toBe(4_096);
});

it.for([
  ['goes to another', true, 2], ['stays on a detour', false, 1],
] as const)('SOURCE-4: a node whose calls have waited for long %s', ([, isConnected, sources]) => {
  const asked: string[] = [];
  const status = { role: 'observer', term: 1, leader: 'a', committed: 0, lastIndex: 0 } as const;
  const route = new Route(
    { id: 'own', random: seededRandom(1), contacts: () => ['a', 'b'] },
    { status, fetch: (from) => void asked.push(from), read: () => undefined },
    { send: () => undefined, isConnected: () => isConnected },
  );
  for (let ticks = 0; ticks <= 21; ticks += 1) {
    route.fetch(['a', 'b'], true, ticks);
    const answer = { from: asked[ticks], to: 'own', term: 1, leader: 'a', committed: 0 };
    route.hear({ kind: 'fetched', ...answer, snapshot: undefined, entries: [] }, undefined);
    route.tick(true);
  }
  expect([asked.length, new Set(asked).size]).toEqual([22, sources]);
});
