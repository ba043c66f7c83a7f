/** An etcd cluster of real processes on loopback, for tests, benchmarks and trials. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from './free-ports.mjs';
import { startProcess } from './started.mjs';

/** Flags with which members find a leader in 0.2 s instead of 1 s. */
export const quickElections = ['--heartbeat-interval', '20', '--election-timeout', '200'];

const READY = 'ready to serve client requests';

/**
 * Starts `count` members and resolves when they serve. Their data lies in `folder`, or in a
 * temporary one that goes with them. `flags` are more of etcd's own. Members are named by number.
 */
export async function startEtcd(count, { folder, flags = [] } = {}) {
  const root = folder ?? mkdtempSync(join(tmpdir(), 'ganglion-etcd-'));
  const ports = await freePorts(2 * count);
  const scheme = flags.some((flag) => flag.startsWith('--cert-file')) ? 'https' : 'http';
  const endpoints = ports.slice(0, count).map((port) => `${scheme}://127.0.0.1:${port}`);
  const peers = ports.slice(count).map((port) => `http://127.0.0.1:${port}`);
  const running = new Map();

  async function start(n) {
    const member = startProcess(['etcd',
      '--name', `m${n}`,
      '--data-dir', join(root, `m${n}`),
      '--listen-client-urls', endpoints[n],
      '--advertise-client-urls', endpoints[n],
      '--listen-peer-urls', peers[n],
      '--initial-advertise-peer-urls', peers[n],
      '--initial-cluster', peers.map((peer, each) => `m${each}=${peer}`).join(),
      ...flags], { stdio: ['ignore', 'pipe', 'pipe'] });
    running.set(n, member);
    await member.waitForOutput('stderr', READY);
  }

  const signal = (n, name) => running.get(n).child.kill(name);
  const kill = async (n) => {
    signal(n, 'SIGKILL');
    await running.get(n).ended;
    running.delete(n);
  };
  const stop = async () => {
    await Promise.all([...running.keys()].map(kill));
    if (folder === undefined) rmSync(root, { recursive: true, force: true });
  };
  try {
    await Promise.all(endpoints.map((_, n) => start(n)));
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    endpoints,
    pids: () => [...running.values()].map(({ child }) => child.pid),
    start,
    kill,
    freeze: (n) => signal(n, 'SIGSTOP'),
    thaw: (n) => signal(n, 'SIGCONT'),
    stop,
  };
}
