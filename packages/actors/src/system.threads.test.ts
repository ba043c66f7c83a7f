import { execFile } from 'node:child_process';
import { clearImmediate, setImmediate } from 'node:timers';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { child, createActorSystem, supervisor } from '@ganglion/actors';
import type { ActorRef, ActorSystem, ActorSystemOptions, SystemEvent } from '@ganglion/actors';
import { bytesOf, createHostArena } from '@ganglion/memory';
import { nodeClock } from '@ganglion/runtime';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';

type Fixtures = typeof import('./fixtures/counter.js') &
  typeof import('./fixtures/traffic.js') &
  typeof import('./fixtures/lifecycle.js') &
  typeof import('./fixtures/rivals.js') &
  typeof import('./fixtures/absent.js');

// Worker threads load compiled modules, so the fixtures come from dist, where the build has put
// them.
const dist = new URL('../dist/fixtures/', import.meta.url);
const load = async (name: string): Promise<object> =>
  (await import(new URL(name, dist).href)) as object;
const {
  absent, Auditor, Caller, Counter, Cruncher, Journal, Lingerer, Member, Rival, Room, Sink, Sleeper,
  Source, Spinner, Umpire,
} = {
  ...(await load('counter.js')),
  ...(await load('traffic.js')),
  ...(await load('lifecycle.js')),
  ...(await load('rivals.js')),
  ...(await load('absent.js')),
} as Fixtures;

/** Of turns that are to be ended. The limit is longer than a busy machine stalls a thread. */
const TURNS = { turnReportMs: 300, turnLimitMs: 800 } as const;
const longTurnOf = (behaviour: string, worker: number): unknown => expect.objectContaining({
  kind: 'longTurn', worker, actor: expect.stringMatching(`^${behaviour}#`),
});

const systems: ActorSystem[] = [];
const events: SystemEvent[] = [];
let lasting: ActorSystem;

const onEvent = (event: SystemEvent): void => {
  events.push(event);
};

/** Runs sends until one is refused because the mailbox is full; true if none was. */
function untilFull(send: () => void): boolean {
  try {
    send();
    return true;
  } catch (error) {
    if ((error as { readonly code?: string }).code !== 'ACTORS_MAILBOX_FULL') throw error;
    return false;
  }
}

async function start(options: ActorSystemOptions = {}): Promise<ActorSystem> {
  const system = await createActorSystem({
    workers: 2,
    maxActors: 10_000,
    heapMiB: 32,
    seed: 1,
    onEvent,
    ...options,
  });
  systems.push(system);
  return system;
}

beforeAll(async () => {
  lasting = await start();
  systems.length = 0;
});

beforeEach(() => {
  events.length = 0;
});

afterAll(() => lasting.stop());

afterEach(async () => {
  await Promise.all(systems.splice(0).map((system) => system.stop()));
});

/** What a program among the fixtures prints. */
async function runProgram(
  path: string,
  args: readonly string[] = [],
  flags: readonly string[] = [],
): Promise<string> {
  const program = fileURLToPath(new URL(path, import.meta.url));
  return (await promisify(execFile)(process.execPath, [...flags, program, ...args])).stdout;
}

async function runIdle(measuredMs: number, ...flags: string[]): Promise<Record<string, unknown>> {
  const printed = await runProgram('../dist/fixtures/idle.js', [String(measuredMs)], flags);
  return JSON.parse(printed) as Record<string, unknown>;
}

/** What happened, but for turns that a busy machine made long. */
const happened = (): readonly SystemEvent[] =>
  events.filter(({ kind }) => kind !== 'longTurn' && kind !== 'deadLetter');

const codeOf = (code: string): unknown => expect.objectContaining({ code });

/** Asks again until the answer is what is waited for. */
async function until<T>(ask: () => Promise<T>, done: (answer: T) => boolean): Promise<T> {
  for (;;) {
    const answer = await ask();
    if (done(answer)) return answer;
  }
}

