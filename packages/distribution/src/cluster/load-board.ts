/**
 * The load of all members as far as this node knows: each reports its own, and passes on what it
 * hears, each report a limited number of times. Ages add up on the way, so no two clocks are
 * compared; the time on the network is not counted.
 */
import type { LoadReport } from './messages.js';
import { REPORTS_MAX } from './messages.js';

interface Entry {
  readonly report: LoadReport;
  /** Monotonic, of this node. */
  readonly measuredMs: number;
  sent: number;
  /** When any report of its member was last passed on. */
  sentMs: number;
}

/** A report and when it was measured by this node's monotonic clock. */
export type DatedReport = Pick<Entry, 'report' | 'measuredMs'>;

/** See the file's header. It holds one report a member. */
export class LoadBoard {
  readonly #entries = new Map<string, Entry>();

  /** @returns whether it is news */
  put(report: LoadReport, nowMs: number): boolean {
    const { report: known, sentMs = 0 } = this.#entries.get(report.id) ?? {};
    if (known?.boot === report.boot && known.sequence >= report.sequence) return false;
    this.#entries.set(report.id, { report, measuredMs: nowMs - report.ageMs, sent: 0, sentMs });
    return true;
  }

  /** The report of this start of a node. */
  of({ id, boot }: { readonly id: string; readonly boot: string }): DatedReport | undefined {
    const entry = this.#entries.get(id);
    return entry?.report.boot === boot ? entry : undefined;
  }

  forget(id: string): void {
    this.#entries.delete(id);
  }

  /**
   * What to tell others now: the reports sent least often, none more than `sentMax` times. Where
   * more come than can go, members take turns.
   */
  take(sentMax: number, nowMs: number): readonly LoadReport[] {
    const due = [...this.#entries.values()]
      .filter(({ sent }) => sent < sentMax)
      .toSorted((a, b) => a.sent - b.sent || a.sentMs - b.sentMs)
      .slice(0, REPORTS_MAX);
    return due.map((entry) => {
      entry.sent += 1;
      entry.sentMs = nowMs;
      return { ...entry.report, ageMs: nowMs - entry.measuredMs };
    });
  }
}
