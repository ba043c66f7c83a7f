/**
 * Two actors, mostly of two nodes, that are linked and monitor each other.
 *
 * BONDS-1 (WATCH-1, BOND-2): of the other's end each is told once by its monitor and once by the
 *   link; of a normal end not before it has happened.
 * BONDS-2: nobody is left waiting for that.
 */
import type { ExitReason } from '../../../contract/behaviour.js';
import type { PairLedgerParts } from '../pair-ledger.js';

/** One of the two. */
export interface Side {
  readonly bond: number;
  readonly process: string;
  readonly told: Set<'down' | 'exited'>;
  /** The link was made, as far as this one knows. */
  isLinked: boolean;
}

/** See the file's header. */
export class BondLedger {
  readonly #parts: PairLedgerParts;
  readonly #living = new Set<Side>();
  /** Bonds of which one has ended by itself. */
  readonly #parted = new Set<number>();
  #count = 0;

  constructor(parts: PairLedgerParts) {
    this.#parts = parts;
  }

  get count(): number {
    return this.#count;
  }

  /** @param bond the other's, for the second of the two */
  begin(process: string, bond = (this.#count += 1)): Side {
    const side: Side = { bond, process, told: new Set(), isLinked: false };
    this.#living.add(side);
    return side;
  }

  told({ bond, process, told }: Side, how: 'down' | 'exited', reason: ExitReason): void {
    const { note, violate } = this.#parts;
    const text = `bond ${bond}: ${process} is told ${how} (${reason})`;
    note(text);
    if (told.has(how)) violate(`${text} a second time`);
    if (reason === 'normal' && !this.#parted.has(bond)) violate(`${text} of one that lives`);
    told.add(how);
  }

  /** It ends by itself. */
  end(side: Side): void {
    const { bond, process, told, isLinked } = side;
    this.#living.delete(side);
    this.#parted.add(bond);
    if (isLinked && told.has('down') && !told.has('exited'))
      this.#parts.violate(`bond ${bond}: ${process} is told by its monitor and not by its link`);
  }

  /** A process is no more. */
  ended(process: string): void {
    for (const side of this.#living) if (side.process === process) this.#living.delete(side);
  }

  /** Who still lives, or undefined: one of each two ends by itself, and the other when told. */
  missing(): string | undefined {
    const [side] = this.#living;
    return side && `bond ${side.bond}: ${side.process} is not told of the other's end`;
  }
}
