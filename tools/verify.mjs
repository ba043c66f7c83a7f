/**
 * `npm run verify`: `npm test`, then types, lint, tidy, dead exports, packaging, generated files,
 * documents and the native core under sanitizers. `--skip-test` leaves `npm test` out. Every step
 * runs whatever failed before it, and what failed is said once more at the end. The last line is
 * `N passed, N failed, N skipped`, in which a step counts as one.
 *
 * Many steps use one core, or wait. So those that only compute run beside the others, one after the
 * other and with what processor time these leave.
 */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { join } from 'node:path';
import { workspaceFolders } from './bootstrap/build.mjs';
import { root } from './bootstrap/paths.mjs';
import { readOptions } from './command/options.mjs';
import { lastLine, readLastLine, seconds } from './test/summary.mjs';
import { BUILD, lastSteps, patientSteps, steps } from './verify/steps.mjs';

const STEP_LIMIT_MS = 600_000;
const TEST_LIMIT_MS = 1_000_000;
/** A step that gives way may get no time until the others are done. */
const GIVING_WAY_LIMIT_MS = 3_600_000;
const { PRIORITY_LOW } = constants.priority;

const say = (text) => process.stdout.write(`${text}\n`);

function giveWay({ pid }) {
  try {
    setPriority(pid, PRIORITY_LOW);
    // Linux shares time among sessions first, and the child has its own.
    writeFileSync(`/proc/${pid}/autogroup`, String(PRIORITY_LOW));
  } catch {
    // It has ended, or this system has no such groups.
  }
}

/** Ends each command that runs. */
const stops = new Set();
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    for (const stop of stops) stop();
    process.exit(signal === 'SIGINT' ? 130 : 143);
  });
}

/** Runs a command; resolves to its status and all output, which `echo` also shows at once. */
function capture([file, ...args], { limitMs, echo = false, givesWay = false }) {
  const stdio = ['ignore', 'pipe', 'pipe'];
  const child = spawn(file, args, { cwd: root, stdio, detached: true });
  if (givesWay) giveWay(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8');
    stream.on('data', (text) => {
      output += text;
      if (echo) process.stdout.write(text);
    });
  }
  const stop = () => process.kill(-child.pid, 'SIGKILL');
  const timer = setTimeout(stop, limitMs);
  stops.add(stop);
  return new Promise((resolve) => {
    child.once('error', (error) => resolve({ status: 127, output: error.message }));
    child.once('close', (status) => {
      clearTimeout(timer);
      stops.delete(stop);
      resolve({ status: status ?? `limit of ${limitMs / 1000} s passed`, output });
    });
  });
}

/** Resolves to the lines that name what failed. */
async function runTests(counts) {
  const command = [process.execPath, 'tools/test.mjs'];
  const { status, output } = await capture(command, { limitMs: TEST_LIMIT_MS, echo: true });
  const own = readLastLine(output) ?? { passed: 0, failed: 1, skipped: 0 };
  for (const key of Object.keys(counts)) counts[key] += own[key];
  if (status !== 0 && own.failed === 0) counts.failed++;
  return output.split('\n').filter((line) => line.startsWith('FAILED'));
}

/** Resolves to the line that names the step when it failed. */
async function runStep(step, counts) {
  const { name, command, fix, skip, echo, givesWay, limitMs = STEP_LIMIT_MS } = step;
  const reason = skip?.();
  if (reason !== undefined) {
    counts.skipped++;
    say(`skipped  ${name}: ${reason}`);
    return [];
  }
  const started = Date.now();
  const { status, output } = await capture(command, { limitMs, echo, givesWay });
  const time = seconds(Date.now() - started);
  counts[status === 0 ? 'passed' : 'failed']++;
  if (status === 0) {
    say(`passed   ${name}  ${time}`);
    return [];
  }
  const line = `FAILED   ${name}  ${time} (status ${status}): ${fix}`;
  say(echo ? line : `${output.trimEnd()}\n${line}`);
  return [line];
}

/** Resolves to the lines that name what failed. */
async function runSteps(list, counts) {
  const failures = [];
  for (const step of list) failures.push(...(await runStep(step, counts)));
  return failures;
}

const USAGE = 'npm run verify -- [--skip-test]   everything that a change must pass';
const values = readOptions(USAGE, { 'skip-test': { type: 'boolean' } });
const counts = { passed: 0, failed: 0, skipped: 0 };
const published = workspaceFolders(root).filter(
  (folder) => !JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')).private,
);
const failures = values['skip-test'] ? [] : await runTests(counts);
failures.push(...(await runStep(BUILD, counts)));
const beside = patientSteps.map((step) =>
  ({ ...step, givesWay: true, limitMs: GIVING_WAY_LIMIT_MS }));
const lanes = [steps(published), beside].map((list) => runSteps(list, counts));
failures.push(...(await Promise.all(lanes)).flat());
failures.push(...(await runSteps(lastSteps, counts)));
if (failures.length > 0) say('\nwhat failed:');
for (const line of failures) say(`  ${line}`);
say(`\n${lastLine(counts)}`);
process.exitCode = counts.failed === 0 ? 0 : 1;
