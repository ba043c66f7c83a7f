import assert from 'node:assert/strict';
import type { Timers } from '@ganglion/runtime/contract';
import { joinGroup } from '../collectives/communicator.js';
import type { Collectives, Communicator, Span } from '../contract/collectives.js';
import type { Device } from '../contract/device.js';

/** What a case of collectives is run on. */
export interface CollectivesSubject {
  readonly collectives: Collectives;
  /** One for each rank, two or more; with four the order of sums is seen. */
  readonly devices: readonly Device[];
  readonly timers: Timers;
}

/** One rule of collectives. A case that passes leaves nothing on the devices. */
export interface CollectivesCase {
  readonly name: string;
  /** Fails by rejecting. */
  run(subject: CollectivesSubject): Promise<void>;
}

/** One rank in a case. */
interface Party {
  readonly communicator: Communicator;
  readonly rank: number;
  readonly ranks: readonly number[];
  /** Calls with a span of these numbers; gives what it holds after. Its neighbours must stay. */
  after(numbers: readonly number[], call: (span: Span) => Promise<void>): Promise<number[]>;
  /** Lets this rank's time-outs pass at once. */
  hurry(): void;
}

const GUARD = -7;
/** None, fewer than ranks, uneven shares, several workgroups in a share, and shorter again. */
const LENGTHS = [0, 1, 7, 2_051, 12];
const FAILED = { code: 'GPU_GROUP_FAILED' };

/** Of magnitudes so far apart that each order of additions gives other bits. */
function termsOf(rank: number, length: number): number[] {
  return Array.from({ length }, (_, i) =>
    Math.fround(Math.sin(1 + 5 * i + rank) * 10 ** ((i + 3 * rank) % 4)));
}

/** Level by level, which is not how the kernel is written. */
function treeSum(rows: readonly (readonly number[])[]): readonly number[] {
  if (rows.length === 1) return rows.flat();
  return treeSum(rows.filter((_, at) => at % 2 === 0).map((left, pair) =>
    left.map((term, i) => Math.fround(term + (rows[2 * pair + 1]?.[i] ?? 0)))));
}

function ownerOf(element: number, length: number, ranks: readonly number[]): number {
  return Math.floor((element * ranks.length) / length);
}

function spansOn(device: Device): Party['after'] {
  return async (numbers, call) => {
    const all = Float32Array.from([GUARD, ...numbers, GUARD]);
    const buffer = device.allocate(all.byteLength);
    try {
      device.write(buffer, 0, new Uint8Array(all.buffer));
      await call({ buffer, first: 1, length: numbers.length });
      device.read(buffer, 0, new Uint8Array(all.buffer));
    } finally {
      device.free(buffer);
    }
    assert.deepEqual([all[0], all.at(-1)], [GUARD, GUARD]);
    return [...all.subarray(1, -1)];
  };
}

/** A case in which every rank of a new group does this. */
function ofEachRank(
  name: string,
  play: (party: Party) => Promise<void>,
  numerics: 'exact' | 'fast' = 'exact',
): CollectivesCase {
  const run: CollectivesCase['run'] = async ({ collectives, devices, timers: real }) => {
    const group = collectives.createGroup(devices[0] as Device); // there are two at least
    const ranks = [...devices.keys()];
    const parties = await Promise.all(devices.map(async (device, rank): Promise<Party> => {
      const timers = { after: real.after.bind(real), sleep: real.sleep.bind(real) };
      const communicator = await joinGroup(
        collectives, { group, device, rank, worldSize: ranks.length, timers, numerics });
      const hurry = (): void => void (timers.sleep = () => Promise.resolve());
      return { communicator, rank, ranks, after: spansOn(device), hurry };
    }));
    try {
      await Promise.all(parties.map(play));
    } finally {
      for (const { communicator } of parties) communicator.close();
    }
  };
  return { name, run };
}

const moves = [
  ofEachRank('COLLECTIVES-1: what is sent is received, in order', async (party) => {
    const { communicator, rank, after } = party;
    if (rank > 1) return;
    for (const length of LENGTHS) {
      const found = await after(termsOf(rank, length), (span) =>
        rank === 1 ? communicator.send(span, 0) : communicator.receive(span, 1));
      assert.deepEqual(found, termsOf(1, length));
    }
  }),
  ofEachRank('COLLECTIVES-1: broadcast, from each root', async (party) => {
    const { communicator, rank, ranks, after } = party;
    for (const root of ranks) {
      const found = await after(termsOf(rank, 7), (span) => communicator.broadcast(span, root));
      assert.deepEqual(found, termsOf(root, 7));
    }
  }),
  ofEachRank('COLLECTIVES-1: allGather takes each share from its rank', async (party) => {
    const { communicator, rank, ranks, after } = party;
    for (const length of LENGTHS) {
      const rows = ranks.map((each) => termsOf(each, length));
      const found = await after(termsOf(rank, length), (span) => communicator.allGather(span));
      assert.deepEqual(found, Array.from({ length }, (_, i) =>
        rows[ownerOf(i, length, ranks)]?.[i]));
    }
  }),
];

