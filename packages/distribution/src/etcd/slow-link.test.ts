import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { Calls } from './calls.js';
import type { Answer, Caller } from './gateway.js';
import { GROUP, turnKey } from './group-keys.js';
import { GroupView } from './group-view.js';
import { Grant } from './session.js';
import type { Transaction } from './transaction.js';
import { Turns } from './turns.js';
import { GroupWriter } from './writer.js';

const REQUEST_MS = 5_000;
const RETRY_MS = 250;
const MIB = 2 ** 20;

const lost = { kind: 'lost', reason: 'x' } as const;
const text = (base64: string): string => Buffer.from(base64, 'base64').toString();

/** An etcd behind a link on which commands take their time, and nothing else does. */
function etcdBehind(bytesPerMs: number) {
  const time = virtualTime();
  const view = new GroupView('/g', { retainedMax: 999, retainedBytesMax: 99 * MIB });
  const calls = new Calls();
  const link = { bytesPerMs, roundTripMs: 0, isBroken: (): boolean => false, questions: 0 };
  const attempts: { count: number; limitMs: number; arrive: () => boolean }[] = [];
  const commit = (puts: readonly (readonly [string, string?])[]): void => {
    const revision = view.revision + 1;
    view.apply(puts.map(([key, value]) => (
      { key, value: value === undefined ? value : Buffer.from(value), revision, session: '0' }
    )));
    calls.done(view.member('a').done);
  };
  const transact = async ({ success }: Transaction, limitMs: number): Promise<Answer<object>> => {
    if (link.isBroken()) return lost;
    const { revision } = view.group;
    const puts = success.flatMap((each) => ('request_put' in each ? [each.request_put] : []))
      .map(({ key, value }) => [text(key).slice('/g/'.length), text(value)] as const);
    const arrive = (): boolean => {
      if (view.group.revision !== revision) return false;
      commit([[turnKey('a')], ...puts]);
      return true;
    };
    const commands = puts.filter(([key]) => key.startsWith('commands/'));
    attempts.push({ count: commands.length, limitMs, arrive });
    const bytes = commands.reduce((sum, [, { length }]) => sum + length, 0);
    const tookMs = link.roundTripMs + bytes / link.bytesPerMs;
    await time.timers.sleep(Math.min(tookMs, limitMs));
    if (tookMs > limitMs) return lost;
    return { kind: 'done', body: arrive() ? { succeeded: true } : {} };
  };
  const gateway: Caller = {
    call: async <Body>(path: string, body: object, limitMs = REQUEST_MS) => {
      if (path === '/v3/kv/txn') return transact(body as Transaction, limitMs) as Promise<never>;
      if (path === '/v3/kv/put') {
        const { key, value = '' } = body as { key: string; value?: string };
        commit([[text(key).slice('/g/'.length), text(value)]]);
        return { kind: 'done', body: { header: { revision: String(view.revision) } } as Body };
      }
      link.questions += 1;
      return { kind: 'done', body: {} as Body };
    },
  };
  commit([
    ['members/"a"', '{"isMember":true,"boot":"","done":0}'],
    [GROUP, '{"ganglion":1,"commands":0,"claims":0}'],
  ]);
  return { time, view, calls, link, attempts, commit, gateway };
}

/** The member `a` of such an etcd. */
function behind(bytesPerMs: number, turnMsMax = 10_000) {
  const { time, view, calls, link, attempts, commit, gateway } = etcdBehind(bytesPerMs);
  const session = { boot: '7', grant: new Grant('7', time.clock), lose: () => undefined };
  const writer = new GroupWriter({
    id: 'a', prefix: '/g', bytesMax: MIB, gateway, view, session, calls, clock: time.clock,
    requestMs: REQUEST_MS, turnMsMax,
  });
  const settled: unknown[] = [];
  const propose = (count: number, bytes: number): void => {
    for (let n = 0; n < count; n += 1)
      calls.add({ kind: 'command', data: Buffer.alloc(bytes) }, (result) => settled.push(result));
  };
  const near = new Turns('b', view, time.clock, turnMsMax);
  /** Another member, next to etcd, changes the group whenever the line lets it. */
  const writeNear = (): void => {
    near.queued(0);
    if (near.next() === 'write') commit([[GROUP, JSON.stringify({ ganglion: 1, ...view.group })]]);
  };
  const run = async (ms: number, meanwhile?: () => void): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += RETRY_MS) {
      writer.tick();
      meanwhile?.();
      await time.run(RETRY_MS);
    }
  };
  const limits = (): readonly number[] => attempts.map(({ limitMs }) => limitMs);
  return { link, view, attempts, limits, settled, propose, run, writer, writeNear };
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, n) => n + 1);

