/**
 * Three members of etcd on loopback, with their data below one folder. None of them outlives this
 * process.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePorts } from '../../../e2e/free-ports.mjs';
import { print } from '../serve-samples.mjs';

const NAMES = ['a', 'b', 'c'];
const START_LIMIT_MS = 20_000;
const PAUSE_MS = 5;
/**
 * Prints etcd's process id, and kills it when this process ends or wants it: then standard input
 * ends. Nobody may be there to read the id.
 */
const KEEPER = 'trap "" PIPE; etcd "$@" </dev/null >/dev/null 2>&1 & echo $!; read -r word; '
  + 'kill -9 $!; wait';

/** The same election time-out as ours; a lost leader is missed after one to two of them. */
const SETTINGS = [
  '--heartbeat-interval', '50', '--election-timeout', '500',
  '--logger', 'zap', '--log-level', 'error',
  '--quota-backend-bytes', String(8 * 2 ** 30),
];

const sleep = (ms) => new Promise((resolve) => {
  setTimeout(resolve, ms);
});

/** Ends this process with the ready line that says so if etcd is not installed. */
export function installedVersion() {
  const { error, stdout } = spawnSync('etcd', ['--version'], { encoding: 'utf8' });
  if (error === undefined) return stdout.split('\n')[0];
  print({ skipped: 'apt-get install etcd-server' });
  return process.exit(0);
}

/** See the file's header. */
export class EtcdGroup {
  #folder;
  #peers = new Map();
  #clients = new Map();
  #processes = new Map();

  static async start(folder) {
    const group = new EtcdGroup();
    group.#folder = folder;
    const ports = await freePorts(2 * NAMES.length);
    for (const [at, name] of NAMES.entries()) {
      group.#clients.set(name, `http://127.0.0.1:${ports[2 * at]}`);
      group.#peers.set(name, `http://127.0.0.1:${ports[2 * at + 1]}`);
    }
    await Promise.all(NAMES.map((name) => group.startMember(name)));
    return group;
  }

  get names() {
    return NAMES;
  }

  addressOf(name) {
    return this.#clients.get(name);
  }

  async startMember(name) {
    const cluster = [...this.#peers].map((pair) => pair.join('=')).join(',');
    const keeper = spawn('sh', [
      '-c', KEEPER, 'etcd', '--name', name, '--data-dir', join(this.#folder, name),
      '--listen-client-urls', this.#clients.get(name),
      '--advertise-client-urls', this.#clients.get(name),
      '--listen-peer-urls', this.#peers.get(name),
      '--initial-advertise-peer-urls', this.#peers.get(name),
      '--initial-cluster', cluster, ...SETTINGS,
    ], { stdio: ['pipe', 'pipe', 'ignore'] });
    const [pid] = await once(createInterface({ input: keeper.stdout }), 'line');
    this.#processes.set(name, { keeper, pid: Number(pid) });
  }

  /** As `kill -9` does. */
  kill(name) {
    process.kill(this.#processes.get(name).pid, 'SIGKILL');
  }

  /** The name of the one that leads, as it says itself. */
  async leader() {
    const endMs = performance.now() + START_LIMIT_MS;
    while (performance.now() < endMs) {
      for (const name of NAMES) if ((await this.report(name))?.isLeading === true) return name;
      await sleep(PAUSE_MS);
    }
    throw new Error('etcd has no leader');
  }

  async stop() {
    await Promise.all([...this.#processes.values()].map(async ({ keeper }) => {
      const closed = once(keeper, 'close');
      keeper.stdin.end();
      await closed;
    }));
  }

  /** What a member says of itself; undefined while it is not up. */
  async report(name) {
    try {
      const options = { method: 'POST', body: '{}' };
      const answer = await fetch(`${this.#clients.get(name)}/v3/maintenance/status`, options);
      const { header, leader } = await answer.json();
      return { isLeading: leader === header.member_id, revision: Number(header.revision) };
    } catch {
      return undefined;
    }
  }
}
