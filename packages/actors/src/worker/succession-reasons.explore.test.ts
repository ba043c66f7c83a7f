/**
 * What monitors and links hear of an exit in whose midst its worker dies.
 * @module-tag long
 */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { DyingWorker, FAR, NEAR } from '../fixtures/dying-worker.js';
import { ref } from '../kinds.js';
import { ThreadBlock } from '../layouts.js';
import { ifRoom } from '../remote/stand-ins.js';

/** An access that none comes to. Unlike Infinity it gives all successors the same kind of words. */
const NEVER = Number.MAX_SAFE_INTEGER;

let heard: string[] = [];

const Isolate = actor(import.meta.url, 'Isolate', {
  init: () => undefined,
  messages: { quit: {} },
  receive: { quit: (self) => self.stop() },
});

const Shared = actor(import.meta.url, 'Shared', {
  state: {},
  messages: { quit: {} },
  receive: { quit: (self) => self.stop() },
});

const Hearer = actor(import.meta.url, 'Hearer', {
  state: {},
  messages: { watch: { other: ref() } },
  receive: {
    watch: (self, { other }) => {
      self.monitor(other);
      self.link(other);
    },
  },
  down: (_self, { reason, incarnation }) => void heard.push(`${reason} ${incarnation}`),
  exited: (_self, { reason, incarnation }) => void heard.push(`${reason} ${incarnation}`),
});

interface Case {
  readonly behaviour: typeof Isolate | typeof Shared;
  /** 0 = nobody restarts it. */
  readonly restartType: number;
  readonly reason: 'normal' | 'killed';
}

/** @param write of the successor, at which it dies too */
async function play({ behaviour, restartType, reason }: Case, access: number, write = NEVER) {
  heard = [];
  const stage = new DyingWorker([Isolate, Shared, Hearer], [Infinity, write, NEVER]);
  const other = stage.spawnOf(behaviour, NEAR, {}, restartType) as ActorRef<typeof Shared>;
  for (let hearers = 0; hearers < 2; hearers++)
    stage.spawnOf(Hearer, FAR, {}).tell.watch({ other });
  await stage.settle();
  if (reason === 'killed') stage.kill(other);
  else other.tell.quit();
  stage.die(access);
  await stage.step();
  stage.die(NEVER);
  await stage.settle();
  // A `quit` that has waited ends the next start.
  heard = heard.filter((told) => told !== 'normal 2');
  const at = `${access} and ${write}`;
  expect(heard, `at ${at}`).toEqual([heard[0], heard[0], heard[0], heard[0]]);
  expect([`${reason} 1`, 'stuck 1', 'workerLost 1'], `at ${at}`).toContain(heard[0]);
  return { deaths: stage.deaths, isOwnReason: heard[0] === `${reason} 1` };
}

const CASES = [Isolate, Shared].flatMap((behaviour) => [0, 1].flatMap((restartType) =>
  (['normal', 'killed'] as const).map((reason) => ({ behaviour, restartType, reason }))));

test.for(CASES)(
  'SUCCESSION-8: all hear one reason: $behaviour.name, restart type $restartType, $reason',
  { timeout: 120_000 },
  async (one) => {
    let access = 1;
    while ((await play(one, access)).deaths > 0) access += 1;
    expect(access).toBeGreaterThan(50);
  },
);

test.for([0, 1])(
  'SUCCESSION-8: also if the successor dies too, with restart type %i',
  { timeout: 120_000 },
  async (restartType) => {
    const one = { behaviour: Isolate, restartType, reason: 'normal' } as const;
    let first = 1;
    while (!(await play(one, first)).isOwnReason) first += 1;
    // Some have been told by then.
    for (const access of [first, first + 60]) {
      let write = 1;
      while ((await play(one, access, write)).deaths > 1) write += 1;
      expect(write).toBeGreaterThan(50);
    }
  },
);

/** Runs a case for each access until its worker outlives it. */
async function atEachAccess(run: (stage: DyingWorker, access: number) => Promise<void>) {
  for (let access = 1, deaths = 1; deaths > 0; access++) {
    heard = [];
    const stage = new DyingWorker([Isolate, Shared, Hearer], [Infinity, NEVER]);
    await run(stage, access);
    ({ deaths } = stage);
  }
}

/** On the worker that dies, with a monitor and a link. */
function watched(stage: DyingWorker): ActorRef<typeof Shared> {
  const other = stage.spawnOf(Shared, NEAR, {}, 0);
  stage.spawnOf(Hearer, FAR, {}).tell.watch({ other });
  return other;
}

async function dieAt(stage: DyingWorker, access: number): Promise<void> {
  stage.die(access);
  await stage.step();
  stage.die(NEVER);
  await stage.settle();
}

test('SUCCESSION-8: no note of an end stays, which the next would be told by', () =>
  atEachAccess(async (stage, access) => {
    const first = watched(stage);
    await stage.settle();
    stage.kill(first);
    await dieAt(stage, access);
    const { words, mail } = stage.near.thread;
    const noted = words[mail.threadBlock + ThreadBlock.word.endingExit];
    expect([access, heard, noted]).toEqual([access, ['killed 1', 'killed 1'], 0]);
  }));

test('SUCCESSION-8: an end that was noted and not begun gives its block back once at most', () =>
  atEachAccess(async (stage, access) => {
    const first = watched(stage);
    await stage.settle();
    const { free } = stage.memory.indices;
    first.tell.quit();
    await dieAt(stage, access);
    expect(stage.memory.indices.free, `at ${access}`).toBeLessThanOrEqual(free + 1);
  }));

test('SUCCESSION-6: who gets the block that a successor has given back lives', () =>
  atEachAccess(async (stage, access) => {
    const { indices } = stage.memory;
    const first = watched(stage);
    while (indices.free > 0) stage.spawnOf(Shared, FAR, {}, 0);
    await stage.settle();
    first.tell.quit();
    let next: ActorRef | undefined;
    let freeAtDeath: number | undefined;
    stage.beforeWrite = () => {
      if (stage.deaths === 0) return;
      freeAtDeath ??= indices.free;
      if (freeAtDeath === 0 && indices.free > 0 && next === undefined)
        next = ifRoom(() => stage.spawnOf(Shared, NEAR, {}, 0));
    };
    await dieAt(stage, access);
    expect([access, next?.alive ?? true]).toEqual([access, true]);
  }));

test('SUCCESSION-8: a start in which the worker dies has not the reason of the exit before', () =>
  atEachAccess(async (stage, access) => {
    const other = stage.spawnOf(Isolate, NEAR, {});
    stage.spawnOf(Hearer, FAR, {}).tell.watch({ other });
    await stage.settle();
    stage.kill(other);
    await stage.step();
    stage.die(access);
    await stage.settle();
    expect([access, heard.includes('killed 2')]).toEqual([access, false]);
  }));
