/**
 * Whole clusters with actors, sound ones and ones that are broken on purpose.
 * @module-tag long
 */
import { expect, test } from 'vitest';
import { deliveringTwice, losingFrames, seatLike } from '../../fixtures/broken-seats.js';
import { simulateActors } from './simulate-actors.js';
import type { ActorSimulationOptions } from './simulate-actors.js';

const SEEDS = 3;

/** Does not give a lease back. */
const keep = async (): Promise<void> => undefined;

test(`CLUSTER-C9: ${SEEDS} clusters with actors keep their promises`, async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const nodes = 3 + 2 * (seed % 2);
    // Of five nodes two observe.
    const { violations, counts } = await simulateActors({ seed, nodes, votersMax: 3, windows: 2 });
    expect(violations, `seed ${seed}`).toEqual([]);
    expect(Math.min(counts['pairs'] ?? 0, counts['asks'] ?? 0)).toBeGreaterThan(20);
  }
});

test.each([
  ['pairs', 'raft', 6], ['pairs', 'etcd', 4], ['moves', 'raft', 2], ['moves', 'etcd', 2],
] as const)('ASKS-2: %s on %s, with one victim of three', async (workload, consensus, seeds) => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violations } =
      await simulateActors({ seed, nodes: 3, victims: 1, windows: 2, workload, consensus });
    expect(violations, `seed ${seed}`).toEqual([]);
  }
});

test.each([
  ['pairs', 10], ['moves', 4], ['load', 1],
] as const)('WOKEN-2: %s, with threads that are preempted', async (workload, seeds) => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violations, counts } =
      await simulateActors({ seed, nodes: 3, windows: 1, workload, steps: 'preempted' });
    expect(violations, `seed ${seed}`).toEqual([]);
    expect(counts['preemptions']).toBeGreaterThan(0);
  }
});

test('CLUSTER-C9: a seed gives the same run again, actors included', async () => {
  const options = { seed: 1, nodes: 3, windows: 1 };
  const first = await simulateActors(options);
  expect(await simulateActors(options)).toEqual(first);
  expect((await simulateActors({ ...options, seed: 2 })).trace).not.toBe(first.trace);
});

interface Fault extends Pick<ActorSimulationOptions, 'faults' | 'victims' | 'breakage'> {
  readonly what: string;
  /** What is told of it. */
  readonly sentence: RegExp;
}

const FAULTS: readonly Fault[] = [
  {
    what: 'PAIRS-1: a link that delivers twice',
    breakage: { seat: deliveringTwice },
    sentence: /^n\d\.\d+ t\d to .*: \d+ came after \d+$/,
  },
  {
    what: 'PAIRS-2: a link that loses every hundredth frame',
    breakage: { seat: losingFrames },
    faults: ['heal'], // the loss of a node excuses that of its mail
    sentence: /\d+ of \d+ messages are accounted for after/,
  },
  {
    what: 'TURNS-1: a singleton without its fence',
    breakage: {
      seat: (seat) => seatLike(seat, {
        lease: async (name) => {
          const { epoch } = await seat.lease(name);
          return { name, epoch, isHeld: () => true, validForMs: () => 60_000, release: keep };
        },
      }),
    },
    faults: ['isolate'],
    victims: 1, // the others keep a majority for as long as a lease takes to pass on
    sentence: /^one holder: a turn of epoch \d+ on n\d\.\d+ came after one of epoch \d+ on n\d/,
  },
  {
    what: 'ASKS-2: a link between the spared that loses frames',
    breakage: { seat: losingFrames },
    victims: 1,
    sentence: /^n[12] \w+: an ask of n[12]\.1 ended with /,
  },
  {
    what: 'ASKS-1: an ask that is forgotten',
    breakage: {
      // Its time-out is the only timer of this length.
      timers: (timers) => ({
        sleep: (ms) => timers.sleep(ms),
        after: (ms, fire) => timers.after(ms > 4_000 && ms <= 5_000 ? 1e9 : ms, fire),
      }),
    },
    sentence: /^every ask ends: .*, asked by n\d\.\d+ at .* ms, took over 5500 ms$/,
  },
];

/** Seeds until the fault has had its chance. */
const TRIES = 20;

test.each(FAULTS)('$what is found', async ({ what, sentence, ...fault }) => {
  let found: string | undefined;
  for (let seed = 1; seed <= TRIES && found === undefined; seed += 1) {
    const { violations } = await simulateActors({ seed, nodes: 3, windows: 2, ...fault });
    found = violations.find((violation) => sentence.test(violation));
  }
  expect(found, `${what} in ${TRIES} seeds`).toMatch(sentence);
});
