/** Supervisors with real actors and the real control thread, step by step. */
import { seededRandom } from '@ganglion/runtime';
import { beforeEach, expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { SupervisorSpec } from '../contract/supervision.js';
import { MAX_WORKERS } from '../limits.js';
import { CONTROL_THREAD } from '../phases.js';
import { child, supervisor, template } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/index.js';
import type { SteppedSystem } from '../testing/index.js';

const lines: string[] = [];
let system: SteppedSystem;

/** The terminate of one that is called slow never ends. */
const Named = actor(import.meta.url, 'Named', {
  init: (_self, name: string) => name,
  messages: {},
  receive: {},
  terminate: ({ state }, reason) => {
    lines.push(`${state} ${reason}`);
    return state === 'slow' ? new Promise<void>(() => undefined) : undefined;
  },
});

beforeEach(() => {
  lines.length = 0;
  system = steppedSystem({ behaviours: [Named] });
});

async function settled<T>(promise: Promise<T>): Promise<T> {
  return (await Promise.all([promise, system.settle()]))[0];
}

const pass = (ms: number): Promise<void> =>
  system.settle().then(() => system.time.run(ms)).then(system.settle);

test.each([1, 2])('ACTORS-V1: jitter is drawn from the injected source (seed %i)', async (seed) => {
  system = steppedSystem({ behaviours: [Named], seed });
  // The stream that a stepped system gives its control thread.
  const twin = seededRandom(seed * 2 * MAX_WORKERS + CONTROL_THREAD);
  const spec = supervisor({ children: [child('a', Named, 'a')] });
  const ref = (await settled(system.supervise('T', spec))).ref('a');
  for (const plainMs of [0, 10, 20, 40, 80, 160, 320, 640, 1_000, 1_000]) {
    const delayMs = plainMs * (0.8 + 0.4 * twin.float());
    system.exit(ref, 'killed');
    await pass(Math.max(0, delayMs - 1));
    expect(system.events.at(-1)).toMatchObject({ delayMs: expect.closeTo(delayMs, 6) });
    expect(ref.running).toBe(plainMs === 0);
    await pass(2);
    expect(ref.running).toBe(true);
  }
});

test('OTP: count_children counts children that are down, but not as active', async () => {
  const empty = supervisor({ children: [] });
  const tree = await settled(system.supervise('T', supervisor({
    children: [
      child('runs', Named, ''), child('down', Named, ''), child('restarts', Named, ''),
      child('gone', Named, '', { restart: 'temporary' }), child('g', empty), child('h', empty),
    ],
  })));
  for (const id of ['down', 'gone', 'h']) await settled(tree.terminateChild(id));
  for (let exits = 0; exits < 2; exits++) {
    system.exit(tree.ref('restarts'), 'killed');
    await system.settle();
  }
  expect(await settled(tree.countChildren()))
    .toEqual({ specs: 5, active: 2, supervisors: 2, actors: 3 });
});

test('OTP: which_children names no actor for a child that has ended', async () => {
  const spec = supervisor({ children: [child('t', Named, 't', { restart: 'transient' })] });
  const tree = await settled(system.supervise('T', spec));
  system.exit(tree.ref('t'), 'normal');
  await system.settle();
  const [{ id, state, ref }] = await settled(tree.whichChildren());
  expect([id, state, ref === undefined]).toEqual(['t', 'down', true]);
});

test('OTP: brutal_kill runs no terminate; another child has 5,000 ms for it', async () => {
  const tree = await settled(system.supervise('T', supervisor({
    children: [
      child('first', Named, 'first'), child('slow', Named, 'slow'),
      child('brutal', Named, 'brutal', { shutdownMs: 0 }),
    ],
  })));
  const stopped = tree.stop();
  await pass(4_999);
  expect(lines).toEqual(['slow shutdown']);
  await pass(1);
  expect(lines).toEqual(['slow shutdown', 'first shutdown']);
  await stopped;
});

test('OTP: simple_one_for_one has one specification, with any number of children', async () => {
  const spec = supervisor({ strategy: 'simpleOneForOne', children: template(Named) });
  const tree = await settled(system.supervise('T', spec));
  for (const actors of [0, 1, 2]) {
    expect(await settled(tree.countChildren()))
      .toEqual({ specs: 1, active: actors, supervisors: 0, actors });
    await settled(tree.startChild(''));
  }
});

test('ACTORS_OPTION_INVALID: a listed supervisor that was deleted is not found', async () => {
  const spec = supervisor({ children: [child('g', supervisor({ children: [] }))] });
  const tree = await settled(system.supervise('T', spec));
  await settled(tree.terminateChild('g'));
  expect(tree.supervisor('g').name).toBe('T/g');
  await settled(tree.deleteChild('g'));
  expect(() => tree.supervisor('g')).toThrow('the tree T has no supervisor at g');
  await settled(tree.startChild(child('g', Named, '')));
  expect(() => tree.supervisor('g')).toThrow('the tree T has no supervisor at g');
});

test('ACTORS_OPTION_INVALID: what names no child is refused before it is sent', async () => {
  const spec = supervisor({ children: [child('a', Named, '')] });
  const tree = await settled(system.supervise('T', spec));
  const ref = tree.ref('a') as never;
  const calls = [
    tree.restartChild(ref), tree.deleteChild(ref), tree.terminateChild(1 as never),
    tree.terminateChild(undefined as never), tree.startChild(null as never),
  ];
  expect(await settled(Promise.allSettled(calls)))
    .toMatchObject(calls.map(() => ({ reason: { code: 'ACTORS_OPTION_INVALID' } })));
});

test('a specification that `supervisor` has not made gets its defaults and checks', async () => {
  const children = [child('a', Named, '')];
  const tree = await settled(system.supervise('T', { children } as never as SupervisorSpec));
  const ref = tree.ref('a', Named);
  for (let exits = 0; exits < 2; exits += 1) {
    system.exit(ref, 'killed');
    await pass(20);
  }
  expect(ref.incarnation).toBe(3);
  const nested = child('n', { ...supervisor({ children }), maxRestarts: NaN });
  await expect(settled(system.supervise('U', supervisor({ children: [nested] }))))
    .rejects.toThrow('maxRestarts is NaN');
});

const invalid = (text: string): object => expect.objectContaining({
  code: 'ACTORS_OPTION_INVALID', message: expect.stringContaining(text),
});

test.each([
  ['restart is always', { restart: 'always' }],
  ['startTimeoutMs is NaN', { startTimeoutMs: NaN }],
  ['cannot name a child', { id: 'a/b' }],
])('a child that `child` has not made gets its checks: %s', async (text, wrong) => {
  const changed = { ...child('a', Named, ''), ...wrong } as never;
  const tree = await settled(system.supervise('T', supervisor({ children: [] })));
  const calls = [system.supervise('U', { children: [changed] } as never), tree.startChild(changed)];
  const errors: unknown[] = [];
  for (const call of calls) call.catch((error: unknown) => errors.push(error));
  await system.settle();
  expect(errors).toEqual([invalid(text), invalid(text)]);
});

test('ACTORS_OPTION_INVALID: a path that is no text, and options that are no object', async () => {
  const spec = supervisor({ strategy: 'simpleOneForOne', children: template(Named) });
  const tree = await settled(system.supervise('T', supervisor({ children: [child('s', spec)] })));
  expect(() => tree.ref(undefined as never)).toThrow(invalid('T: a path is a string, not of type'));
  expect(() => tree.supervisor(1 as never)).toThrow(invalid('not of type number'));
  await expect(tree.supervisor('s').startChild('', null as never))
    .rejects.toEqual(invalid('the options of a spawn are null, must be an object'));
});
