/** The examples are run, not only compiled. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { inRoot } from '../bootstrap/paths.mjs';
import { freePorts } from './free-ports.mjs';
import { startProcess, withoutLongTurns } from './started.mjs';

const run = (example, ...args) => runFile(inRoot('examples', example, 'dist', 'main.js'), args);

function runFile(main, args) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...args], {
    encoding: 'utf8', timeout: 60_000,
  });
  return { status, stdout, said: withoutLongTurns(stderr) };
}

test('examples/counter prints what the README says', () => {
  expect(run('counter')).toEqual({ status: 0, stdout: '2\n', said: '' });
});

test('and so it does from its sources, which Node and its threads run as they are', () => {
  const main = inRoot('examples', 'counter', 'src', 'main.ts');
  expect(runFile(main, [])).toEqual({ status: 0, stdout: '2\n', said: '' });
});

test('examples/buffers prints what the README says', () => {
  expect(run('buffers')).toEqual({ status: 0, stdout: '50\n', said: '' });
});

test('examples/chat-room goes on after a crash, with everybody in the rooms', () => {
  expect(run('chat-room')).toEqual({
    status: 0,
    stdout: `ben's message was lost: ACTORS_RESTARTED
the supervisor starts the room again: kitchen is on fire
said in the kitchen since its start 2: 1
ada heard
  kitchen: ada says hello
  kitchen: ada says what was that?
ben heard
  kitchen: ada says hello
  garden: eve says it rains
  kitchen: ada says what was that?
  garden: eve says all quiet here
eve heard
  garden: eve says it rains
  garden: eve says all quiet here
`,
    said: '',
  });
});

test('examples/custom-scheduler runs the alarm at once', () => {
  expect(run('custom-scheduler')).toEqual({
    status: 0,
    stdout: `built-in scheduler: the alarm ran after 100 jobs
AlarmsFirst:        the alarm ran after 0 jobs
`,
    said: '',
  });
});

test('examples/custom-consensus runs a cluster on its own implementation', () => {
  expect(run('custom-consensus')).toEqual({
    status: 0, stdout: '1 a prints\n2 b prints\nb holds the lease: true\n', said: '',
  });
});

async function say(member, line, answer) {
  member.child.stdin.write(`${line}\n`);
  await member.waitForOutput('stdout', answer);
}

async function clusterKv() {
  const folder = mkdtempSync(join(tmpdir(), 'ganglion-cluster-kv-'));
  const ports = (await freePorts(3)).map(String);
  const start = (port) => startProcess(
    [process.execPath, inRoot('examples', 'cluster-kv', 'dist', 'main.js'), port, ports.join(',')],
    { cwd: folder },
  );
  const valuesOf = (port) => join(folder, 'cluster-kv', port, 'values.json');
  return { folder, ports, start, valuesOf };
}

const CLEAN = { status: 0, stderr: '' };

function quit(members) {
  for (const { child } of members) child.stdin.end();
  return Promise.all(members.map(({ ended }) => ended));
}

test('examples/cluster-kv loses a member, which has everything when it is back', async () => {
  const { folder, ports, start, valuesOf } = await clusterKv();
  const [first, ...others] = ports.map(start);
  await say(first, `set large ${'x'.repeat(2 ** 20)}`, 'the limit is 1048576');
  await say(first, 'set colour green', 'colour is set');
  first.child.kill('SIGKILL');
  await first.ended;
  await say(others[0], 'get colour', 'colour is green');
  await say(others[1], 'set colour blue', 'colour is set');
  const again = start(ports[0]);
  await say(again, 'get colour', 'colour is blue');
  expect(await quit([...others, again])).toMatchObject([CLEAN, CLEAN, CLEAN]);
  expect(JSON.parse(readFileSync(valuesOf(ports[0]), 'utf8'))).toEqual([2, [['colour', 'blue']]]);
  rmSync(folder, { recursive: true });
});

test('examples/cluster-kv outlives what Raft retains', { tags: ['long'] }, async () => {
  const { folder, ports: [late, ...ports], start } = await clusterKv();
  const before = ports.map(start);
  await say(before[0], 'set colour green', 'colour is set');
  // Past two snapshots, and the entries that trail them.
  before[0].child.stdin.write(`set ballast ${'x'.repeat(900_000)}\n`.repeat(120));
  await say(before[0], 'set shape round', 'shape is set');
  expect(await quit(before)).toMatchObject([CLEAN, CLEAN]);
  const again = ports.map(start);
  await say(again[1], 'get colour', 'colour is green');
  const mended = start(late);
  await say(mended, 'get colour', 'colour is green');
  await say(mended, 'get shape', 'shape is round');
  expect(await quit([...again, mended])).toMatchObject([CLEAN, CLEAN, CLEAN]);
  rmSync(folder, { recursive: true });
});

test('ACTORS-S1: examples/skynet adds up its leaves with few actors alive at once', () => {
  const { status, stdout, said } = run('skynet', '10000');
  expect([status, said]).toEqual([0, '']);
  const lines = stdout.split('\n').map((line) => line.split(/\s+/));
  expect(lines.map(([name]) => name)).toEqual(['sum', 'seconds', 'peak', '']);
  expect([lines[0][1], lines[2][3]]).toEqual(['49995000', '11111']);
  expect(Number(lines[2][1])).toBeLessThan(5_000);
});

test('examples/skynet refuses what is no power of ten', () => {
  const { status, stdout, said } = run('skynet', '1001');
  expect([status, stdout]).toEqual([1, '']);
  expect(said).toMatch(/^RangeError: leaves is 1001, must be a power of ten up to 1000000$/m);
});
