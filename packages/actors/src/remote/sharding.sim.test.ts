/**
 * Messages to sharded actors while nodes come, fall silent, leave and are lost, one step of one
 * thread or link at a time. The account holds whatever happened: per pair in order, each message
 * handled once or returned, no turn of an actor after another of its key has started (ACTORS-W4,
 * CLUSTER-C6).
 * @module-tag long
 */
import { seededRandom } from '@ganglion/runtime';
import type { Random } from '@ganglion/runtime/contract';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { systemStats } from '../inspect.js';
import { u32, value } from '../kinds.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import { IDLE_MS } from './key-places.js';

const SENDERS = 3;
const KEYS = Array.from({ length: 6 }, (_, n) => `key ${n}`);
const ROUNDS = 30;
const SEEDS = 12;
const NODES_MAX = 5;
/** Longer than a lease lasts. */
const LEASE_MS = 1_500;
const REST_MS = 2_000;

/** What one sender and one key had to do with each other. */
interface Pair {
  sent: number;
  readonly handled: number[];
  readonly returned: number[];
}

/** Of the run under way: its actors, on all nodes, are in this thread. */
class Account {
  readonly faults: string[] = [];
  readonly #pairs = new Map<string, Pair>();
  readonly #lives = new Map<string, number>();

  begin(key: string): number {
    const life = 1 + (this.#lives.get(key) ?? 0);
    this.#lives.set(key, life);
    return life;
  }

  pair(sender: number, key: string): Pair {
    const name = `${sender} to ${key}`;
    const pair = this.#pairs.get(name) ?? { sent: 0, handled: [], returned: [] };
    this.#pairs.set(name, pair);
    return pair;
  }

  handled(sender: number, key: string, life: number, number: number): void {
    const { handled } = this.pair(sender, key);
    if (life !== this.#lives.get(key)) this.faults.push(`${key}: life ${life} is over, and runs`);
    if (number <= (handled.at(-1) ?? -1)) this.faults.push(`${key}: ${number} after ${handled}`);
    handled.push(number);
  }

  /** What is missing or came twice. */
  close(mayLose: boolean): readonly string[] {
    const wrong = [...this.#pairs].flatMap(([name, { sent, handled, returned }]) => {
      const counts = Array.from({ length: sent }, () => 0);
      for (const number of [...handled, ...returned]) counts[number] = (counts[number] ?? 0) + 1;
      const fewest = mayLose ? 0 : 1;
      return counts.flatMap((count, number) =>
        (count === 1 || count === fewest ? [] : [`${name}: ${number} ended ${count} times`]));
    });
    return [...this.faults, ...wrong];
  }

  get handledCount(): number {
    return [...this.#pairs.values()].reduce((sum, { handled }) => sum + handled.length, 0);
  }

  get returnedCount(): number {
    return [...this.#pairs.values()].reduce((sum, { returned }) => sum + returned.length, 0);
  }
}

let account = new Account();

export const Keyed = actor(import.meta.url, 'Keyed', {
  init: (_self, key: string) => ({ key, life: account.begin(key) }),
  messages: { take: { from: u32, to: u32, number: u32 } },
  receive: {
    take: ({ state }, { from, number }) => account.handled(from, state.key, state.life, number),
  },
});

export const Sender = actor(import.meta.url, 'Sender', {
  init: (_self, name: number) => name,
  messages: { send: value<{ readonly key: string; readonly times: number }>() },
  receive: {
    send: (self, { value: { key, times } }) => {
      const pair = account.pair(self.state, key);
      const keyed = self.sharded('accounts', Keyed).of(key);
      for (let n = 0; n < times; n++) {
        try {
          keyed.tell.take({ from: self.state, to: KEYS.indexOf(key), number: pair.sent });
        } catch {
          return; // its mailbox is full: nothing was taken
        }
        pair.sent += 1;
      }
    },
  },
  returned: (self, { payload }) => {
    const { to, number } = payload as { readonly to: number; readonly number: number };
    account.pair(self.state, KEYS[to] ?? '').returned.push(number);
  },
});

/** A run in which chance decides who goes on. */
class Run {
  readonly nodes: SteppedCluster;
  readonly #random: Random;
  readonly #hosts = ['a', 'b'];
  readonly #senders: readonly ActorRef<typeof Sender>[];
  #joined = 2;
  #unusedKeys = 0;

  constructor(random: Random) {
    this.#random = random;
    this.nodes = steppedCluster(this.#hosts, {
      behaviours: [Keyed, Sender], workers: 2, heapMiB: 4, maxActors: 100,
    });
    for (const node of this.#hosts) this.nodes.system(node).sharded('accounts', Keyed);
    // The first node stays: who has sent something is there to have it back.
    this.#senders = Array.from({ length: SENDERS }, (_, name) =>
      this.nodes.system('a').spawn(name % 2, Sender, name));
  }

  send(): void {
    const sender = this.#senders[this.#random.below(SENDERS)];
    const key = KEYS[this.#random.below(KEYS.length)] ?? '';
    sender?.tell.send({ key, times: 1 + this.#random.below(20) });
  }

  /** To the senders all keys seem idle, while leases see no time pass; a new key looks at them. */
  giveBack(): void {
    for (const { thread } of this.nodes.system('a').workers) thread.coarseMs += IDLE_MS;
    for (const sender of this.#senders)
      sender.tell.send({ key: `unused ${this.#unusedKeys += 1}`, times: 0 });
  }

  join(): void {
    if (this.#hosts.length === NODES_MAX) return;
    this.#joined += 1;
    const node = `node ${this.#joined}`;
    this.nodes.join(node).sharded('accounts', Keyed);
    this.#hosts.push(node);
  }

  leave(): void {
    const node = this.#takeAny();
    if (node !== undefined) this.nodes.system(node).leave();
  }

  /** A node hears nothing and is not heard for a time. */
  async silence(ms: number): Promise<void> {
    const node = this.#hosts[1 + this.#random.below(this.#hosts.length)];
    if (node === undefined) return;
    this.nodes.change(node, 'suspect');
    await this.#passWithSteps(ms);
    this.nodes.change(node, 'alive');
  }

  /** A node is silent until its leases have ended, and gone then. */
  async lose(): Promise<void> {
    const node = this.#takeAny();
    if (node === undefined) return;
    this.nodes.change(node, 'suspect');
    await this.#passWithSteps(LEASE_MS);
    this.nodes.change(node, 'gone');
  }

  async #passWithSteps(ms: number): Promise<void> {
    const { time } = this.nodes.system('a');
    const endMs = time.clock.monotonicMs() + ms;
    while (time.clock.monotonicMs() < endMs) {
      await this.steps(20 + this.#random.below(20));
      await time.run(this.#random.below(50));
    }
  }

  /** A node that goes and is none of the run any more. */
  #takeAny(): string | undefined {
    if (this.#hosts.length < 2) return undefined;
    return this.#hosts.splice(1 + this.#random.below(this.#hosts.length - 1), 1)[0];
  }

  async steps(count: number): Promise<void> {
    const { time } = this.nodes.system('a');
    for (let step = 0; step < count; step++) {
      const busy = this.nodes.ends.filter(({ hasWork }) => hasWork);
      busy[this.#random.below(Math.max(1, busy.length))]?.step();
      await time.run(this.#random.below(8) === 0 ? this.#random.below(4) : 0);
    }
  }

  async rest(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 50) {
      await this.nodes.settle();
      await this.nodes.system('a').time.run(50);
    }
  }
}

/** Runs it for each seed, with what `happens` in each round. @returns messages that were handled */
async function explore(
  happens: (run: Run, random: Random) => Promise<void> | void,
  check: (seed: number, run: Run) => void,
): Promise<number> {
  let handled = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const random = seededRandom(seed);
    account = new Account();
    const run = new Run(random);
    for (let round = 0; round < ROUNDS; round++) {
      run.send();
      await happens(run, random);
      await run.steps(random.below(60));
    }
    await run.rest(REST_MS);
    check(seed, run);
    handled += account.handledCount;
  }
  return handled;
}

function comeAndGo(run: Run, random: Random): void {
  const choice = random.below(12);
  if (choice === 0) run.join();
  if (choice === 1) run.leave();
}

test('SHARD-3, SHARD-5: nodes join and leave, and each message is handled once', async () => {
  const handled = await explore(comeAndGo, (seed) => {
    expect({ seed, faults: account.close(false), returned: account.returnedCount })
      .toEqual({ seed, faults: [], returned: 0 });
  });
  expect(handled).toBeGreaterThan(SEEDS * ROUNDS);
}, 60_000);

test('SHARD-2, SHARD-4: nodes fall silent, and each message is handled or returned', async () => {
  const handled = await explore(async (run, random) => {
    comeAndGo(run, random);
    if (random.below(8) === 0) await run.silence(random.below(2 * LEASE_MS));
  }, (seed) => {
    expect({ seed, faults: account.close(false) }).toEqual({ seed, faults: [] });
  });
  expect(handled).toBeGreaterThan(SEEDS * ROUNDS);
}, 60_000);

test('SHARD-2, SHARD-4: nodes are lost, and no message is handled twice', async () => {
  const handled = await explore(async (run, random) => {
    if (random.below(12) === 0) run.join();
    if (random.below(12) === 0) await run.lose();
  }, (seed) => {
    expect({ seed, faults: account.close(true) }).toEqual({ seed, faults: [] });
  });
  expect(handled).toBeGreaterThan(SEEDS * ROUNDS);
}, 60_000);

test('PLACE-1: places are given back in the midst of moves, and the order holds', async () => {
  const handled = await explore(async (run, random) => {
    comeAndGo(run, random);
    if (random.below(8) === 0) await run.silence(random.below(2 * LEASE_MS));
    await run.steps(random.below(30));
    run.giveBack();
  }, (seed, { nodes }) => {
    expect({ seed, faults: account.close(false) }).toEqual({ seed, faults: [] });
    expect(systemStats(nodes.system('a').main).actors.used).toBeLessThan(ROUNDS);
  });
  expect(handled).toBeGreaterThan(SEEDS * ROUNDS);
}, 60_000);
