import { isDeepStrictEqual } from 'node:util';
import { memoryStorage, seededRandom } from '@ganglion/runtime';
import type { Log, Storage } from '@ganglion/runtime/contract';
import { SimulatedDisk, virtualTime } from '@ganglion/runtime/testing';
import { expect, it, vi } from 'vitest';
import { FailingStorage, PowerFailure } from '../fixtures/failing-storage.js';
import { unsealCounts } from '../sealed.js';
import type { Entry, Ready, StoredState } from './contract.js';
import { FLOOR_LAG_MS } from './log-floor.js';
import { RaftStore } from './raft-store.js';

const FOUNDERS = ['a', 'b', 'c'] as const;
const data = (text: string): Uint8Array => new TextEncoder().encode(text);

function open(storage: Storage, timers = virtualTime().timers): Promise<RaftStore> {
  return RaftStore.open({ storage, timers, name: 'raft', founders: FOUNDERS });
}

function command(index: number, term: number): Entry {
  return { index, term, kind: 'command', data: data(`${index}@${term}`) };
}

function readyWith(parts: Partial<Ready>): Ready {
  return {
    urgent: [], hardState: undefined, snapshot: undefined, entries: [], messages: [],
    committed: [], reads: [], ...parts,
  };
}

const configuration = { voters: ['a', 'b'], outgoing: [], learners: ['c'] };

/** A life of a store: each step ends with what it then holds. */
const STEPS: readonly ((store: RaftStore) => Promise<void>)[] = [
  (store) => store.save(readyWith({
    hardState: { term: 1, vote: 'a' }, entries: [{ index: 1, term: 1, kind: 'empty' }],
  })),
  (store) => store.save(readyWith({ entries: [command(2, 1), command(3, 1), command(4, 1)] })),
  (store) => store.save(readyWith({
    hardState: { term: 2, vote: undefined },
    entries: [{ index: 3, term: 2, kind: 'configuration', configuration }, command(4, 2)],
  })),
  (store) => store.compact({ index: 3, term: 2, configuration, data: data('up to 3') }),
  (store) => store.save(readyWith({ entries: [command(5, 2)] })),
  (store) => store.save(readyWith({
    hardState: { term: 3, vote: 'b' },
    snapshot: { index: 9, term: 3, configuration, data: data('up to 9') },
    entries: [command(10, 3)],
  })),
];

async function floorOf(storage: Storage): Promise<readonly number[]> {
  return unsealCounts(await storage.read('raft/floor') ?? new Uint8Array());
}

async function holdings(): Promise<readonly StoredState[]> {
  const store = await open(memoryStorage());
  const found = [store.stored];
  for (const step of STEPS) {
    await step(store);
    found.push(store.stored);
  }
  return found;
}

it('RAFT-STORE-1: what was saved is there again, later entries in place of earlier', async () => {
  const storage = memoryStorage();
  for (const [index, expected] of (await holdings()).entries()) {
    const store = await open(storage);
    expect(store.stored).toEqual(expected);
    await STEPS[index]?.(store);
    await store.close();
  }
  const [first, , , third] = await holdings();
  expect(first).toMatchObject({ hardState: { term: 0 }, snapshot: { index: 0 }, entries: [] });
  expect(third?.entries.map(({ index, term }) => `${index}@${term}`))
    .toEqual(['1@1', '2@1', '3@2', '4@2']);
});

/** Says whether `found` is what part of a step's writes, from its beginning, made of `before`. */
function isBetween(found: StoredState, before: StoredState, after: StoredState): boolean {
  const { snapshot, hardState, entries } = found;
  if (snapshot.index !== before.snapshot.index) return false;
  const states = [before.hardState, after.hardState].map(({ term }) => term);
  const known = [...before.entries, ...after.entries].map(({ index, term }) => `${index}@${term}`);
  return states.includes(hardState.term) &&
    entries.every(({ index, term }, at) =>
      index === snapshot.index + at + 1 && known.includes(`${index}@${term}`));
}

