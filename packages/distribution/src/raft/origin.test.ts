import { memoryStorage, seededRandom } from '@ganglion/runtime';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Consensus } from '../contract.js';
import { RaftMembers } from '../fixtures/raft-members.js';
import { encodeGroup } from './forms.js';
import type { GroupMessage } from './group-message.js';
import { encodeMessage, NONE } from './group-message.js';
import { GroupState } from './group-state.js';
import { claim } from './member-record.js';
import type { RaftOptions } from './raft-options.js';

/** Members without founders, in virtual time. */
function scene() {
  const time = virtualTime();
  const { clock, timers } = time;
  const network = new SimulatedNetwork({ timers, random: seededRandom(1), delayMsMax: 1 });
  const warnings: string[] = [];
  const members = new RaftMembers({
    founders: [], clock, timers, transport: network.transport('here'),
    warn: (text) => void warnings.push(text),
  });
  onTestFinished(() => members.stopAll());
  const pass = async <T>(call: Promise<T>): Promise<T> => {
    await time.run(5_000);
    return Promise.race([call, Promise.reject<T>(new Error('it has not ended in 5 s'))]);
  };
  return {
    members, warnings, time, network,
    restart: (id: string, options: Partial<RaftOptions> = {}) =>
      members.stop(id).then(() => members.start(id, options)),
    put: (member: Consensus, word: string) => pass(member.propose(Buffer.from(word))),
    add: (member: Consensus, add: string) => pass(member.changeMembers({ add })),
    wordsOf: async (member: Consensus): Promise<readonly string[]> => {
      await pass(member.read());
      const words: string[] = [];
      for await (const { index, command } of member.committed(1)) {
        words.push(Buffer.from(command).toString());
        if (index === member.status().committedIndex) break;
      }
      return words;
    },
  };
}

it('ORIGIN-1: a member that has founded a group takes nothing of another', async () => {
  const { members, warnings, restart, put, add, wordsOf } = scene();
  let a = await members.start('a', { founders: ['a'] });
  let b = await members.start('b', { founders: ['b'] });
  await put(a, 'first of a');
  await put(b, 'first of b');
  await add(a, 'b');
  expect(warnings).toEqual(['a is of a group with other founders than that of b, and is ' +
    "refused: a member joins with an empty storage, no founders, and the group's name"]);
  // Each start has a higher term, so that each of the two would follow the other at some time.
  for (const word of ['second', 'third']) await put((a = await restart('a')), word);
  await put((b = await restart('b')), 'second of b');
  expect(await wordsOf(a)).toEqual(['first of a', 'second', 'third']);
  expect(await wordsOf(b)).toEqual(['first of b', 'second of b']);
});

it('ORIGIN-1: a member of a group of another name is refused, also with an empty log', async () => {
  const { members, warnings, put, add } = scene();
  const live = await members.start('a', { founders: ['a'], group: 'live' });
  const staging = await members.start('b', { group: 'staging' });
  const own = await members.start('c', { group: 'live' });
  await add(live, 'b');
  await add(live, 'c');
  await put(live, 'first');
  expect([staging, own].map((member) => member.status().committedIndex)).toEqual([0, 1]);
  expect(warnings).toEqual([expect.stringMatching(/^a is of a group with another name/)]);
});

it.for([
  ['entries', {}],
  ['a snapshot', { snapshotEntries: 1, trailingEntries: 0 }],
] as const)('ORIGIN-2: who has joined by %s keeps that origin', async ([, options]) => {
  const { members, warnings, restart, put, add } = scene();
  const a = await members.start('a', { founders: ['a'], ...options });
  await put(a, 'first');
  await members.start('b');
  await add(a, 'b');
  await members.stop('a');
  await restart('b');
  await add(await members.start('c', { founders: ['c'] }), 'b');
  expect(warnings).toEqual([expect.stringMatching(/^c is of a group with other founders/)]);
});

