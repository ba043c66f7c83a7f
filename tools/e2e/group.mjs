/** A group of processes on loopback, which can be killed, frozen and asked. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { inRoot } from '../bootstrap/paths.mjs';
import { freePorts } from './free-ports.mjs';

/** Less than a test may take, so that one that hangs says where. */
const ANSWER_MS = 40_000;

/**
 * `start`, `kill`, `freeze` and `thaw` take a member's id; `ask` also a line for it.
 * @param program what a member runs: a file of this folder
 */
export async function startGroup(ids, program = 'group-member.mjs') {
  const folder = mkdtempSync(join(tmpdir(), 'ganglion-group-'));
  const ports = await freePorts(ids.length);
  const addresses = Object.fromEntries(ids.map((id, n) => [id, `ws://127.0.0.1:${ports[n]}`]));
  const running = new Map();

  async function start(id) {
    const args = [inRoot('tools', 'e2e', program), id, join(folder, id), JSON.stringify(addresses)];
    const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const asked = new Map();
    const ended = new Promise((resolve) => {
      child.once('exit', resolve);
    });
    running.set(id, { child, asked, ended });
    const lines = createInterface({ input: child.stdout });
    await new Promise((resolve, reject) => {
      child.once('exit', (status) => reject(new Error(`${id} ended with status ${status}`)));
      lines.on('line', (text) => {
        const { line, answer } = JSON.parse(text);
        if (line === undefined) resolve();
        else asked.get(line)?.(answer);
      });
    });
  }

  const signal = (id, name) => running.get(id).child.kill(name);
  const group = {
    start,
    /** Resolves with the answer, or rejects when none comes in time. */
    ask: (id, line) => new Promise((resolve, reject) => {
      const { child, asked } = running.get(id);
      const silence = new Error(`${id} has not answered "${line}" within ${ANSWER_MS} ms`);
      setTimeout(reject, ANSWER_MS, silence).unref();
      asked.set(line, resolve);
      child.stdin.write(`${line}\n`);
    }),
    kill: async (id) => {
      signal(id, 'SIGKILL');
      await running.get(id).ended;
      running.delete(id);
    },
    freeze: (id) => signal(id, 'SIGSTOP'),
    thaw: (id) => signal(id, 'SIGCONT'),
    stop: async () => {
      await Promise.all([...running.keys()].map((id) => group.kill(id)));
      rmSync(folder, { recursive: true, force: true });
    },
  };
  await Promise.all(ids.map((id) => start(id)));
  return group;
}