it('RAFT-STORE-2: a power failure leaves the old state, the new or a part', async () => {
  const states = await holdings();
  const whole = new FailingStorage(seededRandom(1));
  const undisturbed = await open(await whole.restart());
  for (const step of STEPS) await step(undisturbed);
  expect(whole.calls).toBeGreaterThan(10);
  for (let seed = 0; seed < 10; seed += 1) {
    for (let calls = 0; calls < whole.calls; calls += 1) {
      const failing = new FailingStorage(seededRandom(seed));
      const storage = await failing.restart();
      failing.failAfter(calls);
      let done = 0;
      const life = async (): Promise<void> => {
        const store = await open(storage);
        for (const step of STEPS) {
          await step(store);
          done += 1;
        }
      };
      await expect(life()).rejects.toThrow(PowerFailure);
      const { stored } = await open(await failing.restart());
      const [before, after] = [states[done], states[done + 1]] as [StoredState, StoredState];
      const isWhole = [before, after].some((state) => isDeepStrictEqual(stored, state));
      const isKept = isWhole || isBetween(stored, before, after);
      expect(isKept, `seed ${seed}, call ${calls}`).toBe(true);
    }
  }
});

it('RAFT-STORE-2: what is saved while a snapshot is written survives a crash', async () => {
  const snapshots = new Set<number>();
  for (let seed = 0; seed < 200; seed += 1) {
    const { timers, run } = virtualTime();
    const disk = new SimulatedDisk({ timers, random: seededRandom(seed) });
    let saved = 0;
    void open(disk.storage()).then(async (store) => {
      const leaders = 3 + (seed % 7);
      for (let index = 1; index <= 12; index += 1) {
        const snapshot = { index, term: 1, configuration, data: data('') };
        const parts = index === leaders ? { snapshot } : { entries: [command(index, 1)] };
        await store.save(readyWith(parts));
        saved = index;
        if (index === 2) void store.compact(snapshot);
      }
    });
    await run(seed / 3);
    await disk.crash();
    const [{ stored }] = await Promise.all([open(disk.storage()), run(100)]);
    snapshots.add(stored.snapshot.index);
    expect(stored.snapshot.index + stored.entries.length, `seed ${seed}`)
      .toBeGreaterThanOrEqual(saved);
  }
  expect([...snapshots]).toEqual(expect.arrayContaining([0, 2, 3]));
});

it('saves get 16 MiB ahead of a snapshot that is slow, and then wait for it', async () => {
  const { timers, run } = virtualTime();
  const mebibyte = new Uint8Array(2 ** 20);
  const storage = memoryStorage({ logBufferBytesMax: 17 * mebibyte.length });
  const store = await open(storage);
  const openLog = storage.openLog.bind(storage);
  storage.openLog = async (name) => {
    await new Promise<void>((resolve) => timers.after(100, resolve));
    return openLog(name);
  };
  await store.save(readyWith({ entries: [command(1, 1)] }));
  const compacted = store.compact({ index: 1, term: 1, configuration, data: data('') });
  const saved = (async () => {
    for (let index = 2; index <= 19; index += 1) {
      const entry: Entry = { index, term: 1, kind: 'command', data: mebibyte };
      await store.save(readyWith({ entries: [entry] }));
    }
  })();
  await run(50);
  const ahead = store.stored.entries.length;
  await Promise.all([compacted, saved, run(100)]);
  expect([ahead, store.stored.entries.length]).toEqual([16, 18]);
});

it('a file that no node has written is refused in one sentence', async () => {
  const storage = memoryStorage();
  await storage.replace('raft/snapshot', data('something else'));
  await expect(open(storage)).rejects.toMatchObject({
    code: 'DISTRIBUTION_LOG_CORRUPT',
    message: 'raft/snapshot is not what a Raft node writes',
  });
});

it.each(['raft/snapshot', 'raft/log-2'])('RAFT-STORE-2: is not opened without %s', async (lost) => {
  const storage = memoryStorage();
  const store = await open(storage);
  for (const step of STEPS) await step(store);
  await store.close();
  await storage.remove(lost);
  const left = await storage.list('raft/');
  await expect(open(storage)).rejects.toMatchObject({
    code: 'DISTRIBUTION_LOG_CORRUPT', message: expect.stringContaining(`${lost} is missing`),
  });
  expect(await storage.list('raft/')).toEqual(left);
});

