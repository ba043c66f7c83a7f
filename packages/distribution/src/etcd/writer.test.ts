import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { Calls } from './calls.js';
import { NOT_FOUND, RESOURCE_EXHAUSTED } from './gateway.js';
import type { Answer, Caller } from './gateway.js';
import { GROUP } from './group-keys.js';
import { GroupView } from './group-view.js';
import { Grant } from './session.js';
import { GroupWriter } from './writer.js';

const done = { kind: 'done', body: { succeeded: true } } as const;
const lost = { kind: 'lost', reason: 'x' } as const;
const groupAt = (revision: number): Answer<object> => (
  { kind: 'done', body: { kvs: [{ mod_revision: String(revision) }] } }
);
const refused = (code: number): Answer<object> => ({ kind: 'refused', code, reason: 'no' });
const REFUSED = { code: 'DISTRIBUTION_ETCD_REFUSED', message: 'etcd refuses an access to /g: no' };
const UNKNOWN =
  { ...REFUSED, message: `${REFUSED.message}; whether what waited takes effect is unknown` };

/** A member whose group was changed last at revision 30, and an etcd that says this. */
function member(answers: readonly Answer<object>[]) {
  const asked: string[] = [];
  /** Of each transaction, in commands. */
  const sizes: number[] = [];
  const gateway: Caller = {
    call: async <Body>(path: string, body: object) => {
      asked.push(path);
      if ('success' in body) sizes.push((body.success as object[]).length - 4);
      return (answers[asked.length - 1] ?? lost) as Answer<Body>;
    },
  };
  const view = new GroupView('/g', { retainedMax: 9, retainedBytesMax: 99 });
  const keys = [
    [GROUP, '{"ganglion":1,"commands":0,"claims":0}'],
    ['members/"a"', '{"isMember":true,"boot":"","done":0}'],
  ] as const;
  const see = (revision: number): void => view.load(keys.map(([key, value]) => (
    { key, value: Buffer.from(value), revision, session: '0' }
  )), revision);
  see(30);
  const calls = new Calls();
  const session = {
    boot: '7',
    grant: new Grant('7', virtualTime().clock),
    lost: 0,
    lose: () => {
      session.lost += 1;
    },
  };
  const writer = new GroupWriter({
    id: 'a', prefix: '/g', bytesMax: 99, gateway, view, session, calls, clock: virtualTime().clock,
    requestMs: 5_000, turnMsMax: 10_000,
  });
  const settled: unknown[] = [];
  const propose = async (): Promise<void> => {
    calls.add({ kind: 'command', data: Buffer.from('x') }, (result) => settled.push(result));
    writer.write();
    await eventLoopTurn();
  };
  const tick = async (): Promise<void> => {
    writer.tick();
    await eventLoopTurn();
  };
  return { asked, sizes, see, session, settled, propose, tick, calls, writer };
}

const txn = '/v3/kv/txn';
const range = '/v3/kv/range';

it('sends nothing more before the group has changed', async () => {
  const { asked, see, propose, tick } = member([done, done]);
  await propose();
  await propose();
  await tick();
  expect(asked).toEqual([txn]);
  see(31);
  await tick();
  expect(asked).toEqual([txn, txn]);
});

it('CONSENSUS-1: rejects what etcd has refused', async () => {
  const { settled, propose, calls } = member([refused(7)]);
  await propose();
  expect(settled).toMatchObject([REFUSED]);
  expect(calls.size).toBe(0);
});

it('CONSENSUS-1: rejects nothing that etcd has done although it had no space', async () => {
  const { asked, settled, propose } = member([refused(RESOURCE_EXHAUSTED), groupAt(31)]);
  await propose();
  expect(asked).toEqual([txn, range]);
  expect(settled).toEqual([]);
  const full = member([refused(RESOURCE_EXHAUSTED), groupAt(30)]);
  await full.propose();
  expect(full.settled).toHaveLength(1);
});

it('CONSENSUS-1, WRITER-2: of a command that an earlier attempt may do, it says so', async () => {
  const { asked, settled, propose, tick } = member([lost, refused(7)]);
  await propose();
  await tick();
  expect([asked, settled]).toMatchObject([[txn, txn], [UNKNOWN]]);
});

