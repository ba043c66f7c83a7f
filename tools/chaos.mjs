/**
 * `npm run chaos`: a cluster of real processes that are killed, frozen, cut off and refused their
 * disk. Exit status 1 when an acknowledged command was lost, a singleton or a key had two holders,
 * mail came twice or out of order, or the cluster did not recover.
 */
import { fail, readIntegers } from './command/options.mjs';
import { chaosAbsence, runChaos } from './e2e/chaos/run.mjs';

const USAGE = `npm run chaos -- [--nodes N] [--minutes N] [--seed N] [--transport NAME]
  --nodes N          processes, 3 to 5; default 5
  --minutes N        1 to 45; default 30
  --seed N           chooses victims and times; default 1
  --transport NAME   wss, with a shared secret, or tcp without; default wss`;

const { minutes, ...options } = readIntegers(
  USAGE,
  { nodes: [3, 5], minutes: [1, 45], seed: [0, 2 ** 32] },
  { nodes: 5, minutes: 30, seed: 1 },
  { transport: ['wss', 'tcp'] },
);
if (chaosAbsence !== undefined) fail(`chaos ${chaosAbsence}`, 1);

const say = (line) =>
  process.stdout.write(`${process.uptime().toFixed(1).padStart(6)} s  ${line}\n`);
const { violations, counts } = await runChaos({ ...options, seconds: 60 * minutes, say });
for (const violation of violations) process.stdout.write(`${violation}\n`);
const all = Object.entries(counts).map(([name, count]) => `${count} ${name}`).join(', ');
process.stdout.write(`${all}; violations ${violations.length}\n`);
process.exitCode = violations.length === 0 ? 0 : 1;
