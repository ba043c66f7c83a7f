/**
 * Which submissions of a member are on their way to the leader, and which wait their turn.
 *
 * WINDOW-1: they go in their order, until WINDOW_BYTES are on their way and not done. A leader
 *   drops what is beyond its limits, and is not heard while it works off a burst. A renewal and a
 *   withdrawal go at once: a backlog neither loses leases nor keeps them from the next in line.
 */

const WINDOW_BYTES = 8 * 1_024 * 1_024;
/** What a small one counts as: an entry takes time whatever its size. */
const ENTRY_BYTES_MIN = 8 * 1_024;

interface Sendable {
  readonly kind: string;
  readonly command: Uint8Array;
}

/** See the file's header. */
export class SendWindow {
  readonly #waiting = new Set<Sendable>();
  readonly #urgent = new Set<Sendable>();
  readonly #sent = new Set<Sendable>();
  #sentBytes = 0;

  constructor(submissions: readonly Sendable[] = []) {
    for (const submission of submissions) this.add(submission);
  }

  /** A renewal may be added again, to go once more. */
  add(submission: Sendable): void {
    const isUrgent = submission.kind === 'renew' || submission.kind === 'withdraw';
    (isUrgent ? this.#urgent : this.#waiting).add(submission);
  }

  /** What goes now. */
  take(): readonly Uint8Array[] {
    const commands: Uint8Array[] = [];
    for (const submission of this.#waiting) {
      if (this.#sentBytes >= WINDOW_BYTES) break;
      commands.push(this.#send(submission, this.#waiting));
    }
    for (const submission of this.#urgent) commands.push(this.#send(submission, this.#urgent));
    return commands;
  }

  /** Whether `take` has more of those that had to wait. */
  get isDue(): boolean {
    return this.#waiting.size > 0 && this.#sentBytes < WINDOW_BYTES;
  }

  /** Whether nothing that went before it is still on its way. */
  isFirst(submission: Sendable): boolean {
    const [first] = this.#sent;
    return first === submission;
  }

  /** It is done, or nobody wants it any more. */
  delete(submission: Sendable): void {
    if (this.#sent.delete(submission)) this.#sentBytes -= weightOf(submission);
    this.#waiting.delete(submission);
    this.#urgent.delete(submission);
  }

  #send(submission: Sendable, from: Set<Sendable>): Uint8Array {
    from.delete(submission);
    if (!this.#sent.has(submission)) this.#sentBytes += weightOf(submission);
    this.#sent.add(submission);
    return submission.command;
  }
}

function weightOf({ command }: Sendable): number {
  return Math.max(command.length, ENTRY_BYTES_MIN);
}
