/** The nodes of a chaos run. One that ends is started again, as by a service manager. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { faultyLink } from '../faulty-link.mjs';
import { freePorts } from '../free-ports.mjs';
import { REPORTS } from './parts.mjs';

const PROGRAM = fileURLToPath(new URL('./node.mjs', import.meta.url));

/**
 * Resolves to `{ nodes, stop }`. A node has its `id`, the `links` from and to it, and the `name`
 * and `child` of its present process.
 * @param onReport is given a process's name and what it reports
 */
export async function startProcesses(count, scheme, onReport) {
  const root = mkdtempSync(join(tmpdir(), 'ganglion-chaos-'));
  const nodes = (await freePorts(count)).map((port, n) =>
    ({ id: `n${n}`, address: `${scheme}://127.0.0.1:${port}`, routes: {}, links: [] }));
  const links = [];
  for (const source of nodes) {
    for (const target of nodes.filter((other) => other !== source)) {
      const link = await faultyLink(target.address);
      source.routes[target.address] = link.url;
      for (const list of [links, source.links, target.links]) list.push(link);
    }
  }
  let isStopping = false;

  async function keepRunning(node) {
    const { id, address, routes } = node;
    for (let start = 1; ; start += 1) {
      const name = `${id}.${start}`;
      const data = JSON.stringify({ id, name, address, routes, folder: join(root, id) });
      const child = spawn(process.execPath, [PROGRAM, data],
        { stdio: ['pipe', 'ignore', 'pipe', 'pipe'] });
      Object.assign(node, { name, child });
      child.stderr.on('data', (bytes) => process.stderr.write(bytes));
      createInterface({ input: child.stdio[REPORTS] })
        .on('line', (line) => onReport(name, JSON.parse(line)));
      const [status, signal] = await once(child, 'close');
      if (status !== 0 && signal !== 'SIGKILL')
        onReport(name, { kind: 'defect', text: `ended with ${signal ?? `status ${status}`}` });
      if (isStopping) return;
    }
  }

  const running = nodes.map((node) => keepRunning(node));
  async function stop() {
    isStopping = true;
    for (const { child } of nodes) child.kill('SIGKILL');
    await Promise.all(running);
    for (const link of links) link.stop();
    rmSync(root, { recursive: true, force: true });
  }
  return { nodes, stop };
}
