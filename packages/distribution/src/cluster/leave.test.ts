/** Nodes that leave while others come or go. No machine fails, and so the cluster must not. */
import { expect, it, vi } from 'vitest';
import { started } from '../fixtures/cluster-machines.js';
import { seeds } from './discovery.js';

vi.setConfig({ testTimeout: 30_000 });

/** Far less than `quorumMs`, after which a node goes that nobody has let go. */
const LEAVE_MS = 4_000;
/** The least that followers wait for a silent leader. */
const ELECTION_MS = 500;

it('CLUSTER-C2: an observer takes the place of the only voter', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b'], { votersMax: 1 });
  await machines.pass(a.leave(), LEAVE_MS);
  await machines.pass(b.consensus.propose(Uint8Array.of(1)));
  expect(b.consensus.members()).toEqual(['b']);
});

it.each([
  ['leave', 'ab'], ['leave', 'abc'], ['leave', 'abcde'], ['stop', 'abc'], ['stop', 'abcde'],
] as const)('RAFT-LEADER-4: at the %s of the leader of %s nobody waits long', async (end, ids) => {
  const { machines, nodes: [a, b] } = await started([...ids]);
  const { clock } = machines.time;
  const ended = a[end]();
  const waitsMs: number[] = [];
  for (const untilMs = clock.monotonicMs() + 2_000; clock.monotonicMs() < untilMs;) {
    const beforeMs = clock.monotonicMs();
    await machines.pass(b.consensus.propose(Uint8Array.of(1)));
    waitsMs.push(clock.monotonicMs() - beforeMs);
  }
  await machines.pass(ended);
  expect(b.consensus.status().leader).not.toBe('a');
  expect(Math.max(...waitsMs)).toBeLessThan(ELECTION_MS / 2);
});

it.each([
  ['', ['a', 'b', 'c']],
  ['LEAVERS-1: ', ['a']],
])('%sleader and learner leave as a node with the seeds %j joins', async (_rule, addresses) => {
  for (const ms of [0, 100, 200]) {
    const { machines, nodes: [a, b] } = await started(['a', 'b']);
    const { index } = a.registry;
    const joined = machines.join('d', { discovery: seeds(addresses) });
    await machines.until(() => a.registry.index > index);
    await machines.time.run(ms);
    await machines.pass(Promise.all([a.leave(), b.leave()]));
    const d = await machines.pass(joined);
    await machines.pass(d.consensus.propose(Uint8Array.of(1)));
    expect(d.consensus.members()).toEqual(['d']);
  }
});

it.each([0, 20, 300])('FAREWELL-1: all leave, %i ms apart, and none waits long', async (ms) => {
  const { machines, nodes } = await started(['a', 'b', 'c']);
  const leaves = nodes.map((node, n) =>
    machines.time.timers.sleep(n * ms).then(() => node.leave()));
  await expect(machines.pass(Promise.all(leaves), LEAVE_MS)).resolves.toHaveLength(3);
});

it.each([0, 1])('FAREWELL-2: a lease passes over node %i, which waited and has left', async (n) => {
  const { machines, nodes } = await started(['a', 'b', 'c', 'd']);
  const [leaver, holder, next] = [nodes[n], nodes[2], nodes[3]];
  const held = await machines.pass(holder.consensus.lease('desk'));
  const waited = leaver.consensus.lease('desk').catch((error: unknown) => error);
  await machines.time.run(100);
  const wanted = next.consensus.lease('desk');
  await machines.pass(leaver.leave());
  expect(await waited).toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
  await machines.pass(held.release());
  await machines.pass(wanted, 1_000);
});

it.each([0, 1])('FAREWELL-3: a lease passes over node %i, which waited and stops', async (n) => {
  const { machines, nodes } = await started(['a', 'b', 'c', 'd']);
  const [stopper, holder, next] = [nodes[n], nodes[2], nodes[3]];
  const held = await machines.pass(holder.consensus.lease('desk'));
  const waited = stopper.consensus.lease('desk').catch((error: unknown) => error);
  await machines.time.run(100);
  const wanted = next.consensus.lease('desk');
  await machines.pass(stopper.stop());
  expect(await waited).toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
  await machines.pass(held.release());
  await machines.pass(wanted, 1_000);
});

