import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { CONTROL_THREAD } from '../phases.js';
import { child, supervisor, template } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/index.js';
import type { SteppedSystem } from '../testing/index.js';
import { SteppedControl } from '../testing/stepped-control.js';
import { ActorThread } from '../thread.js';

/** What other threads do during the turn that fails. */
let meanwhile = (): void => undefined;

const Frail = actor(import.meta.url, 'Frail', {
  state: {},
  messages: { fail: {} },
  receive: {
    fail: () => {
      meanwhile();
      throw new Error('no');
    },
  },
});

function stepControl({ ends }: SteppedSystem): void {
  ends.find(({ name }) => name === 'control')?.step();
}

test.each([
  ['shutdown', 5_000], ['kill', 0],
])('SUPERVISION-4: a %s that crosses an exit does not fail the next start', async (_how, ms) => {
  const system = steppedSystem({ behaviours: [Frail] });
  const started = system.supervise('T', supervisor({
    strategy: 'oneForAll',
    maxRestarts: 1,
    children: [
      child('a', Frail, {}, { worker: 0 }),
      child('b', Frail, {}, { worker: 1, shutdownMs: ms }),
    ],
  }));
  await system.settle();
  const tree = await started;
  const [a, b] = [tree.ref('a'), tree.ref('b')];
  meanwhile = () => undefined;
  a.tell.fail();
  system.step(0);
  meanwhile = () => stepControl(system);
  b.tell.fail();
  system.step(1, 1);
  // The worker of b is busy until b is to start again.
  for (let round = 0; round < 2; round++) {
    stepControl(system);
    await system.time.run(0);
    system.step(0);
  }
  await system.settle();
  expect(system.events.filter(({ kind }) => kind === 'escalation')).toEqual([]);
  expect([a.incarnation, b.incarnation, b.running]).toEqual([2, 2, true]);
});

const ends: string[] = [];

/** Its terminate never ends. */
const Slow = actor(import.meta.url, 'Slow', {
  init: (_self, name: string) => name,
  messages: {},
  receive: {},
  terminate: ({ state }) => new Promise<void>(() => void ends.push(state)),
});

function controlOf({ main }: SteppedSystem): SteppedControl {
  const { memory, clock, timers, random, askTimeoutMs } = main;
  const parts = { memory, clock, timers, random, askTimeoutMs, index: CONTROL_THREAD };
  return new SteppedControl({
    main, thread: new ActorThread(parts), takeWorker: () => 0, onEvent: () => undefined,
    onPost: () => undefined, place: undefined,
  });
}

test('a kill that was answered does not cut short the stop of a later incarnation', async () => {
  const system = steppedSystem({ behaviours: [Slow] });
  const { time } = system;
  const control = controlOf(system);
  const pass = async (ms: number): Promise<void> => {
    await time.run(ms);
    for (let round = 0; round < 10; round++) {
      for (const end of control.ends) end.step();
      await system.settle();
    }
  };
  const children = [child('a', Slow, 'a'), child('b', Slow, 'b', { shutdownMs: 8_000 })];
  const started = control.trees.supervise('T', supervisor({ children }));
  await pass(0);
  system.exit((await started).ref('b'), 'shutdown');
  for (const ms of [0, 8_000]) await pass(ms);
  control.post({ kind: 'stop' });
  for (const ms of [0, 7_999]) await pass(ms);
  expect(ends).toEqual(['b', 'b']);
  await pass(1);
  expect(ends).toEqual(['b', 'b', 'a']);
});

test('SUPERVISION-6: a system that stops does not wait for the ends on a lost worker', async () => {
  const system = steppedSystem({ behaviours: [Slow, Frail] });
  const control = controlOf(system);
  const pass = async (worker: number): Promise<void> => {
    for (let round = 0; round < 10; round++) {
      for (const end of control.ends) end.step();
      await system.time.run(0);
      system.step(worker);
    }
  };
  const pool = supervisor({ strategy: 'simpleOneForOne', children: template(Frail) });
  const children = [child('a', Slow, 'first'), child('pool', pool)] as const;
  const started = control.trees.supervise('T', supervisor({ children }));
  await pass(0);
  void (await started).supervisor('pool').startChild({}, { worker: 1 });
  await pass(1);
  control.post({ kind: 'stop' });
  await pass(0);
  system.step(1);
  await pass(0);
  expect(ends.at(-1)).toBe('first');
});
