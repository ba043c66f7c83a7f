/**
 * Writes the tables of docs/speed.md from docs/speed.json. `--run` first runs the benchmarks and
 * puts their figures there, in the place of the last run's, better or worse. `--check` writes
 * nothing and fails when the tables are not the file's.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { inRoot } from './bootstrap/paths.mjs';
import { fail, MISUSED, readOptions } from './command/options.mjs';
import { benchesOf, GOALS } from './speed/goals.mjs';
import { withSpeed } from './speed/table.mjs';

const USAGE = `node tools/gen-speed.mjs [--run [--only NAME] [--samples N] | --check]
Writes docs/speed.md.
  --run         measure first; needs the packages and the addon built, and the peers
  --only NAME   that suite or case alone: actors, gemm/f32-512
  --samples N   of each subject, for a machine whose speed changes; default the case's own`;
const CASE_LIMIT_MS = 900_000;
const [page, data] = ['speed.md', 'speed.json'].map((name) => inRoot('docs', name));

const chosenBy = ({ run, only }) => [...benchesOf(run ? Object.values(GOALS).flat() : [])]
  .filter(([bench]) => [undefined, bench, bench.split('/')[0]].includes(only));

function checkOptions(given) {
  if (given.run && given.check) return '--check runs nothing';
  if (given.samples !== undefined && !given.run) return '--samples goes with --run';
  if (given.only === undefined || chosenBy(given).length > 0) return undefined;
  return given.run ? `no goal is about ${given.only}` : '--only goes with --run';
}

/** What the tables need of a case's lines; undefined if it did not complete its work. */
function linesOf(bench, peers, samples) {
  const [suite, name] = bench.split('/');
  const args = [suite, '--case', name, '--peer', peers.join(',') || 'none', '--json'];
  if (samples !== undefined) args.push('--samples', samples);
  const { status, stdout } = spawnSync(
    process.execPath, [inRoot('tools/bench/dist/main.js'), ...args],
    { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'], timeout: CASE_LIMIT_MS });
  if (status === MISUSED) process.exit(MISUSED);
  if (status !== 0) return undefined;
  const lines = stdout.trimEnd().split('\n').map((line) => JSON.parse(line));
  return lines.filter((line) => !('skipped' in line)).map(
    ({ subject, metric, value, min, max, samples: count, unit, note }) =>
      ({ subject, metric, value, min, max, samples: count, unit, note }));
}

const [flag, word] = [{ type: 'boolean' }, { type: 'string' }];
const options =
  readOptions(USAGE, { run: flag, only: word, samples: word, check: flag }, checkOptions);
const runs = JSON.parse(readFileSync(data, 'utf8'));
const machine = `${availableParallelism()} cores of ${cpus()[0].model}, Node ${process.version}`;
for (const [bench, peers] of chosenBy(options)) {
  process.stdout.write(`${bench} …\n`);
  const lines = linesOf(bench, peers, options.samples);
  if (lines === undefined) {
    delete runs[bench];
    process.exitCode = 1;
  } else runs[bench] = { date: new Date().toISOString().slice(0, 10), machine, lines };
  writeFileSync(data, `${JSON.stringify(runs, undefined, 1)}\n`);
}

const current = readFileSync(page, 'utf8');
const document = withSpeed(current, GOALS, runs);
if (!options.check) writeFileSync(page, document);
else if (document !== current) fail('docs/speed.md is stale: run node tools/gen-speed.mjs', 1);