it('ORIGIN-2: so does an observer', async () => {
  const { members, warnings, put, add } = scene();
  await members.start('a', { founders: ['a'] });
  await put(await members.start('b', { contacts: () => ['a'] }), 'first');
  await members.stop('a');
  await add(await members.start('c', { founders: ['c'] }), 'b');
  expect(warnings).toEqual([expect.stringMatching(/^c is of a group with other founders/)]);
});

it('ORIGIN-2: an empty log fits, whatever its founders are', async () => {
  const { members, warnings, restart, put, add, wordsOf } = scene();
  const a = await members.start('a', { founders: ['a'] });
  await put(a, 'first');
  await members.start('b', { founders: ['a', 'b'] });
  await add(a, 'b');
  expect(await wordsOf(await restart('b', { founders: ['a', 'b'] }))).toEqual(['first']);
  expect(warnings).toEqual([]);
});

const FROM_A = { from: 'a', to: 'b', term: 1 } as const;
const SNAPSHOT: GroupMessage = {
  ...FROM_A,
  kind: 'snapshot',
  snapshot: {
    index: 1, term: 1, configuration: { voters: ['a'], outgoing: [], learners: ['b'] },
    data: encodeGroup({ state: new GroupState().save(), length: 0, retained: [] }),
  },
};

function append(previousIndex: number, term = 1): GroupMessage {
  const entries = [{ index: previousIndex + 1, term, kind: 'empty' }] as const;
  const previousTerm = Math.min(previousIndex, 1);
  return { ...FROM_A, term, kind: 'append', previousIndex, previousTerm, entries, committed: 0 };
}

const LATER: GroupMessage = { ...FROM_A, term: 2, kind: 'heartbeat', committed: 0, round: 1 };
const FETCHED: GroupMessage = {
  ...FROM_A, kind: 'fetched', snapshot: undefined, leader: undefined, committed: 1,
  entries: [{ index: 1, term: 1, kind: 'empty' }],
};

it.for<[string, GroupMessage | GroupMessage[], number]>([
  ['the first entry', append(0), 7],
  ['a later entry', append(1), NONE],
  ['the first entry of a deposed leader', [LATER, append(0)], NONE],
  ['what was fetched in an earlier term', [LATER, FETCHED], 7],
  ['a snapshot', SNAPSHOT, 7],
  ['one for another node', { ...SNAPSHOT, to: 'c' }, NONE],
  ['an append without entries', {
    ...FROM_A, kind: 'append', previousIndex: 1, previousTerm: 1, entries: [], committed: 0,
  }, NONE],
  ['a heartbeat', { ...FROM_A, kind: 'heartbeat', committed: 0, round: 1 }, NONE],
])('ORIGIN-2: what %s leaves on the disk of an empty log', async ([, sent, origin]) => {
  const { members, time, network } = scene();
  const storage = memoryStorage();
  await members.start('b', { storage });
  const replace = storage.replace.bind(storage);
  const disk = Promise.withResolvers<void>();
  storage.replace = async (name, bytes) => {
    if (name === 'raft/id') await disk.promise;
    await replace(name, bytes);
  };
  const descent = { group: NONE, origin: 7 };
  const handler = { onFrame: () => undefined, onClose: () => undefined };
  void network.transport('a').connect('b', handler).then((connection) => {
    for (const each of [sent].flat()) connection.send(encodeMessage(each, undefined, descent));
  });
  await time.run(100);
  const kept = members.stop('b').then(() => claim(storage, 'b', ''));
  await time.run(100);
  disk.resolve();
  expect(await kept).toMatchObject({ origin });
});

it('ORIGIN-2: founders may be corrected as long as the log is empty', async () => {
  const { members, restart, put } = scene();
  const storages = [memoryStorage(), memoryStorage()];
  await members.start('a', { founders: ['a', 'a typo'], storage: storages[0] });
  await put(await restart('a', { founders: ['a'], storage: storages[0] }), 'first');
  await restart('a', { founders: ['a'], storage: storages[1] });
  await members.stopAll();
  const [corrected, right] = await Promise.all(storages.map((storage) => claim(storage, 'a', '')));
  expect(corrected).toEqual(right);
});

