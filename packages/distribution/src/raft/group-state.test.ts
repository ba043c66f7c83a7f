import { expect, it } from 'vitest';
import type { Effect, GroupCommand } from './group-state.js';
import { GroupState } from './group-state.js';
import type { Content } from './submissions.js';

const issued = (node: string, ticket: number, content: Content, boot = 1): GroupCommand =>
  ({ node, boot, ticket, ...content });
const texts = (effects: readonly Effect[]): readonly string[] => effects.map((effect) => {
  const epoch = effect.kind === 'held' ? ` ${effect.epoch}` : '';
  const ticket = effect.kind === 'over' ? '' : ` ${effect.ticket}`;
  return `${effect.node}${ticket} ${effect.kind}${epoch}`;
});

const acquire = (name: string, waitersMax = 7): Content =>
  ({ kind: 'acquire', name, leaseMs: 9, waitersMax });

it('GROUP-1: what comes twice takes effect once, also out of order and after a snapshot', () => {
  const state = new GroupState();
  expect(texts(state.apply(issued('a', 2, { kind: 'renew' })))).toEqual(['a 2 done']);
  expect(texts(state.apply(issued('a', 1, { kind: 'renew' })))).toEqual(['a 1 done']);
  const restored = new GroupState();
  restored.restore(structuredClone(state.save()));
  for (const each of [state, restored]) {
    expect(each.apply(issued('a', 2, { kind: 'renew' }))).toEqual([]);
    expect(each.apply(issued('a', 1, { kind: 'renew' }))).toEqual([]);
    expect(texts(each.apply(issued('a', 3, { kind: 'renew' })))).toEqual(['a 3 done']);
  }
});

it('GROUP-2: after a later boot nothing of an earlier one counts, and its lease passes on', () => {
  const state = new GroupState();
  state.apply(issued('a', 1, acquire('x')));
  state.apply(issued('b', 1, acquire('x')));
  expect(texts(state.apply(issued('a', 1, { kind: 'renew' }, 2))))
    .toEqual(['a over', 'b 1 held 2', 'a 1 done']);
  expect(state.apply(issued('a', 2, { kind: 'renew' }))).toEqual([]);
});

it('GROUP-2: a session that was renewed meanwhile does not expire', () => {
  const state = new GroupState();
  state.apply(issued('a', 1, acquire('x')));
  const [claimant] = state.claimants();
  if (claimant === undefined) throw new Error('a has a lease');
  state.apply(issued('a', 2, { kind: 'renew' }));
  expect(state.expire({ kind: 'expire', ...claimant })).toEqual([]);
  const [renewed = claimant] = state.claimants();
  expect(texts(state.expire({ kind: 'expire', ...renewed }))).toEqual(['a over']);
  expect(state.apply(issued('a', 3, { kind: 'renew' }))).toEqual([]);
  expect(state.claimants()).toEqual([]);
});

it('tells a member that took the state over what has become of its commands', () => {
  const state = new GroupState();
  for (const node of ['b', 'c']) state.apply(issued(node, 1, acquire('full')));
  state.apply(issued('b', 2, acquire('taken')));
  const commands: Content[] =
    [acquire('full', 1), acquire('taken'), acquire('free'), { kind: 'renew' }];
  for (const [at, command] of commands.entries()) state.apply(issued('a', at + 1, command));
  const known = [...commands, acquire('later')].map(({ kind }, at) => ({ kind, ticket: at + 1 }));
  const session = { node: 'a', boot: 1 };
  expect(texts(state.recall(session, known))).toEqual([
    'a 1 done', 'a 1 refused', 'a 2 done', 'a 3 done', 'a 3 held 3', 'a 4 done',
  ]);
  expect(texts(state.recall(session, [{ kind: 'commands', ticket: 4 }]))).toEqual(['a 4 missed']);
  const [claimant] = state.claimants().filter(({ node }) => node === 'a');
  if (claimant === undefined) throw new Error('a has a lease');
  state.expire({ kind: 'expire', ...claimant });
  expect(texts(state.recall(session, known.slice(2)))).toEqual(['a 3 done', 'a 4 done', 'a over']);
  expect(state.recall({ node: 'a', boot: 2 }, known)).toEqual([]);
});

