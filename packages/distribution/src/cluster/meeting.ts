/** The log may name members to a new node before gossip does, whose first exchange tells of all. */
import { atMost } from './at-most.js';
import type { Cluster } from './cluster.js';
import type { ResolvedClusterOptions } from './options.js';
import type { Registry } from './registry.js';

/** Of gossip: one finds the seeds, the next asks them. All the others may be dead. */
const ROUNDS_MAX = 3;

/** Resolves when the node has met another member, is the only one, or has ended. */
export async function firstMeeting(
  node: Pick<Cluster, 'nodes' | 'onChange' | 'ended'>,
  registry: Registry,
  { clock, timers, timings }: ResolvedClusterOptions,
  endMs: number,
): Promise<void> {
  const isOver = (): boolean => node.nodes().length > 1 || registry.size === 1;
  if (isOver()) return;
  const { promise: met, resolve } = Promise.withResolvers<void>();
  const stop = node.onChange(() => isOver() && resolve());
  const ms = Math.min(ROUNDS_MAX * timings.gossipIntervalMs, endMs - clock.monotonicMs());
  await atMost(timers, Math.max(ms, 0), Promise.race([met, node.ended]));
  stop();
}
