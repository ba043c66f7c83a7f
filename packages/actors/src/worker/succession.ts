/**
 * A new thread takes the place of a worker that died (ACTORS-W1, -W2). It has the dead one's index,
 * so that its actors, their mail and what is on its way to them stay where they are; it finds again
 * what was only in the dead one's hands. Runs before the successor's loop.
 *
 * SUCCESSION-1: whose turn it was exits with the reason of the death. Isolate-state actors, and
 *   those that awaited something, exit with `workerLost`. All others go on.
 * SUCCESSION-2 (ACTORS-W4): the message in hand is refused, as at any exit; every other message is
 *   handled once, in its order.
 *   Messages by reference have died with their values and are returned (ACTORS-O7).
 * SUCCESSION-3: it may die anywhere itself. Its successor then does all this again.
 * SUCCESSION-4: lost is at most what the dead thread was making or freeing: a block of the heap,
 *   an actor's index without an actor, a relation's record, a credit of a mailbox whose actor has
 *   ended. The reply that it was sending comes (reply-in-doubt.ts).
 * SUCCESSION-5: a signal has its effect once. A supervisor acts on an exit without waiting for the
 *   successor, so a start or an exit that came again would be one of the next incarnation.
 * SUCCESSION-6: the block of an actor that it has ended for good may be another worker's at once,
 *   whose signals and timers it leaves alone.
 * SUCCESSION-7: a message in no place that a dead thread was just sending is returned. It may never
 *   have been queued, and would then overtake those in the remote stack.
 * SUCCESSION-8: an exit that a monitor or a link may have heard of keeps its reason for the rest,
 *   unless it is of a child whose start had not completed.
 */
import { doubtOf, isStillInDoubt } from '../doubt.js';
import { resumeFinalEnd } from '../final-end.js';
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import { settleDebts } from '../mail-account.js';
import type { Mailboxes } from '../mailbox.js';
import { BY_REFERENCE, EXITS, Phase, Signal } from '../phases.js';
import type { Doubt, WorkerDeath } from '../protocol.js';
import { quiescence } from '../quiescence.js';
import { isPushedTo, MARKED } from '../ready-mark.js';
import { RelationSurvey } from '../relation-survey.js';
import { refuseRequest } from '../reply.js';
import { hasFollowers } from '../series.js';
import type { ActorThread } from '../thread.js';
import type { Scheduler } from './scheduler.js';
import { SlotSurvey } from './slot-survey.js';
import type { LostSlots } from './slot-survey.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const NEXT = MessageSlot.plain.next;
const MESSAGE = MessageSlot.plain.message;
const { plain, word } = ActorBlock;
const own = ThreadBlock.word;

/** What a succession needs. */
export interface SuccessionParts {
  readonly thread: ActorThread;
  readonly scheduler: Scheduler;
  readonly death: WorkerDeath;
  /** Of all deaths so far, those that nobody has looked after. */
  readonly doubts: readonly Doubt[];
  /** Lets time pass. */
  readonly pause: () => Promise<void>;
}

/** See the file's header. */
export class Succession {
  readonly #thread: ActorThread;
  readonly #mail: Mailboxes;
  readonly #words: Int32Array;
  readonly #scheduler: Scheduler;
  readonly #death: WorkerDeath;
  readonly #doubts: readonly Doubt[];
  readonly #pause: () => Promise<void>;
  readonly #at: number;
  /** Of the time before the others were waited for: marks of the ready stack, and hand-overs. */
  readonly #marks = new Map<number, number>();
  readonly #handed = new Set<number>();
  readonly #signalled = new Set<number>();

  constructor({ thread, scheduler, death, doubts, pause }: SuccessionParts) {
    this.#thread = thread;
    this.#mail = thread.mail;
    this.#words = thread.words;
    this.#scheduler = scheduler;
    this.#death = death;
    this.#doubts = doubts;
    this.#pause = pause;
    this.#at = thread.mail.threadBlock;
  }

