/** What a node does to know that it holds its leases. */
import type { Lease } from '@ganglion/distribution/contract';
import { expect, test } from 'vitest';
import { near } from '../fixtures/near-node.js';
import { SystemBlock } from '../layouts.js';
import type { ActorThread } from '../thread.js';
import { Leases } from './leases.js';

/** Leases that are good until the time that their name says, and a clock that a test moves. */
function holder(onLook: () => void = () => undefined) {
  const { system } = near();
  const { words, memory, timers } = system.main;
  const time = { nowMs: 0 };
  const clock = { monotonicMs: () => time.nowMs };
  const thread = { words, memory, timers, clock } as ActorThread; // all that leases use
  const released: string[] = [];
  const leases = new Leases(thread, async (name): Promise<Lease> => ({
    name, epoch: 1,
    isHeld: () => time.nowMs < Number(name),
    validForMs: () => {
      const leftMs = Math.max(0, Number(name) - time.nowMs);
      onLook();
      return leftMs;
    },
    release: async () => void released.push(name),
  }));
  const fence = memory.region.plan.sections.system.word + SystemBlock.word.fenceMs;
  const pass = (ms = 10) => system.time.run(ms);
  return { leases, time, released, fenceMs: () => words[fence], pass };
}

test('a new lease is no reason to look at all the others', async () => {
  let looks = 0;
  const { leases, fenceMs } = holder(() => void (looks += 1));
  for (let n = 0; n < 200; n++) await leases.take('5000', () => undefined);
  expect([looks <= 2 * 200, fenceMs()]).toEqual([true, 5_000]);
  await leases.take('3000', () => undefined);
  expect(fenceMs()).toBe(3_000);
});

test('LEASES-1: a new lease is not fenced for one that has run out meanwhile', async () => {
  const { leases, time, fenceMs } = holder();
  const lost: string[] = [];
  await leases.take('1000', () => void lost.push('first'));
  time.nowMs = 2_000;
  await leases.take('3000', () => void lost.push('second'));
  expect([lost, fenceMs()]).toEqual([['first'], 3_000]);
});

test('LEASES-4: a lease is lost in the millisecond in which workers fence', async () => {
  const { leases, time, fenceMs } = holder();
  const lost: number[] = [];
  await leases.take('1000.75', () => void lost.push(time.nowMs));
  for (const nowMs of [999.75, 1_000.25]) {
    time.nowMs = nowMs;
    leases.lookIfFenced();
  }
  expect([lost, fenceMs()]).toEqual([[1_000.25], 1_000]);
});

test('CLUSTER-C6: a process that stands still in a look runs nothing longer for it', async () => {
  const { leases, time, fenceMs } = holder(() => void (time.nowMs += 400));
  await leases.take('1000', () => undefined);
  expect(fenceMs()).toBe(1_000);
});

test('CLUSTER-C6: a new lease that lasts longer does not put off the fence of others', async () => {
  const { leases, fenceMs } = holder();
  await leases.take('1000', () => undefined);
  await leases.take('9000', () => undefined);
  expect(fenceMs()).toBe(1_000);
});

test('a lease that comes after the end is given back, and no other is asked for', async () => {
  const { leases, released } = holder();
  const late = leases.take('1000', () => undefined);
  await leases.close();
  expect([await late, await leases.take('2000', () => undefined), released])
    .toEqual([undefined, undefined, ['1000']]);
});

test('a close waits until the cluster knows of a lease that was given back before', async () => {
  const { leases, pass } = holder();
  const lease = await leases.take('1000', () => undefined) as Lease;
  const known = Promise.withResolvers<void>();
  lease.release = () => known.promise;
  leases.release(lease);
  let isClosed = false;
  void leases.close().then(() => (isClosed = true));
  await pass();
  expect(isClosed).toBe(false);
  known.resolve();
  await pass();
  expect(isClosed).toBe(true);
});

test('but not of one that was lost', async () => {
  const { leases, time } = holder();
  const lease = await leases.take('1000', () => undefined) as Lease;
  lease.release = () => Promise.withResolvers<void>().promise;
  time.nowMs = 2_000;
  leases.lookIfFenced();
  await expect(leases.close()).resolves.toBeUndefined();
});

test('PACE-1: a burst of leases leaves timers a turn, and a close gives all back', async () => {
  const { leases, time, released, pass } = holder(() => void (time.nowMs += 1));
  let begun = 0;
  for (let n = 0; n < 200; n++) void leases.take('5000', () => undefined).then(() => (begun += 1));
  await new Promise(setImmediate);
  expect([begun > 0, begun < 100]).toEqual([true, true]);
  const releasedAtClose = leases.close().then(() => released.length);
  await pass();
  expect(await releasedAtClose).toBe(200);
});

test('LEASES-3: many are looked at less often, unless one of them is short', async () => {
  let looks = 0;
  const { leases, pass } = holder(() => void (looks += 1));
  const count = 16_000;
  const roundsIn = async (ms: number): Promise<number> => {
    looks = 0;
    await pass(ms);
    return Math.round(looks / count);
  };
  await Promise.all(Array.from({ length: count }, () => leases.take('9000', () => undefined)));
  await pass(100);
  expect(await roundsIn(1_000)).toBe(2);
  await leases.take('800', () => undefined);
  expect(await roundsIn(1_000)).toBe(5);
});

test('LEASES-3: a few are looked at ten times a second, however short new ones are', async () => {
  let looks = 0;
  const { leases, pass } = holder(() => void (looks += 1));
  for (let n = 0; n < 20; n++) await leases.take('150', () => undefined);
  await pass(100);
  expect(looks).toBe(2 * 20);
});

test('LEASES-3: the pause is by what is left, and a new one cuts it near the fence', async () => {
  let looks = 0;
  const { leases, time, pass } = holder(() => void (looks += 1));
  const count = 16_000;
  await Promise.all(Array.from({ length: count }, () => leases.take('9000', () => undefined)));
  await pass(100);
  [time.nowMs, looks] = [8_600, 0];
  await leases.take('20000', () => undefined);
  await pass(100);
  expect(Math.round(looks / count)).toBe(2);
});
