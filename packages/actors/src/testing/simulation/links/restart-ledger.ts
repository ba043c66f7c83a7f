/**
 * What those hear of a child's restarts who monitor it, or link to it again at each exit.
 *
 * RESTARTS-1: exits are told in their order, each once at most, and with the reason that they had.
 * RESTARTS-2: none is left out that is owed: that of an incarnation which has answered an ask made
 *   after the relation, and to a monitor all after the first that it has heard.
 */
import type { ExitReason } from '../../../contract/behaviour.js';
import type { PairLedgerParts } from '../pair-ledger.js';

/** A monitor, or a link and those that are made when it breaks. */
interface Following {
  readonly process: string;
  readonly holder: string;
  readonly how: 'monitor' | 'link';
  readonly text: string;
  /** Incarnations: the last whose exit was told, and the next whose exit must be. */
  heard: number;
  owed: number;
}

interface Told {
  readonly reason: ExitReason;
  readonly incarnation: number;
  /** Those that it stands for. @default 1 */
  readonly exits?: number;
}

/** See the file's header. A child goes by its holder: the process that it runs in. */
export class RestartLedger {
  readonly counts = { followings: 0, restartsTold: 0 };
  readonly #parts: PairLedgerParts;
  /** By holder and incarnation. `terminate` does not run after `killed`. */
  readonly #reasons = new Map<string, ExitReason>();
  readonly #open = new Map<number, Following>();

  constructor(parts: PairLedgerParts) {
    this.#parts = parts;
  }

  terminated(holder: string, incarnation: number, reason: ExitReason): void {
    this.#reasons.set(`${holder} ${incarnation}`, reason);
  }

  /** @returns its number */
  open(process: string, holder: string, how: Following['how']): number {
    const text = `a ${how} of ${process} on the child of ${holder}`;
    const following = { process, holder, how, text, heard: 0, owed: Infinity };
    this.#open.set(this.counts.followings, following);
    return this.counts.followings++;
  }

  /** Before an ask. @returns what is called with the incarnation that answers it */
  asking(number: number): (incarnation: number) => void {
    const following = this.#open.get(number);
    const heard = following?.heard;
    return (incarnation) => {
      // A link that has broken since is another one now.
      if (following !== undefined && following.heard === heard && incarnation > heard)
        following.owed = Math.min(following.owed, incarnation);
    };
  }

  /** Nothing is checked once its child's process has ended. */
  told(number: number, { reason, incarnation, exits = 1 }: Told): void {
    const { note, violate } = this.#parts;
    const following = this.#open.get(number);
    if (following === undefined) return;
    const { holder, how, heard, owed } = following;
    const text = `${following.text} is told ${reason} of incarnation ${incarnation}`;
    note(text);
    if (reason === 'nodeLost' || reason === 'noActor') return void this.#open.delete(number);
    this.counts.restartsTold += 1;
    const [first, truth] = [incarnation - exits + 1, this.#reasons.get(`${holder} ${incarnation}`)];
    if (first <= heard) violate(`${text}, after that of ${heard}`);
    if (first > owed) violate(`${text}, and not that of ${owed}`);
    if (reason !== (truth ?? 'killed')) violate(`${text}, which has ended as ${truth ?? 'killed'}`);
    following.heard = incarnation;
    following.owed = how === 'monitor' ? incarnation + 1 : Infinity;
  }

  /** A process is no more. */
  ended(process: string): void {
    for (const [number, following] of this.#open)
      if (following.process === process || following.holder === process) this.#open.delete(number);
  }

  /** Who still waits, or undefined. @param runs the incarnation that a holder has now */
  missing(runs: (holder: string) => number): string | undefined {
    const waiting = this.#open.values().find(({ holder, owed }) => owed < runs(holder));
    return waiting && `${waiting.text} is not told the exit of incarnation ${waiting.owed}`;
  }
}
