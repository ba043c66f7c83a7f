import { seededRandom } from '@ganglion/runtime';
import { expect, it } from 'vitest';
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

it('does not ask a silent one twice in a row, which may be the leader behind a cut', () => {
  const { source, pass } = sourceOf(['a', 'b']);
  const asked = Array.from({ length: 20 }, () => {
    pass(10);
    return source.next(MEMBERS, true);
  });
  expect(asked.join('')).toMatch(/^(ab)+$|^(ba)+$/);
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
  const { source, pass } = sourceOf([]);
  pass(10);
  expect(source.next(['own'], true)).toBeUndefined();
  expect(source.next(['own', 'a'], true)).toBe('a');
});

it('SOURCE-2: waits while bytes come of who was asked, and of no other', () => {
  const { source, pass } = sourceOf(['a']);
  source.next(MEMBERS, true);
  const asked = ['a', 'a', 'a', 'b'].map((from) => {
    source.coming(from, false);
    pass(9);
    return source.next(MEMBERS, true);
  });
  expect(asked).toEqual([undefined, undefined, undefined, 'a']);
});

it('SOURCE-3: bytes that were another message have gained no time', () => {
  const { source, pass } = sourceOf(['a']);
  source.next(MEMBERS, true);
  pass(9);
  source.coming('a', false);
  pass(1);
  source.came('b');
  expect(source.next(MEMBERS, true)).toBeUndefined();
  source.came('a');
  expect(source.next(MEMBERS, true)).toBe('a');
});

it('waits while the question is behind other bytes for who was asked, and for no other', () => {
  const { source, pass } = sourceOf(['a']);
  source.next(MEMBERS, true);
  const asked = ['a', 'a', 'b'].map((to) => {
    source.delayed(to);
    pass(9);
    return source.next(MEMBERS, true);
  });
  expect(asked).toEqual([undefined, undefined, 'a']);
});

it.each([
  [25, false, [5, 10]], [24, false, []], [25, true, []],
])('SOURCE-4: a call of %i ticks, with more to come: %s', (awaitedTicks, hasMore, changes) => {
  const { source, pass } = sourceOf(['a', 'b']);
  const asked = [source.next(MEMBERS, true, awaitedTicks)];
  for (let answers = 0; answers < 10; answers += 1) {
    pass(5);
    source.answered(asked.at(-1) ?? '', true, hasMore);
    asked.push(source.next(MEMBERS, true, awaitedTicks));
  }
  expect([...asked.keys()].filter((at) => at > 0 && asked[at] !== asked[at - 1])).toEqual(changes);
});