it('a snapshot with any one byte changed is refused', async () => {
  const storage = memoryStorage();
  const store = await open(storage);
  for (const step of STEPS) await step(store);
  await store.close();
  const file = await storage.read('raft/snapshot') ?? new Uint8Array(1);
  for (const [at, byte] of file.entries()) {
    await storage.replace('raft/snapshot', file.with(at, byte ^ 8));
    await expect(open(storage)).rejects.toThrow('raft/snapshot is not what a Raft node writes');
  }
});

it.each([
  ['a change of members, though it crashed', 3, false], ['anything, if it stopped', 2, true],
])('LOG-FLOOR-1: a log that has lost %s, is refused', async (_what, steps, isClosed) => {
  const storage = memoryStorage();
  const store = await open(storage);
  for (const step of STEPS.slice(0, steps)) await step(store);
  const floor = await storage.read('raft/floor');
  await store.close();
  if (!isClosed) await storage.replace('raft/floor', floor ?? new Uint8Array());
  const log = await storage.openLog('raft/log-0');
  const { length } = log;
  await log.truncate(length - 1);
  await log.close();
  await expect(open(storage)).rejects.toThrow(`raft/log-0 has ${length - 1} of the ${length} `);
});

it('LOG-FLOOR-1: a change of members during a snapshot is under the new log\'s floor', async () => {
  const storage = memoryStorage();
  const change: Entry = { index: 5, term: 1, kind: 'configuration', configuration };
  const store: RaftStore = await RaftStore.open({
    storage, timers: virtualTime().timers, name: 'raft', founders: FOUNDERS,
    beforeSnapshot: () => store.save(readyWith({ entries: [change] })),
  });
  for (const step of STEPS.slice(0, 2)) await step(store);
  await store.compact({ index: 4, term: 1, configuration, data: data('up to 4') });
  expect(await floorOf(storage)).toEqual([1, 2]);
});

it('LOG-FLOOR-1: a crash on a slow disk never leaves a log below its floor', async () => {
  let floors = 0;
  for (let seed = 0; seed < 100; seed += 1) {
    const { timers, run } = virtualTime();
    const disk = new SimulatedDisk({ timers, random: seededRandom(seed), writeMsMax: 100 });
    const storage = disk.storage();
    // Files that overtake the log's syncs, as on a real disk.
    const quick = new Map<string, Uint8Array>();
    storage.replace = async (name, bytes) => void quick.set(name, bytes);
    void open(storage, timers).then(async (store) => {
      for (let index = 1; ; index += 1)
        await store.save(readyWith({ entries: [command(index, 1)] }));
    });
    await run(FLOOR_LAG_MS + 7 * seed);
    await disk.crash();
    floors += quick.size;
    const next = disk.storage();
    const written = Promise.all([...quick].map(([name, bytes]) => next.replace(name, bytes)));
    await Promise.all([written.then(() => open(next)), run(1_000)]);
  }
  expect(floors).toBeGreaterThan(30);
});

it('LOG-FLOOR-2: the loss of a vote from a second before a crash is seen', async () => {
  const { timers, run } = virtualTime();
  const disk = new SimulatedDisk({ timers, random: seededRandom(1), writeMsMax: 0 });
  const vote = readyWith({ hardState: { term: 1, vote: 'b' } });
  void open(disk.storage(), timers).then((store) => store.save(vote));
  await run(FLOOR_LAG_MS);
  await disk.crash();
  const storage = disk.storage();
  const opened = storage.openLog('raft/log-0').then(async (log) => {
    await log.truncate(0);
    await log.close();
    return open(storage);
  });
  await Promise.all([expect(opened).rejects.toThrow('raft/log-0 has 0 of the 1 records'), run(1)]);
});

it('LOG-FLOOR-2: the floor is written once a second, and not while the log rests', async () => {
  const time = virtualTime();
  const storage = memoryStorage();
  const replace = vi.spyOn(storage, 'replace');
  const store = await open(storage, time.timers);
  for (let index = 1; index <= 30; index += 1) {
    await store.save(readyWith({ entries: [command(index, 1)] }));
    await time.run(FLOOR_LAG_MS / 10);
  }
  expect([replace.mock.calls.length, await floorOf(storage)]).toEqual([3, [0, 30]]);
  expect(time.pending).toBe(0);
  await store.save(readyWith({ entries: [command(31, 1)] }));
  await store.close();
  expect(time.pending).toBe(0);
});

