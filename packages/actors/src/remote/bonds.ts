/**
 * Links between actors of two nodes. Each node links its own actor to the stand-in of the other, so
 * that an exit on either side, which both hear of, does what a link does.
 *
 * BOND-1: whose link changed signals the stand-in. What its links are now, against those that the
 *   other node was told of, is what that node is told.
 * BOND-2: a link that an exit has broken is not told: the other node hears of the exit.
 */
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import { idKey } from './peer.js';
import type { Peer, StandIn } from './peer.js';

/** See the file's header. */
export class Bonds {
  readonly #thread: ActorThread;
  readonly #border: Border;
  /** Links that both nodes know, by stand-in and `idKey` of the actor here. */
  readonly #known = new Map<StandIn, Map<number, IdWords>>();

  constructor(thread: ActorThread, border: Border) {
    this.#thread = thread;
    this.#border = border;
  }

  /** Something about a stand-in's relations has changed. */
  look(standIn: StandIn): void {
    const { relations } = this.#thread;
    const known = this.#known.get(standIn) ?? new Map<number, IdWords>();
    for (let node = relations.takeNews(standIn.index); node !== 0;) {
      const next = relations.nextNews(node);
      const news = relations.read(node, standIn);
      if (news !== undefined) known.delete(idKey(news.other.low, news.other.high));
      node = next;
    }
    relations.sweep(standIn);
    if (standIn.actor === undefined) return;
    const linked = new Map(
      relations.linkedTo(standIn).map((id) => [idKey(id.low, id.high), id] as const),
    );
    for (const [key, id] of linked) if (!known.has(key)) this.#tell(FrameKind.link, standIn, id);
    for (const [key, id] of known) if (!linked.has(key)) this.#tell(FrameKind.unlink, standIn, id);
    if (linked.size > 0) this.#known.set(standIn, linked);
    else this.#known.delete(standIn);
  }

  /** The other node has made or ended a link with an actor here. */
  changed(peer: Peer, own: IdWords, frame: Frame): void {
    const { relations } = this.#thread;
    const other = { low: frame.fromLow, high: frame.fromHigh };
    if (other.high >>> 16 !== peer.number) return;
    const key = idKey(own.low, own.high);
    // The link may be one to a stand-in that follows a name.
    const linked = peer.standInsOf(other).filter((standIn) => relations.isLinked(standIn, own));
    if (frame.kind === FrameKind.unlink) {
      for (const standIn of peer.standInsOf(other)) this.#known.get(standIn)?.delete(key);
      for (const standIn of linked) relations.unlink(standIn, own);
      return;
    }
    const { low } = linked[0] ?? this.#border.standInOf(peer, other, frame.number);
    const standIn = peer.standInsOf(other).find((each) => each.low === low);
    if (standIn === undefined) return;
    this.#known.set(standIn, (this.#known.get(standIn) ?? new Map()).set(key, own));
    if (linked.length === 0) relations.make(standIn, own, true);
  }

  /** An exit has broken all links of a stand-in. */
  broken(standIn: StandIn): void {
    this.#known.delete(standIn);
  }

  #tell(kind: number, { peer, actor }: StandIn, own: IdWords): void {
    const from = this.#border.actorOf(own.low, own.high);
    const behaviour = this.#thread.behaviourOf(own.low, own.high);
    peer.send(kind, {
      ...actor,
      fromLow: from.low,
      fromHigh: from.high,
      number: behaviour < 0 ? -1 : this.#border.tell(peer, behaviour),
    });
  }
}