const sums = [
  ofEachRank('COLLECTIVES-2: reduceScatter changes the own share alone', async (party) => {
    const { communicator, rank, ranks, after } = party;
    for (const length of LENGTHS) {
      const own = termsOf(rank, length);
      const sum = treeSum(ranks.map((each) => termsOf(each, length)));
      const found = await after(own, (span) => communicator.reduceScatter(span));
      assert.deepEqual(found, own.map((term, i) =>
        ownerOf(i, length, ranks) === rank ? sum[i] : term));
    }
  }),
  ofEachRank('COLLECTIVES-2, NUMERICS-N4: allReduce has the bits of the tree', async (party) => {
    const { communicator, rank, ranks, after } = party;
    for (const length of LENGTHS) {
      const found = await after(termsOf(rank, length), (span) => communicator.allReduce(span));
      assert.deepEqual(found, treeSum(ranks.map((each) => termsOf(each, length))));
    }
  }),
  ofEachRank('COLLECTIVES-2: a fast allReduce gives sums that no order changes', async (party) => {
    const { communicator, rank, ranks: { length: n }, after } = party;
    const found = await after([rank, 0.5, -2], (span) => communicator.allReduce(span));
    assert.deepEqual(found, [(n * (n - 1)) / 2, n / 2, -2 * n]);
  }, 'fast'),
];

const failures: readonly CollectivesCase[] = [
  ofEachRank('COLLECTIVES-3: a rank that leaves ends the calls of the others', async (party) => {
    const { communicator, rank, after, hurry } = party;
    if (rank === 0) communicator.close();
    hurry();
    await assert.rejects(after(termsOf(rank, 64), (span) => communicator.allGather(span)), FAILED);
  }),
  ofEachRank('COLLECTIVES-3: a call that nobody meets ends, and later ones', async (party) => {
    const { communicator, rank, after, hurry } = party;
    if (rank !== 0) return;
    hurry();
    const receive = (): Promise<unknown> => after([1], (span) => communicator.receive(span, 1));
    await assert.rejects(receive, { ...FAILED, message: /has waited/ });
    await assert.rejects(receive, { ...FAILED, message: /has failed/ });
  }),
  ofEachRank('COLLECTIVES-1, COLLECTIVES-3: one call at a time, until close', async (party) => {
    const { communicator, rank, after } = party;
    if (rank !== 0) return;
    await after([1], async (span) => {
      const waiting = communicator.receive(span, 1);
      await assert.rejects(communicator.send(span, 1), { code: 'GPU_LAUNCH_INVALID' });
      communicator.close();
      await assert.rejects(waiting, FAILED);
    });
  }),
  {
    name: 'COLLECTIVES-3: joining ends where a rank never comes',
    async run({ collectives, devices: [first], timers }) {
      const device = first as Device; // there are two at least
      const group = collectives.createGroup(device);
      const alone = { group, device, rank: 0, worldSize: 2, timers, timeoutMs: 2 };
      await assert.rejects(joinGroup(collectives, alone), FAILED);
    },
  },
  ofEachRank('COLLECTIVES-4: wrong calls leave the group whole', async (party) => {
    const { communicator, rank, ranks, after } = party;
    const found = await after([rank], async (span) => {
      for (const wrong of [{ length: 3 }, { first: -1 }, { length: 0.5 }]) {
        const call = communicator.allGather({ ...span, ...wrong });
        await assert.rejects(call, { code: 'GPU_SHAPE_MISMATCH' });
      }
      const stale = communicator.allGather({ ...span, buffer: 0 });
      await assert.rejects(stale, { code: 'GPU_STALE_SLOT' });
      for (const peer of [rank, ranks.length])
        await assert.rejects(communicator.send(span, peer), { code: 'GPU_OPTION_INVALID' });
      await communicator.broadcast(span, 1);
    });
    assert.deepEqual(found, [1]);
  }),
];

/** What all collectives pass. */
export const collectivesConformance: readonly CollectivesCase[] =
  Object.freeze([...moves, ...sums, ...failures]);
