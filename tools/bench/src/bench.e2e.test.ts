import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

// Runs the compiled command as a person does; every case at its small size, without peers; then
// those peers that take seconds. The two figures of an actors case are those of ACTORS-P2. The
// cases of raft fail where a command was committed without a quorum of syncs (CLUSTER-C10).

const MAIN = fileURLToPath(new URL('../dist/main.js', import.meta.url));
const PEERS = fileURLToPath(new URL('../peers/', import.meta.url));

interface Line {
  readonly suite: string;
  readonly case: string;
  readonly subject: string;
  readonly metric: string;
  readonly value: number;
  readonly intended: number;
  readonly completed: number;
  readonly samples: number;
  readonly min: number;
  readonly max: number;
  readonly check: string;
  readonly skipped?: string;
}

function bench(...args: readonly string[]): { status: number | null; out: string; err: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args], {
    encoding: 'utf8',
    timeout: 50_000,
  });
  return { status, out: stdout, err: stderr };
}

function jsonLines(text: string): readonly Line[] {
  return text.trim().split('\n').map((line): Line => JSON.parse(line));
}

type Case = readonly [suite: string, name: string, metrics: readonly string[], check: RegExp];

const CASES: readonly Case[] = [
  ['actors', 'count', ['throughput', 'throughput_fresh'], /^count 20000$/],
  ['actors', 'pingpong', ['throughput', 'throughput_fresh'], /^count 20000$/],
  ['actors', 'threadring', ['throughput', 'throughput_fresh'], /^count 20000$/],
  ['actors', 'isolate', ['throughput', 'throughput_fresh'], /^count 20000$/],
  ['actors', 'fjthrput', ['throughput', 'throughput_fresh'], /^count 12000$/],
  ['actors', 'big', ['throughput', 'throughput_fresh'], /^count 24000$/],
  ['actors', 'chameneos', ['throughput', 'throughput_fresh'], /^count 2000$/],
  ['actors', 'spawn', ['throughput', 'bytes_per_actor', 'throughput_fresh'], /^count 2000$/],
  ['actors', 'ask', ['p50', 'p99'], /^count 2000$/],
  ['actors', 'crossworker', ['throughput', 'throughput_fresh', 'round_trip'], /^count 2000$/],
  ['actors', 'skynet', ['time'], /^sum 499500 peak \d{2,4}$/],
  ['actors', 'steal', ['efficiency'], /^sum -?\d+$/],
  ['dispatch', 'matmul', ['time'], /^selected row 0 1 2 3$/],
  ['dispatch', 'first-map', ['time'], /^the bits of TypeScript$/],
  ['dispatch', 'step', ['time', 'time_apart'], /^results [\da-f]{16}$/],
  ['gemm', 'f32-512', ['throughput'], /^sum -39\.721 error \d\.\de-\d$/],
  ['gemm', 'f32-1024', ['throughput'], /^sum -39\.721 error \d\.\de-\d$/],
  ['gemm', 'f32-2048', ['throughput'], /^sum -39\.721 error \d\.\de-\d$/],
  ['gemm', 'bf16-512', ['throughput'], /^sum -?\d+\.\d+ error 0\.0e\+0$/],
  ['gemm', 'bf16-1024-2t', ['throughput'], /^sum -?\d+\.\d+ error 0\.0e\+0$/],
  ['gemm', 'f32-m1', ['throughput'], /^sum -?\d+\.\d+ error \d\.\de-\d$/],
  ['gemm', 'f32-m8', ['throughput'], /^sum -?\d+\.\d+ error \d\.\de-\d$/],
  ['gemm', 'f32-m32', ['throughput'], /^sum -?\d+\.\d+ error \d\.\de-\d$/],
  ['gemm', 'f32-m128', ['throughput'], /^sum -39\.721 error \d\.\de-\d$/],
  ['gemm', 'f32-m1-transposed', ['throughput'], /^sum -?\d+\.\d+ error \d\.\de-\d$/],
  ['gemm', 'f32-n1', ['throughput'], /^sum -?\d+\.\d+ error \d\.\de-\d$/],
  ['gossip', 'converge-100', ['periods', 'messages'], /^nodes 20$/],
  ['gossip', 'converge-1000', ['periods', 'messages'], /^nodes 20$/],
  ['gossip', 'converge-10000', ['periods', 'messages'], /^nodes 20$/],
  ['memory', 'slab', ['time'], /^whole 20000$/],
  ['memory', 'queue-spsc', ['time'], /^sum 199990000$/],
  ['memory', 'queue-mpsc', ['time'], /^sum 99990000$/],
  ['memory', 'queue-mpmc', ['time'], /^sum 99990000$/],
  ['memory', 'pool', ['time'], /^peak 7\.76 GiB held 8\.\d\d GiB$/],
  ['raft', 'propose-1', ['throughput'], /^commands 100$/],
  ['raft', 'propose-64', ['throughput'], /^commands 100$/],
  ['raft', 'propose-256', ['throughput'], /^commands 100$/],
  ['raft', 'failover', ['time'], /^commands 1$/],
  ['remote', 'count', ['throughput'], /^sum 199990000$/],
  ['remote', 'pingpong', ['round_trip'], /^count 200$/],
  ['remote', 'bulk', ['bandwidth'], /^sum 2430$/],
  ['remote', 'burst', ['round_trip'], /^count 50$/],
  ['remote', 'scatter', ['throughput'], /^sum 1999000$/],
  ['remote', 'keys', ['throughput'], /^sum 1999000$/],
  ['train', 'mlp', ['throughput', 'peak_memory'], /^weights [\da-f]{16}$/],
  ['train', 'chargpt', ['throughput', 'peak_memory'], /^weights [\da-f]{16}$/],
  ['train', 'gpt2-124m', ['throughput'], /^weights [\da-f]{16}$/],
  ['train', 'chargpt-2w', ['throughput', 'peak_memory'], /^weights [\da-f]{16}$/],
];

