/** Tells of connections that a node has closed for what came over them, at a bounded rate. */
import type { Links, Port } from '@ganglion/distribution';
import type { Timer, Timers } from '@ganglion/runtime/contract';

/** From one report of refusals to the next of its kind, at least. */
export const REPORT_MS = 1_000;

/** What one layer has counted for a reason, and the peer of the last. */
export type Tally = readonly [count: number, peer: string | undefined];

type Tallies = Readonly<Record<string, readonly Tally[]>>;

/** Connections by reason. Not those that starts, ends and partitions of members bring about. */
export function refusalsOf(port: Port, links: Links): Tallies {
  const { handshakes, refusals, faults, refusedPeers: peers } = port;
  const ofLinks = (reason: keyof Links['refusals']): Tally =>
    [links.refusals[reason], links.refusedPeers[reason]];
  return {
    credential: [[handshakes.credential, peers.credential]],
    protocol: [[handshakes.protocol, peers.protocol], [refusals.version, peers.version]],
    cluster: [[refusals.cluster, peers.cluster], [refusals.clusterId, peers.clusterId]],
    id: [[refusals.id, peers.id], [refusals.superseded, peers.superseded]],
    full: [[handshakes.full, peers.full], ofLinks('full')],
    malformed: [[refusals.malformed + faults.malformed, peers.malformed], ofLinks('malformed')],
    oversized: [[faults.oversized, peers.oversized]],
    replayed: [ofLinks('replayed')],
  };
}

/** Tells the sums that have risen, each with a peer that is new in it, every REPORT_MS. */
export function reportRefusals(
  timers: Timers,
  tallies: () => Tallies,
  tell: (reason: string, count: number, peer: string | undefined) => void,
): Timer {
  let told: Tallies = {};
  const look = (): void => {
    timer = timers.after(REPORT_MS, look);
    const before = told;
    told = tallies();
    for (const [reason, layers] of Object.entries(told)) {
      const risen = layers.find(([count], at) => count > (before[reason]?.[at]?.[0] ?? 0));
      if (risen) tell(reason, layers.reduce((sum, [count]) => sum + count, 0), risen[1]);
    }
  };
  let timer = timers.after(REPORT_MS, look);
  return { cancel: () => timer.cancel() };
}
