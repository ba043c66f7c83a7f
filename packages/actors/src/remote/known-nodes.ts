/** The other nodes, as the control thread has told the main thread of them. */
import type { Timer, Timers } from '@ganglion/runtime/contract';
import type { ClusterSeat, Neighbour, NodeReport } from '../contract/cluster.js';
import type { SystemEvent } from '../contract/system.js';
import type { FromControl } from '../protocol.js';

const REPORTS_MS = 1_000;

export type KnownNode = Neighbour & Partial<NodeReport>;

/** The control thread's end: posts a seat's reports until it is cancelled. */
export function postReports(
  seat: ClusterSeat,
  timers: Timers,
  post: (message: FromControl) => void,
): Pick<Timer, 'cancel'> {
  const next = (): Timer => timers.after(REPORTS_MS, () => {
    timer = next();
    post({ kind: 'reports', reports: seat.reports() });
  });
  let timer = next();
  return { cancel: () => timer.cancel() };
}

/** The main thread's end. */
export class KnownNodes {
  readonly #nodes = new Map<string, KnownNode>();

  get all(): readonly KnownNode[] {
    return [...this.#nodes.values()];
  }

  /** @returns what people are told of it */
  meet(neighbour: Neighbour): SystemEvent {
    const { id, state } = neighbour;
    if (state === 'gone') this.#nodes.delete(id);
    else this.#nodes.set(id, { ...this.#nodes.get(id), ...neighbour });
    return { kind: 'node', node: id, state };
  }

  note(reports: readonly NodeReport[]): void {
    for (const { id, address, gpus, load, phiScore, lastHeartbeatMs } of reports) {
      const known = this.#nodes.get(id);
      if (known === undefined) continue;
      this.#nodes.set(id, { ...known, address, gpus, load, phiScore, lastHeartbeatMs });
    }
  }
}
