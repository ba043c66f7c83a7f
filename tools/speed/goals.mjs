/**
 * What the benchmarks are to reach on a processor. A goal reads one `metric` of a `bench`, its main
 * one where none is named. With a `peer` the figure is ours ÷ the peer's, of the same metric or
 * else of the peer's main one. It is met from `least` on, or up to `most`; with neither it is only
 * shown.
 */

const against = (peer) => (bench, bounds) => ({ bench, peer, ...bounds });
const [erlang, etcd, onednn] = ['erlang', 'etcd', 'onednn'].map(against);

const withFresh = (bench, least, fresh) =>
  [erlang(bench, { least }), erlang(bench, { metric: 'throughput_fresh', least: fresh })];

const squares = ['f32', 'bf16', 'bf16-packed'].flatMap((kind) => ['', '-2t'].flatMap((threads) =>
  [512, 1_024, 2_048].map((size) => onednn(`gemm/${kind}-${size}${threads}`, { least: 0.92 }))));

const training = (bench, least) => [
  { bench, peer: 'pytorch', least },
  { bench, peer: 'pytorch-default', least: 2 },
  { bench, metric: 'peak_memory', peer: 'pytorch', most: 1 },
];

/** By the name of their table in docs/speed.md. */
export const GOALS = Object.freeze({
  actors: [
    ...withFresh('actors/count', 2.5, 3.5),
    ...withFresh('actors/pingpong', 5, 8),
    ...withFresh('actors/threadring', 5, 8),
    erlang('actors/fjthrput', { least: 5 }),
    erlang('actors/big', { least: 3 }),
    erlang('actors/chameneos', { least: 3 }),
    erlang('actors/skynet', { most: 1 / 8 }),
    erlang('actors/spawn', { least: 20 }),
    { bench: 'actors/spawn', metric: 'bytes_per_actor', most: 300 },
    { bench: 'actors/isolate', least: 10_000_000 },
    { bench: 'actors/ask', most: 0.5 },
    { bench: 'actors/crossworker', least: 10_000_000 },
    { bench: 'actors/crossworker', metric: 'round_trip', most: 1 },
    { bench: 'actors/steal', least: 0.85 },
    ...['slab', 'queue-spsc', 'queue-mpsc', 'queue-mpmc'].map((name) =>
      ({ bench: `memory/${name}` })),
  ],
  compute: [
    ...squares,
    ...[1, 32, 128].map((rows) => onednn(`gemm/f32-m${rows}`, { least: 0.8 })),
    { bench: 'dispatch/matmul', peer: 'direct', most: 1.03 },
    ...['time', 'time_apart'].map((metric) => ({ bench: 'dispatch/step', metric })),
    ...training('train/mlp', 1.6),
    ...training('train/chargpt', 1.5),
    { bench: 'train/chargpt-2w', peer: 'one-worker', least: 1.8 },
  ],
  clusters: [
    erlang('remote/count', { least: 8 }),
    erlang('remote/pingpong', { most: 1 }),
    { bench: 'remote/bulk', peer: 'net', least: 0.9 },
    etcd('raft/propose-1', { least: 2 }),
    etcd('raft/propose-64', { least: 10 }),
    etcd('raft/propose-256', { least: 10 }),
    etcd('raft/failover', { most: 1 }),
    ...[100, 1_000, 10_000].map((nodes) =>
      ({ bench: `gossip/converge-${nodes}`, most: 1.5 * Math.log2(nodes) })),
  ],
});

/** Each case that a goal reads, with the peers that it must run against. */
export function benchesOf(goals) {
  const peers = new Map();
  for (const { bench, peer } of goals) {
    const known = peers.get(bench) ?? [];
    peers.set(bench, peer === undefined || known.includes(peer) ? known : [...known, peer]);
  }
  return peers;
}
