/**
 * A cluster of real processes under one fault after the other. After each, every node must write,
 * read and reach all keys again; at the end all are killed at once, and must have every command.
 */
import { spawnSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { raftDefaults } from '@ganglion/distribution';
import { nodeRuntime, seededRandom } from '@ganglion/runtime';
import { Ledger } from './ledger.mjs';
import { startProcesses } from './processes.mjs';

/** For whatever a run waits for: two joins that time out, and a lease. */
const WAIT_MS_MAX = 150_000;
const CUT_MS_MAX = 2 * raftDefaults.leaseMs;

const { clock } = nodeRuntime();

/** Why no disk can be filled here, if so. */
export const chaosAbsence =
  spawnSync('prlimit', ['--version']).status === 0 ? undefined : 'needs prlimit, of util-linux';

/** Does something to a node's process, and waits for its next one. */
async function end({ until }, node, act) {
  const { name, child } = node;
  act(child);
  await until(`the end of ${name}`, () => node.name !== name);
}

const kill = (scene, node) => end(scene, node, (child) => child.kill('SIGKILL'));

/** In the order of a round. Each resolves when its fault is over. */
const FAULTS = {
  /** Of the singleton's holder, past its lease and until there is another one. */
  async freeze(scene) {
    const { nodes, ledger, until } = scene;
    // Just after a turn: a process frozen within one may finish it (CLUSTER-C6).
    await nextTurn(scene);
    const { epoch, name } = ledger.holder;
    const child = nodes.find((node) => node.name === name)?.child;
    child?.kill('SIGSTOP');
    await sleep(raftDefaults.leaseMs);
    await until(`a holder after ${name}`, () => ledger.holder.epoch > epoch);
    child?.kill('SIGCONT');
  },
  kill,
  /** Of all links of a node, or of some. */
  async cut({ random, sever }, { links }) {
    const isWhole = random.below(2) === 0;
    for (const link of links) if (isWhole || random.below(2) === 0) sever(link);
    await sleep(random.below(CUT_MS_MAX));
    for (const link of links) link.heal();
  },
  /** From each other node in turn, so from the leader too: all go on (ROUTE-1, DETOUR-1). */
  async part(scene, node) {
    for (const other of scene.nodes.filter((each) => each !== node)) {
      const links = node.links.filter((link) => other.links.includes(link));
      for (const link of links) scene.sever(link);
      await recovery(scene);
      for (const link of links) link.heal();
    }
  },
  /** The kernel refuses each write to a file: with EFBIG, as ENOSPC would need a mount. */
  fill: (scene, node) =>
    end(scene, node, ({ pid }) => spawnSync('prlimit', [`--pid=${pid}`, '--fsize=0'])),
};

async function nextTurn({ ledger, until }) {
  const { turns } = ledger.holder;
  await until('a turn of the singleton', () => ledger.holder.turns > turns);
}

async function recovery({ nodes, ledger, until }) {
  const { index } = ledger;
  const nowMs = clock.monotonicMs();
  const ofAll = (isThere) => () => nodes.every(({ name }) => isThere(name));
  await until('progress of all nodes', ofAll((name) => ledger.isPast(name, index)));
  await until('answers of all keys', ofAll((name) => ledger.isAnswered(name, nowMs)));
}

/**
 * Goes on for `seconds`, and until each fault has happened. The seed chooses victims and times;
 * what the processes make of them differs from run to run. Resolves to `{ violations, counts }`.
 * @param transport `wss` or `tcp`
 * @param say is given a line for each fault, and for each node that stops by itself
 */
export async function runChaos({ nodes: count, seconds, seed, transport, say }) {
  const ledger = new Ledger();
  const reports = new EventEmitter();
  const endMs = performance.now() + 1_000 * seconds;
  const { nodes, stop } = await startProcesses(count, transport, (name, report) => {
    if (report.kind === 'ended') say(`${name} stopped: ${report.text}`);
    else ledger.take(name, report);
    reports.emit('report');
  });
  async function until(what, isThere) {
    const signal = AbortSignal.timeout(WAIT_MS_MAX);
    while (!isThere()) {
      await once(reports, 'report', { signal }).catch((cause) => {
        throw new Error(`waited ${WAIT_MS_MAX / 1_000} s for ${what}`, { cause });
      });
    }
  }
  const round = Object.entries(FAULTS);
  let faults = 0;
  /** In every second round links fall silent, and do not end. */
  const isMute = () => Math.floor(faults / round.length) % 2 === 1;
  const sever = (link) => (isMute() ? link.mute() : link.cut());
  const scene = { nodes, ledger, until, sever, random: seededRandom(seed) };
  try {
    await recovery(scene);
    for (; faults < round.length || performance.now() < endMs; faults += 1) {
      const [kind, fault] = round[faults % round.length];
      say(isMute() && (kind === 'cut' || kind === 'part') ? `${kind}, silently` : kind);
      await fault(scene, nodes[scene.random.below(count)]);
      await recovery(scene);
    }
    say('kill all');
    await Promise.all(nodes.map((node) => kill(scene, node)));
    await recovery(scene);
  } catch (error) {
    ledger.take('the run', { kind: 'defect', text: error.message });
  } finally {
    await stop();
  }
  return { violations: ledger.violations(), counts: { faults, ...ledger.counts } };
}
