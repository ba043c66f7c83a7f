import { seededRandom } from '@ganglion/runtime';
import type { Thread, ThreadHandler, ThreadOptions } from '@ganglion/runtime/contract';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { SystemEvent } from '../contract/system.js';
import { u32 } from '../kinds.js';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import { MAX_WORKERS } from '../limits.js';
import { CONTROL_THREAD } from '../phases.js';
import type { FromWorker, ToWorker, WorkerData } from '../protocol.js';
import { MARKED } from '../ready-mark.js';
import { steppedSystem } from '../testing/index.js';
import { ActorThread } from '../thread.js';
import { workerThread } from '../worker-threads.js';
import { Workers } from './workers.js';

const { sendActor, sendSlot } = ThreadBlock.word;

const Idle = actor('file:///idle.js', 'Idle', {
  state: { n: u32 },
  messages: { add: { n: u32 } },
  receive: { add: () => undefined },
});

/** A worker's thread that a test plays. */
interface Played {
  readonly data: WorkerData;
  readonly heard: readonly ToWorker['kind'][];
  say(message: FromWorker): void;
  exit(): void;
}

/** Two workers of played threads, both ready; each look finds its actor unless it is elusive. */
function staged(seed = 0) {
  const system = steppedSystem({ behaviours: [Idle], workers: 2 });
  const { memory, time } = system;
  const actors = [0, 1].map((worker) => system.spawn(worker, Idle, {}).id.index);
  const parts = { memory, ...time, random: seededRandom(0), askTimeoutMs: 1_000 };
  const thread = new ActorThread({ ...parts, index: CONTROL_THREAD });
  const started: Played[] = [];
  const looks: (readonly [worker: number, actor: number, slot: number])[] = [];
  const events: SystemEvent[] = [];
  const elusive = new Set<number | undefined>();
  const silent = new Set<number>();
  const start = ({ data }: ThreadOptions, handler: ThreadHandler): Thread => {
    const { worker } = data as WorkerData;
    const say = (message: FromWorker): void => handler.onMessage(message);
    const heard: ToWorker['kind'][] = [];
    started.push({ data: data as WorkerData, heard, say, exit: () => handler.onExit(7) });
    const post = (message: unknown): void => {
      const told = message as ToWorker;
      heard.push(told.kind);
      if (told.kind !== 'look' || silent.has(worker)) return;
      if (told.doubt !== undefined) looks.push([worker, told.doubt.actor, told.doubt.slot]);
      const found = !elusive.has(told.doubt?.actor);
      queueMicrotask(() => say({ kind: 'looked', request: told.request, found }));
    };
    const terminate = (): Promise<void> => Promise.resolve().then(() => handler.onExit(1));
    return { id: started.length, post, terminate };
  };
  const fixed = {
    sizes: memory.sizes, shared: memory.region.memory, arenas: [], seed, askTimeoutMs: 1_000,
    checks: 'development', cpus: [], scheduling: { reductions: 2_000, stealThreshold: 3 },
    outside: { cluster: undefined, pinning: undefined, scheduler: undefined, tracer: undefined },
  } as const;
  const lost: string[] = [];
  const workers = new Workers({
    data: {
      ...fixed, turnReportMs: 20, turnLimitMs: 5_000, stackMiB: 4, workerHeapMiB: 64,
      workerYoungHeapMiB: 8,
    },
    thread,
    threads: { cpuCount: 2, start },
    entry: new URL('none:'),
    clock: time.clock,
    timers: time.timers,
    emit: (event) => events.push(event),
    onReady: () => undefined,
    onDeath: () => undefined,
    onSuccession: () => undefined,
    onRequest: () => undefined,
    onOwnInDoubt: () => undefined,
    onOwnDoubt: () => true,
    beforeSuccession: () => undefined,
    onMainInDoubt: () => undefined,
    onLost: (_, text) => lost.push(text),
  });
  workers.start();
  for (const { say } of started) say({ kind: 'ready' });
  const { words } = thread;
  const block = memory.region.plan.sections.threads.word +
    (workerThread(0, 2) * ThreadBlock.size) / 4;
  const sends = (index: number, slot: number): void => {
    words[block + sendActor] = index;
    words[block + sendSlot] = slot;
  };
  return { workers, started, looks, events, lost, sends, actors, time, elusive, silent, system };
}

test('WORKERS-2: what a dead worker was sending is looked after by and by', async () => {
  const { started, looks, events, sends, actors } = staged();
  sends(actors[1] ?? 0, 9);
  started[0]?.exit();
  expect(started.map(({ data }) => [data.worker, data.death?.reason])).toEqual([
    [0, undefined], [1, undefined], [0, 'crashed'],
  ]);
  sends(0, 0);
  await new Promise((resolve) => void setImmediate(resolve));
  expect(looks).toEqual([]);
  started[2]?.say({ kind: 'ready' });
  await new Promise((resolve) => void setImmediate(resolve));
  expect(looks).toEqual([[1, actors[1], 9]]);
  expect(events.map(({ kind }) => kind)).toEqual(['workerLost']);
});

test('WORKERS-2: not before every worker has handled its stacks, or its successor', async () => {
  const { started, looks, sends, silent, actors: [own = 0] } = staged();
  sends(own, 9);
  started[0]?.exit();
  sends(0, 0);
  silent.add(1);
  started[2]?.say({ kind: 'ready' });
  await new Promise((resolve) => void setImmediate(resolve));
  started[1]?.exit();
  await new Promise((resolve) => void setImmediate(resolve));
  expect(looks).toEqual([]);
  silent.clear();
  started[3]?.say({ kind: 'ready' });
  await new Promise((resolve) => void setImmediate(resolve));
  expect(looks).toEqual([[0, own, 9]]);
});