  get #lostText(): string {
    return `its worker died: ${this.#death.text}`;
  }

  async run(): Promise<void> {
    this.#begin();
    const survey = new SlotSurvey(this.#thread);
    survey.begin();
    const relations = new RelationSurvey(this.#thread.relations.records, this.#thread.index, () => {
      const indices: number[] = [];
      this.#eachOwn((index) => indices.push(index));
      return indices;
    });
    relations.begin();
    this.#eachBlock((index, block) => this.#note(index, block));
    const { slots } = this.#mail;
    slots.openAdoption();
    await quiescence(this.#thread, this.#pause);
    slots.recirculate();
    await quiescence(this.#thread, this.#pause);
    const lost = survey.end();
    relations.end();
    // The first that is freed ends what the block says of another's slot (SURVEY-3).
    for (const slot of lost.empty) this.#thread.memory.slots.transfer(slot, this.#thread.index);
    slots.adopt(this.#thread.index, (slot) => {
      if (lost.empty.has(slot)) this.#free(slot);
    });
    this.#words[this.#at + own.releasing] = 0;
    await this.#restoreMail(lost);
    this.#mail.handoffs.recover();
    this.#eachOwn((index) => this.#thread.actorTimers.mend(index));
    this.#resignal();
    resumeFinalEnd(this.#thread, (index) => {
      if (this.#turnActor() === index) this.#endTurn(lost); // SUCCESSION-6
      this.#scheduler.lives.endForGood(index);
    });
    this.#endTurn(lost);
    this.#eachOwn((index, block) => this.#goOn(index, block));
    this.#takeHanded();
    for (const index of this.#signalled) if (this.#owns(index)) this.#scheduler.lookAt(index);
    this.#restoreReady();
    this.#finish();
  }

  /** What the dead thread was sending is looked after by others (control/workers.ts). */
  #begin(): void {
    const words = this.#words;
    this.#thread.letters.succeed();
    this.#mail.handoffs.succeed();
    this.#mail.ring.succeed();
    Atomics.store(words, this.#at + own.sleeping, 0);
    words[this.#at + own.sendActor] = 0;
    words[this.#at + own.sendSlot] = 0;
    if ((words[this.#at + own.sendPasses] & 1) !== 0)
      Atomics.add(words, this.#at + own.sendPasses, 1);
  }

  #note(index: number, block: number): void {
    const mark = Atomics.load(this.#words, block + word.ready);
    if (isPushedTo(mark, this.#thread.index)) this.#marks.set(index, mark);
    if (this.#isHanded(block)) this.#handed.add(index);
  }

  /** What the dead thread had taken from its ready stack goes to whoever owns it now. */
  #restoreReady(): void {
    const { notices } = this.#mail;
    for (const index of notices.stacked()) this.#marks.delete(index);
    for (const [index, mark] of this.#marks) notices.recover(index, mark);
    this.#scheduler.drainReady();
  }

  #isHanded(block: number): boolean {
    const words = this.#words;
    return (
      Atomics.load(words, block + word.owner) === 0 &&
      Atomics.load(words, block + word.heir) === this.#thread.index &&
      Atomics.load(words, block + word.phase) !== Phase.free
    );
  }

  /** Puts the lists of all actors in order, with the mail that was lost. */
  async #restoreMail({ mail }: LostSlots): Promise<void> {
    const unsettled: (readonly [index: number, block: number])[] = [];
    const inHand = this.#words[this.#at + own.inHand];
    const inDoubt = this.#slotsInDoubt();
    const restore = (index: number, block: number): void => {
      const words = this.#words;
      // Until it is this one's turn, nobody puts it into the run queue. EXITED stays.
      words[block + plain.scheduled] ||= 1;
      words[block + plain.mailboxTail] = this.#takeReferences(block);
      for (const slot of mail.get(index) ?? []) {
        if (slot === inHand && this.#turnActor() === index) continue;
        if (this.#isReference(slot) || inDoubt.has(slot)) {
          this.#return(slot);
          continue;
        }
        words[this.#mail.slotBase + slot * SLOT_WORDS + NEXT] = 0;
        this.#mail.appendList(block, slot, slot);
      }
      const isIdle =
        words[block + plain.mailboxHead] === 0 &&
        words[block + plain.localDebt] === 0 &&
        Atomics.load(words, block + word.remoteDebt) === 0;
      if (!isIdle) unsettled.push([index, block]);
    };
    this.#eachOwn(restore);
    for (const index of this.#handed) {
      const block = this.#mail.blocks + index * BLOCK_WORDS;
      if (this.#isHanded(block)) restore(index, block);
    }
    this.#words[this.#at + own.refilling] = 0;
    this.#mail.ring.seal();
    for (const [index, block] of unsettled)
      while (!settleDebts(this.#thread, index, block)) await this.#pause();
  }

  /** With those of threads that have died since this one began (SUCCESSION-7). */
  #slotsInDoubt(): ReadonlySet<number> {
    const thread = this.#thread;
    const { count } = thread.memory.region.plan.sections.threads;
    const since = Array.from({ length: count }, (_, dead) => doubtOf(thread, dead) ?? []).flat();
    const doubts = [...this.#doubts, ...since].filter(({ slot }) => slot !== 0);
    return new Set(doubts.filter((doubt) => isStillInDoubt(thread, doubt)).map(({ slot }) => slot));
  }

  /** Returns the list's messages by reference (REFERENCE-4). @returns the last that stays, or 0 */
  #takeReferences(block: number): number {
    const words = this.#words;
    let last = 0;
    for (let slot = words[block + plain.mailboxHead]; slot !== 0;) {
      const next = this.#after(slot);
      if (this.#isReference(slot)) {
        while (hasFollowers(this.#mail, slot)) this.#return(slot);
        if (last === 0) words[block + plain.mailboxHead] = next;
        else words[this.#mail.slotBase + last * SLOT_WORDS + NEXT] = next;
        // Of a series that an activation holds, one message ends with that.
        if (slot !== words[block + plain.activation]) this.#return(slot);
      } else last = slot;
      slot = next;
    }
    return last;
  }

  #isReference(slot: number): boolean {
    const header = this.#words[this.#mail.slotBase + slot * SLOT_WORDS + MESSAGE];
    return (header & BY_REFERENCE) !== 0;
  }

  #return(slot: number): void {
    const text = `was lost: ${this.#lostText}`;
    refuseRequest(this.#thread, slot, 'ACTORS_EXITED', text, 'workerLost');
  }

  #after(slot: number): number {
    return this.#words[this.#mail.slotBase + slot * SLOT_WORDS + NEXT];
  }

  /** Gives an empty slot back, with a payload that it may have. */
  #free(slot: number): void {
    try {
      this.#thread.dropPayload(slot);
    } catch {
      // SUCCESSION-4: it was not written to the end.
    }
    this.#mail.release(slot);
  }

  /** The signals that were being handled come again, unless the phase shows them done. */
  #resignal(): void {
    const bits = this.#words[this.#at + own.takenSignals];
    if (bits === 0) return;
    const low = this.#words[this.#at + own.takenLow];
    const isDown = Atomics.load(this.#words, this.#thread.blockOf(low) + word.phase) === Phase.down;
    let done = 0;
    if (!isDown) done = Signal.start;
    // With a start they are still to fail it.
    else if ((bits & Signal.start) === 0) done = EXITS;
    this.#mail.notices.signal(low, this.#words[this.#at + own.takenHigh], bits & ~done);
    this.#mail.notices.handledSignals();
  }

  /** The actor of the turn in which the thread died, or 0. */
  #turnActor(): number {
    const inTurn = (this.#words[this.#at + own.turnSequence] & 1) !== 0;
    return inTurn ? this.#words[this.#at + own.turnActor] : 0;
  }

  #endTurn(lost: LostSlots): void {
    const index = this.#turnActor();
    const block = this.#mail.blocks + index * BLOCK_WORDS;
    if (index !== 0 && this.#owns(index)) this.#endCulprit(index, block, lost);
    this.#words[this.#at + own.inHand] = 0;
    Atomics.store(this.#words, this.#at + own.inNative, 0);
    if ((this.#words[this.#at + own.turnSequence] & 1) !== 0)
      Atomics.add(this.#words, this.#at + own.turnSequence, 1);
  }

  #endCulprit(index: number, block: number, { mail }: LostSlots): void {
    const { lives } = this.#scheduler;
    const { reason, text } = this.#death;
    const inHand = this.#words[this.#at + own.inHand];
    // Its credit was counted with the list (SERIES-2). What an activation holds ends with that.
    const isOfSeries =
      this.#words[block + plain.mailboxHead] === inHand &&
      this.#words[block + plain.activation] !== inHand &&
      hasFollowers(this.#mail, inHand);
    if (isOfSeries) this.#mail.take(block);
    if (isOfSeries || mail.get(index)?.includes(inHand) === true)
      lives.failInHand(index, inHand, reason, new Error(text));
    const phase = Atomics.load(this.#words, block + word.phase);
    if (phase !== Phase.free && phase !== Phase.down) lives.abandon(index, reason, text);
  }

  #goOn(index: number, block: number): void {
    const words = this.#words;
    const { lives } = this.#scheduler;
    if (Atomics.load(words, block + word.phase) !== Phase.free)
      this.#thread.relations.remind(index, {
        low: words[block + word.idLow], high: words[block + word.idHigh],
      });
    if (this.#mail.notices.hasSignals(block)) this.#signalled.add(index);
    switch (Atomics.load(words, block + word.phase)) {
      case Phase.free:
        lives.endForGood(index);
        return;
      case Phase.down:
        lives.forget(block);
        return;
      case Phase.terminating:
        lives.abandon(index, 'workerLost', this.#lostText);
        return;
      default:
    }
    if (words[block + plain.instance] !== 0 || words[block + plain.activation] !== 0)
      lives.abandon(index, 'workerLost', this.#lostText);
    else if (Atomics.load(words, block + word.phase) === Phase.starting)
      this.#startAgain(index, block);
    else this.#mail.reschedule(index, block);
    if (this.#owns(index)) this.#thread.actorTimers.rearm(index);
    if (Atomics.load(words, block + word.ready) === MARKED) this.#mail.notices.forward(index);
  }

  /** By a signal, which is one with its spawner's if that still waits (SUCCESSION-5). */
  #startAgain(index: number, block: number): void {
    const words = this.#words;
    this.#mail.notices.signal(words[block + word.idLow], words[block + word.idHigh], Signal.start);
    this.#signalled.add(index);
  }

  #takeHanded(): void {
    this.#scheduler.stealing.takeHanded();
    for (const index of this.#handed)
      if (this.#isHanded(this.#mail.blocks + index * BLOCK_WORDS))
        this.#scheduler.stealing.take(index);
  }

  #finish(): void {
    this.#thread.actorTimers.records.recover();
    Atomics.store(this.#words, this.#at + own.dead, 0);
    // What the dead thread gave others may have come without a wake-up.
    const { count } = this.#thread.memory.region.plan.sections.threads;
    for (let thread = 1; thread < count; thread++) this.#mail.notices.wakeAfterDeath(thread);
  }

  #eachBlock(visit: (index: number, block: number) => void): void {
    for (let index = 1; index < this.#thread.memory.actorsUsed; index++)
      visit(index, this.#mail.blocks + index * BLOCK_WORDS);
  }

  #eachOwn(visit: (index: number, block: number) => void): void {
    this.#eachBlock((index, block) => {
      if (this.#owns(index)) visit(index, block);
    });
  }

  #owns(index: number): boolean {
    const block = this.#mail.blocks + index * BLOCK_WORDS;
    return Atomics.load(this.#words, block + word.owner) === this.#thread.index;
  }
}
