/** Whole clusters whose actors move, sound ones and ones that are broken on purpose. */
import { expect, test } from 'vitest';
import type { ClusterSeat } from '../../../contract/cluster.js';
import { deliveringTwice, seatLike, tellingLike } from '../../../fixtures/broken-seats.js';
import { simulateActors } from '../simulate-actors.js';

const SMALL = { workload: 'moves', nodes: 3, windows: 1 } as const;
const LONG = { tags: 'long', timeout: 200_000 };
const SEEDS = 20;

test('CLUSTER-C9: keys, a tree and a name move and keep their promises', async () => {
  const report = await simulateActors({ ...SMALL, seed: 1 });
  expect(report.violations).toEqual([]);
  for (const count of ['handled', 'returned', 'moves', 'bonds', 'leaves'])
    expect(report.counts[count], `of ${count}`).toBeGreaterThan(0);
});

test('CLUSTER-C9: a seed gives the same moves again', LONG, async () => {
  const options = { ...SMALL, seed: 1 };
  expect(await simulateActors(options)).toEqual(await simulateActors(options));
});

test(`CLUSTER-C9: so they do in ${SEEDS} more clusters`, LONG, async () => {
  for (let seed = 2; seed < 2 + SEEDS; seed += 1) {
    const { violations } = await simulateActors({ ...SMALL, seed, nodes: seed % 4 === 0 ? 4 : 3 });
    expect(violations, `seed ${seed}`).toEqual([]);
  }
});

/** Every node has at once the leases whose names contain a text, all of one epoch. */
const generous = (text: string) => (seat: ClusterSeat): ClusterSeat => seatLike(seat, {
  lease: async (name) => (name.includes(text)
    ? { name, epoch: 1, isHeld: () => true, validForMs: () => 60_000, release: async () => {} }
    : seat.lease(name)),
});

const FAULTS = [
  {
    what: 'PLACES-1: a shard without its lease',
    seat: generous('shards'),
    sentence: /^key \d+: one holder: a turn of epoch 1 on /,
  },
  {
    what: 'SHARD-8: a holder that does not wait for stragglers',
    seat: generous('stragglers'),
    sentence: /^key \d+: one holder: a turn of epoch \d+ on .* came after/,
    seeds: SEEDS, // half of the schedules show it
  },
  {
    what: 'PLACES-1: a tree without its lease',
    seat: generous('Tree'),
    sentence: /^tree: one holder: a turn of epoch 1 on /,
  },
  {
    what: 'MOVES-1: a name without its lease',
    seat: generous('name'),
    sentence: /does not reach the one actor of name after/,
    seeds: SEEDS, // a third of the schedules show it
  },
  {
    what: 'MAIL-1: a link that delivers twice',
    seat: deliveringTwice,
    sentence: /^n\d\.\d+ to key \d+ of n\d\.\d+: \d+ came after \d+$/,
  },
  {
    what: 'LEAKS-1: a link that frees no attachment',
    seat: (seat: ClusterSeat) => tellingLike(seat, ({ attachments }) => ({
      attachments: { allocate: (length) => attachments.allocate(length), free: () => undefined },
    })),
    sentence: /n\d\.\d+ keeps \d+ buffers after/,
  },
];

test.for(FAULTS)('$what is found', LONG, async ({ seat, sentence, seeds = 1 }) => {
  const violations: string[] = [];
  for (let seed = 1; seed <= seeds && !violations.some((text) => sentence.test(text)); seed += 1)
    violations.push(...(await simulateActors({ ...SMALL, seed, breakage: { seat } })).violations);
  expect(violations).toContainEqual(expect.stringMatching(sentence));
});
