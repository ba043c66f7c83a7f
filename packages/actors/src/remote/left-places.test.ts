/** The places of keys when their worker dies. No node hosts the keys, so all mail waits. */
import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { MortalWorkers } from '../fixtures/mortal-workers.js';
import { systemStats } from '../inspect.js';
import { value } from '../kinds.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import { ActorThread } from '../thread.js';
import { IDLE_MS, LOOKS } from './key-places.js';
import { StandInHeap } from './layouts.js';
import { LeftPlaces } from './left-places.js';
import { LOOKS_MAX } from './ready-blocks.js';

export const Room = actor(import.meta.url, 'Room', {
  init: (_self, key: string) => ({ key }),
  messages: { knock: {} },
  receive: { knock: () => undefined },
});

export const Hall = actor(import.meta.url, 'Hall', {
  init: (_self, key: string) => ({ key }),
  messages: { enter: {} },
  receive: { enter: () => undefined },
});

interface Use {
  readonly keys: readonly string[];
  readonly how?: 'knock' | 'keep' | 'asHall';
  readonly type?: string;
}

export const Guest = actor(import.meta.url, 'Guest', {
  state: {},
  messages: { use: value<Use>() },
  receive: {
    use: (self, { value: { keys, how, type = 'rooms' } }) => {
      if (how === 'asHall') return void keys.map((key) => self.sharded(type, Hall).of(key));
      for (const room of keys.map((key) => self.sharded(type, Room).of(key))) {
        if (how === 'knock') room.tell.knock();
        if (how === 'keep') void room.localId;
      }
    },
  },
});

const keysOf = (name: string, length: number): readonly string[] =>
  Array.from({ length }, (_, n) => `${name} ${n}`);

function scene() {
  const behaviours = [Room, Hall, Guest];
  const threads = new MortalWorkers({ behaviours, onWake: () => undefined });
  const options = { behaviours, threads, workers: 1, maxActors: 4_096, onWake: () => undefined };
  const a = steppedCluster(['a'], options).system('a');
  const stepWorker = (): void => {
    for (const worker of threads.of(a))
      for (let n = 0; n < 20 && worker.hasWork; n++) worker.step();
  };
  const pass = async (ms = 10): Promise<void> => {
    for (let round = 0; round < 20; round++) {
      stepWorker();
      for (const end of a.ends) for (let n = 0; n < 20 && end.hasWork; n++) end.step();
      threads.of(a);
      await a.time.run(ms);
    }
  };
  const guest = a.spawn(0, Guest);
  const kill = async (): Promise<void> => {
    const [worker] = threads.of(a);
    await worker.terminate();
    worker.step();
    await pass();
  };
  return {
    a, guest, stepWorker, pass, kill,
    /** Gives how many places there are then. */
    use: async (use: Use): Promise<number> => {
      guest.tell.use(use);
      await pass();
      return systemStats(a.main).actors.used - 1;
    },
  };
}

test('PLACE-4: each successor has the place of a key, and no other key has', async () => {
  const { use, kill } = scene();
  const keys = keysOf('key', 100);
  expect(await use({ keys, how: 'knock' })).toBe(100);
  for (const count of [10, 100]) {
    await kill();
    expect(await use({ keys: keys.slice(0, count), how: 'knock' })).toBe(100);
  }
  await kill();
  expect(await use({ keys: ['key 100'] })).toBe(101);
  expect(await use({ keys: ['skey 1'], type: 'room' })).toBe(102);
  expect(await use({ keys: ['key 1'], type: 'rooms too' })).toBe(103);
});

test('PLACE-4: nor has that key with another behaviour', async () => {
  const { use, kill } = scene();
  await use({ keys: ['one'] });
  await kill();
  expect(await use({ keys: ['one'], how: 'asHall' })).toBe(2);
});

test('LEFT-2: keys whose digests begin alike are told apart', async () => {
  const { use, kill } = scene();
  await use({ keys: ['9781'] });
  await kill();
  expect([await use({ keys: ['43643'] }), await use({ keys: ['9781'] })]).toEqual([2, 2]);
});

test('PLACE-4: new keys give back what was left idle, not what is kept or in use', async () => {
  const { use, kill, pass } = scene();
  await use({ keys: keysOf('idle', 3 * LOOKS - 3) });
  await use({ keys: ['kept'], how: 'keep' });
  await use({ keys: ['mail'], how: 'knock' });
  await use({ keys: ['taken'] });
  await kill();
  await use({ keys: ['taken'] });
  await pass(IDLE_MS / 20);
  // The place that was taken is given back too, by the thread's own list, and so made anew.
  expect(await use({ keys: keysOf('new', 3) })).toBe(5);
  expect(await use({ keys: ['kept', 'mail'] })).toBe(5);
  expect(await use({ keys: ['taken'], how: 'knock' })).toBe(6);
});

test('LEFT-3: a successor makes a reference for the keys that it uses alone', async () => {
  const { use, kill } = scene();
  await use({ keys: keysOf('key', 1_000) });
  const made = vi.spyOn(ActorThread.prototype, 'makeRef');
  await kill();
  expect(await use({ keys: ['key 7'] })).toBe(1_000);
  expect(made.mock.calls.length).toBeLessThan(10);
  made.mockRestore();
});

test('LEFT-1: a successor has the places that the control thread had not looked at', async () => {
  const { guest, stepWorker, pass, use, kill } = scene();
  const keys = keysOf('key', 12 * LOOKS_MAX);
  await pass();
  guest.tell.use({ keys });
  stepWorker();
  await kill();
  expect(await use({ keys })).toBe(keys.length);
});

test('LEFT-1: the place of another thread is none, nor are bytes of an earlier actor', async () => {
  const { a, pass } = scene();
  const { main } = a;
  const one = { type: 'rooms', key: 'one' };
  const { index } = a.sharded('rooms', Room, { hosts: false }).of('one').id;
  await pass();
  const isLeft = (): boolean => new LeftPlaces(main).take(one, main.programFor(Room)) !== undefined;
  const heap = main.memory.heapWordOf(index);
  const { maker, placeLow, placeHigh } = StandInHeap.word;
  const whenWrong = [maker, placeLow, placeHigh].map((word) => {
    main.words[heap + word] += 1;
    const found = isLeft();
    main.words[heap + word] -= 1;
    return found;
  });
  expect([isLeft(), ...whenWrong]).toEqual([true, false, false, false]);
});

test('LEFT-1: a place is taken once, and none that is being given back', async () => {
  const { a, pass } = scene();
  const { main } = a;
  const rooms = a.sharded('rooms', Room, { hosts: false });
  const [one, room] = [{ type: 'rooms', key: 'one' }, main.programFor(Room)];
  rooms.of('one');
  await pass();
  const left = new LeftPlaces(main);
  const giveBack = vi.fn<() => boolean>(() => false);
  expect([left.take(one, room), left.take(one, room)]).toEqual([expect.anything(), undefined]);
  left.look(giveBack);
  expect(giveBack).not.toHaveBeenCalled();
  await pass(IDLE_MS / 20);
  rooms.of('two');
  expect(new LeftPlaces(main).take(one, room)).toBeUndefined();
});