it('GROUP-3: one holder, the others in order up to the limit; only the holder releases', () => {
  const state = new GroupState();
  expect(texts(state.apply(issued('a', 1, acquire('x'))))).toEqual(['a 1 done', 'a 1 held 1']);
  expect(texts(state.apply(issued('b', 1, acquire('x', 1))))).toEqual(['b 1 done']);
  expect(texts(state.apply(issued('c', 1, acquire('x', 1))))).toEqual(['c 1 done', 'c 1 refused']);
  const release = { kind: 'release', name: 'x', epoch: 1 } as const;
  expect(texts(state.apply(issued('b', 2, release)))).toEqual(['b 2 done']);
  expect(texts(state.apply(issued('a', 2, release)))).toEqual(['a 2 done', 'b 1 held 2']);
  expect(texts(state.apply(issued('a', 3, release)))).toEqual(['a 3 done']);
});

it('GROUP-3: who withdraws keeps the leases that it names, and no other claim', () => {
  const state = new GroupState();
  state.apply(issued('b', 1, acquire('awaited')));
  ['known', 'unknown', 'awaited', 'known'].forEach((name, at) =>
    state.apply(issued('a', at + 1, acquire(name))));
  ['known', 'unknown', 'awaited'].forEach((name, at) =>
    state.apply(issued('c', at + 1, acquire(name))));
  expect(texts(state.apply(issued('a', 5, { kind: 'withdraw', kept: [2] }))))
    .toEqual(['a 5 done', 'c 2 held 4']);
  expect(texts(state.apply(issued('b', 2, { kind: 'release', name: 'awaited', epoch: 1 }))))
    .toEqual(['b 2 done', 'c 3 held 5']);
  expect(texts(state.apply(issued('a', 6, { kind: 'release', name: 'known', epoch: 2 }))))
    .toEqual(['a 6 done', 'c 1 held 6']);
});

it('a withdrawal does not search its list of epochs for each lease', () => {
  const state = new GroupState();
  const kept = Array.from({ length: 100 }, (_, at) => at + 1);
  for (const ticket of kept) state.apply(issued('a', ticket, acquire(`lease ${ticket}`)));
  let looks = 0;
  const watched = new Proxy(kept, {
    get: (list, key) => {
      looks += 1;
      return Reflect.get(list, key) as unknown;
    },
  });
  state.apply(issued('a', 101, { kind: 'withdraw', kept: watched }));
  expect(state.save().leases).toHaveLength(100);
  expect(looks).toBeLessThan(500);
});

it('CONSENSUS-6: a claim that its cancel has overtaken is none, in a snapshot neither', () => {
  const [state, other] = [new GroupState(), new GroupState()];
  const terms =
    { kind: 'acquire', boot: 1, ticket: 1, name: 'x', leaseMs: 9, waitersMax: 9 } as const;
  state.apply({ kind: 'cancel', node: 'a', boot: 1, ticket: 2, name: 'x', claim: 1 });
  for (const node of ['a', 'b']) state.apply({ ...terms, node });
  other.apply({ ...terms, node: 'a' });
  other.restore(state.save());
  expect(other.claimants().map(({ node }) => node)).toEqual(['b']);
});

it('GROUP-2: a late expiry of one session does not end the next', () => {
  const state = new GroupState();
  state.apply(issued('a', 1, acquire('x')));
  const [first] = state.claimants();
  state.apply(issued('a', 1, acquire('x'), 2));
  expect(state.expire({ kind: 'expire', ...first })).toEqual([]);
});

it('CLUSTER-C6: a lease ends by no release of an earlier epoch, and no cancel of another', () => {
  const state = new GroupState();
  const release = (ticket: number, epoch: number): readonly string[] =>
    texts(state.apply(issued('a', ticket, { kind: 'release', name: 'x', epoch })));
  for (const node of 'ab') for (const ticket of [1, 2])
    state.apply(issued(node, ticket, acquire('x')));
  state.apply(issued('b', 3, { kind: 'cancel', name: 'x', claim: 2 }));
  expect(release(3, 1)).toContain('a 2 held 2');
  expect(release(4, 1)).toEqual(['a 4 done']);
  expect(release(5, 2)).toContain('b 1 held 3');
});
