import { seededRandom } from '@ganglion/runtime';
import { describe, expect, it } from 'vitest';

import { FactTable } from './fact-table.js';
import type { MemberFact, MemberState } from './messages.js';
import { View } from './view.js';

const random = seededRandom(1);

function fact(id: string, incarnation = 1, state: MemberState = 'alive'): MemberFact {
  return { id, address: `${id}:${incarnation}`, incarnation, state };
}

function viewOf(facts: readonly MemberFact[], table = new FactTable(), membersMax = 10_000): View {
  const view = new View(table, membersMax);
  for (const some of facts) view.merge(some, random);
  return view;
}

const ids = (count: number): string[] => Array.from({ length: count }, (_, index) => `n${index}`);
const odd = (member: number): boolean => member % 2 === 1;
const factsOf = (view: View): MemberFact[] => (
  [...view.members()].map((member) => view.fact(member)).toSorted((a, b) => (a.id < b.id ? -1 : 1))
);

describe('view', () => {
  it('CLUSTER-C9: a view of 10,000 members is at most 16 bytes a member', () => {
    const view = viewOf(ids(10_000).map((id) => fact(id)));
    expect(view.size).toBe(10_000);
    expect(view.sizeBytes / view.size).toBeLessThanOrEqual(16);
  });

  it('holds the higher incarnation, and of one incarnation the later state', () => {
    const view = viewOf([fact('a', 5, 'suspect')]);
    expect(view.merge(fact('a', 4, 'removed'), random)).toBe('older');
    expect(view.merge(fact('a', 5), random)).toBe('older');
    expect(view.merge(fact('a', 5, 'suspect'), random)).toBe('same');
    expect(view.merge(fact('a', 5, 'left'), random)).toBe('newer');
    expect(view.merge(fact('a', 5, 'suspect'), random)).toBe('older');
    expect(view.merge(fact('a', 6), random)).toBe('newer');
    expect(factsOf(view)).toEqual([fact('a', 6)]);
  });

  it('comes to the same facts and digest in whatever order they arrive', () => {
    const states: readonly MemberState[] = ['alive', 'suspect', 'left', 'removed'];
    const facts = ids(50).flatMap((id) => [1, 2, 3].map((incarnation) => (
      fact(id, incarnation, states[random.below(4)])
    )));
    const table = new FactTable();
    const views = [facts, facts.toReversed(), facts.toSorted(() => random.below(3) - 1)]
      .map((some) => viewOf(some, table));
    for (const view of views) {
      expect(factsOf(view)).toEqual(factsOf(views[0]));
      expect(view.digest).toBe(views[0].digest);
    }
    expect(viewOf([...facts, fact('n7', 4)]).digest).not.toBe(views[0].digest);
  });

  it('refuses members beyond its limit, and forgets in favour of others', () => {
    const table = new FactTable();
    const view = viewOf([fact('a'), fact('b', 1, 'left')], table, 2);
    expect(view.merge(fact('c'), random)).toBe('refused');
    view.forget(view.find('b') as number);
    expect(view.merge(fact('c'), random)).toBe('newer');
    expect(factsOf(view)).toEqual([fact('a'), fact('c')]);
    expect(table.ids.numberOf('b')).toBeUndefined();
    expect(table.addresses.numberOf('b:1')).toBeUndefined();
    expect(view.activeCount).toBe(2);
  });

  it('next returns each member once a round, in another order each time', () => {
    const view = viewOf(ids(20).map((id) => fact(id)));
    const round = (): number[] => ids(20).map(() => view.next(random, () => true) as number);
    const [first, second] = [round(), round()];
    expect(new Set(first).size).toBe(20);
    expect(new Set(second).size).toBe(20);
    expect(second).not.toEqual(first);
    expect(view.next(random, () => false)).toBeUndefined();
  });

  it('next meets a member that joins in the middle of a round within the next one', () => {
    const view = viewOf(ids(20).map((id) => fact(id)));
    for (let count = 0; count < 10; count += 1) view.next(random, () => true);
    view.merge(fact('new'), random);
    const met = Array.from({ length: 11 }, () => view.next(random, () => true));
    expect(met).toContain(view.find('new'));
  });

  it('next finds the only acceptable member, wherever a new round puts it', () => {
    const view = viewOf(ids(3).map((id) => fact(id)));
    expect(ids(20).map(() => view.next(random, odd))).toEqual(ids(20).map(() => 1));
  });

  it('pick finds all that are acceptable, each once', () => {
    const view = viewOf(ids(20).map((id) => fact(id)));
    expect(new Set(view.pick(50, random, odd)).size).toBe(10);
    expect(view.pick(3, random, odd).every(odd)).toBe(true);
    expect(view.pick(3, random, odd)).toHaveLength(3);
  });
});
