/**
 * What goes before the end of a singleton, or of a child of its tree, on a node that leaves or
 * stops. Nothing does for one that no other node refers to.
 *
 * HANDOVER-1: the other nodes keep their mail for it from then on, until the next holder is known.
 *   A child serves until its turn to shut down has come.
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

/** Until the other nodes have answered, and until the actor has less to do than before. */
const PATIENCE_MS = 1_000;
/** For all that it has to do. With the time for answers, less than an ask has by default. */
const DRAIN_MS = 2_000;

export interface HandoversParts {
  readonly thread: ActorThread;
  /** As `IncomingMail.waiting`. */
  readonly awaited: () => ReadonlyMap<number, number>;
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

  /** Resolves when the actor of a name may be shut down; undefined if it may now. */
  prepare(name: string, actor: IdWords): Promise<void> | undefined {
    const senders = this.#whereabouts.tellMoving(name);
    return senders.length === 0 ? undefined : this.#drain(name, actor, new Set(senders));
  }

  /** A node keeps its mail for a name. */
  kept(peer: Peer, { payload }: Frame): void {
    this.#senders.get(decodeUtf8(payload))?.delete(peer);
  }

  async #drain(name: string, actor: IdWords, senders: Set<Peer>): Promise<void> {
    const { thread, awaited } = this.#parts;
    this.#senders.set(name, senders);
    await until(thread, PATIENCE_MS, () => !senders.values().some(isAlive));
    this.#senders.delete(name);
    let [least, endMs] = [Infinity, 0];
    await until(thread, DRAIN_MS, () => {
      const nowMs = thread.clock.monotonicMs();
      const work = workOf(thread, actor, awaited());
      if (work < least) [least, endMs] = [work, nowMs + PATIENCE_MS];
      return work === 0 || nowMs >= endMs;
    });
  }
}
