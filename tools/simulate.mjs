/**
 * `npm run simulate`: whole clusters in virtual time, one after the other, each from a seed that
 * repeats it: nodes, clients of a store in their log, and actor systems. The last line of each is
 * `seed N trace HASH violations N`. Exit status 1 when something did not hold; of several seeds
 * those are then named once more, on standard error.
 */
import { pathToFileURL } from 'node:url';
import { inRoot } from './bootstrap/paths.mjs';
import { fail, MISUSED, readIntegers } from './command/options.mjs';

const USAGE = `npm run simulate -- [--seed N] [--seeds N] [--nodes N] [--voters N] [--minutes N]
                    [--workload W] [--consensus C] [--victims N] [--steps S]
  --seed N      the first seed; default 1
  --seeds N     how many, one after the other; default 1
  --nodes N     of a cluster, 3 to 64; default 5
  --voters N    of them at most, 1, 3, 5 or 7; default 7
  --minutes N   of virtual time; default 10
  --workload W  pairs: actors that talk, a singleton, a store; moves: sharded actors, a tree,
                a name, links, buffers, systems that leave; load: floods of an actor and
                steady calls of the log; links: actors that begin and end amid mail, monitors
                and links; default pairs
  --consensus C raft, or etcd: a simulated one, which has faults too; default raft
  --victims N   faults happen to so many nodes only; if these are fewer than half of the
                voters, the others must go on undisturbed; default all
  --steps S     whole, or preempted: other threads of a node go on before atomic accesses of
                one; default whole`;

const RANGES = {
  seed: [0, 2 ** 32], seeds: [1, 1e6], nodes: [3, 64], voters: [1, 7], minutes: [1, 10_000],
  victims: [1, 64],
};
const DEFAULTS = { seed: 1, seeds: 1, nodes: 5, voters: 7, minutes: 10, victims: 64 };
const CHOICES = {
  workload: ['pairs', 'moves', 'load', 'links'], consensus: ['raft', 'etcd'],
  steps: ['whole', 'preempted'],
};

const options = readIntegers(USAGE, RANGES, DEFAULTS, CHOICES);
if (options.voters % 2 === 0) fail(`--voters is ${options.voters}, must be 1, 3, 5 or 7`, MISUSED);

const module = inRoot('packages/actors/dist/testing/index.js');
const { simulateActors } = await import(pathToFileURL(module).href);
const { seed: first, seeds, ...shape } = options;
const { voters: votersMax, minutes, ...given } = shape;
const failed = [];
for (let seed = first; seed < first + seeds; seed += 1) {
  const before = process.cpuUsage();
  const startMs = performance.now();
  const report = await simulateActors({ ...given, seed, votersMax, windows: { minutes } });
  const { violations, trace, counts, virtualMs } = report;
  const { user, system } = process.cpuUsage(before);
  const wallMs = performance.now() - startMs;
  const cpuMs = (user + system) / 1_000;
  for (const violation of violations) process.stdout.write(`${violation}\n`);
  if (violations.length > 0) {
    const again = Object.entries({ seed, ...shape }).map(([name, value]) => `--${name} ${value}`);
    process.stdout.write(`again: npm run simulate -- ${again.join(' ')}\n`);
    failed.push(seed);
    process.exitCode = 1;
  }
  const all = Object.entries(counts).map(([name, count]) => `${count} ${name}`).join(', ');
  process.stdout.write(
    `${all}; ${Math.round(virtualMs / 1_000)} s in ${(wallMs / 1_000).toFixed(1)} s, ` +
      `${Math.round(virtualMs / wallMs)} times as fast as real time ` +
      `(${Math.round(virtualMs / cpuMs)} by the CPU time of all threads)\n` +
      `seed ${seed} trace ${trace} violations ${violations.length}\n`);
}
if (failed.length > 0 && seeds > 1)
  process.stderr.write(`${failed.length} of ${seeds} seeds failed: ${failed.join(', ')}\n`);