it('CONSENSUS-1: an earlier attempt is void once another was first', async () => {
  const { see, settled, propose, tick } = member([lost, refused(7)]);
  await propose();
  see(31);
  await tick();
  expect(settled).toMatchObject([REFUSED]);
});

it('WRITER-2: a claim of an earlier attempt waits, or nobody would give it up', async () => {
  const { settled, propose, tick, calls } = member([lost, refused(7)]);
  calls.add({ kind: 'claim', name: 'x' }, (result) => settled.push(result));
  await propose();
  await tick();
  expect([settled, calls.next(99)]).toMatchObject([[UNKNOWN], [{ ticket: 1 }]]);
});

it('WRITER-2: so does a change of members, whose result counts those before it', async () => {
  const { settled, propose, tick, calls } = member([lost, refused(7)]);
  calls.add({ kind: 'change', change: { add: 'b' } }, (result) => settled.push(result));
  await propose();
  await tick();
  expect([settled, calls.size]).toMatchObject([[UNKNOWN], 1]);
});

it('CONSENSUS-1: what etcd may have done without space is in doubt at a refusal', async () => {
  const { settled, propose, tick } = member([refused(RESOURCE_EXHAUSTED), groupAt(31), refused(7)]);
  await propose();
  await tick();
  expect(settled).toMatchObject([UNKNOWN]);
});

it.for([
  [3, 'request is too large'],
  [3, 'too many operations in txn request'],
  [8, 'grpc: received message larger than max (9 vs. 8)'],
] as const)('WRITER-1: one call fails by %i %s, and batches grow again', async ([code, reason]) => {
  const large = { kind: 'refused', code, reason } as const;
  const { sizes, see, settled, propose, tick, calls } = member([large, large, large, done]);
  const add = (): void => calls.add({ kind: 'command', data: Buffer.from('x') }, () => undefined);
  calls.add({ kind: 'command', data: Buffer.from('large') }, (result) => settled.push(result));
  add();
  await propose();
  await tick();
  add();
  add();
  calls.done(2);
  see(31);
  await tick();
  expect([sizes, settled]).toMatchObject([[3, 2, 1, 1, 2], [{ code: REFUSED.code }]]);
});

it('WRITER-1: another refusal ends all its calls at once', async () => {
  const { settled, propose, calls } = member([refused(3)]);
  calls.add({ kind: 'command', data: Buffer.from('x') }, (result) => settled.push(result));
  await propose();
  expect(settled).toMatchObject([REFUSED, REFUSED]);
});

it('tells a release of a refusal also while an earlier attempt is in doubt', async () => {
  const { settled, propose, tick, calls } = member([lost, refused(7)]);
  await propose();
  const told: unknown[] = [];
  calls.add({ kind: 'release', epoch: 1 }, (result) => told.push(result));
  await tick();
  expect(told).toEqual([expect.objectContaining({ code: 'DISTRIBUTION_ETCD_REFUSED' })]);
  expect([settled, calls.next(99)]).toMatchObject([[UNKNOWN], [{ ticket: 2 }]]);
});

it('tries again with another session when its own is over', async () => {
  const { session, settled, propose } = member([refused(NOT_FOUND), done]);
  await propose();
  expect(session.lost).toBe(1);
  expect(settled).toEqual([]);
});

it.each(['transaction', 'session'])('a refused %s rejects what no attempt had', async (what) => {
  const { settled, propose, tick, calls, writer } = member([lost, refused(7)]);
  await propose();
  await propose();
  if (what === 'session') writer.refuse('no');
  else await tick();
  expect([settled, calls.size]).toMatchObject([[REFUSED, UNKNOWN], 0]);
});

it('CONSENSUS-1: who is told of its result finds none of that transaction still to send', () => {
  const calls = new Calls();
  const found: number[] = [];
  for (const name of 'xyz') calls.add({ kind: 'claim', name }, () => found.push(calls.size));
  calls.done(2);
  expect(found).toEqual([1, 1]);
});