it('UPLOAD-1: a batch that is too slow is sent in smaller ones, with no more time', async () => {
  const { attempts, limits, settled, propose, run } = behind(150);
  propose(100, 10_000);
  await run(15_000);
  expect(settled).toEqual(upTo(100));
  expect(attempts.map(({ count }) => count)).toEqual([100, 25, 50, 25]);
  expect(new Set(limits())).toEqual(new Set([REQUEST_MS]));
});

it('UPLOAD-1: batches grow again when the link has recovered', async () => {
  const { link, attempts, propose, run } = behind(150);
  propose(275, 10_000);
  await run(REQUEST_MS);
  link.bytesPerMs = 10_000;
  await run(1_000);
  expect(attempts.map(({ count }) => count)).toEqual([100, 25, 50, 100, 100]);
});

it.each([1_300, 3_000])('UPLOAD-1: so they do after an outage, now %i ms away', async (ms) => {
  const { link, attempts, settled, propose, run } = behind(Infinity);
  propose(1, 10);
  await run(RETRY_MS);
  link.bytesPerMs = 0;
  propose(1_000, 10_000);
  await run(5 * REQUEST_MS);
  Object.assign(link, { roundTripMs: ms, bytesPerMs: Infinity });
  await run(40 * ms);
  const counts = attempts.slice(1).map(({ count }) => count);
  expect([counts.includes(1), counts.at(-2), settled.length]).toEqual([true, 100, 1_001]);
});

it.each([5, 15])('UPLOAD-1: at a steady %i kB/s, little is sent in vain', async (rate) => {
  const { link, settled, propose, run } = behind(rate);
  link.roundTripMs = 10;
  propose(4_000, 1_000);
  await run(200_000);
  expect(settled.length).toBeGreaterThan(0.8 * rate * 200);
});

it.each([0, 1])('CONSENSUS-1: the larger attempt arrives after %i smaller', async (smaller) => {
  const { view, attempts, settled, propose, run } = behind(150);
  propose(100, 10_000);
  await run(6_000 + smaller * 2_000);
  expect([attempts.length, attempts[0]?.arrive()]).toEqual([2 + smaller, smaller === 0]);
  await run(15_000);
  expect([settled, view.history.length]).toEqual([upTo(100), 100]);
});

it('UPLOAD-2: one command has twice the time after each loss, and the next keeps it', async () => {
  const { limits, settled, propose, run } = behind(80);
  propose(2, 1_000_000);
  await run(45_000);
  expect([settled, limits()]).toEqual([[1, 2], [5_000, 10_000, 20_000, 25_000]]);
});

it('UPLOAD-2: also where every other attempt goes to an endpoint that is down', async () => {
  const { link, settled, propose, run } = behind(80);
  let count = 0;
  link.isBroken = () => (count += 1) % 2 === 0;
  propose(1, 1_000_000);
  await run(30_000);
  expect(settled).toEqual([1]);
});

it('UPLOAD-2: that time has a bound, and a small command gets none of it', async () => {
  for (const [bytes, limitMs] of [[MIB, 16 * REQUEST_MS], [4_096, REQUEST_MS]] as const) {
    const { limits, propose, run } = behind(0);
    propose(1, bytes);
    await run(200_000);
    expect(Math.max(...limits())).toBe(limitMs);
  }
});

it('UPLOAD-2: etcd is asked for a sign of life only while an attempt has more time', async () => {
  const { link, propose, run } = behind(125);
  propose(1, 1_000_000);
  await run(REQUEST_MS);
  expect(link.questions).toBe(0);
  await run(20_000);
  expect(link.questions).toBe(8_000 / RETRY_MS);
});

it('UPLOAD-2: a node that stops does not wait for an attempt that has more time', async () => {
  const { propose, run, writer } = behind(125);
  const isOver = async (): Promise<boolean> => (
    Promise.race([writer.over.then(() => true), eventLoopTurn(false)])
  );
  propose(1, 1_000_000);
  await run(1_000);
  expect(await isOver()).toBe(false);
  await run(REQUEST_MS);
  expect(await isOver()).toBe(true);
});

it('TURNS-3: a command that takes seconds gets through beside a steady writer', async () => {
  const { attempts, settled, propose, run, writeNear } = behind(300);
  propose(1, 1_000_000);
  await run(8_000, writeNear);
  expect([settled, attempts.length]).toEqual([[1], 2]);
});

it('UPLOAD-1: a batch that outlasts the longest turn is made smaller', async () => {
  const { settled, propose, run, writeNear } = behind(450, 2_000);
  propose(100, 10_000);
  await run(15_000, writeNear);
  expect(settled).toEqual(upTo(100));
});