for (const [at, [suite, name, metrics, check]] of CASES.entries()) {
  // `npm test` has the first case of each suite that starts few processes and trains nothing.
  const isLong = CASES[at - 1]?.[0] === suite || suite === 'remote' || suite === 'train';
  const tags = isLong ? ['long'] : [];
  test(`${suite}/${name} completes its work and prints JSON lines only`, { tags }, () => {
    const { status, out, err } = bench(
      suite, '--case', name, '--size', 'small', '--peer', 'none', '--samples', '2', '--json',
    );
    expect([status, err]).toEqual([0, '']);
    const lines = jsonLines(out);
    expect(lines.map((line) => line.metric)).toEqual(metrics);
    for (const line of lines) {
      expect(line).toMatchObject({ suite, case: name, subject: 'ganglion', samples: 2 });
      expect(line.completed).toBe(line.intended);
      // Two thousand actors are less than what else changes in a process's resident memory.
      expect(line.metric === 'bytes_per_actor' || line.min > 0).toBe(true);
      expect(line.value).toBeGreaterThanOrEqual(line.min);
      expect(line.max).toBeGreaterThanOrEqual(line.value);
      expect(line.check).toMatch(check);
    }
  });
}

test.each([
  [['walk'], 'bench: unknown suite \'walk\': expected one of actors, ' +
    'attention, dispatch, gemm, gossip, kernels, memory, raft, remote, train\n'],
  [['memory', '--peer', 'openblas'], 'bench: unknown peer \'openblas\': expected none\n'],
  [['actors', '--peer', 'openblas'],
    'bench: unknown peer \'openblas\': expected erlang, caf, nact, xstate, messageport or none\n'],
])('%j is one sentence and status 2', (args, sentence) => {
  expect(bench(...args)).toEqual({ status: 2, out: '', err: sentence });
});

test.for([
  ['gemm-opencl', 1],
  ['gemm-vulkan', 1],
  ['operations-opencl', 29],
  ['layers-wasm', 17],
] as const)('kernels/%s has the bits of its peer, cpu', { tags: 'long' }, (row, { skip }) => {
  const [name, metrics] = row;
  const { status, out, err } = bench(
    'kernels', '--case', name, '--size', 'small', '--samples', '1', '--json',
  );
  expect([status, err]).toEqual([0, '']);
  const lines = jsonLines(out);
  const absent = lines.find(({ skipped }) => skipped !== undefined);
  skip(absent !== undefined, `no device: ${absent?.skipped}`);
  expect(lines.map(({ subject }) => subject)).toEqual([
    ...Array.from({ length: metrics }, () => 'ganglion'),
    ...Array.from({ length: metrics }, () => 'cpu'),
  ]);
  expect(new Set(lines.map(({ check }) => check)).size).toBe(1);
  expect(lines.every(({ value, intended, completed }) => value > 0 && intended === completed))
    .toBe(true);
});

test('both sides of dispatch/matmul do their work in one process', () => {
  const { status, out, err } = bench(
    'dispatch', '--case', 'matmul', '--size', 'small', '--samples', '2', '--json',
  );
  expect([status, err]).toEqual([0, '']);
  const note = expect.stringContaining('selected and direct in one process');
  const both = { samples: 2, completed: 2_000, note };
  expect(jsonLines(out)).toMatchObject([
    { ...both, subject: 'ganglion', check: 'selected row 0 1 2 3' },
    { ...both, subject: 'direct', check: 'direct row 0 1 2 3' },
  ]);
});

test('bare threads with a MessagePort do the work of crossworker', { tags: 'long' }, () => {
  const { status, out, err } = bench(
    'actors', '--case', 'crossworker', '--size', 'small', '--peer', 'messageport', '--samples', '1',
    '--json',
  );
  expect([status, err]).toEqual([0, '']);
  const peers = jsonLines(out).filter(({ subject }) => subject === 'messageport');
  expect(peers.map(({ metric, completed, check }) => [metric, completed, check])).toEqual([
    ['throughput', 2_000, 'count 2000'],
    ['round_trip', 2_000, 'count 2000'],
  ]);
});

