import { seededRandom } from '@ganglion/runtime';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished } from 'vitest';
import type { Consensus } from '../contract.js';
import { RaftMembers } from '../fixtures/raft-members.js';
import { slowTransport } from '../fixtures/slow-transport.js';
import type { RaftOptions } from './raft-options.js';

const THREE = ['a', 'b', 'c'];
const BYTES_PER_MS = 200;
const COMMAND_BYTES = 1_000_000;
const COMMANDS = 6;
const BYTES = COMMANDS * COMMAND_BYTES;
const LOGS = [
  ['entries', {}],
  ['a snapshot', { snapshotBytes: BYTES, trailingEntries: 0 }],
] as const;

function scene(options: Partial<RaftOptions>, bytesPerMs = BYTES_PER_MS) {
  const time = virtualTime();
  const { clock, timers } = time;
  const network =
    new SimulatedNetwork({ timers, random: seededRandom(1), delayMsMax: 1, noticeMsMax: 1 });
  const transport = network.transport('here');
  const terms = new Set<number>();
  const members = new RaftMembers({
    founders: THREE, contacts: () => THREE, clock, timers, transport, ...options,
    witness: { began: () => undefined, stepped: ({ term }) => void terms.add(term) },
  });
  onTestFinished(() => members.stopAll());
  /** How long it takes; Infinity if that is over 100 s. */
  const msOf = async (work: Promise<unknown>): Promise<number> => {
    const sinceMs = clock.monotonicMs();
    let ms = Infinity;
    work.then(() => (ms = clock.monotonicMs() - sinceMs), () => undefined);
    await time.run(100_000);
    return ms;
  };
  return { time, members, terms, msOf, slow: slowTransport(transport, timers, bytesPerMs) };
}

function proposeAll(member: Consensus | undefined): Promise<unknown> {
  return Promise.all(
    Array.from({ length: COMMANDS }, () => member?.propose(new Uint8Array(COMMAND_BYTES))));
}

it.for(LOGS)('SOURCE-2: an observer behind a slow link is sent %s once', async ([, options]) => {
  const { members, msOf, slow } = scene(options);
  const [member] = await Promise.all(THREE.map((id) => members.start(id)));
  await msOf(proposeAll(member));
  const observer = await members.start('d', { founders: [], transport: slow });
  expect.soft(await msOf(observer.read())).toBeLessThan(BYTES / BYTES_PER_MS + 1_000);
  expect.soft(observer.status().committedIndex).toBe(COMMANDS);
  expect.soft(slow.counted.bytes / BYTES).toBeCloseTo(1, 1);
});

it.for(LOGS)('PROGRESS-3: a voter behind a slow link is sent %s once', async ([, options]) => {
  const { members, msOf, slow } = scene(options);
  const [member] = await Promise.all(['a', 'b'].map((id) => members.start(id)));
  await msOf(proposeAll(member));
  const voter = await members.start('c', { transport: slow });
  expect.soft(await msOf(voter.read())).toBeLessThan(BYTES / BYTES_PER_MS + 1_000);
  expect.soft(voter.status().committedIndex).toBe(COMMANDS);
  expect.soft(slow.counted.bytes / BYTES).toBeCloseTo(1, 1);
});

it.for([
  ['leader', 1],
  ['follower', 2],
] as const)('NOTICE-1: large commands of a %s cost no election', async ([role, ways]) => {
  const { time, members, terms, msOf, slow } = scene({ leaseMs: 100_000 });
  const two = await Promise.all(['a', 'b'].map((id) => members.start(id, { transport: slow })));
  await time.run(3_000);
  const before = [...terms];
  const ms = await msOf(proposeAll(two.find((member) => member.status().role === role)));
  expect.soft(ms).toBeLessThan(ways * BYTES / BYTES_PER_MS + 1_000);
  expect.soft([...terms]).toEqual(before);
  expect.soft(slow.counted.bytes / BYTES).toBeCloseTo(ways, 1);
});

it('SUBMISSIONS-1: commands of 30 kB go once over a link that takes 3 s for each', async () => {
  const { time, members, msOf, slow } = scene({}, 10);
  const two = await Promise.all(['a', 'b'].map((id) => members.start(id, { transport: slow })));
  await time.run(3_000);
  const follower = two.find((member) => member.status().role === 'follower');
  const propose = async (): Promise<void> => {
    for (let n = 0; n < COMMANDS; n += 1) await follower?.propose(new Uint8Array(30_000));
  };
  expect(await msOf(propose())).toBeLessThan(COMMANDS * 2 * 3_000 * 1.25);
});

it('TRICKLE-2: those that take over half a lease cost the leader its place, once', async () => {
  const { time, members, terms, msOf, slow } = scene({ leaseMs: 6_000 });
  const three = await Promise.all(THREE.map((id) => members.start(id, { transport: slow })));
  await time.run(3_000);
  const before = terms.size;
  const ms = await msOf(proposeAll(three.find((member) => member.status().role === 'leader')));
  expect.soft(ms).toBeLessThan(3 * BYTES / BYTES_PER_MS + 1_000);
  expect.soft(terms.size).toBe(before + 1);
});

it('ELECTORATE-3: commands do not wait for learners that catch up', async () => {
  const { time, members, msOf, slow } = scene({ founders: [], contacts: () => [] });
  const founder = await members.start('a', { founders: ['a'] });
  await msOf(proposeAll(founder));
  for (const add of ['b', 'c']) {
    await members.start(add, { transport: slow });
    void founder.changeMembers({ add });
  }
  await time.run(5_000);
  expect(await msOf(founder.propose(new Uint8Array(1)))).toBeLessThan(100);
  await members.stop('a');
  const restarted = await members.start('a', { founders: ['a'], addressOf: () => undefined });
  expect(await msOf(restarted.read()), 'the others vote by now').toBe(Infinity);
});
