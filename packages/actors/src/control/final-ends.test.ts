/** What a supervisor waits for when its children end, with the real threads' ends stepped. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { textOf } from '../errors.js';
import { settled } from '../fixtures/near-node.js';
import { u32 } from '../kinds.js';
import { child, supervisor, template } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/stepped.js';
import type { SteppedSystem } from '../testing/stepped.js';

const Named = actor(import.meta.url, 'Named', {
  init: (self) => self.register('it', self.ref),
  messages: {},
  receive: {},
});

const Stillborn = actor(import.meta.url, 'Stillborn', {
  init: (self) => {
    self.register('it', self.ref);
    throw new Error('as told');
  },
  messages: {},
  receive: {},
});

const Lingerer = actor(import.meta.url, 'Lingerer', {
  init: () => 0,
  messages: { fail: { hangs: u32 } },
  receive: {
    fail: (self, { hangs }) => {
      self.state = hangs;
      throw new Error('as told');
    },
  },
  terminate: (self) => (self.state === 0 ? Promise.resolve() : new Promise(() => undefined)),
});

const systemOf = (): SteppedSystem =>
  steppedSystem({ behaviours: [Named, Stillborn, Lingerer], workers: 1 });
const ONE = supervisor({ children: [child('c', Named)] });
const POOL = supervisor({ strategy: 'simpleOneForOne', children: template(Named) });

/** Whether the name is held when a call has ended, if the worker is always the last to move. */
async function isHeldAfter(system: SteppedSystem, call: Promise<unknown>): Promise<boolean> {
  const outcome: boolean[] = [];
  const look = (): void => void outcome.push(system.main.names.whereis('it') !== undefined);
  call.then(look, look);
  const others = system.ends.filter((end) => !system.workers.includes(end as never));
  for (let round = 1; round < 99 && outcome.length === 0; round++) {
    for (const end of round % 8 === 0 ? system.workers : others) if (end.hasWork) end.step();
    await new Promise(setImmediate);
  }
  return outcome[0];
}

test('SUPERVISION-6, FINAL-ENDS-1: names are free when a tree has stopped', async () => {
  const system = systemOf();
  const tree = await settled(system, system.supervise('T', ONE));
  expect(await isHeldAfter(system, tree.stop())).toBe(false);
});

test('SUPERVISION-6: and when a child was deleted', async () => {
  const system = systemOf();
  const tree = await settled(system, system.supervise('T', ONE));
  expect(await isHeldAfter(system, tree.terminateChild('c'))).toBe(true);
  expect(await isHeldAfter(system, tree.deleteChild('c'))).toBe(false);
});

test('SUPERVISION-6: and when one of a template was terminated', async () => {
  const system = systemOf();
  const pool = await settled(system, system.supervise('T', POOL));
  const one = await settled(system, pool.startChild());
  expect(await isHeldAfter(system, pool.terminateChild(one))).toBe(false);
});

test.each(['stop', 'terminateChild'])('SUPERVISION-6: and of added children, after %s', async (
  call,
) => {
  const system = systemOf();
  const spec = supervisor({ children: [child('pool', POOL)] });
  const tree = await settled(system, system.supervise('T', spec));
  await settled(system, tree.supervisor('pool').startChild());
  const ended = call === 'stop' ? tree.stop() : tree.terminateChild('pool');
  expect(await isHeldAfter(system, ended)).toBe(false);
});

test.each(['added', 'temporary'])('SUPERVISION-6: a restart waits for the %s child', async (
  kind,
) => {
  const system = steppedSystem({ behaviours: [Named, Lingerer], workers: 2 });
  const first = kind === 'added'
    ? child('pool', POOL)
    : child('pool', Named, undefined, { restart: 'temporary', worker: 1 });
  const children = [first, child('last', Lingerer, undefined, { worker: 0 })];
  const spec = supervisor({ strategy: 'oneForAll', children });
  const tree = await settled(system, system.supervise('T', spec));
  if (kind === 'added')
    await settled(system, tree.supervisor('pool', Named).startChild(undefined, { worker: 1 }));
  const last = tree.ref('last', Lingerer);
  last.tell.fail({ hangs: 0 });
  for (let round = 1; round < 99 && last.incarnation === 1; round++) {
    for (const end of system.ends)
      if (end.hasWork && (end !== system.workers[1] || round % 8 === 0)) end.step();
    await new Promise(setImmediate);
  }
  expect([last.incarnation, system.main.names.whereis('it')]).toEqual([2, undefined]);
});

test('OTP: terminateChild of an actor that has ended is done, of a stranger refused', async () => {
  const system = systemOf();
  const pool = await settled(system, system.supervise('T', POOL));
  const one = await settled(system, pool.startChild());
  await settled(system, pool.terminateChild(one));
  expect(await settled(system, pool.terminateChild(one))).toBe(undefined);
  const refused = pool.terminateChild(system.spawn(0, Named)).catch(textOf);
  expect(await settled(system, refused)).toBe('T has no such actor as a child');
});

test('SUPERVISION-6: and when a start has failed', async () => {
  const system = systemOf();
  const spec = supervisor({ children: [child('c', Stillborn)] });
  expect(await isHeldAfter(system, system.supervise('T', spec))).toBe(false);
});

test.each([
  [100, 99, Infinity, 1], [100, 100, Infinity, 2], [0, 4_999, Infinity, 1], [0, 5_000, Infinity, 2],
  [100, 1_000, 0, 2],
])('SUPERVISION-7: shutdownMs %i, %i ms after a crash whose terminate takes %d', async (
  shutdownMs, passedMs, terminateMs, incarnation,
) => {
  const system = systemOf();
  const children = [child('c', Lingerer, undefined, { shutdownMs })] as const;
  const spec = supervisor({ children, backoff: 'none' });
  const one = (await settled(system, system.supervise('T', spec))).ref('c');
  one.tell.fail({ hangs: Number(terminateMs > 0) });
  await system.settle().then(() => system.time.run(passedMs)).then(() => system.settle());
  expect(one.incarnation).toBe(incarnation);
});
