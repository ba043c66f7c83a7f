/**
 * Starts of the actors that one worker owns: the import of what they need, and their init; also
 * after a move. Runs on the owner's thread only. See LIVES-1 and LIVES-5 for what may come between.
 */
import type { ExitReason } from '../contract/behaviour.js';
import { ActorsError } from '../errors.js';
import { freeArgs } from '../final-end.js';
import { isThenable } from '../generated/dispatch.js';
import { ActorBlock } from '../layouts.js';
import { Phase, Report } from '../phases.js';
import type { Program } from '../program.js';
import type { ActorThread } from '../thread.js';
import { importAll, missingPrograms, UnknownBehaviours } from '../unknown-behaviours.js';
import type { Activation, Activations } from './activations.js';
import { isFenced } from './fence.js';
import { IN_TRANSIT, UNKEPT } from './instances.js';
import type { Instances } from './instances.js';
import { ActorSelf } from './self.js';
import type { WorkerHome } from './self.js';
import { restoreSnapshot, storeSnapshot } from './snapshots.js';
import { asTurn } from './turn-mark.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const { plain, word } = ActorBlock;

/** Ends an actor. */
export type End = (index: number, reason: ExitReason, error?: unknown) => void;

/** What starts share with ends. */
export interface StartsParts {
  readonly home: WorkerHome;
  readonly instances: Instances;
  readonly activations: Activations;
  readonly end: End;
  /** Handles the news of an actor; false if that has ended it. */
  readonly news: (index: number) => boolean;
}

/** See the file's header. */
export class Starts {
  readonly #home: WorkerHome;
  readonly #thread: ActorThread;
  readonly #words: Int32Array;
  readonly #instances: Instances;
  readonly #activations: Activations;
  readonly #end: End;
  readonly #news: StartsParts['news'];

  constructor({ home, instances, activations, end, news }: StartsParts) {
    this.#home = home;
    this.#thread = home.thread;
    this.#words = home.thread.words;
    this.#instances = instances;
    this.#activations = activations;
    this.#end = end;
    this.#news = news;
  }

