/** `ganglion results`: runs kits and benchmarks on the first NVIDIA GPU, and prints their table. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { native } from '../../native/dist/index.js';
import { fail, readOptions } from '../command/options.mjs';
import { argumentsOf, GOALS, resultsTable } from './results-table.mjs';

const USAGE = `ganglion results [--small]

Prints the table for docs/results.md. The status is 1 where a case or a benchmark fails.
  --small   the short kit and small sizes: shows that all of it runs, and measures nothing`;
const LIMITS = Object.freeze({ timeout: 7_200_000, maxBuffer: 2 ** 26 });
const DRIVER_RELEASE = '/sys/module/nvidia/version';

const { small } = readOptions(USAGE, { small: { type: 'boolean' } });
const beside = (path) => fileURLToPath(new URL(path, import.meta.url));

function describeDevice() {
  try {
    const device = native().cuda.open(0);
    const { name, driver, features: [architecture] } = device.info;
    device.close();
    const release = existsSync(DRIVER_RELEASE) ? ` ${readFileSync(DRIVER_RELEASE)}`.trimEnd() : '';
    return `${name} (${architecture}), driver${release} for ${driver}`;
  } catch (error) {
    return fail(`nothing is measured without an NVIDIA GPU: ${error.message}`, 1);
  }
}

function run(title, args, env) {
  process.stderr.write(`${title} …\n`);
  const stdio = ['ignore', 'pipe', 'inherit'];
  const options = { env: { ...process.env, ...env }, stdio, encoding: 'utf8', ...LIMITS };
  const result = spawnSync(process.execPath, args, options);
  if (result.status !== 0) process.exitCode = 1;
  return result;
}

function runKit() {
  const args = ['--test', '--test-reporter=tap', beside('./kits.mjs')];
  const { status, stdout } = run('kits', args, { GANGLION_KITS: small ? 'cuda --short' : 'cuda' });
  for (const [line] of stdout.matchAll(/not ok .*\n/g)) process.stderr.write(line);
  const count = (word) => Number(new RegExp(`^# ${word} (\\d+)$`, 'm').exec(stdout)?.[1]);
  return { status, passed: count('pass'), failed: count('fail'), skipped: count('skipped') };
}

function runBench(name) {
  const size = small ? ['--size', 'small', '--samples', '1'] : [];
  const args = [beside('../bench/dist/main.js'), ...argumentsOf(name), ...size, '--json'];
  return (run(name, args).stdout.match(/.+/g) ?? []).map((line) => JSON.parse(line));
}

const title = `${describeDevice()}, ${new Date().toISOString().slice(0, 10)}`;
const kit = runKit();
const lines = {};
for (const { bench } of GOALS) lines[bench] ??= runBench(bench);
const caveat = small ? ': small sizes, no measurement' : '';
process.stdout.write(`### ${title}${caveat}\n${resultsTable({ kit, lines })}`);
