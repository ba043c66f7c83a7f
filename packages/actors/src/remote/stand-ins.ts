/**
 * Stand-ins: blocks of this system for actors of other nodes, owned by the control thread. To every
 * other thread a stand-in is an actor: it is addressed, sent to, asked, monitored and named as one.
 *
 * STAND-IN-1: an actor elsewhere has one block here for all references that came from other nodes,
 *   and one for each time it was asked for (requests.ts), until it has ended or its node is gone.
 * STAND-IN-2: what happened to the actor happens to its block: each exit, with its incarnation, and
 *   its end, which refuses the mail that waits.
 * STAND-IN-3: a block that goes from actor to actor counts their starts on, for a monitor takes two
 *   exits of one number for one.
 * STAND-IN-4 (ACTORS-O4): for a sender that waits, nearly all credits go to the remote end, since
 *   each filling costs two switches of threads. The block's next actor has the usual two ends.
 * STAND-IN-5: one that follows a name or a key outlives an actor that behaves in another way, as
 *   in a rolling upgrade. Its mail is refused meanwhile, each time by an answer of that node.
 */
import { idKey, indexOfId } from '../actor-id.js';
import { ActorsError } from '../errors.js';
import type { ActorsErrorCode } from '../errors.js';
import { exitEvent, isSameExit, readExit } from '../exit-event.js';
import { createFinalEnd, failureText, freeArgs } from '../final-end.js';
import type { FinalEnd } from '../final-end.js';
import { ActorBlock } from '../layouts.js';
import { Phase, reasonNumber } from '../phases.js';
import { refuseRequest } from '../reply.js';
import { isReturnable } from '../returned-letters.js';
import { placeStandIn } from '../spawn.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { FrameKind } from './frame.js';
import { StandInHeap } from './layouts.js';
import type { Peer, StandIn } from './peer.js';
import { setHandedOut, setUnbound } from './stand-in-marks.js';
import type { ToldExit } from './told-exit.js';

const { plain, word } = ActorBlock;
/** STAND-IN-4: for mail that the control thread passes on. */
const CREDITS_KEPT = 4;

/** See the file's header. */
export class StandIns {
  readonly #thread: ActorThread;
  readonly #finalEnd: FinalEnd;
  readonly #tellLinks: (standIn: StandIn) => void;
  readonly #byIndex = new Map<number, StandIn>();
  /** While its mail is refused at its end. */
  #ending: StandIn | undefined;

  /** @param tellLinks before the exit signals that have waited for an actor (OUTGOING-3) */
  constructor(thread: ActorThread, tellLinks: (standIn: StandIn) => void) {
    this.#thread = thread;
    this.#tellLinks = tellLinks;
    this.#finalEnd = createFinalEnd(thread);
    thread.letters.describeStandIn = (low) => {
      const standIn = this.#ending?.low === low ? this.#ending : this.at(indexOfId(low));
      return standIn && describeFar(thread, standIn);
    };
  }

  at(index: number): StandIn | undefined {
    return this.#byIndex.get(index);
  }