  /** Waits for behaviours, and for those of the refs in the state; then the actor runs again. */
  park(index: number, behaviours: readonly number[]): void {
    this.#whenImported(index, behaviours, (block) => {
      const missing = missingPrograms(this.#thread, block);
      if (missing.length === 0) this.#thread.mail.reschedule(index, block);
      else this.park(index, missing);
    });
  }

  /** Starts the next incarnation of an actor that is new or down. */
  start(index: number, block: number): void {
    Atomics.store(this.#words, block + word.phase, Phase.starting);
    this.#words[block + plain.scheduled] ||= 1;
    const behaviour = this.#words[block + plain.behaviour];
    if (this.#thread.programs[behaviour] !== undefined) this.#begin(index, block);
    else this.#whenImported(index, [behaviour], () => this.#begin(index, block));
  }

  /** True if an isolate-state actor that runs will end soon, which it must do here. */
  isEnding(block: number): boolean {
    return this.#thread.stopping || this.#instances.of(block).stopRequested;
  }

  /**
   * Makes an actor that may move, and was taken out of the run queue, ready for its hand-over.
   * False if it has exited by that, or stays: for good if the heap has no room for its snapshot.
   */
  depart(index: number): boolean {
    const block = this.#thread.blockOf(index);
    if (this.#words[block + plain.instance] === 0) return true;
    try {
      storeSnapshot(this.#thread, index, this.#instances.of(block).state);
    } catch (error) {
      if (error instanceof ActorsError && error.code === 'ACTORS_HEAP_EXHAUSTED') {
        this.#words[block + plain.isPinned] = 1;
        this.#thread.mail.runQueue.push(index);
      } else this.#end(index, 'crashed', error);
      return false;
    }
    // A snapshot takes time, in which the taker may have stopped.
    if (this.isEnding(block)) {
      this.#thread.mail.runQueue.push(index);
      return false;
    }
    this.#words[block + plain.scheduled] = 1;
    this.#instances.drop(block, IN_TRANSIT)?.retire();
    return true;
  }

  /** Lets an actor go on that this worker has taken over (SNAPSHOT-2). */
  arrive(index: number, block: number): void {
    if (this.#words[block + plain.instance] === IN_TRANSIT) {
      this.#become(index, (self) => restoreSnapshot(this.#thread, index, self), 'crashed');
      return;
    }
    const missing = missingPrograms(this.#thread, block);
    if (missing.length === 0) this.#thread.mail.runQueue.push(index);
    else this.park(index, missing);
  }

  #begin(index: number, block: number): void {
    const words = this.#words;
    if (words[block + plain.epoch] !== 0 && isFenced(this.#thread, block)) {
      this.#end(index, 'killed');
      return;
    }
    const program = this.#thread.programs[words[block + plain.behaviour]] as Program;
    const args = words[block + plain.argsBlock];
    try {
      if (program.stateLayout !== undefined) {
        if (args !== 0) this.#resetState(block, program, args);
        this.#thread.requirePrograms(program, words[block + plain.heapWord]);
        this.#started(index, block);
        if (this.#news(index)) this.#thread.mail.reschedule(index, block);
        return;
      }
      const given = this.#thread.decode(
        this.#thread.heap.load(args, words[block + plain.argsBytes]),
      );
      this.#init(index, block, program, given);
    } catch (error) {
      if (error instanceof UnknownBehaviours) {
        this.#whenImported(index, error.indices, () => this.#begin(index, block));
      } else this.#end(index, 'startFailed', error);
    }
  }

  #resetState(block: number, program: Program, args: number): void {
    const words = this.#words;
    const from = this.#thread.heap.word(args);
    const count = (program.stateLayout?.bytes ?? 0) / 4;
    words.copyWithin(words[block + plain.heapWord], from, from + count);
  }

  #init(index: number, block: number, program: Program, given: unknown): void {
    const { stamp } = this.#thread.mail;
    const init = (self: ActorSelf): unknown => {
      stamp.setFrom(self.low, self.high);
      try {
        return asTurn(this.#thread, index, () => program.code.init?.(self, given));
      } finally {
        stamp.setFrom(0, 0);
      }
    };
    this.#words[block + plain.instance] = UNKEPT;
    this.#become(index, init, 'startFailed', () => this.#started(index, block));
  }

  #selfAt(block: number): ActorSelf {
    const low = Atomics.load(this.#words, block + word.idLow);
    const high = Atomics.load(this.#words, block + word.idHigh);
    return new ActorSelf(this.#home, low, high, undefined);
  }

  /** Lets an actor run when it has its state. @param make returns that, or a promise of it */
  #become(
    index: number,
    make: (self: ActorSelf) => unknown,
    failure: ExitReason,
    announce?: () => void,
  ): void {
    const block = this.#thread.blockOf(index);
    const self = this.#selfAt(block);
    const activation: Activation = { kind: 'init', self, exit: undefined };
    const made = (value: unknown): void => {
      self.state = value;
      this.#instances.keep(block, self);
      announce?.();
      const ends = activation.exit?.reason ?? (self.stopRequested ? 'normal' : undefined);
      if (ends !== undefined || this.#news(index)) this.#thread.mail.reschedule(index, block);
      if (ends !== undefined) this.#end(index, ends, activation.exit?.error);
    };
    const failed = (error: unknown): void => {
      self.end();
      this.#end(index, failure, error);
    };
    try {
      const state = make(self);
      if (isThenable(state)) this.#activations.hold(index, activation, state, made, failed);
      else made(state);
    } catch (error) {
      failed(error);
    }
  }

  #started(index: number, block: number): void {
    const words = this.#words;
    // EXITED is of the last start that was counted.
    words[block + plain.scheduled] = 1;
    Atomics.add(words, block + word.incarnation, 1);
    Atomics.store(words, block + word.phase, Phase.running);
    if (words[block + plain.restartType] === 0) freeArgs(this.#thread, block);
    else this.#thread.mail.notices.report(index, Report.started);
  }

  #whenImported(index: number, behaviours: readonly number[], then: (block: number) => void): void {
    const block = this.#thread.mail.blocks + index * BLOCK_WORDS;
    const low = Atomics.load(this.#words, block + word.idLow);
    const high = Atomics.load(this.#words, block + word.idHigh);
    const incarnation = Atomics.load(this.#words, block + word.incarnation);
    const phase = Atomics.load(this.#words, block + word.phase);
    const unchanged = (): boolean =>
      Atomics.load(this.#words, block + word.owner) === this.#thread.index &&
      Atomics.load(this.#words, block + word.idLow) === low &&
      Atomics.load(this.#words, block + word.idHigh) === high &&
      Atomics.load(this.#words, block + word.incarnation) === incarnation &&
      this.#words[block + plain.activation] === 0 &&
      Atomics.load(this.#words, block + word.phase) === phase;
    importAll(this.#thread, behaviours, this.#words[block + plain.behaviour]).then(
      () => { if (unchanged()) then(block); },
      (error: unknown) => {
        if (unchanged()) this.#end(index, 'behaviourUnknown', error);
      },
    );
  }
}