it('FAREWELL-4: a leader that writes its log stops with a release under way', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
  const held = await machines.pass(a.consensus.lease('desk'));
  const written = a.consensus.propose(Uint8Array.of(1));
  await machines.time.run(0);
  await machines.pass(Promise.allSettled([written, held.release(), a.stop()]));
  expect((await machines.pass(b.consensus.lease('desk'), 3_000)).isHeld()).toBe(true);
});

it('FAREWELL-4: a lease is released just after its node has begun to stop', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
  const held = await machines.pass(b.consensus.lease('desk'));
  const stopped = b.stop();
  await machines.time.run(0);
  await machines.pass(Promise.allSettled([stopped, held.release()]));
  expect((await machines.pass(a.consensus.lease('desk'), 3_000)).isHeld()).toBe(true);
});

it('FAREWELL-3: a second stop waits as the first does', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
  const held = await machines.pass(b.consensus.lease('desk'));
  const waited = a.consensus.lease('desk');
  await machines.time.run(100);
  const written = a.consensus.propose(Uint8Array.of(1));
  await machines.time.run(0);
  await machines.pass(Promise.allSettled([waited, written, a.stop(), a.stop()]));
  await machines.pass(held.release());
  expect((await machines.pass(b.consensus.lease('desk'), 3_000)).isHeld()).toBe(true);
});

it('FAREWELL-3: who waits for a lease stops within a second without a majority', async () => {
  const { machines, nodes: [a, b, c] } = await started(['a', 'b', 'c']);
  await machines.pass(a.consensus.lease('desk'));
  const waited = b.consensus.lease('desk').catch((error: unknown) => error);
  await machines.pass(Promise.all([a.stop(), c.stop()]));
  await machines.pass(b.stop(), 1_000);
  expect(await waited).toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
});

it('FAREWELL-2: a lease that falls to a node as it leaves goes on to the next', async () => {
  for (let ms = 0; ms < 120; ms += 8) {
    const { machines, nodes: [, leaver, holder, next] } = await started(['a', 'b', 'c', 'd']);
    const held = await machines.pass(holder.consensus.lease('desk'));
    // Its work under the lease takes longer than the node stays.
    let isTaken = false;
    void leaver.consensus.lease('desk').then(() => (isTaken = true), () => undefined);
    await machines.time.run(100);
    const wanted = next.consensus.lease('desk');
    let wasTaken = false;
    leaver.onChange(() => (wasTaken = isTaken));
    const released = machines.time.timers.sleep(ms).then(() => held.release());
    await machines.pass(Promise.all([leaver.leave(), released]));
    if (!wasTaken) await machines.pass(wanted, 1_000);
    expect(isTaken, `${ms} ms`).toBe(wasTaken);
  }
});

it('CLUSTER-C6: what a node holds stays its own while it leaves', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
  const held = await machines.pass(b.consensus.lease('desk'));
  const wasHeld = a.consensus.lease('desk').then(() => held.isHeld());
  await machines.pass(b.leave());
  expect(await machines.pass(wasHeld)).toBe(false);
});

it('CLUSTER-C6: a node that gives up its place for one lease keeps another', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
  await machines.pass(a.consensus.lease('door'));
  const held = await machines.pass(b.consensus.lease('desk'));
  const waited = b.consensus.lease('door').catch(() => undefined);
  const wasHeld = a.consensus.lease('desk').then(() => held.isHeld());
  await machines.pass(Promise.all([b.leave(), waited]));
  expect(await machines.pass(wasHeld)).toBe(false);
});

it('FAREWELL-2: a node that has left gets no lease by asking again', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
  await machines.pass(a.consensus.lease('door'));
  const again = b.consensus.lease('door').catch(() => b.consensus.lease('desk'))
    .catch((error: unknown) => error);
  await machines.pass(b.leave());
  expect(await again).toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
  await machines.pass(a.consensus.lease('desk'), 1_000);
});