it('LOG-FLOOR-2: records that a start finds come under the floor too', async () => {
  const { timers, run } = virtualTime();
  const storage = memoryStorage();
  const store = await open(storage);
  await store.save(readyWith({ entries: [command(1, 1)] }));
  await store.close();
  await storage.remove('raft/floor');
  await open(storage, timers);
  await run(FLOOR_LAG_MS);
  expect(await floorOf(storage)).toEqual([0, 1]);
});

it('LOG-FLOOR-2: saves do not wait for the floor, and go on when it is refused', async () => {
  const { timers, run } = virtualTime();
  const storage = memoryStorage();
  const replace = vi.spyOn(storage, 'replace').mockImplementationOnce(async () => {
    await timers.sleep(4.5 * FLOOR_LAG_MS);
    throw new Error('no space left');
  });
  const store = await open(storage, timers);
  for (let index = 1; index <= 5; index += 1) {
    await store.save(readyWith({ entries: [command(index, 1)] }));
    await run(FLOOR_LAG_MS);
  }
  await run(FLOOR_LAG_MS);
  expect([replace.mock.calls.length, await floorOf(storage)]).toEqual([2, [0, 5]]);
});

it('saves and copies more entries at once than may wait for a sync', async () => {
  const storage = memoryStorage({ logBufferBytesMax: 17 * 2 ** 20 });
  const store = await open(storage);
  const large = new Uint8Array(2 ** 20);
  const entries = Array.from({ length: 20 }, (_, at) => ({ ...command(at + 1, 1), data: large }));
  await store.save(readyWith({ hardState: { term: 1, vote: undefined }, entries }));
  const compacted = store.compact({ index: 1, term: 1, configuration, data: data('up to 1') });
  for (const index of [21, 22, 23]) await store.save(readyWith({ entries: [command(index, 1)] }));
  await compacted;
  await store.close();
  const indices = (await open(storage)).stored.entries.map(({ index }) => index);
  expect(indices).toEqual(Array.from({ length: 22 }, (_, at) => at + 2));
});

it('leaves alone a copy that somebody has put beside its log', async () => {
  const storage = memoryStorage();
  await (await open(storage)).close();
  await storage.replace('raft/log-0.bak', data('a copy'));
  const store = await open(storage);
  for (const step of STEPS) await step(store);
  expect(await storage.list('raft/log-')).toEqual(['raft/log-0.bak', 'raft/log-2']);
});

it('refuses a storage that reads fewer records than its log has', async () => {
  const storage = memoryStorage();
  const store = await open(storage);
  await STEPS[0](store);
  await store.close();
  const log = await storage.openLog('raft/log-0');
  const read = log.read.bind(log);
  log.read = () => read(log.length);
  vi.spyOn(storage, 'openLog').mockResolvedValue(log);
  await expect(open(storage)).rejects.toMatchObject({
    code: 'DISTRIBUTION_LOG_CORRUPT',
    message: 'raft/log-0 has 2 records, and the storage has read 0',
  });
});

it('is closed only after a write that it waits for, also without a save', async () => {
  const time = virtualTime();
  const store = await open(memoryStorage(), time.timers);
  store.waitFor(time.timers.sleep(100));
  const closedMs = store.close().then(() => time.clock.monotonicMs());
  await time.run(200);
  expect(await closedMs).toBe(100);
});

it('leaves no rejection unheard when both logs fail, the second at once', async () => {
  const time = virtualTime();
  const storage = memoryStorage();
  const opened = vi.spyOn(storage, 'openLog');
  const store = await open(storage, time.timers);
  await store.save(readyWith({ entries: [command(1, 1)] }));
  void store.compact({ index: 1, term: 1, configuration, data: data('') });
  vi.spyOn(storage, 'replace').mockReturnValue(Promise.withResolvers<void>().promise);
  await time.run(1);
  const [log, next] = await Promise.all(opened.mock.results.map(({ value }) => value as Log));
  log.sync = () => Promise.reject(new Error('the disk is full'));
  next.append = () => expect.unreachable('the disk is full');
  await expect(store.save(readyWith({ entries: [command(2, 1)] }))).rejects.toThrow('is full');
  await time.run(1); // the test run fails by one that nobody hears
});
