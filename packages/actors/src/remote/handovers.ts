/**
 * What goes before the end of a singleton, or of a child of its tree, on a node that leaves or
 * stops. Nothing is waited for with one that no other node refers to.
 *
 * HANDOVER-1: the other nodes keep their mail for it from then on, until the next holder is known.
 *   A child serves until its turn to shut down has come, or until it is down.
 * HANDOVER-2: it handles what was sent before, while that becomes less. Asks wait elsewhere all
 *   that time, so the limits are short; what is left then goes back to its senders.
 * HANDOVER-3: the child that ended first is away until the last has. So when the waits of a tree
 *   add up to SINGLY_MS, its other children join the wait under way, and no further one follows.
 */
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { decodeUtf8 } from '../utf8.js';
import type { Frame } from './frame.js';
import type { Peer } from './peer.js';
import { until } from './until.js';
import type { Whereabouts } from './whereabouts.js';
import { workOf } from './work-of.js';

/** Until the other nodes have answered, and until the actors have less to do than before. */
const PATIENCE_MS = 1_000;
/** For all that they have to do. With the time for answers, less than an ask has by default. */
const DRAIN_MS = 2_000;
const SINGLY_MS = 250;

export interface HandoversParts {
  readonly thread: ActorThread;
  /** As `IncomingMail.waiting`. */
  readonly awaited: () => ReadonlyMap<number, number>;
}

/** An actor of this node, and the name by which the cluster knows it. */
export interface Named {
  readonly name: string;
  readonly actor: IdWords;
}

/** Resolves when an actor may be shut down; undefined if it may now. One at a time. */
export type Prepare = (next: Named) => Promise<void> | undefined;

/** Actors that move together. */
interface Party {
  readonly all: () => Iterable<Named>;
  /** What is left of SINGLY_MS. */
  singlyMs: number;
}

const isAlive = ({ state }: Peer): boolean => state === 'alive';

/** See the file's header. */
export class Handovers {
  readonly #parts: HandoversParts;
  readonly #whereabouts: Whereabouts;
  /** By name: who has not said yet that it keeps its mail. */
  readonly #senders = new Map<string, Set<Peer>>();

  constructor(parts: HandoversParts, whereabouts: Whereabouts) {
    this.#parts = parts;
    this.#whereabouts = whereabouts;
  }

  /** @param all the actors that move together, if there are several */
  begin(all: Party['all'] = () => []): Prepare {
    const party = { all, singlyMs: SINGLY_MS };
    return (next) => (this.#close(next) ? this.#drain([next], party) : undefined);
  }

  /** For an actor that is down, and stays so on this node. */
  abandon({ name }: Named): void {
    this.#whereabouts.tellMoving(name);
  }

  /** A node keeps its mail for a name. */
  kept(peer: Peer, { payload }: Frame): void {
    this.#senders.get(decodeUtf8(payload))?.delete(peer);
  }

  /** False if no other node has to hear of it. */
  #close({ name }: Named): boolean {
    const senders = this.#whereabouts.tellMoving(name);
    if (senders.length > 0) this.#senders.set(name, new Set(senders));
    return senders.length > 0;
  }

  async #drain(closed: Named[], party: Party): Promise<void> {
    const { thread } = this.#parts;
    const { clock } = thread;
    let togetherMs = clock.monotonicMs() + party.singlyMs;
    let [least, endMs] = [Infinity, 0];
    const gather = (): void => {
      if (clock.monotonicMs() < togetherMs) return;
      togetherMs = Infinity;
      for (const other of party.all()) {
        if (!this.#close(other)) continue;
        closed.push(other);
        least = Infinity;
      }
    };
    await until(thread, PATIENCE_MS, () => {
      gather();
      return this.#unanswered(closed) === 0;
    });
    for (const { name } of closed) this.#senders.delete(name);
    await until(thread, DRAIN_MS, () => {
      gather();
      const nowMs = clock.monotonicMs();
      const work = this.#unanswered(closed) + this.#workOf(closed);
      if (work < least) [least, endMs] = [work, nowMs + PATIENCE_MS];
      return work === 0 || nowMs >= endMs;
    });
    for (const { name } of closed) this.#senders.delete(name);
    party.singlyMs = togetherMs - clock.monotonicMs();
  }

  #unanswered(closed: readonly Named[]): number {
    return closed.filter(({ name }) => this.#senders.get(name)?.values().some(isAlive)).length;
  }

  #workOf(closed: readonly Named[]): number {
    const { thread } = this.#parts;
    const awaited = this.#parts.awaited();
    return closed.reduce((sum, { actor }) => sum + workOf(thread, actor, awaited), 0);
  }
}
