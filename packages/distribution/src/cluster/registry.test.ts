import { describe, expect, it } from 'vitest';
import type { NodeStart } from './registry.js';
import { MEMBERS_MAX, NODE_NUMBER_MAX, Registry } from './registry.js';

const node = (id: string, start = 1, disk = `disk of ${id}`): NodeStart =>
  ({ id, disk, start, boot: `${disk}, start ${start}` });
const join = (registry: Registry, start: NodeStart): number | undefined => {
  registry.apply({ kind: 'join', ...start }, 1);
  return registry.node(start.id)?.number;
};

describe('REGISTRY-1: numbers', () => {
  it('belong to one start, and are given again after all others only', () => {
    const registry = new Registry();
    expect(join(registry, node('a'))).toBe(1);
    expect(join(registry, node('b'))).toBe(2);
    expect(join(registry, node('b', 2))).toBe(3);
    for (let start = 3; start <= NODE_NUMBER_MAX - 1; start += 1) join(registry, node('b', start));
    expect(registry.node('b')?.number).toBe(NODE_NUMBER_MAX);
    expect(join(registry, node('c'))).toBe(2); // 1 is that of a
  });

  it('are the same for whoever goes on from a saved registry', () => {
    const [one, other] = [new Registry(), new Registry()];
    join(one, node('a'));
    join(one, node('b'));
    one.apply({ kind: 'leave', id: 'b', boot: node('b').boot }, 1);
    expect(other.restore(one.save()).map(({ kind }) => kind)).toEqual(['joined']);
    expect(join(other, node('c'))).toBe(join(one, node('c')));
    expect(other.save()).toEqual(one.save());
  });
});

describe('REGISTRY-2 (CLUSTER-C3): an id belongs to one disk', () => {
  it('until its node was removed', () => {
    const registry = new Registry();
    join(registry, node('a'));
    join(registry, node('b'));
    const other = node('a', 1, 'another');
    expect(registry.refusal(other)).toMatch(/^the id a belongs to a member with another disk/);
    expect(registry.apply({ kind: 'join', ...other }, 1)).toEqual([]);
    registry.apply({ kind: 'remove', id: 'a', boot: node('a').boot }, 1);
    expect(registry.startsBefore('a')).toBe(1);
    expect(registry.refusal(other)).toBe('this start of a was removed');
    expect(join(registry, node('a', 2, 'another'))).toBe(3);
  });

  it('also where two processes have copies of it', () => {
    const registry = new Registry();
    join(registry, node('a', 7));
    const copy = { ...node('a', 7), boot: 'of the other process' };
    expect(registry.refusal(copy)).toBe('the id a has started 7 times before, this node knows of ' +
      '6: it runs on an old copy of its disk');
    expect(registry.refusal(node('a', 7))).toBeUndefined();
  });
});

it('REGISTRY-3: a removal concerns one start', () => {
  const registry = new Registry();
  join(registry, node('a'));
  expect(registry.apply({ kind: 'join', ...node('a', 2) }, 1).map(({ kind, node: { number } }) =>
    [kind, number])).toEqual([['removed', 1], ['joined', 2]]);
  join(registry, node('b')); // or it would stay as the last (REGISTRY-5)
  expect(registry.apply({ kind: 'remove', id: 'a', boot: node('a').boot }, 1)).toEqual([]);
  expect(registry.has(node('a', 2))).toBe(true);
});

it('REGISTRY-4: only another disk supersedes one, and also when it has gone itself', () => {
  const registry = new Registry();
  const visit = (start: NodeStart, index: number): void => {
    registry.apply({ kind: 'join', ...start }, index);
    registry.apply({ kind: 'leave', ...start }, index + 1);
  };
  visit(node('a'), 10);
  visit(node('a', 2), 20);
  expect(registry.isSuperseded('a', 0)).toBe(false);
  visit(node('a', 3, 'another'), 30);
  visit(node('a', 4, 'another'), 40);
  const other = new Registry();
  other.restore(registry.save());
  expect([29, 30].map((index) => other.isSuperseded('a', index))).toEqual([true, false]);
});

it('takes no more members than its limit', () => {
  const registry = new Registry();
  for (let n = 0; n < MEMBERS_MAX; n += 1) join(registry, node(`n${n}`));
  expect(registry.refusal(node('one more'))).toBe(
    'the cluster has 4096 members, which is the limit');
  expect(join(registry, node('one more'))).toBeUndefined();
  expect(join(registry, node('n7', 2))).toBe(MEMBERS_MAX + 1);
});

it('remembers as many that went as there may be members, the latest', () => {
  const registry = new Registry();
  for (let count = 0; count <= MEMBERS_MAX; count += 1) {
    join(registry, node(`${count}`));
    registry.apply({ kind: 'leave', ...node(`${count}`) }, 1);
  }
  expect(['0', '1'].map((id) => registry.startsBefore(id))).toEqual([0, 1]);
});
