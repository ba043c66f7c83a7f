/**
 * What actors sent through references that follow a key, a path or a name, and what became of it.
 * A line is one sender with one such reference; its messages are numbered.
 *
 * MAIL-1 (SHARD-5): each is handled once at most, and a line's in their order, whoever handles
 *   them. Of the name that holds for each actor that had it.
 * MAIL-2 (ACTORS-W4): each is handled or comes back, as PAIRS-2 has it, unless a node was lost
 *   after it was sent. One that leaves a sound cluster loses mail for the name alone.
 * MAIL-3 (BORDER-5): with the same exceptions, a reference to its sender arrives as one.
 */
import type { DeadLetterCause } from '../../../contract/inspection.js';
import { mayFollow } from '../pair-ledger.js';
import type { Fate, PairLedgerParts } from '../pair-ledger.js';
import { NAME } from './place-turns.js';
import type { Life } from './place-turns.js';

interface Line {
  readonly process: string;
  readonly place: string;
  readonly text: string;
  /** By number; undefined while there is none. */
  readonly fates: (Fate | undefined)[];
  /** Those that must still have one. */
  readonly owed: Set<number>;
  /** One that was owed, and came without its sender. */
  senderless?: number | undefined;
  /** The last that was handled, and by which start. */
  last: number;
  life: number;
}

export interface Numbered {
  readonly line: number;
  readonly number: number;
}

/** See the file's header. */
export class MailLedger {
  readonly #parts: PairLedgerParts;
  readonly #lines: Line[] = [];
  readonly counts = { handled: 0, returned: 0 };

  constructor(parts: PairLedgerParts) {
    this.#parts = parts;
  }

  /** @returns the number of the line */
  open(process: string, place: string, text: string): number {
    const line = { process, place, text, fates: [], owed: new Set<number>(), last: -1, life: 0 };
    return this.#lines.push(line) - 1;
  }

  /** Sends a line's next message. If `tell` throws it was not taken. */
  send(line: number, tell: (numbered: Numbered) => void): void {
    const { fates, owed } = this.#at(line);
    // First, for it may have its fate before `tell` returns.
    const number = fates.push(undefined) - 1;
    owed.add(number);
    try {
      tell({ line, number });
    } catch (error) {
      fates.pop();
      owed.delete(number);
      throw error;
    }
  }

  handled({ line, number }: Numbered, life: Life): void {
    const { note, violate } = this.#parts;
    const known = this.#at(line);
    const { place, text, last } = known;
    note(`${life.process} has ${number} of ${line}`);
    this.counts.handled += 1;
    if (life.place !== place) violate(`${text}: ${number} came to ${life.place}`);
    const isOrdered = place !== NAME || known.life === life.number;
    if (isOrdered && number <= last) violate(`${text}: ${number} came after ${last}`);
    [known.last, known.life] = [number, life.number];
    this.#close(known, number, 'handled');
  }

  /** Before `handled`. It may be a while until the loss of a node excuses it. */
  lostSender({ line, number }: Numbered): void {
    const known = this.#at(line);
    if (known.owed.has(number)) known.senderless = number;
  }

  returned({ line, number }: Numbered, cause: DeadLetterCause): void {
    this.#parts.note(`${line} has ${number} back: ${cause}`);
    this.counts.returned += 1;
    this.#close(this.#at(line), number, cause);
  }

  /** A process is no more. @param isOrderly it has left while nothing failed */
  ended(process: string, isOrderly: boolean): void {
    for (const line of this.#lines) {
      if (isOrderly && line.process !== process && line.place !== NAME) continue;
      line.owed.clear();
      line.senderless = undefined;
    }
  }

  /** What is not accounted for, or undefined. */
  missing(): string | undefined {
    const bare = this.#lines.find(({ senderless }) => senderless !== undefined);
    if (bare !== undefined) return `${bare.text}: ${bare.senderless} came without its sender`;
    const line = this.#lines.find(({ owed }) => owed.size > 0);
    return line && `${line.text}: ${[...line.owed].join(', ')} neither handled nor returned`;
  }

  #close({ text, fates, owed }: Line, number: number, fate: Fate): void {
    const before = fates[number];
    fates[number] = fate;
    owed.delete(number);
    if (before !== undefined && !mayFollow(before, fate))
      this.#parts.violate(`${text}: ${number} was ${before}, and then ${fate}`);
  }

  #at(line: number): Line {
    const known = this.#lines[line];
    if (known === undefined) throw new RangeError(`there is no line ${line}`);
    return known;
  }
}
