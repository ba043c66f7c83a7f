/**
 * How short-lived actors end, and what those hear of it who monitor them or are linked to them.
 *
 * FATES-1: each monitor and each link is told once, unless it was ended before; then never.
 * FATES-2: it is told the reason for which the actor has ended. That may be `noActor` unless the
 *   actor has answered since the relation was made, and `nodeLost` if a node was lost.
 * FATES-3: an actor of whose end somebody was told has no turn any more, unless a node was lost and
 *   the reason says no more than that.
 */
import type { ExitReason } from '../../../contract/behaviour.js';
import type { PairLedgerParts } from '../pair-ledger.js';

interface Life {
  /** What `terminate` was given. It does not run after `killed`, nor before `init`. */
  reason: ExitReason | undefined;
  /** Of exit signals. */
  readonly signals: Set<ExitReason>;
  /** The first who was told its reason, and the first who was told `noActor`. */
  mourner?: string;
  doubter?: string;
}

/** A monitor or a link. */
interface Interest {
  readonly process: string;
  readonly life: number;
  readonly text: string;
  isConfirmed: boolean;
}

/** See the file's header. */
export class LifeLedger {
  readonly counts = { lives: 0, interests: 0, told: 0, steals: 0 };
  readonly #parts: PairLedgerParts;
  readonly #lives: Life[] = [];
  readonly #open = new Map<number, Interest>();
  /** These two since the account was settled: something that only such a loss excuses. */
  #bereaved: string | undefined;
  #hasLostNode = false;

  constructor(parts: PairLedgerParts) {
    this.#parts = parts;
  }

  /** Since the account was settled. */
  get hasLostNode(): boolean {
    return this.#hasLostNode;
  }

  /** @returns the number of an actor that is about to be spawned */
  begin(): number {
    this.#lives.push({ reason: undefined, signals: new Set() });
    return this.counts.lives++;
  }

  /** See FATES-3. */
  turn(life: number): void {
    const { mourner, doubter } = this.#lives[life];
    if (doubter !== undefined) this.#bereaved = `${doubter} of an actor that goes on`;
    if (mourner !== undefined) this.#parts.violate(`${mourner} of an actor that goes on`);
  }

  /** Before the signal is sent. */
  signalled(life: number, reason: ExitReason): void {
    this.#lives[life].signals.add(reason);
  }

  terminated(life: number, reason: ExitReason): void {
    const known = this.#lives[life];
    const text = `actor ${life} ends as ${reason}`;
    this.#parts.note(text);
    this.turn(life);
    known.reason = reason;
    if (reason === 'nodeLost') this.#bereaved = text;
    else if (reason !== 'normal' && reason !== 'crashed' && !known.signals.has(reason))
      this.#parts.violate(`${text}, which nobody has asked for`);
  }

  /** @returns the number of the monitor or link */
  open(process: string, life: number, how: 'monitor' | 'link'): number {
    const text = `a ${how} of ${process} on actor ${life}`;
    this.#open.set(this.counts.interests, { process, life, text, isConfirmed: false });
    return this.counts.interests++;
  }

  /** Its actor has answered an ask that came after it. */
  confirm(number: number): void {
    const interest = this.#open.get(number);
    if (interest !== undefined) interest.isConfirmed = true;
  }

  /** Its maker has ended it. */
  close(number: number): void {
    this.#open.delete(number);
  }

  /** @param number undefined if `process` has none that suits the news */
  told(process: string, number: number | undefined, reason: ExitReason): void {
    const { note, violate } = this.#parts;
    const interest = this.#open.get(number ?? -1);
    const text = `${interest?.text ?? process} is told ${reason}`;
    note(text);
    this.counts.told += 1;
    if (number === undefined || interest === undefined)
      return violate(`${text} by a relation that is over`);
    this.close(number);
    if (reason === 'nodeLost') return void (this.#bereaved = text);
    const life = this.#lives[interest.life];
    life[reason === 'noActor' ? 'doubter' : 'mourner'] ??= text;
    const isTrue = life.reason === undefined ? life.signals.has(reason) : reason === life.reason;
    if (!isTrue && (reason !== 'noActor' || interest.isConfirmed))
      violate(`${text}, and it has ended as ${life.reason ?? 'nothing that is known'}`);
  }

  /** A process is no more. */
  ended(process: string): void {
    this.#hasLostNode = true;
    for (const [number, interest] of this.#open)
      if (interest.process === process) this.close(number);
  }

  /** Who still waits, or undefined: every actor ends by itself. */
  missing(): string | undefined {
    const [interest] = this.#open.values();
    return interest && `${interest.text} is not told`;
  }

  /** When nothing is missing. */
  settle(): void {
    if (this.#bereaved !== undefined && !this.#hasLostNode)
      this.#parts.violate(`${this.#bereaved}, and no node was lost`);
    this.#bereaved = undefined;
    this.#hasLostNode = false;
  }
}
