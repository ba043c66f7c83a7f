import { joinCluster, seeds, single } from '@ganglion/distribution';
import { seededRandom } from '@ganglion/runtime';
import type { Transport } from '@ganglion/runtime/contract';
import { SimulatedHost, SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { seatIn } from './seat.js';

const LOAD = { cpuUsage: 0, memoryUsage: 0, gpuUsage: [], networkBandwidth: 0 };
const GRADIENT_BYTES = 65_536;

/** A gradient takes for ever, and so does all that is behind it on its connection. */
function narrow(transport: Transport): Transport {
  return {
    ...transport,
    connect: async (address, handler) => {
      const connection = await transport.connect(address, handler);
      const send = connection.send.bind(connection);
      let isBlocked = false;
      connection.send = (frame) => {
        isBlocked ||= frame.length >= GRADIENT_BYTES;
        if (!isBlocked) send(frame);
      };
      return connection;
    },
  };
}

async function seats(...ids: string[]) {
  const time = virtualTime();
  const { clock, timers } = time;
  const random = seededRandom(1);
  const network = new SimulatedNetwork({ timers, random });
  const joined = Promise.all(ids.map(async (id) => {
    const host = new SimulatedHost({ name: id, clock, timers, network, random: random.fork(id) });
    const parts = host.start();
    const member = await joinCluster({
      ...parts, id, cluster: 'c', address: id, discovery: seeds(['a']), bootstrap: id === 'a',
      transport: narrow(parts.transport), probe: { sample: async () => LOAD },
    });
    return { member, seat: await seatIn(member, { ...parts, data: id, emit: () => undefined }) };
  }));
  await time.run(15_000);
  const [a, b] = await joined;
  return { time, network, a, b };
}

test('ARCHITECTURE D4: neither heartbeats nor consensus wait behind a gradient', async () => {
  const { time, a, b } = await seats('a', 'b');
  const events: unknown[] = [];
  for (const [from, to] of [[a, b], [b, a]]) {
    from.member.onChange((event) => events.push(event));
    from.seat.send(to.seat.id, new Uint8Array(8), new Uint8Array(GRADIENT_BYTES));
  }
  await time.run(10_000);
  const lease = b.seat.lease('one');
  await time.run(200);
  expect(await Promise.race([lease, time.run(1)])).toMatchObject({ epoch: 1 });
  expect(events).toEqual([]);
  expect(a.seat.bufferedBytes('b')).toBeGreaterThan(GRADIENT_BYTES);
  expect(a.seat.reports().map(({ phiScore }) => phiScore)).toEqual([0, 0]);
});

test('a flush of the seat is one of its links', async () => {
  const { time, a, b } = await seats('a', 'b');
  const lengths: number[] = [];
  for (const { seat } of [a, b]) seat.take({
    changed: () => undefined,
    ended: () => undefined,
    receive: (_from, frame) => void lengths.push(frame.length),
    returned: () => undefined,
    attachments: { allocate: () => undefined, free: () => undefined },
  });
  a.seat.send('b', new Uint8Array(1));
  await time.run(1_000);
  a.seat.send('b', new Uint8Array(2));
  a.seat.flush?.();
  // The connection is closed behind what it has already.
  const closed = a.seat.close();
  await time.run(1_000);
  await closed;
  expect(lengths).toEqual([1, 2]);
});

test('INCOMING-6: the frames of a node that is full arrive, and still wait there', async () => {
  const { time, a, b } = await seats('a', 'b');
  const full = new Set(['a']);
  let arrived = 0;
  for (const { seat } of [a, b]) seat.take({
    changed: () => undefined,
    ended: () => undefined,
    receive: () => void (arrived += 1),
    returned: () => undefined,
    isFull: (from) => full.has(from),
    attachments: { allocate: () => undefined, free: () => undefined },
  });
  a.seat.send('b', new Uint8Array(8));
  await time.run(1_000);
  expect([arrived, a.seat.bufferedBytes('b')]).toEqual([1, 8]);
  full.clear();
  await time.run(100);
  expect([arrived, a.seat.bufferedBytes('b')]).toEqual([1, 0]);
});

test('EXCHANGE-1: frames outlast a partition of any length that removes nobody', async () => {
  const ids = ['a', 'b', 'c'];
  const { time, network, a, b } = await seats(...ids);
  const told: string[] = [];
  for (const { seat } of [a, b]) seat.take({
    changed: () => undefined,
    ended: (reason) => void told.push(reason),
    receive: (from) => void told.push(`from ${from}`),
    returned: (to, _frame, cause) => void told.push(`${cause} ${to}`),
    attachments: { allocate: () => undefined, free: () => undefined },
  });
  for (const from of ids) for (const to of ids) if (from !== to) network.cut(from, to);
  a.seat.send('b', new Uint8Array(8));
  await time.run(90_000);
  expect(told).toEqual([]);
  network.heal();
  await time.run(20_000);
  expect(told).toEqual(['from a']);
});

test('SHUTDOWN-2: a confirmation that fails leaves nothing in doubt', async () => {
  const ids = ['a', 'b', 'c'];
  const { time, network, a } = await seats(...ids);
  for (const from of ids) for (const to of ids) if (from !== to) network.cut(from, to);
  const refusal = a.seat.confirm().catch(String);
  await time.run(13_000);
  expect(await refusal).toBe('ActorsError: no majority has answered');
});

test('CLUSTER-C5: who keeps asking for a lease without a majority is in line once', async () => {
  const ids = ['a', 'b', 'c'];
  const { time, network, a, b } = await seats(...ids);
  for (const from of ids) for (const to of ids) if (from !== to) network.cut(from, to);
  for (let call = 0; call < 3; call += 1) {
    let refusal: unknown;
    void a.seat.lease('one').catch((error: unknown) => (refusal = error));
    await time.run(call === 0 ? 13_000 : 1); // the later ones do not reach the consensus
    expect(refusal).toMatchObject({ code: 'DISTRIBUTION_NO_QUORUM' });
  }
  network.heal();
  await time.run(5_000);
  const leases = Promise.all([a.seat.lease('one'), b.seat.lease('other')]);
  await time.run(500);
  // Each place in line that nobody waits at takes an epoch, and two entries of the log.
  expect((await leases).map(({ epoch }) => epoch).toSorted()).toEqual([2, 3]);
});

test('ACTORS_OPTION_INVALID: a node that cannot have a seat frees its storage', async () => {
  const { clock, timers, run } = virtualTime();
  const random = seededRandom(1);
  const network = new SimulatedNetwork({ timers, random });
  const parts = new SimulatedHost({ name: 'a', clock, timers, network, random }).start();
  const refusal = joinCluster({
    ...parts, id: 'a', cluster: 'c', address: 'a', discovery: seeds([]), bootstrap: true,
    transport: { ...parts.transport, frameBytesMax: 2 ** 20 },
    consensus: async ({ id }) => single({ id }), probe: { sample: async () => LOAD },
  }).then((member) => seatIn(member, { ...parts, data: 'a', emit: () => undefined }))
    .catch((error: unknown) => error);
  await run(15_000);
  expect(await refusal).toMatchObject({ code: 'ACTORS_OPTION_INVALID' });
  const lock = parts.storage.lock('cluster/lock');
  await run(1_000);
  expect(await lock).toMatchObject({ kind: 'taken' });
});

test('a leader that is no member is not named', async () => {
  const { a } = await seats('a', 'b');
  const status = a.member.consensus.status();
  expect(a.seat.status()).toEqual({ role: 'leader', leader: 'a', lossesMax: 0 });
  a.member.consensus.status = () => ({ ...status, role: 'follower', leader: 'removed' });
  expect(a.seat.status().leader).toBeUndefined();
});

test('CONSENSUS-6: who has given up its wait for a lease is passed over', async () => {
  const { time, a, b } = await seats('a', 'b');
  const first = a.seat.lease('one');
  await time.run(500);
  const patience = new AbortController();
  const givenUp = b.seat.lease('one', patience.signal).catch(String);
  await time.run(500);
  patience.abort('enough');
  await time.run(500);
  void (await first).release();
  const next = a.seat.lease('one');
  await time.run(500);
  expect(await givenUp).toBe('enough');
  expect((await next).epoch).toBe(2);
});

test.each(['leave', 'stop'] as const)(
  'after the %s of a node it is gone, and then what waits for it comes back', async (end) => {
    const { time, a, b } = await seats('a', 'b');
    const told: string[] = [];
    a.seat.take({
      changed: ({ state }) => void told.push(state),
      returned: (_to, _frame, cause) => void told.push(cause),
      receive: () => undefined,
      ended: () => undefined,
      attachments: { allocate: () => undefined, free: () => undefined },
    });
    a.seat.send('b', new Uint8Array(8));
    void b.member[end]();
    for (let seconds = 0; seconds < 120 && !told.includes('gone'); seconds += 1)
      await time.run(1_000);
    expect(told.slice(-2)).toEqual(['gone', 'notDelivered']);
  });
