/** What signals do to the command, as a process. */
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { nodeRuntime } from '@ganglion/runtime';
import { expect, it, onTestFinished } from 'vitest';

const { timers } = nodeRuntime();
const sleep = (ms: number): Promise<void> => new Promise((over) => void timers.after(ms, over));

const built = (path: string): string =>
  fileURLToPath(new URL(`../../dist/${path}`, import.meta.url));

/** Runs the command in a folder of its own, where `script.mjs` has the text `script`. */
function run(script: string, ...words: string[]) {
  const cwd = mkdtempSync(join(tmpdir(), 'ganglion-signals-'));
  writeFileSync(join(cwd, 'script.mjs'), script);
  const child = spawn(process.execPath, [built('cli/bin.js'), ...words, '--workers=1'], { cwd });
  const exited = new Promise((resolve) => child.on('exit', resolve));
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
    rmSync(cwd, { recursive: true });
  });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => (text += part));
  return {
    child,
    text: () => text,
    says: (part: string) => expect.poll(() => text).toContain(part),
    end: () => child.exitCode ?? child.signalCode,
  };
}

function node(script: string, how = ['--id=a', '--found']) {
  return run(script, 'node', 'script.mjs', '--listen=tcp://127.0.0.1:0', ...how);
}

it('a node leaves at a hang-up, however often it is told of it', async () => {
  const { child, says, end } = node(`export function start(system, id, signal) {
    signal.onabort = () => {
      const leave = system.leave.bind(system);
      system.leave = () => new Promise((go) => process.stdin.on('end', go).resume()).then(leave);
      console.log('leaves');
    };
  }`);
  await says('ready');
  child.kill('SIGHUP');
  await says('leaves');
  await sleep(200); // or it would be the echo of the first
  child.kill('SIGHUP');
  child.stdin.end();
  await says('node a has left the cluster');
  await expect.poll(end).toBe(0);
});

it('a run ends with a checkpoint at a hang-up', async () => {
  const { child, says, end } = run('', 'train', built('fixtures/small.js'), '--epochs=100000');
  await says('epoch 1 ');
  child.kill('SIGHUP');
  await says('continue with --resume');
  await expect.poll(end).toBe(130);
});

it('the second Ctrl-C does not wait for an actor that is in a blocking call', async () => {
  const { child, says, end } = node(`
    import { execSync } from 'node:child_process';
    import { actor } from '${new URL('../../../actors/dist/index.js', import.meta.url).href}';
    export const Reader = actor(import.meta.url, 'Reader', {
      init: () => ({}),
      messages: { read: {} },
      receive: { read: () => void execSync('echo blocks; read line', { stdio: 'inherit' }) },
    });
    export function start(system) {
      system.spawn(Reader).tell.read();
      process.on('SIGINT', () => console.log('heard')).on('exit', () => console.log('exits'));
    }`);
  await says('blocks');
  child.kill('SIGINT');
  await says('heard');
  await sleep(200); // or it would be the echo of the first
  child.kill('SIGINT');
  await expect.poll(end).toBe('SIGINT');
  await says('exits');
});

const FLOOD_BYTES = 2_000_000;

/** A node that has printed more than a pipe holds, for a reader that does not read. */
async function stalled(then: string) {
  const command = node(`export async function start(system) {
    console.log('#'.repeat(${FLOOD_BYTES}));
    ${then}
    console.error('printed');
  }`);
  command.child.stdout.pause();
  await command.says('printed');
  return command;
}

it.each([
  ['runs', ''],
  ['has stopped', 'await system.stop();'],
])('`kill` ends a node that %s, though its output is not read', async (_, then) => {
  const { child, end } = await stalled(then);
  child.kill('SIGTERM');
  await expect.poll(end).toBe(0);
});

it('a command that ends by itself waits for a slow reader', { tags: 'long' }, async () => {
  const { child, text, end } = await stalled('await system.stop();');
  await sleep(6_000); // longer than a script may linger and a flush take after a signal
  child.stdout.resume();
  await expect.poll(end).toBe(0);
  await expect.poll(() => text().replaceAll(/[^#]/g, '').length).toBe(FLOOD_BYTES);
});

it('a member that is not ready yet leaves at `kill`', async () => {
  const founder = node('export function start() {}');
  await founder.says('ready');
  const [seed] = /tcp:\S+/.exec(founder.text()) ?? [];
  const { says, end } = node(`
    const write = process.stdout.write.bind(process.stdout);
    process.stdout.write = (text, ...rest) => {
      if (String(text).includes('a is alive')) process.kill(process.pid, 'SIGTERM');
      return write(text, ...rest);
    };
    export function start() {}`, ['--id=b', `--join=${seed}`]);
  await expect.poll(end).toBe(0);
  await says('node b has left the cluster');
});

it('and so does one that was let in, and has yet to open its log', async () => {
  const founder = node('export function start() {}');
  await founder.says('ready');
  const [seed] = /tcp:\S+/.exec(founder.text()) ?? [];
  const { says, text, end } = node(`
    import { mkdirSync, watch } from 'node:fs';
    mkdirSync('nodes/b', { recursive: true });
    const watcher = watch('nodes/b', (_, name) => {
      if (name !== 'raft') return;
      watcher.close();
      process.kill(process.pid, 'SIGTERM');
    });
    export const start = () => console.log('starts');`, ['--id=b', `--join=${seed}`]);
  await expect.poll(end).toBe(0);
  await says('node b has left the cluster');
  expect(text()).not.toMatch(/ready|starts/);
});

it('Ctrl-C ends a node that waits for its seeds', async () => {
  const how = ['--id=b', '--join=tcp://127.0.0.1:1'];
  const { child, says, end } = node('export function start() {}', how);
  await says('joining');
  child.kill('SIGINT');
  await expect.poll(end).toBe('SIGINT');
});

const hasTerminals = spawnSync('script', ['--version']).status === 0;

it.runIf(hasTerminals)('a node whose terminal is gone ends with status 0', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'ganglion-signals-'));
  // The shell stays to note the status, and passes the hang-up on as one with a prompt does.
  const line = `"${process.execPath}" "${built('cli/bin.js')}" node --id=a --found --workers=1 \\
    --listen=tcp://127.0.0.1:0 & trap 'kill -HUP $!' HUP; wait; wait $!; echo $? > status`;
  const env = { ...process.env, SHELL: '/bin/sh' };
  const terminal = spawn('script', ['-qfc', line, '/dev/null'], { cwd, env });
  onTestFinished(() => {
    terminal.kill('SIGKILL');
    rmSync(cwd, { recursive: true });
  });
  let text = '';
  terminal.stdout.on('data', (part) => (text += part));
  await expect.poll(() => text).toContain('ready');
  terminal.kill('SIGKILL');
  await expect.poll(() => readFileSync(join(cwd, 'status'), 'utf8')).toBe('0\n');
});
