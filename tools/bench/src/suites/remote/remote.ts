/** Suite remote: actors of several processes on loopback TCP. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type {
  BenchCase, Contestant, Metric, Running, Skipped, Suite,
} from '../../harness/bench-case.js';
import { throughput } from '../../harness/bench-case.js';
import { PEERS } from '../../harness/compiled.js';
import { startLineChild } from '../../harness/line-child.js';
import { firstLineOf } from '../../harness/machine.js';
import { startErlang } from '../actors/peers.js';
import { BLOCK_BYTES } from './blocks.js';
import { startEpmd } from './epmd.js';

const CHILD = fileURLToPath(new URL('./ganglion-child.js', import.meta.url));
const LIMIT_MS = 60_000;
/** Of all on Node, as in the suite raft: after three samples V8 is still compiling. */
const WARM_UP_MS = 5_000;

const ROUND_TRIP: Metric = {
  name: 'round_trip', unit: 'µs', better: 'lower',
  value: ({ seconds, completed }) => (seconds * 1e6) / completed,
};

const BANDWIDTH: Metric = {
  name: 'bandwidth', unit: 'GB/s', better: 'higher',
  value: ({ seconds, completed }) => (completed * BLOCK_BYTES) / seconds / 1e9,
};

type Start = Contestant['start'];

/** Of work in one sample, by size. */
interface Amounts {
  readonly full: number;
  readonly small: number;
}

interface RemoteCase extends Amounts {
  readonly name: string;
  /** What the amounts count. */
  readonly work: string;
  readonly metric: Metric;
  /** Functions of peers/erlang/remote.erl that do it. */
  readonly erlang: readonly string[];
  /** A peer on Node without actors, its program, and the first arguments. */
  readonly bare: readonly [name: string, program: string, ...args: readonly string[]];
}

function onNode(name: string, program: string, ...args: readonly (string | number)[]): Start {
  return () => startLineChild({
    name, command: process.execPath, args: [program, ...args.map(String)], limitMs: LIMIT_MS,
  });
}

/** With a port mapper that ends with it. */
async function erlang(functions: readonly string[], amount: number): Promise<Running | Skipped> {
  if (firstLineOf('erl', ['+V']) === undefined) return { skipped: 'apt-get install erlang-base' };
  const epmd = await startEpmd();
  try {
    const running = await startErlang({
      // A sample of `count` takes it 4 s. One warm-up connects; its code is compiled when loaded.
      module: 'remote', functions, warmups: 1, probeAmount: Math.ceil(amount / 5),
      flags: ['-start_epmd', 'false'], env: { ERL_EPMD_PORT: String(epmd.port) },
    }, amount);
    if ('skipped' in running) {
      await epmd.stop();
      return running;
    }
    return {
      ...running,
      close: async () => {
        await running.close();
        await epmd.stop();
      },
    };
  } catch (error) {
    await epmd.stop();
    throw error;
  }
}

function remoteCase(spec: RemoteCase): BenchCase {
  const { name, work, metric, erlang: functions, bare: [bare, file, ...args] } = spec;
  const metrics = [metric];
  return {
    suite: 'remote',
    name,
    samples: 5,
    peers: ['erlang', bare],
    plan(size, peers) {
      const intended = size === 'small' ? spec.small : spec.full;
      const amounts = [intended, size === 'small' ? 0 : WARM_UP_MS];
      const program = join(PEERS, bare, file);
      const contestants: readonly Contestant[] = [
        { subject: 'ganglion', metrics, start: onNode('ganglion', CHILD, name, ...amounts) },
        { subject: 'erlang', metrics, start: () => erlang(functions, intended) },
        { subject: bare, metrics, start: onNode(bare, program, ...args, ...amounts) },
      ];
      const isWanted = ({ subject }: Contestant): boolean =>
        subject === 'ganglion' || peers.includes(subject);
      return { intended, work, contestants: contestants.filter(isWanted) };
    },
  };
}

const CASES: readonly RemoteCase[] = [
  {
    name: 'count', work: 'messages', full: 500_000, small: 20_000, metric: throughput('msg/s'),
    erlang: ['flood', 'windowed'], bare: ['ws', 'ws-peer.mjs', 'count'],
  },
  {
    name: 'pingpong', work: 'round trips', full: 5_000, small: 200, metric: ROUND_TRIP,
    erlang: ['pingpong'], bare: ['ws', 'ws-peer.mjs', 'pingpong'],
  },
  {
    name: 'bulk', work: 'blocks', full: 1_024, small: 16, metric: BANDWIDTH,
    erlang: ['bulk'], bare: ['net', 'net-peer.mjs'],
  },
];

/** A case that no peer has. */
function ownCase(name: string, work: string, metric: Metric, amounts: Amounts): BenchCase {
  return {
    suite: 'remote',
    name,
    samples: 5,
    peers: [],
    plan(size) {
      const intended = amounts[size];
      const start = onNode('ganglion', CHILD, name, intended, size === 'small' ? 0 : WARM_UP_MS);
      const contestants = [{ subject: 'ganglion', metrics: [metric], start }];
      return { intended, work, contestants };
    },
  };
}

export const remote: Suite = {
  name: 'remote',
  cases: [
    ...CASES.map(remoteCase),
    ownCase('scatter', 'asks', throughput('asks/s'), { full: 20_000, small: 2_000 }),
    ownCase('keys', 'messages', throughput('msg/s'), { full: 200_000, small: 2_000 }),
    ownCase('burst', 'round trips', ROUND_TRIP, { full: 500, small: 50 }),
  ],
  notSupported: {},
};
