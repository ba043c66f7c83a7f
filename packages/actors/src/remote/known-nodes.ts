/** The nodes of the cluster, as the control thread has told the main thread of them. */
import type { Timer, Timers } from '@ganglion/runtime/contract';
import type { ClusterSeat, ClusterStatus, Neighbour, NodeReport } from '../contract/cluster.js';
import type { SystemEvent } from '../contract/system.js';
import type { FromControl } from '../protocol.js';

const REPORTS_MS = 1_000;

export type KnownNode = Neighbour & Partial<NodeReport>;

/** The control thread's end: posts a seat's reports, the first at once, until it is cancelled. */
export function postReports(
  seat: ClusterSeat,
  timers: Timers,
  post: (message: FromControl) => void,
): Pick<Timer, 'cancel'> {
  let timer: Timer;
  let told: { readonly leader: string | undefined } | undefined;
  let leaderless = 0;
  const report = (): void => {
    timer = timers.after(REPORTS_MS, report);
    const reports = seat.reports();
    const self = reports.find(({ id }) => id === seat.id);
    if (self === undefined) return; // it has left
    const status = { ...seat.status(), self };
    post({ kind: 'reports', reports, status });
    const { leader } = status;
    leaderless = leader === undefined ? leaderless + 1 : 0;
    const isKnown = told !== undefined && told.leader === leader;
    if (isKnown || leaderless === 1) return; // one look may fall into an election, or a start
    told = { leader };
    post({ kind: 'event', event: { kind: 'leader', node: leader } });
  };
  report();
  return { cancel: () => timer.cancel() };
}

/** A seat's report may have more, such as a state that `meet` knows better. */
function figuresOf({ id, address, gpus, load, phiScore, lastHeartbeatMs }: NodeReport): NodeReport {
  return { id, address, gpus, load, phiScore, lastHeartbeatMs };
}

/** The main thread's end. */
export class KnownNodes {
  readonly #nodes = new Map<string, KnownNode>();
  #status: ClusterStatus | undefined;

  get status(): ClusterStatus | undefined {
    return this.#status;
  }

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

  note({ reports, status }: FromControl & { readonly kind: 'reports' }): void {
    this.#status = { ...status, self: figuresOf(status.self) };
    for (const report of reports) {
      const known = this.#nodes.get(report.id);
      if (known !== undefined) this.#nodes.set(report.id, { ...known, ...figuresOf(report) });
    }
  }
}
