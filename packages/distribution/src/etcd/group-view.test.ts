import { expect, it } from 'vitest';
import { commandAt } from '../packed.js';
import { claimKey, commandKey, GROUP, memberKey } from './group-keys.js';
import type { Change } from './group-keys.js';
import { GroupView } from './group-view.js';

const change = (revision: number, key: string, value?: string | object): Change => ({
  key,
  value: value === undefined
    ? undefined
    : Buffer.from(typeof value === 'string' ? value : JSON.stringify(value)),
  revision,
  session: '0',
});
const group = (revision: number, commands: number, claims = 0): Change => (
  change(revision, GROUP, { ganglion: 1, commands, claims })
);
const view = (): GroupView => new GroupView('/g', { retainedMax: 100, retainedBytesMax: 1_000 });

/** What the history has, with its indices. */
const commandsOf = ({ history }: GroupView): readonly string[] => (
  history.retained().map(({ bytes }, at) =>
    `${history.firstIndex + at}:${Buffer.from(commandAt(bytes, 0)).toString()}`)
);

it('CONSENSUS-2: takes every command once, whatever comes twice or was missed', () => {
  const seen = view();
  seen.load([change(3, commandKey(1), 'a'), group(3, 1)], 3);
  seen.apply([change(4, commandKey(2), 'b'), change(4, commandKey(3), 'c')]);
  expect(seen.group.commands).toBe(1);
  const again = [change(4, commandKey(2), 'b'), change(4, commandKey(3), 'c'), group(4, 3)];
  seen.apply(again);
  expect(seen.revision).toBe(4);
  expect(commandsOf(seen)).toEqual(['1:a', '2:b', '3:c']);
  const later = [3, 4, 5].map((n) => change(n + 4, commandKey(n), `${n}`));
  seen.load([...later, group(9, 5)], 9);
  expect(commandsOf(seen)).toEqual(['1:a', '2:b', '3:c', '4:4', '5:5']);
});

it('CONSENSUS-2: goes on after a gap with what is still there', () => {
  const seen = view();
  seen.load([change(3, commandKey(1), 'a'), group(3, 1)], 3);
  seen.load([change(8, commandKey(6), 'f'), group(8, 6)], 8);
  expect(commandsOf(seen)).toEqual(['6:f']);
  expect(seen.history.length).toBe(6);
});

it('knows that a command was missed', () => {
  const seen = view();
  seen.load([change(3, commandKey(1), 'a'), group(3, 1)], 3);
  seen.apply([change(4, commandKey(2), 'b')]);
  expect(seen.hasGap).toBe(false);
  seen.apply([group(4, 2), change(6, commandKey(4), 'd'), group(6, 4)]);
  expect(seen.hasGap).toBe(true);
  seen.load([2, 3, 4].map((n) => change(n, commandKey(n), `${n}`)).concat(group(6, 4)), 6);
  expect(seen.hasGap).toBe(false);
  expect(commandsOf(seen)).toEqual(['1:a', '2:b', '3:3', '4:4']);
});

it('CONSENSUS-4: the oldest claim on a name is first, and the next follows it', () => {
  const seen = view();
  const claim = (epoch: number, name: string): Change => (
    change(epoch, claimKey(epoch), { name, member: 'a' })
  );
  seen.load([claim(4, 'x'), claim(5, 'y'), claim(6, 'x'), group(6, 0, 6)], 6);
  expect([seen.claimsOn('x'), seen.claimsOn('y')]).toEqual([[4, 6], [5]]);
  seen.apply([change(7, claimKey(4)), change(7, claimKey(5))]);
  expect([seen.claimsOn('x'), seen.claimsOn('y')]).toEqual([[6], []]);
  expect(seen.claim(6)).toEqual({ epoch: 6, name: 'x', member: 'a', session: '0' });
});

it('knows members by ids of any characters, and keeps what they had done', () => {
  const seen = view();
  const id = 'rack/7 "blue" \n\u{d800}';
  const member = { isMember: true, boot: '7', done: 3 };
  seen.load([group(3, 0), change(3, memberKey(id), member)], 3);
  expect(seen.members()).toEqual([id]);
  seen.apply([change(4, memberKey(id), { ...member, isMember: false })]);
  expect(seen.members()).toEqual([]);
  expect(seen.member(id).done).toBe(3);
});

it.each([
  ['a key that it has not', [change(3, 'cart', '7')], '/g/cart'],
  ['a group of something else', [change(3, GROUP, '7')], '/g/group'],
  ['a group in another form', [change(3, GROUP, { ganglion: 2 })], '/g/group'],
])('DISTRIBUTION_PREFIX_IN_USE: %s', (_name, changes, key) => {
  expect(() => view().load(changes, 3)).toThrow(expect.objectContaining({
    code: 'DISTRIBUTION_PREFIX_IN_USE',
    message: `${key} is not of a group of this version: choose a prefix of its own`,
  }));
});

it('DISTRIBUTION_PREFIX_IN_USE: the group was deleted', () => {
  const seen = view();
  seen.load([group(3, 0)], 3);
  const gone = expect.objectContaining({ code: 'DISTRIBUTION_PREFIX_IN_USE' }) as Error;
  expect(() => seen.load([], 4)).toThrow(gone);
  expect(() => seen.apply([change(4, GROUP)])).toThrow(gone);
});

const FOUNDED = { ganglion: 1, foundedMs: 5, commands: 1, claims: 1 };

it.for<[string, number, object]>([
  ['founded anew', 9, { foundedMs: 6, commands: 2 }],
  ['set back', 9, { commands: 0 }],
  ['set back', 9, { claims: 0 }],
  ['set back', 2, {}],
])('takes nothing of a group that was %s: at %i, %j', ([what, revision, differences]) => {
  const seen = view();
  seen.load([change(3, commandKey(1), 'a'), change(3, GROUP, FOUNDED)], 3);
  const next = { ...FOUNDED, ...differences };
  const changes = [change(revision, commandKey(2), 'b'), change(revision, GROUP, next)];
  expect(() => seen.apply(changes)).toThrow(`the group below /g was ${what}`);
  expect(() => seen.load(changes, 9)).toThrow(`the group below /g was ${what}`);
  expect(commandsOf(seen)).toEqual(['1:a']);
});

it('keeps the time of the founding where an earlier version leaves it out', () => {
  const seen = view();
  seen.load([group(2, 1, 1)], 2);
  seen.apply([change(3, GROUP, FOUNDED), group(4, 1, 1)]);
  expect(seen.group).toMatchObject({ revision: 4, foundedMs: 5 });
});

it.for(['members', 'turns', 'claims', 'commands'])('passes over a group below /g/%s', (folder) => {
  const seen = view();
  const theirs = [GROUP, memberKey('b'), claimKey(1)]
    .map((key) => change(8, `${folder}/${key}`, 'x'));
  seen.load([...theirs, group(7, 2)], 8);
  seen.apply([change(9, commandKey(3), 'c'), group(9, 3)]);
  expect([commandsOf(seen), seen.members(), seen.line()]).toEqual([['3:c'], [], []]);
});
