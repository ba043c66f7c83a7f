import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Caller } from './gateway.js';
import type { GroupView } from './group-view.js';
import { Reads } from './reads.js';

it.each([
  [7, 'seen', 'read'],
  [7, 'other', 'another has its revision 7'],
  [6, 'seen', 'its revision is 6, and has been 7'],
  [0, '', 'its revision is 0, and has been 7'],
])('CONSENSUS-3: a read of a group at 7, of which etcd says %i %s', async (said, text, outcome) => {
  const outcomes: string[] = [];
  const body = { kvs: said === 0 ? [] : [{ mod_revision: String(said), value: btoa(text) }] };
  const reads = new Reads({
    prefix: '/g',
    max: 1,
    gateway: { call: async () => ({ kind: 'done', body }) } as Caller,
    view: { group: { revision: 7, text: 'seen' } } as GroupView,
    failed: ({ message }) => outcomes.push(message),
  });
  void reads.read().then(() => outcomes.push('read'));
  await eventLoopTurn();
  expect(outcomes).toEqual([outcome]);
});

it('a refusal rejects the reads that had asked, and a later one asks for itself', async () => {
  const answers = [{ kind: 'refused', code: 7, reason: 'no' }, { kind: 'done', body: {} }];
  const reads = new Reads({
    prefix: '/g',
    max: 2,
    gateway: { call: async () => answers.shift() } as Caller,
    view: { group: { revision: 0, text: '' } } as GroupView,
    failed: () => undefined,
  });
  expect(await Promise.allSettled([reads.read(), reads.read()]))
    .toMatchObject([{ reason: { code: 'DISTRIBUTION_ETCD_REFUSED' } }, { status: 'fulfilled' }]);
});