test.for([
  ['actors', 'count', 'throughput', ['caf', 'nact', 'xstate'], 20_000],
  ['actors', 'pingpong', 'throughput', ['caf', 'nact'], 20_000],
  ['actors', 'threadring', 'throughput', ['caf'], 20_000],
  ['actors', 'fjthrput', 'throughput', ['caf'], 12_000],
  ['remote', 'count', 'throughput', ['ws'], 20_000],
  ['remote', 'pingpong', 'round_trip', ['erlang', 'ws'], 200],
  ['remote', 'bulk', 'bandwidth', ['erlang', 'net'], 16],
] as const)('%s/%s is also the %s of %j', { tags: 'long' }, (row, { skip }) => {
  const [suite, name, metric, peers, amount] = row;
  const { status, out, err } = bench(
    suite, '--case', name, '--size', 'small', '--peer', peers.join(), '--samples', '1', '--json',
  );
  expect([status, err]).toEqual([0, '']);
  const lines = jsonLines(out).filter(({ subject }) => subject !== 'ganglion');
  // Peers that are not installed come last.
  expect(lines.map((line) => `${line.subject} ${line.metric}`).toSorted()).toEqual(
    peers.map((peer) => `${peer} ${metric}`),
  );
  const absent = lines.filter(({ skipped }) => skipped !== undefined);
  for (const line of lines.filter((candidate) => !absent.includes(candidate))) {
    expect(line).toMatchObject({ intended: amount, completed: amount, check: `count ${amount}` });
    expect(line.value).toBeGreaterThan(0);
  }
  const sentences = absent.map(({ subject, skipped }) => `${subject} is not installed: ${skipped}`);
  if (absent.length > 0) skip(sentences.join('; '));
});

test.each([
  ['nact', ['count']],
  ['xstate', []],
])('%s says how to install it where its package is not found', (peer, workload) => {
  const folder = mkdtempSync(join(tmpdir(), 'ganglion-peers-'));
  try {
    cpSync(PEERS, folder, { recursive: true });
    const program = join(folder, peer, `${peer}-peer.mjs`);
    const { status, stdout, stderr } = spawnSync(
      process.execPath, [program, ...workload, '100', '1'], { encoding: 'utf8', timeout: 50_000 },
    );
    expect([status, stdout, stderr]).toEqual([0, '{"skipped":"npm ci"}\n', '']);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

test('--help lists the options, every suite and its cases', () => {
  const { status, out, err } = bench('--help');
  expect([status, err]).toEqual([0, '']);
  expect(out).toMatch(/^npm run --silent bench -- <suite>\.\.\. /);
  expect(out).toMatch(/^ {2}--samples N .*1 to 1000$/m);
  expect(out).toMatch(/^gemm\n {2}f32-512 +peers onednn, openblas$/m);
  expect(out).toMatch(/^ {2}bf16-512 +peers onednn$/m);
  expect(out).toMatch(/^ {2}bf16-packed-512 +peers onednn$/m);
});

test('without --json it prints a table', () => {
  const { status, out } = bench(
    'gemm', '--case', 'f32-512', '--size', 'small', '--peer', 'none', '--samples', '1',
  );
  expect(status).toBe(0);
  expect(out.split('\n').slice(0, 2).map((line) => line.split(/\s{2,}/))).toEqual([
    ['gemm/f32-512: 1 sample'],
    ['', 'subject', 'metric', 'median', 'min', 'max', 'unit'],
  ]);
});

test.each([
  ['gemm', 'f32-512', 1, {
    onednn: 'apt-get install g++ libdnnl-dev', openblas: 'apt-get install g++ libopenblas-dev',
  }],
  ['actors', 'threadring', 2, {
    erlang: 'apt-get install erlang-base', caf: 'apt-get install g++ libcaf-dev',
  }],
  ['raft', 'propose-1', 2, { etcd: 'apt-get install etcd-server' }],
])('a peer of %s/%s that is not installed is a line that says how to install it', (
  suite, name, ours, peers,
) => {
  const { status, stdout } = spawnSync(
    process.execPath,
    [MAIN, suite, '--case', name, '--size', 'small', '--samples', '1', '--json'],
    { encoding: 'utf8', timeout: 50_000, env: { PATH: '/nonexistent' } },
  );
  expect(status).toBe(0);
  expect(stdout.trim().split('\n').slice(ours).map((line): unknown => JSON.parse(line))).toEqual(
    Object.entries(peers).map(([subject, skipped]) => ({
      suite, case: name, subject, metric: 'throughput', skipped,
    })),
  );
});

test('train/gpt2-124m without a GPU is a line that says so', { tags: 'long' }, () => {
  const { status, stdout } = spawnSync(
    process.execPath,
    [MAIN, 'train', '--case', 'gpt2-124m', '--peer', 'none', '--json'],
    { encoding: 'utf8', timeout: 50_000, env: { CUDA_VISIBLE_DEVICES: '' } },
  );
  expect(status).toBe(0);
  expect(jsonLines(stdout)).toMatchObject([
    { subject: 'ganglion', skipped: expect.stringMatching(/^the device cuda /) },
  ]);
});