describe('tell and ask', () => {
  test('reach actors of both kinds on both workers', async () => {
    const system = lasting;
    for (const worker of [0, 1]) {
      const counter = system.spawn(Counter, { count: 5 }, { worker });
      counter.tell.increment({ by: 2 });
      expect(await counter.ask.get()).toBe(7);
      const room = system.spawn(Room, { name: 'den' }, { worker });
      room.tell.join({ user: 'ada', note: 'x'.repeat(50_000) });
      expect(await room.ask.size()).toBe(1);
      expect((await room.ask.find({ user: 'ada' }))?.length).toBe(50_000);
      expect(await room.ask.find({ user: 'bob' })).toBeUndefined();
      expect(await room.ask.slow({ user: 'eve' })).toBe('den: eve');
    }
  });

  test('WAITING-1, ACTORS-O4: tellWait sends more than a mailbox holds', async () => {
    const counter = lasting.spawn(Counter, { count: 0 }, { worker: 0 });
    const sent = Array.from({ length: 5_000 }, () => counter.tellWait.increment({ by: 1 }));
    await Promise.all(sent);
    // The last of them may still fill the mailbox, and an ask does not wait for room.
    await vi.waitFor(async () => expect(await counter.ask.get()).toBe(5_000));
  });

  test('refs travel to workers that have not imported their behaviour', async () => {
    const system = lasting;
    const counter = system.spawn(Counter, { count: 1 }, { worker: 0 });
    const caller = system.spawn(Caller, { counter }, { worker: 1 });
    caller.tell.add({ times: 10 });
    expect(
      await until(
        () => caller.ask.read(),
        (count) => count === 11,
      ),
    ).toBe(11);
    const sink = system.spawn(Sink, {}, { worker: 1 });
    const source = system.spawn(Source, { sink, source: 2 }, { worker: 0 });
    source.tell.run({ until: 50 });
    expect(
      await until(
        () => sink.ask.total(),
        (total) => total === 50,
      ),
    ).toBe(50);
  });

  test('ACTORS-O1, -O2: each pair keeps its order, with senders on every thread', async () => {
    const system = lasting;
    const sink = system.spawn(Sink, {}, { worker: 0 });
    const count = 20_000;
    const sources = [0, 1, 2].map((source) =>
      system.spawn(Source, { sink, source }, { worker: source % 2 }),
    );
    for (const source of sources) source.tell.run({ until: count });
    let sent = 0;
    const total = await until(
      () => {
        untilFull(() => {
          for (let burst = 0; burst < 20 && sent < 1_000; burst++, sent++) {
            sink.tell.add({ source: 3, n: sent });
          }
        });
        return sink.ask.total().catch(() => 0);
      },
      (seen) => seen === 3 * count + 1_000,
    );
    expect(total).toBe(3 * count + 1_000);
    expect(await sink.ask.disorder()).toBe(0);
  });

  test('ACTORS_BEHAVIOUR_UNKNOWN: a behaviour that its module does not export', async () => {
    const system = lasting;
    const lost = system.spawn(absent()) as ActorRef;
    const { tell } = lost as unknown as { tell: { go(): void } }; // the fixture hides its messages
    tell.go();
    await expect.poll(() => lost.alive).toBe(false);
    await expect.poll(happened).toEqual([
      {
        kind: 'exit',
        actor: expect.stringMatching(/^Absent#/),
        reason: 'behaviourUnknown',
        text: expect.stringContaining('under the name Absent'),
      },
    ]);
  });

  test('ACTORS_MAIN_MODULE_IMPORTED (ACTORS-T4): the cause comes with its remedy', async () => {
    expect(await runProgram('../dist/fixtures/main-module.js')).toContain(
      'createActorSystem was called on a worker: the main module exports a behaviour, ' +
        'so workers import it. Move behaviours to modules of their own, ' +
        'or create the system only if worker_threads.isMainThread',
    );
  });
});

describe('supervise', () => {
  test('starts children in order; one that crashes keeps mail and refs', async () => {
    const system = await start();
    const journal = system.spawn(Journal);
    const tree = await system.supervise(
      'Club',
      supervisor({
        children: [
          child('a', Member, { name: 'a', journal }, { worker: 1 }),
          child(
            'group',
            supervisor({ children: [child('b', Member, { name: 'b', journal }, { worker: 0 })] }),
          ),
        ],
      }),
    );
    const member = tree.ref('a', Member);
    expect([member.incarnation, member.alive]).toEqual([1, true]);
    const asked = [member.ask.count(), member.ask.crash(), member.ask.count(), member.ask.count()];
    const outcomes = await Promise.allSettled(asked);
    expect(outcomes).toEqual([
      { status: 'fulfilled', value: 1 },
      { status: 'rejected', reason: codeOf('ACTORS_RESTARTED') },
      { status: 'fulfilled', value: 1 },
      { status: 'fulfilled', value: 2 },
    ]);
    expect(member.incarnation).toBe(2);
    expect(await journal.ask.read()).toEqual(['start a', 'start b', 'end a crashed', 'start a']);
    expect(happened()).toEqual([
      {
        kind: 'restart',
        child: 'Club/a',
        reason: 'crashed',
        text: 'crash on request',
        delayMs: 0,
        restarts: 1,
      },
    ]);
    await system.stop();
    expect(member.alive).toBe(false);
  });

  test('exit signals restart, or end for good, by the type of the child', async () => {
    const system = lasting;
    const journal = system.spawn(Journal);
    const tree = await system.supervise(
      'Types',
      supervisor({
        children: [
          child('p', Member, { name: 'p', journal }),
          child('t', Member, { name: 't', journal }, { restart: 'transient' }),
          child('n', Member, { name: 'n', journal }, { restart: 'temporary' }),
        ],
      }),
    );
    const [p, t, n] = ['p', 't', 'n'].map((path) => tree.ref(path, Member)) as [
      ActorRef<typeof Member>,
      ActorRef<typeof Member>,
      ActorRef<typeof Member>,
    ];
    const waiting = [p.ask.wait(), t.ask.wait(), n.ask.wait()];
    const mail = (): readonly number[] => {
      const types = system.inspect().children.find(({ id }) => id === 'Types');
      return types?.children.map(({ mailbox }) => mailbox) ?? [];
    };
    await expect.poll(mail).toEqual([0, 0, 0]);
    expect([
      system.exit(p, 'killed'),
      system.exit(t, 'normal'),
      system.exit(n, 'shutdown'),
    ]).toEqual([true, true, true]);
    expect(await Promise.allSettled(waiting)).toEqual([
      { status: 'rejected', reason: codeOf('ACTORS_RESTARTED') },
      { status: 'rejected', reason: codeOf('ACTORS_EXITED') },
      { status: 'rejected', reason: codeOf('ACTORS_EXITED') },
    ]);
    expect(await p.ask.count()).toBe(1);
    await expect.poll(() => [p.alive, t.alive, n.alive]).toEqual([true, false, false]);
    expect(system.exit(n, 'killed')).toBe(false);
    // Three actors on two workers: only the lines of each have an order.
    expect((await journal.ask.read()).toSorted()).toEqual([
      'end n shutdown',
      'end t normal',
      'start n',
      'start p',
      'start p',
      'start t',
    ]);
  });

  test('ACTORS-O5: queued asks end when the supervisor gives up; the tree is gone', async () => {
    const system = lasting;
    const journal = system.spawn(Journal);
    const tree = await system.supervise(
      'Fragile',
      supervisor({
        maxRestarts: 1,
        backoff: 'none',
        children: [child('a', Member, { name: 'a', journal, failsFrom: 2 })],
      }),
    );
    const member = tree.ref('a', Member);
    const outcomes = await Promise.allSettled([
      member.ask.crash(),
      member.ask.count(),
      member.ask.count(),
    ]);
    expect(outcomes.map((outcome) => outcome.status === 'rejected' && outcome.reason.code)).toEqual(
      ['ACTORS_RESTARTED', 'ACTORS_EXITED', 'ACTORS_EXITED'],
    );
    expect(member.alive).toBe(false);
    await expect.poll(() => happened().at(-1)).toEqual({
      kind: 'escalation',
      supervisor: 'Fragile',
      text: expect.stringContaining('init 2 fails'),
    });
    expect(system.inspect().children.find(({ id }) => id === 'Fragile')?.children[0]).toMatchObject(
      {
        id: 'a',
        state: 'exited',
      },
    );
  });

  test('ACTORS_START_FAILED: nothing is left of a tree whose child does not start', async () => {
    const system = lasting;
    const journal = system.spawn(Journal);
    const spec = supervisor({
      children: [
        child('a', Member, { name: 'a', journal }),
        child('b', Member, { name: 'b', journal, failsFrom: 1 }),
      ],
    });
    await expect(system.supervise('Broken', spec)).rejects.toThrow(
      'Broken/b did not start (startFailed: init 1 fails)',
    );
    expect(await journal.ask.read()).toEqual(['start a', 'end a shutdown']);
    expect(system.inspect().children.map(({ id }) => id)).not.toContain('Broken');
    await expect(
      system.supervise('Broken', supervisor({ children: [child('x', absent())] })),
    ).rejects.toThrow('under the name Absent');
  });

  test('ACTORS_START_FAILED: an init that never settles', async () => {
    const spec = supervisor({
      children: [child('a', Sleeper, undefined, { startTimeoutMs: 50 })],
    });
    await expect(lasting.supervise('Late', spec)).rejects.toThrow(
      'Late/a did not start (startFailed: its start took longer than 50 ms)',
    );
  });

  test('inspect shows the tree, restarts, workers and mail', async () => {
    const system = lasting;
    const journal = system.spawn(Journal, undefined, { worker: 0 });
    const tree = await system.supervise(
      'Seen',
      supervisor({ children: [child('a', Member, { name: 'a', journal }, { worker: 1 })] }),
    );
    const member = tree.ref('a', Member);
    await expect(member.ask.crash()).rejects.toThrow(codeOf('ACTORS_RESTARTED'));
    await member.ask.count();
    void member.ask.wait().catch(() => undefined);
    void member.ask.count().catch(() => undefined);
    await expect
      .poll(() => system.inspect().children.find(({ id }) => id === 'Seen')?.children[0])
      .toEqual({
        id: 'a',
        kind: 'actor',
        behaviour: 'Member',
        state: 'running',
        lastExit: 'crashed',
        restarts: 1,
        worker: 1,
        mailbox: 1,
        dropped: 0,
        turnMs: expect.any(Number) as number,
        presentTurnMs: undefined,
        children: [],
      });
    expect(() => tree.ref('b', Member)).toThrow('the tree Seen has no actor at b');
    expect(() => tree.ref('a', Counter)).toThrow('does not behave as Counter');
    await expect(system.supervise('Seen', supervisor({ children: [] }))).rejects.toThrow(
      'is supervised already',
    );
  });
});

describe('failures under load', { tags: 'long' }, () => {
  test('restarts in the middle of traffic lose the message in hand only', async () => {
    const system = lasting;
    const tree = await system.supervise(
      'T',
      supervisor({
        maxRestarts: 1_000,
        backoff: 'none',
        children: [child('sink', Sink, {}, { worker: 0 })],
      }),
    );
    const sink = tree.ref('sink', Sink);
    const source = system.spawn(Source, { sink, source: 0 }, { worker: 1 });
    source.tell.run({ until: 30_000 });
    let crashes = 0;
    while (crashes < 20) {
      if (untilFull(() => sink.tell.crash())) crashes += 1;
      await sink.ask.total().catch(() => 0);
    }
    await expect.poll(() => sink.incarnation, { timeout: 5_000 }).toBe(21);
    // Each restart begins at next0 = 0, so one message after it is out of order, and no more.
    // While the source still sends, a full mailbox may refuse the ask; the disorder never falls.
    const disorder = (): Promise<number> => sink.ask.disorder().catch(() => Number.NaN);
    await expect.poll(disorder, { timeout: 5_000 }).toBeLessThanOrEqual(1);
  });

  test('ACTORS-O5: an actor killed at any stage of an exchange ends every ask', async () => {
    const system = lasting;
    const journal = system.spawn(Journal);
    const tree = await system.supervise(
      'Stages',
      supervisor({
        maxRestarts: 1_000,
        backoff: 'none',
        children: [child('a', Member, { name: 'a', journal }, { worker: 1 })],
      }),
    );
    const member = tree.ref('a', Member);
    for (let round = 0; round < 60; round++) {
      const asks = [member.ask.count(), member.ask.count(), member.ask.wait({ timeoutMs: 100 })];
      const settled = Promise.allSettled(asks);
      for (let hops = 0; hops < round % 7; hops++) await new Promise(setImmediate);
      system.exit(member, 'killed');
      const codes = (await settled).map((outcome) =>
        outcome.status === 'fulfilled' ? 'replied' : (outcome.reason.code as string),
      );
      expect(['replied', 'ACTORS_RESTARTED']).toContain(codes[0]);
      expect(['replied', 'ACTORS_RESTARTED']).toContain(codes[1]);
      // A kill that came before the wait was handled leaves it to the next incarnation.
      expect(['ACTORS_RESTARTED', 'ACTORS_ASK_TIMEOUT']).toContain(codes[2]);
      system.exit(member, 'killed');
    }
  });

  test('ACTORS_NO_REPLY, ACTORS_ASK_TIMEOUT: no reply, and no end of the handler', async () => {
    const system = lasting;
    const member = system.spawn(Member, { name: 'a', journal: system.spawn(Journal) });
    await expect(member.ask.forget()).rejects.toThrow(
      /Member#\d+, asked for forget, ended its handler without a reply/,
    );
    await expect(member.ask.wait({ timeoutMs: 30 })).rejects.toThrow(
      /Member#\d+, asked for wait, did not reply within 30 ms/,
    );
  });

  test('ACTORS-T3: a turn without end is reported, and its worker has a successor', async () => {
    const system = await start(TURNS);
    const member = system.spawn(
      Member,
      { name: 'a', journal: system.spawn(Journal) },
      { worker: 0 },
    );
    const counter = system.spawn(Counter, {}, { worker: 1 });
    await member.ask.count();
    const waiting = member.ask.count();
    member.tell.spin();
    await waiting;
    const hanging = member.ask.count();
    expect(await counter.ask.get()).toBe(0);
    await expect(hanging).rejects.toThrow(
      expect.objectContaining({
        code: 'ACTORS_EXITED',
        message: expect.stringContaining('stuck: a turn took longer than 800 ms'),
      }),
    );
    expect(await counter.ask.get()).toBe(0);
    await expect.poll(() => happened()).toMatchObject([
      { kind: 'workerLost', worker: 0 },
      { kind: 'exit', reason: 'stuck' },
      { kind: 'exit', reason: 'workerLost' },
    ]);
    const loss = events.findIndex(({ kind }) => kind === 'workerLost');
    expect(events.slice(0, loss)).toContainEqual(longTurnOf('Member', 0));
    expect(events).toContainEqual(expect.objectContaining({ kind: 'longTurn', message: 'spin' }));
  });

  test('KERNELS-H1: the time of native calls counts for no limit of turns', async () => {
    const system = await start(TURNS);
    const cruncher = system.spawn(Cruncher, {}, { worker: 0 });
    expect(await cruncher.ask.crunchNatively({ ms: 1_500 })).toBe(1_500);
    expect(events).not.toContainEqual(longTurnOf('Cruncher', 0));
    expect(happened()).toEqual([]);
    await expect(cruncher.ask.crunch({ ms: 4_000 })).rejects.toThrow('took longer than 800 ms');
  });

  test('WATCHDOG-1, -2: a loop in an init or after an await ends its worker', async () => {
    const system = await start(TURNS);
    const spec = supervisor({ children: [child('a', Spinner, undefined, { worker: 1 })] });
    await expect(system.supervise('Spins', spec)).rejects.toThrow('Spins/a did not start (stuck');
    const member = system.spawn(
      Member,
      { name: 'a', journal: system.spawn(Journal, undefined, { worker: 1 }) },
      { worker: 0 },
    );
    await member.ask.count();
    member.tell.spinLater();
    await expect(member.ask.count()).rejects.toThrow('exited (workerLost');
    await expect.poll(() => happened()).toMatchObject([
      { kind: 'workerLost', worker: 1 },
      { kind: 'workerLost', worker: 0 },
      { kind: 'exit', reason: 'workerLost' },
    ]);
  });
});

describe('stop', () => {
  test('SUPERVISION-1: ends the trees in reverse order and fails what waits', async () => {
    const system = await start();
    const journal = system.spawn(Journal);
    const ends: string[] = [];
    const waiting: Promise<unknown>[] = [];
    for (const [id, names] of [['One', ['a', 'b']], ['Two', ['c', 'd']]] as const) {
      // On one worker, whose replies come in order: an ask in hand fails when its actor exits.
      const children = names.map((name) => child(name, Member, { name, journal }, { worker: 1 }));
      const tree = await system.supervise(id, supervisor({ children }));
      for (const name of names) {
        const member = tree.ref(name, Member);
        const asked = member.ask.wait({ timeoutMs: 30_000 });
        waiting.push(asked.catch(({ code }: { code: string }) => ends.push(`${name} ${code}`)));
        await expect.poll(() => system.inspectActor(member).mailbox).toBe(0);
      }
    }
    const stopped = system.stop();
    expect(system.stop()).toBe(stopped);
    await Promise.all([stopped, ...waiting]);
    expect(ends).toEqual(['d', 'c', 'b', 'a'].map((name) => `${name} ACTORS_EXITED`));
    expect(() => system.spawn(Counter)).toThrow(codeOf('ACTORS_SYSTEM_STOPPED'));
    await expect(system.supervise('Three', supervisor({ children: [] }))).rejects.toThrow(
      codeOf('ACTORS_SYSTEM_STOPPED'),
    );
    await expect(journal.ask.read()).rejects.toThrow(codeOf('ACTORS_SYSTEM_STOPPED'));
  });

  test('ASK-1: a reply that has come is given, also to a main thread that was busy', async () => {
    const system = await start();
    // This goes on within a message of the control thread, whose next ones then come first.
    const tree = await system.supervise('Last', supervisor({ children: [child('a', Counter)] }));
    const counter = tree.ref('a');
    const asked = counter.ask.get({ timeoutMs: 30_000 });
    counter.tell.stop();
    const untilMs = nodeClock().monotonicMs() + 20_000;
    while (counter.incarnation === 1 && nodeClock().monotonicMs() < untilMs);
    const stopped = system.stop();
    // The stall in which the other threads end. The outcome is the same if they take longer.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
    expect(await asked).toBe(0);
    await stopped;
  });

  test('ends a start that is pending', async () => {
    const system = await start();
    const spec = supervisor({ children: [child('a', Sleeper)] });
    const pending = system.supervise('Pending', spec).then(
      () => 'started',
      ({ message }: Error) => message,
    );
    await system.stop();
    expect(await pending).toBe('Pending/a did not start (shutdown)');
  });

  test('completes when a worker is lost meanwhile', async () => {
    const system = await start({ ...TURNS, turnLimitMs: 2_000 }); // the stop must begin before
    const journal = system.spawn(Journal, undefined, { worker: 0 });
    const options = { worker: 1, shutdownMs: 100 };
    const tree = await system.supervise(
      'Stuck',
      supervisor({ children: [child('a', Member, { name: 'a', journal }, options)] }),
    );
    tree.ref('a', Member).tell.spin();
    await expect.poll(() => events).toContainEqual(longTurnOf('Member', 1));
    await system.stop();
    const text = 'a turn took longer than 2000 ms';
    expect(happened()).toEqual([{ kind: 'workerLost', worker: 1, text }]);
  });
});

test('ACTORS-S3: the option `reductions` reaches the workers', async () => {
  const system = await start({ workers: 1, reductions: 2 });
  const [first, second, umpire] = [system.spawn(Rival), system.spawn(Rival), system.spawn(Umpire)];
  umpire.tell.begin({ first, second, count: 50 });
  const handled = await until(() => umpire.ask.handled(), ({ length }) => length === 100);
  // Either may be the first, and the watchdog may end a turn sooner.
  expect(new Set(handled.slice(0, 3))).toEqual(new Set([1, 2]));
});

describe('ACTORS-T2: an idle system with far timers', () => {
  // V8 compacts each idle heap once, at a multiple of 8 s that nobody can foresee: 90 ms of CPU.
  const long = { tags: 'long', timeout: 90_000 };
  test('takes less than 1 % of a CPU for 10 s, apart from V8 compacting', long, async () => {
    expect((await runIdle(10_000, '--no-memory-reducer')).share).toBeLessThan(0.01);
  });

  test('does so at once, wakes no worker without work, and one for what comes', async () => {
    const { share, idle, asked } = await runIdle(3_000);
    expect(share).toBeLessThan(0.01);
    expect({ idle, asked }).toEqual({ idle: [0, 0], asked: [0, 1] });
  });
});

test('WORKERS-8: at a stop, a terminate has its reply from another worker', async () => {
  const arena = createHostArena({ id: 1, sizeBytes: 1 });
  const system = await start({ arenas: [arena] });
  const counter = system.spawn(Counter, { count: 7 }, { worker: 1 });
  await system.spawn(Auditor, counter, { worker: 0 }).ask.ready();
  await system.stop();
  expect(bytesOf(arena)[0]).toBe(7);
});

test('LAST-ENDS-1: a stop kills and names an actor whose terminate does not end', async () => {
  const system = await start({ workers: 1 });
  await system.spawn(Lingerer).ask.ready();
  await system.stop();
  expect(happened()).toMatchObject([{ kind: 'exit', actor: 'Lingerer#1', reason: 'killed' }]);
});

test('ACTORS-T2: the main thread yields to libuv, though a reply is always there', async () => {
  const [askers, rounds] = [100, 8];
  const room = (await start({ workers: 1, heapMiB: 128 })).spawn(Room, { name: 'hall' });
  // An answer takes longer to read than to write.
  room.tell.join({ user: 'ada', note: 'é'.repeat(100_000) });
  const answers = { sinceTurn: 0, most: 0 };
  const turn = (): void => {
    answers.sinceTurn = 0;
    next = setImmediate(turn);
  };
  let next = setImmediate(turn);
  await Promise.all(Array.from({ length: askers }, async () => {
    for (let round = 0; round < rounds; round += 1) {
      await room.ask.find({ user: 'ada' });
      answers.most = Math.max(answers.most, ++answers.sinceTurn);
    }
  })).finally(() => clearImmediate(next));
  expect(answers.most).toBeLessThanOrEqual(4 * askers);
});
