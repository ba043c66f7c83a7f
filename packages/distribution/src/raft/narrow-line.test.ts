import { seededRandom } from '@ganglion/runtime';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { expect, it, onTestFinished } from 'vitest';
import type { Consensus, Lease } from '../contract.js';
import { RaftMembers } from '../fixtures/raft-members.js';

const STEP_MS = 50;
const STEPS = 1_200;
/** The line takes one copy of these commands at most. */
const OVERLOAD = { bytesPerMs: 8, commandBytes: 300, commands: STEPS };

interface Outcome {
  readonly elections: number;
  readonly isReplaced: boolean;
  readonly leases: number;
  readonly committed: number;
}

/** A follower proposes one command a step; all followers have leases. It takes a minute. */
async function run(
  ids: string,
  narrow: (role: string, at: number) => boolean,
  { bytesPerMs, commandBytes, commands } = OVERLOAD,
): Promise<Outcome> {
  const time = virtualTime();
  const { clock, timers } = time;
  const network = new SimulatedNetwork({ timers, random: seededRandom(1) });
  const terms = new Set<number>();
  const members = new RaftMembers({
    founders: [...ids], clock, timers,
    witness: { began: () => undefined, stepped: ({ term }) => void terms.add(term) },
  });
  onTestFinished(() => members.stopAll());
  const all: Consensus[] = [];
  for (const id of ids) all.push(await members.start(id, { transport: network.transport(id) }));
  await time.run(3_000);
  const followers = all.filter((member) => member.status().role === 'follower');
  const leases: Lease[] = [];
  followers.forEach((member, n) => void member.lease(`${n}`).then((lease) => leases.push(lease)));
  await time.run(1_000);
  all.forEach((member, at) => {
    const isNarrow = narrow(member.status().role, followers.indexOf(member));
    if (isNarrow) network.narrow(ids.charAt(at), bytesPerMs);
  });
  const termsBefore = terms.size;
  for (let step = 0; step < STEPS; step += 1) {
    if (step < commands) followers[0]?.propose(new Uint8Array(commandBytes)).catch(() => 0);
    await time.run(STEP_MS);
  }
  return {
    elections: terms.size - termsBefore,
    isReplaced: followers.some((member) => member.status().role === 'leader'),
    leases: leases.filter((lease) => lease.isHeld()).length,
    committed: followers[0]?.status().committedIndex ?? 0,
  };
}

it.for(['abc', 'abcde'])('TRICKLE-1: of %s, a leader on a narrow line is replaced', async (ids) => {
  const outcome = await run(ids, (role) => role === 'leader');
  expect(outcome).toMatchObject({ isReplaced: true, leases: ids.length - 1, committed: STEPS });
});

it('RAFT-6: one follower on a narrow line takes the leader from nobody', async () => {
  expect(await run('abc', (_, at) => at === 1)).toMatchObject({ elections: 0, committed: STEPS });
});

it('TRICKLE-1: a burst that fills the lines for over 4 s costs no election', async () => {
  const burst = { bytesPerMs: 100, commandBytes: 10_000, commands: 12 };
  expect(await run('abcde', () => true, burst)).toMatchObject({ elections: 0, committed: 12 });
});

it('TRICKLE-2: where all lines are narrow, one other leader is tried', async () => {
  expect(await run('abc', () => true)).toMatchObject({ elections: 1, isReplaced: true });
});

it.for(['propose', 'read'] as const)('SOURCE-4: who has to %s leaves a trickle', async (verb) => {
  const { clock, timers, run: pass } = virtualTime();
  const network = new SimulatedNetwork({ timers, random: seededRandom(1) });
  const members = new RaftMembers({ founders: [...'abc'], clock, timers });
  onTestFinished(() => members.stopAll());
  const all = new Map<string, Consensus>();
  for (const id of 'abc')
    all.set(id, await members.start(id, { transport: network.transport(id) }));
  await pass(3_000);
  const leader = all.get('a')?.status().leader ?? '';
  const source = leader === 'a' ? 'b' : 'a';
  const contacts = [source];
  const observer = await members.start(
    'o', { founders: [], contacts: () => contacts, transport: network.transport('o') });
  await pass(1_000);
  contacts.splice(0, 1, ...'abc');
  network.narrow(source, 4);
  const tookMs: number[] = [];
  for (let step = 0; step < 400; step += 1) {
    void all.get(leader)?.propose(new Uint8Array(300)).catch(() => 0);
    const sinceMs = clock.monotonicMs();
    const call = (): Promise<unknown> => observer[verb](new Uint8Array(1));
    if (step % 10 === 0) call().then(() => tookMs.push(clock.monotonicMs() - sinceMs), () => 0);
    await pass(STEP_MS);
  }
  expect([tookMs.length, Math.max(...tookMs)]).toEqual([40, expect.toSatisfy((ms) => ms < 2_500)]);
});
