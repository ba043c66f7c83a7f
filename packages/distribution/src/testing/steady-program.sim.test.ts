/** Clusters under calls that do not rest, sound ones and ones that are broken on purpose. */
import { expect, test } from 'vitest';
import { ConsensusFacade } from '../cluster/consensus-facade.js';
import type { Consensus, Lease } from '../contract.js';
import { DistributionError } from '../errors.js';
import type { ProgramMaker } from './cluster-program.js';
import { simulateCluster } from './cluster-simulation.js';
import { steadyProgram } from './steady-program.js';

const SMALL = { nodes: 4, votersMax: 3, windows: 1 } as const;
const SEEDS = 6;

test(`STEADY-1, -2: ${SEEDS} clusters with an observer become calm`, async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const report = await simulateCluster({ ...SMALL, seed, programs: [steadyProgram] });
    expect(report.violations, `seed ${seed}`).toEqual([]);
    const { reads = 0, proposals = 0 } = report.counts;
    expect(reads + proposals, `seed ${seed}`).toBeGreaterThan(100);
  }
});

/** The program on a consensus like that of its node, but for some of its methods. */
function brokenBy(changes: (sound: Consensus) => Partial<Consensus>): ProgramMaker {
  return (scene) => {
    const program = steadyProgram(scene);
    const run = program.run.bind(program);
    program.run = (member) => {
      const sound = member.cluster.consensus;
      const value = Object.assign(new ConsensusFacade(sound), changes(sound));
      return run({ ...member, cluster: Object.create(member.cluster, { consensus: { value } }) });
    };
    return program;
  };
}

/** True once in so many calls. */
function everySo(calls: number): () => boolean {
  let count = 0;
  return () => ++count % calls === 0;
}

const FAULTS: readonly {
  what: string; sentence: RegExp; changes: Parameters<typeof brokenBy>[0];
}[] = [
  {
    what: 'STEADY-1: a command that is forgotten',
    changes: (sound) => {
      const isLost = everySo(50);
      return { propose: (command) => (isLost() ? new Promise(() => {}) : sound.propose(command)) };
    },
    sentence: /n\d waits to propose after/,
  },
  {
    what: 'STEADY-1: a read that fails now and then',
    changes: (sound) => {
      const fails = everySo(50);
      const error = new DistributionError('DISTRIBUTION_NO_QUORUM', 'on request');
      return { read: () => (fails() ? Promise.reject(error) : sound.read()) };
    },
    sentence: /n\d fails to read with DISTRIBUTION_NO_QUORUM after/,
  },
  {
    what: 'STEADY-1: commands that never get their index',
    changes: () => {
      const error = new DistributionError('DISTRIBUTION_OUTCOME_UNKNOWN', 'on request');
      return { propose: () => Promise.reject(error) };
    },
    sentence: /n\d fails to propose with DISTRIBUTION_OUTCOME_UNKNOWN after/,
  },
  {
    what: 'STEADY-1: a lease that lapses',
    changes: (sound) => ({
      lease: async (name): Promise<Lease> => {
        const lease = await sound.lease(name);
        const lapses = everySo(50);
        let isOver = false;
        return { ...lease, isHeld: () => !(isOver ||= lapses()), release: () => lease.release() };
      },
    }),
    sentence: /n\d lacks its lease after/,
  },
  {
    what: 'STEADY-2: a read that asks nobody',
    changes: () => ({ read: async () => undefined }),
    sentence: /^a stale read: n\d knows \d+ of \d+$/,
  },
];

test.for(FAULTS)('$what is found', { tags: 'long' }, async ({ changes, sentence }) => {
  const violations: string[] = [];
  for (let seed = 1; seed <= SEEDS && !violations.some((text) => sentence.test(text)); seed += 1) {
    const options = { ...SMALL, seed, faults: [], programs: [brokenBy(changes)] };
    violations.push(...(await simulateCluster(options)).violations);
  }
  expect(violations).toContainEqual(expect.stringMatching(sentence));
});