test('SUCCESSION-7: a successor is told of every doubt that nobody has looked after', async () => {
  const { started, sends, actors: [own = 0] } = staged();
  sends(own, 9);
  started[0]?.exit();
  sends(0, 0);
  started[2]?.say({ kind: 'ready' });
  started[1]?.exit();
  started[3]?.say({ kind: 'ready' });
  await new Promise((resolve) => void setImmediate(resolve));
  started[3]?.exit();
  const told = started.slice(2).map(({ data }) => data.doubts.map(({ slot }) => slot));
  expect(told).toEqual([[9], [9, 0], [0]]);
});

test('NOTICE-2: the mark of a dead pusher does not outlive an actor that has ended', async () => {
  const { started, sends, system, actors: [, ended = 0] } = staged();
  const { words, mail } = system.workers[0].thread;
  const block = system.main.blockOf(ended);
  await system.settle();
  words[block + ActorBlock.word.ready] = mail.notices.pusher + workerThread(1, 2);
  words[block + ActorBlock.word.owner] = 0;
  sends(ended, 0);
  started[0]?.exit();
  started[2]?.say({ kind: 'ready' });
  await new Promise((resolve) => void setImmediate(resolve));
  expect(words[block + ActorBlock.word.ready]).toBe(MARKED);
});

test('WORKERS-4: so is what a successor was sending that died before it was ready', async () => {
  const { started, looks, sends, actors: [own = 0, other = 0] } = staged();
  sends(other, 9);
  started[0]?.exit();
  sends(own, 11);
  started[2]?.exit();
  sends(0, 0);
  started[3]?.exit();
  expect(started[4]?.data.death).toEqual(started[2]?.data.death);
  started[4]?.say({ kind: 'ready' });
  await new Promise((resolve) => void setImmediate(resolve));
  expect(looks).toEqual([[1, other, 9], [0, own, 11]]);
});

test('WORKERS-5: a doubt that no look settles is told of, kept, and delays no other', async () => {
  const { started, looks, events, sends, time, elusive, actors: [own = 0, other = 0] } = staged();
  elusive.add(other);
  sends(other, 9);
  started[0]?.exit();
  sends(own, 11);
  started[2]?.exit();
  started[3]?.say({ kind: 'ready' });
  const after = async (ms: number): Promise<typeof looks> => {
    time.advance(ms);
    await new Promise((resolve) => void setImmediate(resolve));
    return looks.splice(0);
  };
  expect((await after(0)).slice(99)).toEqual([[1, other, 9], [0, own, 11]]);
  expect(await after(1_000)).toHaveLength(100);
  elusive.clear();
  expect(await after(1_000)).toEqual([[1, other, 9]]);
  expect(await after(1_000)).toEqual([]);
  expect(events.slice(2)).toEqual([{ kind: 'mailInDoubt', worker: 0, actor: `Idle#${other}` }]);
});

test('WORKERS-6: a successor that is never ready is replaced, by one with more time', async () => {
  const { started, events, time } = staged();
  const startedAfter = async (ms: number): Promise<number> => {
    await time.run(ms);
    return started.length;
  };
  started[0]?.exit();
  expect([await startedAfter(24_999), await startedAfter(2)]).toEqual([3, 4]);
  const text = 'a successor was not ready after 25000 ms';
  expect(events.at(-1)).toEqual({ kind: 'workerLost', worker: 0, text });
  expect([await startedAfter(44_000), await startedAfter(2_000)]).toEqual([4, 5]);
  started[4]?.say({ kind: 'ready' });
  expect(await startedAfter(1_000_000)).toBe(5);
});

test('WORKERS-6: the third successor in a row that is never ready ends the system', async () => {
  const { started, lost, time } = staged();
  started[0]?.exit();
  await time.run(134_000);
  expect(lost).toEqual([]);
  await time.run(1_000_000);
  expect(lost).toEqual(['a successor was not ready after 65000 ms']);
  expect(started).toHaveLength(5);
});

test('WORKERS-7: a successor that is ready when it is being ended runs no turn', async () => {
  const { started, time } = staged();
  started[0]?.exit();
  time.advance(25_000);
  started[2]?.say({ kind: 'ready' });
  await time.run(0);
  expect(started[3]?.data.death).toEqual(started[2]?.data.death);
  started[3]?.say({ kind: 'ready' });
  expect(started.map(({ heard }) => heard)).toEqual([[], [], [], ['run']]);
});

test('a successor has a seed that can be one, also in a system with the largest', () => {
  const { started } = staged(Number.MAX_SAFE_INTEGER - MAX_WORKERS - 1);
  started[0]?.exit();
  expect(started.map(({ data }) => Number.isSafeInteger(data.seed))).toEqual([true, true, true]);
});

test('a worker that dies while it ends its actors is an event, as no other is', async () => {
  const { workers, started, events, time } = staged();
  const stopped = workers.stop(() => undefined);
  started[0].say({ kind: 'ended' });
  started[1].exit();
  await time.run(0);
  started[0].say({ kind: 'stopped' });
  await stopped;
  expect(events).toEqual([expect.objectContaining({ kind: 'workerLost', worker: 1 })]);
});

test('LAST-ENDS-1: a worker that does not stop is ended, and an event says so', async () => {
  const { workers, started, events, time } = staged();
  const stopped = workers.stop(() => undefined);
  await time.run(6_900);
  started[0].say({ kind: 'ended' });
  expect(events).toEqual([]);
  await time.run(200);
  started[0].say({ kind: 'stopped' });
  await stopped;
  await time.run(10_000);
  const text = 'it did not stop within 7000 ms';
  expect(events).toEqual([{ kind: 'workerLost', worker: 1, text }]);
});
