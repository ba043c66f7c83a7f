/**
 * Sharded actors of systems with threads, while one more node joins and another leaves.
 * @module-tag long
 */
import { createActorSystem } from '@ganglion/actors';
import type { ActorSystem, Sharded } from '@ganglion/actors';
import { afterAll, expect, test } from 'vitest';
import { freeAddress } from './fixtures/free-address.js';
import type { Receipt } from './fixtures/keyed.js';

type Clustered = typeof import('./fixtures/clustered.js');
type Keyed = typeof import('./fixtures/keyed.js');

// Worker threads load compiled modules, so the fixtures come from dist.
const fixtures = new URL('../dist/fixtures/', import.meta.url);
const { local } = (await import(new URL('clustered.js', fixtures).href)) as Clustered;
const { Till } = (await import(new URL('keyed.js', fixtures).href)) as Keyed;

const KEYS = Array.from({ length: 32 }, (_, n) => `till ${n}`);
const AT_ONCE = 5;
const systems: ActorSystem[] = [];

async function join(id: string, founder?: string, address?: string): Promise<ActorSystem> {
  const clusterData = { id, address: address ?? await freeAddress(), founder };
  const system = await createActorSystem(
    { workers: 1, clusterData, askTimeoutMs: 30_000, onEvent: () => undefined },
    { cluster: local },
  );
  systems.push(system);
  return system;
}

afterAll(async () => {
  await Promise.all(systems.map((system) => system.stop()));
});

/** Pays into all tills, and keeps the receipts. */
class Customer {
  readonly #tills: Sharded<typeof Till>;
  readonly receipts = new Map<string, Receipt[]>(KEYS.map((key) => [key, []]));

  constructor(tills: Sharded<typeof Till>) {
    this.#tills = tills;
  }

  async pay(): Promise<void> {
    await Promise.all([...this.receipts].map(async ([key, receipts]) => {
      const { ask } = this.#tills.of(key);
      receipts.push(...await Promise.all(Array.from({ length: AT_ONCE }, () => ask.pay())));
    }));
  }

  /** The nodes of the last receipts. */
  get nodes(): ReadonlySet<number | undefined> {
    return new Set([...this.receipts.values()].map((receipts) => receipts.at(-1)?.node));
  }
}

test('SHARD-3, SHARD-4: keys are served in order while nodes join, leave and stop', async () => {
  const address = await freeAddress();
  const a = await join('a', undefined, address);
  const b = await join('b', address);
  const customer = new Customer(a.sharded('tills', Till));
  b.sharded('tills', Till);
  while (customer.nodes.size < 2) await customer.pay();
  const [c, d] = [await join('c', address), await join('d', address)];
  for (const system of [c, d]) system.sharded('tills', Till);
  while (customer.nodes.size < 4) await customer.pay();
  // Each time the others are a majority of those who vote.
  for (const [n, end] of [() => b.leave(), () => d.stop()].entries()) {
    const ended = end();
    while (customer.nodes.size > 3 - n) await customer.pay();
    await ended;
  }
  await customer.pay();
  // Each payment was answered; within a life none is missing, doubled or out of order, and each
  // life has a higher epoch than those before it.
  for (const receipts of customer.receipts.values()) {
    let last: Receipt = { node: 0, epoch: 0, count: 0 };
    for (const receipt of receipts) {
      const isNext = receipt.epoch > last.epoch;
      expect(receipt).toMatchObject(isNext ? { count: 1 } : { ...last, count: last.count + 1 });
      last = receipt;
    }
  }
}, 60_000);
