/**
 * What goes before the end of a singleton, or of a tree, on a node that leaves or stops.
 *
 * HANDOVER-1: the other nodes keep their mail for it from then on, until the next holder is known.
 *   Its own node does not: the children of a tree may need each other until they have shut down.
 * HANDOVER-2: it handles what was sent before, while that becomes less. Asks wait elsewhere all
 *   that time, so the limits are short; what is left then goes back to its senders.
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

export interface HandoversParts {
  readonly thread: ActorThread;
  /** As `IncomingMail.waiting`. */
  readonly awaited: () => ReadonlyMap<number, number>;
}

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

  /** Resolves when these actors, each after its name, may be shut down. */
  async prepare(actors: ReadonlyMap<string, IdWords>): Promise<void> {
    const { thread, awaited } = this.#parts;
    const senders = [...actors.keys()].map((name) => {
      const told = new Set(this.#whereabouts.tellMoving(name));
      this.#senders.set(name, told);
      return told;
    });
    await until(thread, PATIENCE_MS, () =>
      senders.every((told) => told.values().every(({ state }) => state !== 'alive')));
    for (const name of actors.keys()) this.#senders.delete(name);
    let [least, endMs] = [Infinity, 0];
    await until(thread, DRAIN_MS, () => {
      const nowMs = thread.clock.monotonicMs();
      const work = actors.values().reduce((sum, own) => sum + workOf(thread, own, awaited()), 0);
      if (work < least) [least, endMs] = [work, nowMs + PATIENCE_MS];
      return work === 0 || nowMs >= endMs;
    });
  }

  /** A node keeps its mail for a name. */
  kept(peer: Peer, { payload }: Frame): void {
    this.#senders.get(decodeUtf8(payload))?.delete(peer);
  }
}
