import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { Counter } from '../fixtures/counter.js';
import { settled } from '../fixtures/near-node.js';
import { lastSelf, legacies, Nomad } from '../fixtures/nomad.js';
import type { Trouble } from '../fixtures/nomad.js';
import { inUse } from '../fixtures/porters.js';
import { ActorBlock, SystemBlock } from '../layouts.js';
import { steppedSystem } from '../testing/stepped.js';
import { storeSnapshot } from './snapshots.js';

/** A nomad on worker 0, behind enough others for a theft. */
async function stage(trouble: Trouble) {
  const system = steppedSystem({ behaviours: [Nomad, Counter] });
  const others = [1, 2, 3].map(() => system.spawn(0, Counter));
  const nomad = system.spawn(0, Nomad, trouble);
  const wake = (text: string): void => {
    for (const other of others) system.on(0, other).tell.increment({ by: 1 });
    system.on(0, nomad).tell.note(text);
  };
  wake('first');
  await system.settle();
  legacies.length = 0;
  const steal = (): void => {
    wake('second');
    system.workers[0]?.scheduler.stealing.share(1_000);
    system.workers[1]?.scheduler.stealing.ask(1_000);
    system.step(0, 1);
  };
  return { system, nomad, steal, lines: () => settled(system, nomad.ask.lines()) };
}

test.each(['none', 'slow'] as const)('SNAPSHOT-2: all but its worker stays (%s)', async (how) => {
  const { system, nomad, steal, lines } = await stage(how);
  const friend = system.spawn(0, Counter);
  nomad.tell.watch({ friend });
  await system.settle();
  const { self } = lastSelf;
  steal();
  system.exit(friend, 'killed');
  system.step(0);
  await system.settle();
  await system.time.run(10);
  expect(await lines()).toEqual(['first on 0', 'down on 1', 'second on 1', 'timer on 1']);
  expect([nomad.incarnation, legacies, inUse(system.memory).blocks]).toEqual([1, [], 0]);
  expect(() => self?.state).toThrow('had moved to another worker');
  expect(() => self?.stop()).toThrow('self was used after');
});

test('it waits for its behaviour, and for those of the references in its snapshot', async () => {
  const { system, nomad, steal } = await stage('none');
  nomad.tell.watch({ friend: system.spawn(0, Counter) });
  await system.settle();
  system.workers[1]?.thread.programs.fill(undefined);
  steal();
  system.exit(nomad, 'shutdown');
  await vi.waitFor(async () => {
    await system.settle();
    expect(legacies).toEqual([['first on 0']]);
  }, 10_000);
});

test.each([
  ['snapshot', 'no snapshot'], ['unsendable', 'the snapshot of Nomad'], ['restore', 'no state'],
] as const)('trouble with %s is an exit, and leaves nothing', async (trouble, text) => {
  const { system, steal } = await stage(trouble);
  steal();
  await system.settle();
  expect(system.exits).toMatchObject([{ reason: 'crashed', text: expect.stringContaining(text) }]);
  expect(inUse(system.memory)).toEqual({ blocks: 0, slots: 0 });
});

test.each(['huge', 'none'] as const)('too large, or with a buffer, it stays (%s)', async (how) => {
  const { system, nomad, steal, lines } = await stage(how);
  if (how === 'none') nomad.tell.own();
  await system.settle();
  steal();
  expect(await lines()).toEqual(['first on 0', 'second on 0']);
});

test.each([
  { init: () => 0, snapshot: () => 0 }, { init: () => 0, restore: () => 0 },
  { state: {}, snapshot: () => 0, restore: () => 0 },
])('half a way to move is refused: %#', (parts) => {
  expect(() => actor(import.meta.url, 'Half', { ...parts, messages: {}, receive: {} } as never))
    .toThrow('snapshot and restore go together, and with init');
});

test('a stop that was asked for between two turns is not left behind', async () => {
  const { system, steal } = await stage('none');
  lastSelf.self?.stop();
  steal();
  await system.settle();
  expect(legacies).toEqual([['first on 0', 'second on 0']]);
});

test.each(['before', 'during'])('it stays if the system stops %s its snapshot', async (when) => {
  const { system, steal, lines } = await stage('none');
  vi.spyOn(system.workers[0].thread, 'stopping', 'get')
    .mockImplementation(() => when === 'before' || inUse(system.memory).blocks > 0);
  steal();
  expect(await lines()).toEqual(['first on 0', 'second on 0']);
});

test('ACTORS-O8: it stays until the reactions to its ask have run', async () => {
  const { system, nomad, steal, lines } = await stage('none');
  nomad.tell.consult({ friend: system.spawn(1, Counter) });
  system.step(0);
  system.step(1);
  steal();
  await system.settle();
  expect(await lines()).toEqual(['first on 0', 'second on 0', 'reply on 0']);
  await expect.poll(() => system.workers[0].thread.askers.size).toBe(0);
});

test('ACTORS-O8: it stays however many awaits deep those reactions are', async () => {
  const { system, nomad } = await stage('none');
  nomad.tell.consult({ friend: system.spawn(1, Counter) });
  for (const worker of [0, 1, 0]) system.step(worker);
  for (let depth = 0; depth < 20; depth++) await Promise.resolve();
  expect(lastSelf.self?.state).toMatchObject({ lines: ['first on 0', 'reply on 0'] });
  expect(system.workers[0].thread.askers.size).toBe(1);
});

test('STEALING-2: it stays while it runs under a lease', async () => {
  const { system, nomad, steal, lines } = await stage('none');
  const { main, memory } = system;
  main.words[memory.region.plan.sections.system.word + SystemBlock.word.fenceMs] = 10_000;
  main.words[main.blockOf(nomad.id.index) + ActorBlock.plain.epoch] = 1;
  steal();
  expect(await lines()).toEqual(['first on 0', 'second on 0']);
});

test('SNAPSHOT-1: the snapshot of an incarnation that ended on its way is freed', async () => {
  const { system, nomad, steal } = await stage('none');
  storeSnapshot(system.workers[0].thread, nomad.id.index, lastSelf.self?.state);
  steal();
  await system.settle();
  expect(inUse(system.memory).blocks).toBe(0);
});

test('a snapshot that finds no room is made once', async () => {
  const { system, steal } = await stage('huge');
  const store = vi.spyOn(system.workers[0].thread.heap, 'store');
  steal();
  expect(store.mock.calls.length).toBe(1);
});

test('LIVES-4: killed while it waits for its behaviour, it is not restored', async () => {
  const { system, nomad, steal } = await stage('none');
  const { thread } = system.workers[1];
  const behaviour = thread.programFor(Nomad);
  thread.programs[behaviour] = undefined;
  const decode = vi.spyOn(thread, 'decode');
  steal();
  system.exit(nomad, 'killed');
  system.step(1);
  await thread.importProgram(behaviour);
  await system.settle();
  expect([nomad.alive, decode.mock.calls.length]).toEqual([false, 0]);
});
