/** Nodes that leave while machines or links fail. */
import { expect, it, vi } from 'vitest';
import { started } from '../fixtures/cluster-machines.js';
import { Departure } from './departure.js';
import type { DepartureParts } from './departure.js';

vi.setConfig({ testTimeout: 30_000 });

/** Far less than `quorumMs`. */
const LEAVE_MS = 4_000;
const NO_QUORUM = { code: 'DISTRIBUTION_NO_QUORUM' };

it.each([
  { ids: 'abc', dead: 'b', leaver: 0, stayer: 2 },
  { ids: 'abc', dead: 'c', leaver: 0, stayer: 1 },
  { ids: 'abcde', dead: 'bc', leaver: 4, stayer: 0 },
])('ELECTORATE-2: one of $ids leaves when $dead just died', async ({ ids, dead, ...at }) => {
  const { machines, nodes } = await started([...ids]);
  for (const id of dead) await machines.crash(id);
  await machines.pass(nodes[at.leaver].leave(), LEAVE_MS);
  const proposed = nodes[at.stayer].consensus.propose(Uint8Array.of(1));
  expect(await machines.pass(proposed)).toBeGreaterThan(0);
});

/** The only voter has left, but could not hand the group over. */
async function withoutHeir() {
  const { machines, nodes: [a, b] } = await started(['a', 'b']);
  machines.isolate('b');
  await expect(machines.pass(a.leave())).rejects.toMatchObject({
    ...NO_QUORUM, message: expect.stringContaining('may need the vote of a'),
  });
  return { machines, a, b };
}

it('FAREWELL-5, DEPARTURE-2: the only voter stays until its heir is back', async () => {
  const { machines, a, b } = await withoutHeir();
  await machines.time.run(25_000);
  machines.network.heal();
  expect(await machines.pass(a.ended)).toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
  await machines.pass(b.consensus.read());
  expect(b.consensus.members()).toEqual(['b']);
});

it('such a voter may be asked to leave again, also when it has', async () => {
  const { machines, a } = await withoutHeir();
  const left = a.leave();
  machines.network.heal();
  await machines.pass(left);
  await machines.pass(a.leave());
  expect(await a.ended).toBeUndefined();
});

it('such a voter may be stopped, and leaves no timer', async () => {
  const { machines, a, b } = await withoutHeir();
  await machines.pass(Promise.all([a.stop(), b.stop()]));
  await machines.time.run(3_000);
  expect([await a.ended, machines.time.pending]).toEqual([undefined, 0]);
});

it.each([
  ['left alone', LEAVE_MS], ['stopped', LEAVE_MS], ['cut off', 11_000],
])('DEPARTURE-1: a node whose registry is behind leaves, and is %s', async (fate, limitMs) => {
  const compaction = { snapshotBytes: 9e6, trailingEntries: 0 };
  const { machines, nodes: [a, , c, d] } = await started([...'abcd'], { compaction });
  machines.isolate('c');
  await machines.pass(d.leave());
  for (let n = 0; n < 19; n += 1) await machines.pass(a.consensus.propose(new Uint8Array(5e5)));
  machines.network.heal();
  const left = c.leave();
  await machines.until(() => a.nodes().every(({ id }) => id !== 'c'));
  if (fate === 'cut off') machines.isolate('b'); // or the group may let go of c before its cut
  await machines.time.run(60);
  if (fate === 'stopped') void c.stop();
  if (fate === 'cut off') machines.isolate('c');
  const [{ status }] = await machines.pass(Promise.allSettled([left]), limitMs);
  expect(status).toBe(fate === 'cut off' ? 'rejected' : 'fulfilled');
  expect(machines.events.filter(({ id, seenBy }) => id === 'c' && seenBy === 'c'))
    .toMatchObject([{ kind: 'left' }]);
});

it('FAREWELL-5: so does one of three stay, if one is dead and one cut off', async () => {
  const { machines, nodes: [a, b] } = await started([...'abc']);
  await machines.crash('c');
  const left = a.leave();
  await machines.until(() => a.nodes().length === 2);
  machines.isolate('b');
  await expect(machines.pass(left)).rejects.toMatchObject(NO_QUORUM);
  machines.network.heal();
  await machines.pass(a.ended);
  await machines.pass(b.consensus.read());
});

it('a voter that has left without an heir is a member again when it is started', async () => {
  const { machines } = await withoutHeir();
  await machines.crash('a');
  const again = await machines.pass(machines.join('a'), LEAVE_MS);
  expect(await machines.pass(again.consensus.propose(Uint8Array.of(1)))).toBeGreaterThan(0);
});

it('CARETAKER-3: the leader may die as soon as another voter is out of the group', async () => {
  const { machines, nodes: [a, b, c] } = await started([...'abcde'], { votersMax: 3 });
  void c.leave();
  await machines.until(() => !a.consensus.members().includes('c'));
  await machines.crash('a');
  expect(await machines.pass(b.consensus.propose(Uint8Array.of(1)))).toBeGreaterThan(0);
});

it('CARETAKER-4: another observer takes the place of a dead heir', async () => {
  const { machines, nodes: [a, , c] } = await started([...'abc'], { votersMax: 1 });
  await machines.crash('b');
  await machines.pass(a.leave());
  expect(await machines.pass(c.consensus.propose(Uint8Array.of(1)))).toBeGreaterThan(0);
});

it('CARETAKER-4: the last member is waited for, also if it is suspect', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b'], { votersMax: 1 });
  machines.isolate('b');
  await machines.time.run(3_000);
  await expect(machines.pass(a.leave())).rejects.toMatchObject(NO_QUORUM);
  machines.network.heal();
  await machines.pass(a.ended);
  await machines.pass(b.consensus.read());
});

it('QUORUM-BOUND-1: calls of an observer fail only if nobody passes them on', async () => {
  const { machines, nodes: [a, , , d] } = await started([...'abcd'], { votersMax: 3 });
  const held = await machines.pass(a.consensus.lease('turn'));
  const next = d.consensus.lease('turn');
  await machines.time.run(20_000);
  await machines.pass(Promise.all([held.release(), next]));
  for (const voter of 'abc') machines.network.cut('d', voter);
  await expect(machines.pass(d.leave(), 17_000)).rejects.toMatchObject(NO_QUORUM);
});

it.each([0, 20, 100])('DEPARTURE-3: the only voter is stopped %i ms into its leave', async (ms) => {
  const { machines, nodes: [a, b] } = await started(['a', 'b']);
  const left = a.leave();
  await machines.time.run(ms);
  await machines.pass(Promise.all([a.stop(), left]), LEAVE_MS);
  expect(await machines.pass(b.consensus.propose(Uint8Array.of(1)))).toBeGreaterThan(0);
});

it('DEPARTURE-2: it stops by itself also if a later call finds its vote needed again', async () => {
  const mayGo = [true, false, true];
  const fail = vi.fn<DepartureParts['fail']>();
  const farewell = { wait: async () => mayGo.shift() };
  const parts = { farewell, fail, onOver: () => undefined, options: {}, start: {} };
  const departure = new Departure(parts as unknown as DepartureParts); // the leave is decided
  departure.end('left');
  await expect(departure.leave()).rejects.toMatchObject(NO_QUORUM);
  expect(fail.mock.calls).toMatchObject([[{ code: 'DISTRIBUTION_STOPPED' }]]);
});