it('founders in another order have the same origin', async () => {
  const { members } = scene();
  const storages = [memoryStorage(), memoryStorage()];
  await members.start('a', { founders: ['a', 'b'], storage: storages[0] });
  await members.start('b', { founders: ['b', 'a'], storage: storages[1] });
  await members.stopAll();
  const [a, b] = await Promise.all([claim(storages[0], 'a', ''), claim(storages[1], 'b', '')]);
  expect([a.origin, a.origin === NONE]).toEqual([b.origin, false]);
});

it('ORIGIN-2: the log of an earlier version gets no origin, nor gives one', async () => {
  const { members, warnings, restart, put, add } = scene();
  const storage = memoryStorage();
  await put(await members.start('a', { founders: ['a'], storage }), 'first');
  await members.stop('a');
  await storage.replace('raft/id', Buffer.from('a'));
  const a = await members.start('a', { founders: ['a'], storage });
  // Each with all members of its time, as those of an etcd are given.
  for (const founders of [['a', 'b'], ['a', 'b', 'c']]) {
    await members.start(founders[founders.length - 1], { founders });
    await add(a, founders[founders.length - 1]);
  }
  await members.stop('a');
  await put(await restart('c', { founders: ['a', 'b', 'c'] }), 'second');
  expect([warnings, await claim(storage, 'a', '')]).toMatchObject([[], { origin: NONE }]);
});

it('ORIGIN-2: no entry is stored before its origin', async () => {
  const { members, put, add } = scene();
  const storage = memoryStorage();
  const a = await members.start('a', { founders: ['a'] });
  await put(a, 'first');
  const b = await members.start('b', { storage });
  vi.spyOn(storage, 'replace').mockRejectedValueOnce(new Error('the disk is full'));
  await add(a, 'b');
  await expect(b.read()).rejects.toThrow('the log of b cannot be written: the disk is full');
  await members.stop('b');
  expect((await storage.openLog('raft/log-0')).length).toBeLessThanOrEqual(1);
});

it('refuses the storage of another group', async () => {
  const { members, restart } = scene();
  await members.start('a', { founders: ['a'], group: 'staging' });
  await expect(restart('a', { group: 'live' })).rejects.toMatchObject({
    code: 'DISTRIBUTION_STORAGE_IN_USE',
    message: 'the log in the storage memory is that of the group "staging", not of "live"',
  });
});

it.for(['', 'b\0'])('names a raft/id that holds %j as damaged', async (contents) => {
  const { members } = scene();
  const storage = memoryStorage();
  await storage.replace('raft/id', Buffer.from(contents));
  await expect(members.start('b', { storage })).rejects.toMatchObject({
    code: 'DISTRIBUTION_LOG_CORRUPT',
    message: 'in the storage memory, raft/id is not what a Raft node writes',
  });
});

it('refuses a storage that has lost raft/id, and with it the group of its log', async () => {
  const { members, restart } = scene();
  const storage = memoryStorage();
  await members.start('a', { founders: ['a'], group: 'staging', storage });
  await storage.remove('raft/id');
  await expect(restart('a', { group: 'live', storage })).rejects.toMatchObject({
    code: 'DISTRIBUTION_LOG_CORRUPT', message: expect.stringContaining('raft/id is missing'),
  });
});

it('a founder that is listed twice has one vote', async () => {
  const { members, put } = scene();
  const a = await members.start('a', { founders: ['a', 'a', 'b'] });
  await expect(put(a, 'alone')).rejects.toThrow('it has not ended');
  await members.start('b', { founders: ['b', 'a', 'b'] });
  expect(await put(a, 'with b')).toBe(2);
});