  /** All for actors of a node. */
  ofPeer(peer: Peer): readonly StandIn[] {
    return [...this.#byIndex.values()].filter((standIn) => standIn.peer === peer);
  }

  /** Those whose mail or signals wait for an actor. Their peer may be that of the last one. */
  get awaiting(): readonly StandIn[] {
    return [...this.#byIndex.values()].filter((standIn) =>
      standIn.actor === undefined && (standIn.exits !== 0 || this.hasMail(standIn)));
  }

  get withMail(): readonly StandIn[] {
    return [...this.#byIndex.values()].filter((standIn) => this.hasMail(standIn));
  }

  /** Those whose mail waits for an actor, for room at it, or for a silent node. */
  get stuck(): readonly StandIn[] {
    return this.withMail.filter(({ actor, isPaused, isMoving, peer }) =>
      actor === undefined || isPaused || isMoving || peer.state !== 'alive');
  }

  hasMail({ index }: StandIn): boolean {
    return this.#thread.mail.hasMail(this.#thread.blockOf(index));
  }

  /** A new one for an actor that has none. @throws ActorsError ACTORS_ACTORS_EXHAUSTED */
  make(peer: Peer, actor: IdWords, behaviour: number): StandIn {
    const standIn = this.adopt(peer, placeStandIn(this.#thread, behaviour));
    this.#bind(standIn, actor);
    return standIn;
  }

  /** A new one for an actor that is still to be found. @throws ActorsError as `make` */
  reserve(peer: Peer, behaviour: number): StandIn {
    const standIn = this.adopt(peer, placeStandIn(this.#thread, behaviour));
    this.#await(standIn);
    Atomics.store(this.#thread.words, this.#thread.blockOf(standIn.index) + word.incarnation, 0);
    return standIn;
  }

  /** Takes care of a block whose actor is not known yet. */
  adopt(peer: Peer, { low, high }: IdWords): StandIn {
    const index = indexOfId(low);
    const behaviour = this.#thread.behaviourOf(low, high);
    const standIn = {
      low, high, index, peer, behaviour,
      actor: undefined, isPaused: false, isMoving: false, exits: 0, lastExit: 0, merge: undefined,
    };
    this.#byIndex.set(index, standIn);
    setUnbound(this.#thread, low);
    return standIn;
  }

  /** Mail of a stand-in has gone: wakes a thread that waits for room (WAITING-2), and says so. */
  callWaiter(standIn: StandIn): boolean {
    const { words, mail, memory } = this.#thread;
    const waiter = memory.waiterWordOf(standIn.index);
    if (words[waiter] === 0) return false;
    // With half of the room: a wake-up costs more than many messages.
    const block = this.#thread.blockOf(standIn.index);
    if (Atomics.load(words, block + word.remoteDebt) > memory.mailboxCapacity / 4) return false;
    this.#lend(block, Math.max(0, mail.localHalf - CREDITS_KEPT - words[block + plain.localDebt]));
    mail.notices.wake(Atomics.exchange(words, waiter, 0));
    return true;
  }

  /** Moves credits from the owner's end to the remote one, or back if they are below 0. */
  #lend(block: number, credits: number): void {
    const { words, mail } = this.#thread;
    words[block + plain.localDebt] += credits;
    mail.atomics.add(block + word.remoteDebt, 0 - credits);
  }

  /** The actor of an adopted block is known and runs. */
  found(standIn: StandIn, actor: IdWords): void {
    const { words, mail } = this.#thread;
    const block = this.#thread.blockOf(standIn.index);
    this.#bind(standIn, actor);
    freeArgs(this.#thread, block);
    Atomics.add(words, block + word.incarnation, 1);
    Atomics.store(words, block + word.phase, Phase.running);
    mail.reschedule(standIn.index, block);
    if (standIn.exits === 0) return;
    // Now: by its next look the stand-in of a name or a key may have another actor.
    this.#tellLinks(standIn);
    this.signal(standIn, standIn.exits);
    standIn.exits = 0;
  }

  /** The actor has ended, and another will be found that the block stands for from then on. */
  unbind(standIn: StandIn, exit: ToldExit): void {
    const { words, relations } = this.#thread;
    const { index } = standIn;
    const block = this.#thread.blockOf(index);
    const isTold = wasTold(standIn, exit);
    this.#forget(standIn);
    standIn.actor = undefined;
    standIn.isPaused = false;
    standIn.isMoving = false;
    standIn.lastExit = 0;
    Atomics.store(words, block + word.exitReason, reasonNumber(exit.reason));
    setUnbound(this.#thread, standIn.low);
    this.#await(standIn);
    // `exited` has counted a start that did not come.
    if (isTold) Atomics.sub(words, block + word.incarnation, 1);
    const event = exitEvent(exit.reason, true, words[block + word.incarnation]);
    if (!isTold) return relations.exits.exited(standIn, event);
    for (const other of relations.linkedTo(standIn)) relations.sever(standIn, other, event);
    relations.telling.dropNews(relations.records.head(index), standIn);
  }

  /** Refuses the mail that waits in one without an actor, and drops exit signals (STAND-IN-5). */
  refuseMail(standIn: StandIn, why: string): void {
    const text = `cannot be reached on node ${standIn.peer.id}: ${why}`;
    standIn.exits = 0;
    this.#refuse(standIn, 'ACTORS_BEHAVIOUR_UNKNOWN', text);
  }

  /** Refuses its mail as that of an actor whose start has failed. */
  refuseStart(standIn: StandIn): void {
    this.#refuse(standIn, 'ACTORS_EXITED', failureText('startFailed', undefined));
  }

  #refuse(standIn: StandIn, code: ActorsErrorCode, text: string): void {
    const thread = this.#thread;
    this.takeMail(standIn, (slot) => {
      if (isReturnable(thread, slot)) setHandedOut(thread, standIn.low, true);
      refuseRequest(thread, slot, code, text, 'notDelivered');
    });
  }

  /** Empties its mailbox. @param take owns the slot */
  takeMail(standIn: StandIn, take: (slot: number) => void): void {
    const { mail } = this.#thread;
    const block = this.#thread.blockOf(standIn.index);
    mail.refill(block);
    for (let slot = mail.take(block); slot !== 0; slot = mail.take(block)) take(slot);
    mail.returnCredits(block);
    this.callWaiter(standIn);
  }

  /** Keeps its mail where it is until `found`. */
  #await({ index }: StandIn): void {
    const { words } = this.#thread;
    const block = this.#thread.blockOf(index);
    words[block + plain.scheduled] = 1;
    Atomics.store(words, block + word.phase, Phase.starting);
  }

  /** Takes a stand-in off its actor. */
  #forget(standIn: StandIn): void {
    const { peer, actor } = standIn;
    if (actor === undefined) return;
    const key = idKey(actor.low, actor.high);
    const all = peer.standIns.get(key);
    all?.delete(standIn);
    if (all?.size === 0) peer.standIns.delete(key);
    peer.remember(key, standIn);
  }

  #bind(standIn: StandIn, { low, high }: IdWords): void {
    const { words, memory } = this.#thread;
    const { standIns } = standIn.peer;
    const key = idKey(low, high);
    standIn.actor = { low, high };
    standIn.isPaused = standIn.peer.firstOf(standIn.actor)?.isPaused === true;
    standIns.getOrInsertComputed(key, () => new Set()).add(standIn);
    const heap = memory.heapWordOf(standIn.index);
    Atomics.store(words, heap + StandInHeap.word.high, high);
    Atomics.store(words, heap + StandInHeap.word.low, low);
  }

  /** Passes exit signals on, at once or when the actor is known. */
  signal(standIn: StandIn, bits: number): void {
    const { actor, peer } = standIn;
    if (actor !== undefined) peer.send(FrameKind.signal, { ...actor, detail: bits });
    else standIn.exits |= bits;
  }

  /** An exit of an actor that may start again. Its links hear of it by themselves (BOND-2). */
  exited(standIn: StandIn, exit: ToldExit): void {
    const { words, relations } = this.#thread;
    const block = this.#thread.blockOf(standIn.index);
    const { reason, incarnation: there = 0, hasRun } = exit;
    const told = eventOf(exit, there);
    if (isSameExit(standIn.lastExit, told)) return; // WATCH-2 may tell one twice
    standIn.lastExit = told;
    const incarnation = Math.max(there, words[block + word.incarnation]);
    Atomics.store(words, block + word.exitReason, reasonNumber(reason));
    Atomics.store(words, block + word.incarnation, hasRun ? incarnation + 1 : incarnation);
    relations.exits.exitedForMonitors(standIn, eventOf(exit, incarnation));
  }

  /** An exit that a link has told, with the number that monitors hear of it (STAND-IN-3). */
  countedOn({ index, lastExit }: StandIn, exit: number): number {
    const { reason, incarnation } = readExit(exit);
    const starts = this.#thread.words[this.#thread.blockOf(index) + word.incarnation];
    const last = readExit(lastExit);
    // The watch may be some exits ahead, or behind.
    const behind = lastExit === 0 ? 0 : last.incarnation + Number(last.hasRun) - incarnation;
    return exitEvent(reason, true, Math.max(incarnation, starts - behind));
  }

  /** The actor has ended for good, or there is none. */
  ended(standIn: StandIn, exit: ToldExit): void {
    const { index } = standIn;
    const { words } = this.#thread;
    const block = this.#thread.blockOf(index);
    const { reason, incarnation = words[block + word.incarnation], text } = exit;
    this.#lend(block, 0 - words[block + plain.localDebt]);
    this.#byIndex.delete(index);
    this.#forget(standIn);
    this.#thread.dropped.clear(index);
    // Monitors know an exit again by its start, if that had completed.
    const event = !exit.hasRun && wasTold(standIn, exit) ? 0 : eventOf(exit, incarnation);
    this.#ending = standIn;
    this.#finalEnd(index, reason, text === '' ? undefined : text, event);
    this.#ending = undefined;
  }
}

/** An actor of another node, for people. @param behaviour below 0 if it is not known any more */
export function describeFar(
  thread: ActorThread,
  { peer, behaviour, actor }: Pick<StandIn, 'peer' | 'behaviour' | 'actor'>,
): string {
  const index = actor === undefined ? '' : `#${indexOfId(actor.low)}`;
  return `${thread.behaviourName(behaviour)}${index} on ${peer.id}`;
}

/** True for an end that repeats the actor's last exit. */
function wasTold({ lastExit }: StandIn, exit: ToldExit): boolean {
  return exit.incarnation !== undefined && eventOf(exit, exit.incarnation) === lastExit;
}

function eventOf({ reason, hasRun }: ToldExit, incarnation: number): number {
  return exitEvent(reason, hasRun, hasRun ? incarnation : incarnation - 1);
}

/** What `make` gives; undefined if it needs a block and none is free. */
export function ifRoom<T>(make: () => T): T | undefined {
  try {
    return make();
  } catch (error) {
    if (error instanceof ActorsError && error.code === 'ACTORS_ACTORS_EXHAUSTED') return undefined;
    throw error;
  }
}
