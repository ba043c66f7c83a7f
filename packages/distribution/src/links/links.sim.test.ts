import { transformSync } from '@swc/core';
import { describe, expect, it } from 'vitest';
import type { MakeLinks } from '../fixtures/link-nodes.js';
import { LinkNodes } from '../fixtures/link-nodes.js';
import type { Mutation } from '../fixtures/mutated.js';
import { mutated } from '../fixtures/mutated.js';
import { links } from './links.js';

const SEEDS = 100;
const EVENTS = 100;

/** Runs nodes with each seed and counts what became of their frames. @throws with the seed */
async function runSeeds(make: MakeLinks, isCut = false): Promise<Readonly<Record<string, number>>> {
  const sums: Record<string, number> = {};
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const nodes = new LinkNodes({ seed, links: make, isCut });
    try {
      await nodes.run(EVENTS);
    } catch (error) {
      throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
    }
    for (const [end, count] of Object.entries(nodes.counts())) sums[end] = (sums[end] ?? 0) + count;
  }
  return sums;
}

it(`CLUSTER-C8: frames arrive once and in order or come back, in ${SEEDS} runs`, async () => {
  const { arrived, notDelivered, unknown } = await runSeeds(links);
  expect(arrived).toBeGreaterThan(500 * SEEDS);
  expect(notDelivered).toBeGreaterThan(10 * SEEDS);
  expect(unknown).toBeGreaterThan(10 * SEEDS);
});

it('DETOUR-1: so they do between two nodes that never reach each other', async () => {
  expect((await runSeeds(links, true)).arrived).toBeGreaterThan(500 * SEEDS);
});

it('CLUSTER-C9: a seed gives the same run again, another one another', async () => {
  const traces: string[] = [];
  for (const seed of [1, 1, 2]) {
    const nodes = new LinkNodes({ seed, links });
    await nodes.run(EVENTS);
    traces.push(nodes.trace);
  }
  expect(traces[1]).toBe(traces[0]);
  expect(traces[2]).not.toBe(traces[0]);
});

const MISTAKES: readonly (Mutation & { readonly found: RegExp })[] = [
  {
    name: 'sends again what has arrived',
    file: 'outbox.ts',
    right: 'isSame ? this.acknowledge(received) :',
    wrong: 'isSame ? true :',
    found: /sent a frame again/,
  },
  {
    name: 'sends to another start of a node what was for the last one',
    file: 'outbox.ts',
    right: 'if (!isSame && last !== undefined) this.end();',
    wrong: 'if (!isSame) this.#firstNumber = 1;',
    found: /arrived twice/,
  },
  {
    name: 'says of what it has sent that it was not delivered',
    file: 'outbox.ts',
    right: 'isSent ? \'unknown\' : \'notDelivered\'',
    wrong: '\'notDelivered\'',
    found: /arrived and came back as notDelivered|came back and arrived/,
  },
  {
    name: 'lets a batch ride past one that is on its way',
    file: 'rider.ts',
    right: 'batchesInDoubt > 1',
    wrong: 'batchesInDoubt > 2',
    found: /was sent a malformed frame/,
  },
  {
    name: 'takes a batch that has come as a rider',
    file: 'inbox.ts',
    right: 'if (number > this.#received) this.#begin',
    wrong: 'this.#begin',
    found: /arrived twice/,
  },
];

describe('CLUSTER-C8: the account of frames notices a link that', () => {
  it.each(MISTAKES)('$name', async ({ found, ...mistake }) => {
    const wrong = await mutated<{ links: MakeLinks }>('links/links.js', mistake, transformSync);
    await expect(runSeeds(wrong.links)).rejects.toThrow(found);
  });
});
