/**
 * What was sent from one actor to another, and what became of it. The messages of a pair are
 * numbered, and the ledger knows both ends, whatever happened to the nodes between them.
 *
 * PAIRS-1 (CLUSTER-C8): they are handled in their order, each at most once, by one actor.
 * PAIRS-2 (ACTORS-W4): while both live, each is handled or comes back, once; what comes back as
 *   not delivered is not handled. What came back as `unknown` may have arrived, and then has one
 *   fate there: it is handled, or the other node returns it.
 */
import type { DeadLetterCause } from '../../contract/inspection.js';

/** One actor as the sender for another. */
interface Pair {
  /** The process that the sender lives in. */
  readonly process: string;
  readonly text: string;
  /** True while both actors live, as far as the sender's node knows. */
  readonly isOpen: () => boolean;
  sent: number;
  /** The last that was handled, and by whom. */
  last: number;
  receiver: string | undefined;
  /** What became of messages since the account was settled. */
  readonly fates: Map<number, Fate>;
  /** Messages below it are accounted for. */
  settled: number;
  /** It was over when the account was settled. */
  isOver: boolean;
}

export type Fate = 'handled' | DeadLetterCause;

export interface PairLedgerParts {
  note(event: string): void;
  violate(sentence: string): void;
}

/** Causes that say nothing about whether the actor had begun with the message. */
const MAY_BE_HANDLED: ReadonlySet<string> = new Set(['inHand', 'workerLost', 'unknown']);

/** PAIRS-2, for a message that has had a fate. */
export function mayFollow(before: Fate | 'accounted for', fate: Fate): boolean {
  switch (before) {
    case 'accounted for': return fate === 'handled' || MAY_BE_HANDLED.has(fate);
    case 'handled': return MAY_BE_HANDLED.has(fate);
    case 'unknown': return fate !== 'unknown' && fate !== 'notDelivered';
    default: return fate === 'handled' && MAY_BE_HANDLED.has(before);
  }
}

/** See the file's header. */
export class PairLedger {
  readonly #parts: PairLedgerParts;
  readonly #pairs = new Map<number, Pair>();
  #count = 0;

  constructor(parts: PairLedgerParts) {
    this.#parts = parts;
  }

  /** How many pairs there were. */
  get count(): number {
    return this.#count;
  }

  /** A sender has a reference. @returns the number of the pair */
  open(process: string, text: string, isOpen: () => boolean): number {
    this.#count += 1;
    this.#pairs.set(this.#count, {
      process, text, isOpen, sent: 0, last: -1, receiver: undefined, fates: new Map(), settled: 0,
      isOver: false,
    });
    return this.#count;
  }

  /** The number of a pair's next message. */
  next(pair: number): number {
    return this.#pairs.get(pair)?.sent ?? 0;
  }

  /** The next message was taken. */
  sent(pair: number): void {
    const known = this.#pairs.get(pair);
    if (known !== undefined) known.sent += 1;
  }

  handled(pair: number, number: number, receiver: string): void {
    const { note, violate } = this.#parts;
    note(`${receiver} has ${number} of ${pair}`);
    const known = this.#pairs.get(pair);
    if (known === undefined) {
      violate(`pair ${pair}: ${receiver} got ${number} long after its end`);
      return;
    }
    const { text, last } = known;
    if (number <= last) {
      violate(`${text}: ${number} came after ${last}`);
      return;
    }
    known.last = number;
    known.receiver ??= receiver;
    if (known.receiver !== receiver)
      violate(`${text}: ${receiver} got what was for ${known.receiver}`);
    this.#close(known, number, 'handled');
  }

  returned(pair: number, number: number, cause: DeadLetterCause): void {
    this.#parts.note(`${pair} has ${number} back: ${cause}`);
    const known = this.#pairs.get(pair);
    if (known !== undefined) this.#close(known, number, cause);
  }

  /** The senders of a process are no more. What they sent may still arrive. */
  ended(process: string): void {
    for (const pair of this.#pairs.values()) if (pair.process === process) pair.sent = Infinity;
  }

  /** What is not accounted for, or undefined. */
  missing(): string | undefined {
    for (const { text, sent, settled, fates, isOpen } of this.#pairs.values()) {
      if (sent === Infinity || sent - settled === fates.size || !isOpen()) continue;
      return `${text}: ${fates.size} of ${sent - settled} messages are accounted for`;
    }
    return undefined;
  }

  /** Closes the account when nothing is missing, and forgets pairs that were over before. */
  settle(): void {
    for (const [number, pair] of this.#pairs) {
      if (pair.isOver) this.#pairs.delete(number);
      pair.isOver = pair.sent === Infinity || !pair.isOpen();
      pair.settled = pair.sent;
      pair.fates.clear();
    }
  }

  #close({ text, settled, fates }: Pair, number: number, fate: Fate): void {
    const before = number < settled ? 'accounted for' : fates.get(number);
    if (before !== 'accounted for') fates.set(number, fate);
    if (before === undefined || mayFollow(before, fate)) return;
    this.#parts.violate(`${text}: ${number} was ${before}, and then ${fate}`);
  }
}
