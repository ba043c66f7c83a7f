/** Suite raft: three members as processes with logs on one disk, against three members of etcd. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { BenchCase, Contestant, Metric, Suite } from '../../harness/bench-case.js';
import { throughput } from '../../harness/bench-case.js';
import { PEERS } from '../../harness/compiled.js';
import { startFastest } from '../../harness/fastest.js';
import { startLineChild } from '../../harness/line-child.js';
import { startOnDisk } from './disk-folder.js';
import type { Setup } from './workload.js';

const LIMIT_MS = 60_000;
const SMALL_COMMANDS = 100;
/** Both sides work for so long before the first sample; Node compiles as it goes. */
const WARM_UP_MS = 5_000;
/** The peer that is our group with the `Setup` of that name. */
const DEFAULTS = 'ganglion-default';

const time: Metric = {
  name: 'time',
  unit: 's',
  better: 'lower',
  value: ({ seconds }) => seconds,
};

type Start = Contestant['start'];

function onNode(name: string, program: string, args: readonly (string | number)[]): Start {
  return () => startOnDisk((folder) => startLineChild({
    name,
    command: process.execPath,
    args: [program, folder, ...args.map(String)],
    limitMs: LIMIT_MS,
  }));
}

function ganglion(program: string, ...args: readonly (string | number)[]): Start {
  return onNode('ganglion', fileURLToPath(new URL(program, import.meta.url)), args);
}

function etcd(program: string, ...args: readonly (string | number)[]): Start {
  return onNode('etcd', join(PEERS, 'etcd', program), args);
}

function propose(inFlight: number, commands: number): BenchCase {
  return {
    suite: 'raft',
    name: `propose-${inFlight}`,
    samples: 7,
    peers: ['etcd', DEFAULTS],
    plan(size, peers) {
      const intended = size === 'small' ? SMALL_COMMANDS : commands;
      const warmUpMs = size === 'small' ? 0 : WARM_UP_MS;
      const metrics = [throughput('commands/s')];
      const ours = (subject: string, setup: Setup): Contestant => ({
        subject,
        metrics,
        start: ganglion('./propose-child.js', intended, inFlight, warmUpMs, setup),
      });
      const contestants = [ours('ganglion', 'dedicated')];
      if (peers.includes(DEFAULTS)) contestants.push(ours(DEFAULTS, 'default'));
      if (peers.includes('etcd')) {
        const candidates = ['leader', 'all'].map((way) => ({
          setting: `clients of ${way}`,
          start: etcd('etcd-peer.mjs', intended, inFlight, warmUpMs, way),
        }));
        contestants.push({ subject: 'etcd', metrics, start: () => startFastest(candidates) });
      }
      return { intended, work: 'commands', contestants };
    },
  };
}

const failover: BenchCase = {
  suite: 'raft',
  name: 'failover',
  samples: 20,
  peers: ['etcd'],
  plan(_size, peers) {
    const metrics = [time];
    const contestants: Contestant[] = [
      { subject: 'ganglion', metrics, start: ganglion('./failover-child.js') },
    ];
    if (peers.includes('etcd')) {
      contestants.push({ subject: 'etcd', metrics, start: etcd('etcd-failover.mjs') });
    }
    return { intended: 1, work: 'commands', contestants };
  },
};

export const raft: Suite = {
  name: 'raft',
  cases: [propose(1, 500), propose(64, 20_000), propose(256, 40_000), failover],
  notSupported: {},
};
