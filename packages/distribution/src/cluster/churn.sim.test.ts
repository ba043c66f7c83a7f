/**
 * Seeded runs in which nodes join, leave and restart in quick succession. The simulation of a
 * cluster has faults too, but seconds between them.
 */
import assert from 'node:assert/strict';
import { seededRandom } from '@ganglion/runtime';
import type { Random } from '@ganglion/runtime/contract';
import { expect, it } from 'vitest';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import type { Cluster } from './cluster.js';
import { seeds } from './discovery.js';

const IDS = [...'abcdefgh'];
const CHANGES = 8;
const SETTLE_MS = 20_000;
const READ_ROUNDS = 3;
/** Far less than `quorumMs`, after which a node goes that nobody has let go. */
const LEAVE_MS = 6_000;

function pick<T>(random: Random, among: readonly T[]): T {
  return among[random.below(among.length)];
}

class Churn {
  readonly machines: ClusterMachines;
  /** Members to which nothing is being done. */
  readonly members = new Map<string, Cluster>();
  readonly #random: Random;
  readonly #free = new Set(IDS);

  constructor(random: Random) {
    this.#random = random;
    this.machines = new ClusterMachines({
      votersMax: pick(random, [1, 3, 7, 7]),
      compaction: pick(random, [{}, {}, { snapshotBytes: 1, trailingEntries: random.below(2) }]),
      discovery: seeds(IDS),
    });
  }

  async join(id: string, bootstrap = false): Promise<void> {
    this.#free.delete(id);
    this.members.set(id, await this.machines.join(id, { bootstrap }));
  }

  /** One member always stays. */
  async change(): Promise<void> {
    const kind = pick(this.#random, ['join', 'join', 'leave', 'leave', 'restart'] as const);
    if (kind === 'join' || this.members.size < 2) {
      if (this.#free.size > 0) await this.join(pick(this.#random, [...this.#free]));
      return;
    }
    const [id, member] = pick(this.#random, [...this.members]);
    this.members.delete(id);
    const { clock } = this.machines.time;
    const endMs = clock.monotonicMs() + LEAVE_MS;
    await (kind === 'leave' ? member.leave() : member.stop());
    assert(clock.monotonicMs() < endMs, `the ${kind} of ${id} took more than ${LEAVE_MS} ms`);
    await this.machines.crash(id);
    if (kind === 'leave') this.#free.add(id);
    else await this.join(id);
  }

  /** The most commands that a member knows to be committed. */
  get committed(): number {
    const statuses = [...this.members.values()].map(({ consensus }) => consensus.status());
    return Math.max(...statuses.map(({ committedIndex }) => committedIndex));
  }

  get isSettled(): boolean {
    const { size } = this.members;
    return [...this.members.values()].every((member) =>
      member.nodes().length === size && member.nodes().every(({ state }) => state === 'alive') &&
      member.consensus.members().length === Math.min(this.machines.votersMax, size));
  }
}

/** @returns how many commands each member that is left has after a read, which needs a leader */
async function churn(seed: number): Promise<readonly number[]> {
  const random = seededRandom(seed);
  const scene = new Churn(random);
  const { machines, members } = scene;
  const first = IDS.slice(0, 1 + random.below(5));
  for (const id of first) await machines.pass(scene.join(id, id === 'a'));
  await machines.time.run(pick(random, [random.below(300), 2_000]));
  const gapMs = pick(random, [5, 100, 600]);
  const changes = Array.from({ length: CHANGES }, (_, n) =>
    machines.time.timers.sleep(n * gapMs + random.below(gapMs)).then(() => scene.change()));
  await machines.pass(Promise.all(changes));
  await machines.until(() => scene.isSettled, SETTLE_MS);
  // Repeated joins may still wait for a leader: reads beside their commits may differ.
  for (let round = 0; round < READ_ROUNDS; round++) {
    const before = scene.committed;
    const reads = [...members.values()].map(({ consensus }) =>
      consensus.read().then(() => consensus.status().committedIndex));
    const counts = await machines.pass(Promise.all(reads), SETTLE_MS);
    assert(Math.min(...counts) >= before, `reads gave ${counts.join(', ')} after ${before}`);
    if (scene.committed === before) return counts;
  }
  assert.fail(`commands were committed during each of ${READ_ROUNDS} rounds of reads`);
}

const from = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, n) => first + n);

it.each(from(1, 30))('those who stay agree and have a leader, seed %i', async (seed) => {
  expect(new Set(await churn(seed)).size).toBe(1);
});

it.each(from(31, 270))('the same, seed %i', { tags: ['long'] }, async (seed) => {
  expect(new Set(await churn(seed)).size).toBe(1);
});
