import { seededRandom } from '@ganglion/runtime';
import { expect, it } from 'vitest';
import { noticeOf } from './group-message.js';
import { Source } from './source.js';

const MEMBERS = ['a', 'b', 'c'];

function sourceOf(contacts: string[]): { source: Source; pass: (ticks: number) => void } {
  const source = new Source({ id: 'own', random: seededRandom(1), contacts: () => contacts });
  const pass = (ticks: number): void => {
    for (let tick = 0; tick < ticks; tick += 1) source.tick();
  };
  return { source, pass };
}

it('asks a member again and again, at once while calls wait or there is more', () => {
  const { source, pass } = sourceOf(['x', 'b', 'y']);
  expect(source.next(MEMBERS, false)).toBe('b');
  expect(source.next(MEMBERS, true)).toBeUndefined(); // one question at a time
  source.answered('b', true, false);
  pass(4);
  expect(source.next(MEMBERS, false)).toBeUndefined();
  expect(source.next(MEMBERS, true)).toBe('b');
  source.answered('b', true, true);
  expect(source.next(MEMBERS, false)).toBe('b');
  source.answered('b', true, false);
  pass(5);
  expect(source.next(MEMBERS, false)).toBe('b');
});

it('asks another when one is silent or knows no leader, any node if it knows no member', () => {
  const contacts: string[] = [];
  const { source, pass } = sourceOf(contacts);
  expect(source.next(MEMBERS, false)).toBeUndefined();
  contacts.push('x');
  expect(source.next(MEMBERS, true)).toBe('x');
  contacts.push('a', 'b', 'c');
  pass(9);
  expect(source.next(MEMBERS, true)).toBeUndefined();
  const asked = new Set<string | undefined>();
  for (let times = 0; times < 20; times += 1) {
    pass(10);
    asked.add(source.next(MEMBERS, true));
  }
  expect([...asked].toSorted()).toEqual(MEMBERS);
  pass(10);
  for (let times = 0; times < 20; times += 1) {
    const last = source.next(MEMBERS, true) ?? '';
    asked.delete(last);
    source.answered(last, false, false);
  }
  expect(asked.size).toBe(0);
});

it('SOURCE-1: asks any node after each fourth answer without a leader', () => {
  const { source } = sourceOf(['a', ...Array.from({ length: 1_000 }, (_, n) => `other ${n}`)]);
  const areMembers = Array.from({ length: 10 }, () => {
    const asked = source.next(MEMBERS, true) ?? '';
    source.answered(asked, false, false);
    return asked === 'a';
  });
  expect(areMembers.flatMap((isMember, at) => (isMember ? [] : [at]))).toEqual([4, 8]);
});

it('SOURCE-1: asks only members while some answers know a leader', () => {
  const { source } = sourceOf(['a', 'x', 'y', 'z']);
  for (let times = 1; times <= 20; times += 1) {
    expect(source.next(MEMBERS, true)).toBe('a');
    source.answered('a', times % 3 === 0, false);
  }
});

it('without contacts, asks another member while calls wait', () => {
  const { source } = sourceOf([]);
  expect(source.next(['own'], true)).toBeUndefined();
  expect(source.next(['own', 'a'], true)).toBe('a');
});

it('SOURCE-2: waits by the size of what is coming, for that one answer', () => {
  const { source, pass } = sourceOf(['a']);
  source.next(MEMBERS, true);
  source.coming('a', 2 ** 20);
  source.coming('b', 2 ** 24);
  const asked = [41, 1, 9, 1].map((ticks) => {
    pass(ticks);
    return source.next(MEMBERS, true);
  });
  expect(asked).toEqual([undefined, 'a', undefined, 'a']);
});

it('SOURCE-2: does not wait for a sender that is lost', () => {
  const contacts = ['a'];
  const { source, pass } = sourceOf(contacts);
  source.next(MEMBERS, true);
  source.coming('a', 2 ** 24);
  pass(10);
  contacts[0] = 'b';
  expect(source.next(MEMBERS, true)).toBe('b');
});

it.for([[2 ** 50, 1], [2 ** 24, 9]] as const)('SOURCE-2: no wait is endless: %j', ([bytes, n]) => {
  const { source, pass } = sourceOf(['a']);
  source.next(MEMBERS, true);
  for (let times = 0; times < n; times += 1) source.coming('a', bytes);
  pass(2_100);
  expect(source.next(MEMBERS, true)).toBe('a');
});

it('SOURCE-2: a small answer comes without a notice', () => {
  const answer = { from: 'a', to: 'b', term: 1, leader: 'a', committed: 0, entries: [] };
  expect(noticeOf({ ...answer, kind: 'fetched', snapshot: undefined })).toBeUndefined();
});
