/**
 * What goes before the end of a singleton, or of a child of its tree, on a node that leaves or
 * stops. Nothing is waited for with one that no other node refers to.
 *
 * HANDOVER-1: the other nodes keep their mail for it from then on, until the next holder is known.
 *   A child serves until its turn to shut down has come, or until it is down.
 * HANDOVER-2: it handles what was sent before, while that becomes less. Asks wait elsewhere all
 *   that time, so the limits are short; what is left then goes back to its senders.
 * HANDOVER-3: the child that ended first is away until the last has. So the waits of a tree have
 *   the time of one together: the limits of each shrink with what is left of that.
 * HANDOVER-4: a tree that ends by itself gives its lease back when the other nodes have heard of
 *   that. Who heard of the next holder first would take this node for lost.
 */
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { decodeUtf8, encodeUtf8 } from '../utf8.js';
import { FrameKind } from './frame.js';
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

/** Resolves when the actor of a name may be shut down; undefined if it may now. */
export type Prepare = (name: string, actor: IdWords) => Promise<void> | undefined;

interface Answers {
  /** Who has not said yet that it keeps its mail. */
  readonly senders: Set<Peer>;
  readonly complete: () => void;
}

const isAlive = ({ state }: Peer): boolean => state === 'alive';

/** See the file's header. */
export class Handovers {
  readonly #parts: HandoversParts;
  readonly #whereabouts: Whereabouts;
  readonly #answers = new Map<string, Answers>();

  constructor(parts: HandoversParts, whereabouts: Whereabouts) {
    this.#parts = parts;
    this.#whereabouts = whereabouts;
  }

  /** For the actors that move together, one after the other. */
  begin(): Prepare {
    const { clock } = this.#parts.thread;
    let share = 1;
    const wait = async (name: string, actor: IdWords, senders: Set<Peer>): Promise<void> => {
      const startMs = clock.monotonicMs();
      await this.#hear(name, senders, share);
      await this.#drain(actor, share);
      share -= (clock.monotonicMs() - startMs) / (PATIENCE_MS + DRAIN_MS);
    };
    return (name, actor) => {
      const senders = this.#whereabouts.tellMoving(name);
      return senders.length === 0 ? undefined : wait(name, actor, new Set(senders));
    };
  }

  /** For an actor that is down, and stays so on this node. */
  abandon(name: string): void {
    this.#whereabouts.tellMoving(name);
  }

  /**
   * Resolves when those who follow some names have what was sent to them so far (HANDOVER-4).
   * @param key of the tree
   */
  async flush(key: string, names: readonly string[]): Promise<void> {
    const others = new Set(names.flatMap((name) => this.#whereabouts.othersFollowing(name)));
    for (const peer of others) peer.send(FrameKind.moving, { payload: encodeUtf8(key) });
    if (others.size > 0) await this.#hear(key, others, 1);
  }

  /** A node keeps its mail for a name. */
  kept(peer: Peer, { payload }: Frame): void {
    const answers = this.#answers.get(decodeUtf8(payload));
    answers?.senders.delete(peer);
    if (answers?.senders.values().some(isAlive) === false) answers.complete();
  }

  /** A look's pause for each of a thousand children would take all the time. */
  async #hear(name: string, senders: Set<Peer>, share: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#answers.set(name, { senders, complete: resolve });
    const isHeard = (): boolean => !senders.values().some(isAlive);
    await Promise.race([promise, until(this.#parts.thread, share * PATIENCE_MS, isHeard)]);
    this.#answers.delete(name);
  }

  #drain(actor: IdWords, share: number): Promise<void> {
    const { thread, awaited } = this.#parts;
    let [least, endMs] = [Infinity, 0];
    return until(thread, share * DRAIN_MS, () => {
      const nowMs = thread.clock.monotonicMs();
      const work = workOf(thread, actor, awaited());
      if (work < least) [least, endMs] = [work, nowMs + share * PATIENCE_MS];
      return work === 0 || nowMs >= endMs;
    });
  }
}
