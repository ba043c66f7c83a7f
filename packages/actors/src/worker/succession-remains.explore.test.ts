/**
 * What a worker was in the midst of when it died: an init, an exit, a timer, a send, a reply.
 * @module-tag long
 */
import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { THREAD_OWNER } from '../buffers.js';
import { countDeadLetters } from '../dead-letters.js';
import type { ActorsError } from '../errors.js';
import { DyingWorker, FAR, NEAR } from '../fixtures/dying-worker.js';
import { systemStats } from '../inspect.js';
import { reply, u32 } from '../kinds.js';

let inits = 0;
let onInit = (): void => undefined;
let onAsk = (): void => undefined;
let handled: number[] = [];
let rejectHandler = (): void => undefined;

/** A promise whose reaction the test runs, so that its worker can die in that. */
function awaited(): Promise<void> {
  const promise = new Promise<void>(() => undefined);
  vi.spyOn(promise, 'then').mockImplementation((_fulfilled, rejected) => {
    rejectHandler = () => void rejected?.(new Error('as told'));
    return new Promise(() => undefined);
  });
  return promise;
}

const Keeper = actor(import.meta.url, 'Keeper', {
  init: () => {
    inits += 1;
    onInit();
  },
  messages: { arm: {}, ring: {}, wait: {} },
  receive: {
    arm: (self) => void self.after(5, self.ref).ring(),
    ring: () => undefined,
    wait: awaited,
  },
});

const Noter = actor(import.meta.url, 'Noter', {
  state: {},
  messages: { note: { n: u32 }, arm: {}, ask: reply(u32), wait: {} },
  receive: {
    note: (_self, { n }) => void handled.push(n),
    arm: (self) => void self.after(5, self.ref).note({ n: 0 }),
    wait: awaited,
    ask: (_self, message) => {
      onAsk();
      message.reply(1);
    },
  },
});

function newStage(deathsAt: readonly number[] = []): DyingWorker {
  [inits, handled] = [0, []];
  onInit = onAsk = () => undefined;
  return new DyingWorker([Keeper, Noter], deathsAt);
}

const slotsUsed = ({ main }: DyingWorker): number => systemStats(main).slots.used;

/** Runs a case for each access until its worker outlives it. */
async function atEachAccess(run: (stage: DyingWorker, access: number) => Promise<void>) {
  for (let access = 1, deaths = 1; deaths > 0; access++) {
    const stage = newStage();
    await run(stage, access);
    ({ deaths } = stage);
  }
}

async function outlive(stage: DyingWorker): Promise<void> {
  stage.die(Infinity);
  await stage.settle();
}

test('SUCCESSION-1: an actor whose init has run does not get another', () =>
  atEachAccess(async (stage, access) => {
    onInit = () => void (inits === 1 && stage.die(access));
    stage.spawnOf(Keeper, NEAR, undefined, 0);
    await stage.step();
    await outlive(stage);
    expect([access, inits]).toEqual([access, 1]);
  }));

test.each([
  ['isolate', Keeper], ['shared', Noter],
] as const)('SUCCESSION-1: with %s state, who fails after an await does not go on', (_, Waiter) =>
  atEachAccess(async (stage, access) => {
    const waiter = stage.spawnOf(Waiter, NEAR, undefined);
    waiter.tell.wait();
    await stage.step();
    stage.die(access);
    await stage.step(() => rejectHandler());
    await outlive(stage);
    expect([access, waiter.incarnation, slotsUsed(stage)]).toEqual([access, 2, 0]);
  }));

test('SUCCESSION-1: an actor that has given up its state for an exit does not go on', () =>
  atEachAccess(async (stage, access) => {
    const keeper = stage.spawnOf(Keeper, NEAR, undefined);
    await stage.step();
    const { index } = keeper.id;
    stage.die(access);
    await stage.step(({ scheduler }) => scheduler.lives.end(index, 'crashed'));
    await outlive(stage);
    expect([access, keeper.incarnation]).toEqual([access, 2]);
  }));

test('TIMERS-5: the slot of a timer that was coming due is freed with its lost actor', () =>
  atEachAccess(async (stage, access) => {
    stage.spawnOf(Keeper, NEAR, undefined, 0).tell.arm();
    await stage.step();
    stage.die(access);
    await stage.step(() => stage.time.advance(5));
    await outlive(stage);
    expect([access, slotsUsed(stage)]).toEqual([access, 0]);
  }));

test('TIMERS-6: a waiting message that an exit was cancelling is freed once', () =>
  atEachAccess(async (stage, access) => {
    const noter = stage.spawnOf(Noter, NEAR, {});
    noter.tell.arm();
    await stage.step();
    stage.time.advance(5);
    stage.kill(noter);
    stage.die(access);
    await stage.step(({ scheduler }) => scheduler.drainReady());
    await outlive(stage);
    const later = Array.from({ length: 8 }, (_, n) => n + 1);
    await stage.step((near) => later.forEach((n) => stage.on(near, noter, Noter).tell.note({ n })));
    await stage.settle();
    expect([access, handled, slotsUsed(stage)]).toEqual([access, later, 0]);
  }));

test('SUCCESSION-7: a message that was just being sent overtakes none', () =>
  atEachAccess(async (stage, access) => {
    const noter = stage.spawnOf(Noter, FAR, {});
    noter.tell.note({ n: 1 });
    const { scheduler, thread } = stage.far;
    scheduler.drainReady();
    scheduler.stealing.hand(thread.mail.runQueue.pop(), NEAR);
    await stage.step((near) => {
      const { tell } = stage.on(near, noter, Noter);
      tell.note({ n: 2 });
      stage.die(access);
      tell.note({ n: 3 });
    });
    await outlive(stage);
    const { workerLost } = countDeadLetters(stage.memory);
    const all = handled.length === 3 && workerLost === 0 ? [1, 2, 3] : [1, 2];
    expect([access, handled, slotsUsed(stage)]).toEqual([access, all, 0]);
  }));

test('SURVEY-3: the slot that a worker was giving back survives its successor too', async () => {
  // An adoption writes twice for each of the 63 free slots.
  for (let write = 1, deaths = 2; deaths > 1; write += 50) {
    const stage = newStage([Infinity, write]);
    const slot = stage.main.mail.reserve(0);
    await stage.step(({ thread }) => {
      thread.buffers.allocate(THREAD_OWNER, 1);
      stage.die(2);
      thread.mail.release(slot);
    });
    ({ deaths } = stage);
    expect([write, slotsUsed(stage)]).toEqual([write, 0]);
  }
});

test('DOUBT-1: a reply in the slot of the one before is sent once', () =>
  atEachAccess(async (stage, access) => {
    const noter = stage.spawnOf(Noter, NEAR, {});
    await Promise.all([noter.ask.ask(), stage.settle()]);
    onAsk = () => stage.die(access);
    const outcome = noter.ask.ask().catch(({ code }: ActorsError) => code);
    await stage.step();
    await outlive(stage);
    expect([1, 'ACTORS_RESTARTED']).toContain(await outcome);
    expect([access, slotsUsed(stage)]).toEqual([access, 0]);
  }));
