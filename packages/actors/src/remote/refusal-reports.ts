/** Tells of connections that a node has closed for what came over them, at a bounded rate. */
import type { Links, Port } from '@ganglion/distribution';
import type { Timer, Timers } from '@ganglion/runtime/contract';

/** From one report of refusals to the next of its kind, at least. */
export const REPORT_MS = 1_000;

/** Connections by reason. Not those that starts, ends and partitions of members bring about. */
export function refusalsOf(port: Port, links: Links): Readonly<Record<string, number>> {
  const { handshakes, refusals, faults } = port;
  return {
    credential: handshakes.credential,
    protocol: handshakes.protocol + refusals.version,
    cluster: refusals.cluster + refusals.clusterId,
    id: refusals.id + refusals.superseded,
    full: handshakes.full + links.refusals.full,
    malformed: refusals.malformed + faults.malformed + links.refusals.malformed,
    oversized: faults.oversized,
    replayed: links.refusals.replayed,
  };
}

/** Tells the counts that have risen, every REPORT_MS until it is cancelled. */
export function reportRefusals(
  timers: Timers,
  counts: () => Readonly<Record<string, number>>,
  tell: (reason: string, count: number) => void,
): Timer {
  const told = new Map<string, number>();
  const look = (): void => {
    timer = timers.after(REPORT_MS, look);
    for (const [reason, count] of Object.entries(counts())) {
      if (count > (told.get(reason) ?? 0)) tell(reason, count);
      told.set(reason, count);
    }
  };
  let timer = timers.after(REPORT_MS, look);
  return { cancel: () => timer.cancel() };
}
