/**
 * Ends of the actors that one worker owns: signals, activations of async and generator handlers,
 * and exits. Starts are in starts.ts, the block's return to the pool in final-end.ts. Runs on the
 * owner's thread only.
 *
 * LIVES-1: an actor is `starting`, then `running`, then `down` (its supervisor decides) or
 *   `free`. While it is not `running`, or an activation holds it, `scheduled` stays set, so that
 *   nobody but its generator (STEPS-1) puts it into the run queue.
 * LIVES-2 (ACTORS-I1): a restart keeps id and mail and raises the incarnation.
 * LIVES-3: the ask in hand of an exit fails with ACTORS_RESTARTED if the supervisor may restart
 *   the actor, else with ACTORS_EXITED; queued asks fail when the actor ends for good.
 * LIVES-4: what a promise of an earlier incarnation does has no effect on the present one: its
 *   state view points at scratch memory, its message view at slot 0, and its ask has failed. With
 *   shared state that holds from the end of an async or generator handler on.
 * LIVES-5: an exit other than `killed` waits for an asynchronous init, so that what init made is
 *   terminated, and for an asynchronous terminate. `killed` waits for nothing.
 * LIVES-6: it is EXITED before its relations are told, so who comes too late finds it not running.
 */
import type { ExitReason } from '../contract/behaviour.js';
import { ActorsError, textOf } from '../errors.js';
import { exitEvent } from '../exit-event.js';
import type { ExitListener } from '../exit-event.js';
import { isThenable } from '../generated/dispatch.js';
import type { HeldHandler } from '../generated/dispatch.js';
import type { FieldsViewObject } from '../generated/views.js';
import { indexOfId } from '../actor-id.js';
import { createFinalEnd, failureText, freeDetail } from '../final-end.js';
import type { FinalEnd } from '../final-end.js';
import { ActorBlock } from '../layouts.js';
import {
  CONTROL_THREAD, EXITED, exitOf, EXITS, Phase, reasonNumber, reasonOf, RELATED, Report, Signal,
} from '../phases.js';
import { endUnanswered, refuseRequest } from '../reply.js';
import { hasFollowers, moveToFollower } from '../series.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { Activations, ACTIVE } from './activations.js';
import type { Activation } from './activations.js';
import { isFenced, killText } from './fence.js';
import { HandlerSteps } from './handler-steps.js';
import { Instances } from './instances.js';
import { NewsTurns } from './news.js';
import type { ActorSelf, WorkerHome } from './self.js';
import { Starts } from './starts.js';
import type { End } from './starts.js';
import { asTurn } from './turn-mark.js';

const BLOCK_WORDS = ActorBlock.size / 4;
// Read once: a struct's tables are slow objects in V8, too slow for each end.
const {
  activation: ACTIVATION, behaviour: BEHAVIOUR, epoch: EPOCH, instance: INSTANCE,
  mailboxHead: HEAD, restartType: RESTART_TYPE, scheduled: SCHEDULED,
} = ActorBlock.plain;
const {
  exitDetail: EXIT_DETAIL, exitReason: EXIT_REASON, idHigh: ID_HIGH, idLow: ID_LOW,
  incarnation: INCARNATION, owner: OWNER, phase: PHASE,
} = ActorBlock.word;
const DETAIL_BYTES_MAX = 4_096;
const TEMPORARY = 3;
const TRANSIENT = 2;

/** See the file's header. */
export class Lives {
  private readonly thread: ActorThread;
  private readonly words: Int32Array;
  private readonly blocks: number;
  private readonly finalEnd: FinalEnd;
  private readonly onExit: ExitListener;
  private readonly instances: Instances;
  readonly activations: Activations;
  readonly starts: Starts;
  /** Ends an actor after the handler that has called `self.stop()`. */
  readonly stop: (index: number) => void;
  private readonly news: NewsTurns;

  constructor(home: WorkerHome, onExit: ExitListener) {
    this.thread = home.thread;
    this.words = home.thread.words;
    this.blocks = home.thread.mail.blocks;
    this.finalEnd = createFinalEnd(home.thread);
    this.onExit = onExit;
    this.instances = new Instances(home.thread.words);
    this.activations = new Activations(home.thread);
    const end: End = (index, reason, error) => this.end(index, reason, error);
    this.news = new NewsTurns({ home, instances: this.instances, end });
    this.starts = new Starts({
      home,
      instances: this.instances,
      activations: this.activations,
      end,
      news: (index) => this.news.run(index),
    });
    this.stop = this.createStop();
  }

  /** `end`, shorter for an actor that is nothing but its block. A closure, as `finalEnd` is. */
  private createStop(): Lives['stop'] {
    const { words, blocks, finalEnd, onExit, thread: { actorTimers } } = this;
    return (index) => {
      const block = blocks + index * BLOCK_WORDS;
      if ((words[block + INSTANCE] | words[block + ACTIVATION] | words[block + RESTART_TYPE]) !== 0)
        return this.end(index, 'normal');
      actorTimers.ended(index);
      onExit(words[block + ID_LOW], 'normal', '', false);
      finalEnd(index, 'normal', undefined, exitEvent('normal', true, words[block + INCARNATION]));
    };
  }

  /** True while a handler, an init or a terminate of this worker has begun and not ended. */
  get isAwaiting(): boolean {
    return this.activations.count > 0;
  }

  /** The `self` of an isolate-state actor that runs. */
  instance(block: number): ActorSelf {
    return this.instances.of(block);
  }

  /** Handles the signals that came for an actor. */
  signals(index: number, block: number): void {
    const { notices, ring } = this.thread.mail;
    let bits = notices.takeSignals(block);
    if (bits === 0) return;
    ring.drain();
    // Neither an init nor what waits for a signal may run.
    if (this.words[block + EPOCH] !== 0 && isFenced(this.thread, block)) bits |= Signal.killed;
    this.signalled(index, block, bits);
    if ((bits & RELATED) !== 0) this.news.look(index, bits);
    notices.handledSignals();
  }

  private signalled(index: number, block: number, bits: number): void {
    const low = Atomics.load(this.words, block + ID_LOW);
    const high = Atomics.load(this.words, block + ID_HIGH);
    const wasDown = Atomics.load(this.words, block + PHASE) === Phase.down;
    const exits = (bits & EXITS) !== 0;
    if (exits) this.end(index, exitOf(bits));
    // An actor without a supervisor is gone now, and its block may be another's.
    if (
      Atomics.load(this.words, block + OWNER) !== this.thread.index ||
      Atomics.load(this.words, block + ID_LOW) !== low ||
      Atomics.load(this.words, block + ID_HIGH) !== high
    )
      return;
    const phase = Atomics.load(this.words, block + PHASE);
    if ((bits & Signal.end) !== 0 && phase === Phase.down) this.endForGood(index);
    else if ((bits & Signal.start) === 0) return;
    else if (!exits && (phase === Phase.starting || phase === Phase.down)) {
      // A successor of the worker may have started it already.
      if (this.words[block + ACTIVATION] === 0) this.starts.start(index, block);
    }
    else if (exits && wasDown) this.exitAgain(index, block, bits);
  }

  /** Reports the exit of an actor that was down and is not started: an exit came as well. */
  private exitAgain(index: number, block: number, bits: number): void {
    const reason = exitOf(bits);
    Atomics.store(this.words, block + EXIT_REASON, reasonNumber(reason));
    this.thread.relations.exits.exited(this.idOf(block), this.exitOf(block, reason));
    this.reportExit(index, Report.exited);
  }

  /** Its supervisor may act at once, so no successor is to repeat the signals (SUCCESSION-5). */
  private reportExit(index: number, report: number): void {
    this.thread.mail.notices.handledSignals();
    this.thread.mail.notices.report(index, report);
  }

  /** Holds an actor until its handler ends. A generator takes its first steps now. */
  activate(index: number, slot: number, self: ActorSelf, held: HeldHandler, left: number): void {
    const { result, view } = held;
    const fulfilled = (): void => {
      this.retire(index, self, view);
      endUnanswered(this.thread, slot);
      if (!moveToFollower(this.thread.mail, slot)) this.thread.finish(slot);
      this.activations.clear(index, self.stopRequested);
      if (self.stopRequested) this.end(index, 'normal');
      else if (this.news.run(index))
        this.thread.mail.reschedule(index, this.blockOf(index));
    };
    const rejected = (error: unknown): void => {
      this.retire(index, self, view);
      this.failInHand(index, slot, 'crashed', error);
      this.activations.clear(index, true);
      this.end(index, 'crashed', error);
    };
    if (isThenable(result)) {
      const activation: Activation = { kind: 'handler', slot, view, self, steps: undefined };
      this.activations.hold(index, activation, result, fulfilled, rejected);
      return;
    }
    const steps = new HandlerSteps(result, {
      again: () => this.thread.mail.runQueue.push(index),
      returned: () => {
        this.activations.drop(index);
        fulfilled();
      },
      threw: (error) => {
        this.activations.drop(index);
        rejected(error);
      },
    });
    this.activations.keep(index, { kind: 'handler', slot, view, self, steps });
    steps.run(left);
  }

  /** The generator handler that an actor is in, if it is in one. */
  stepsOf(index: number): HandlerSteps | undefined {
    return this.activations.stepsOf(index);
  }

  /** Ends an actor that runs or starts (LIVES-5). */
  end(index: number, reason: ExitReason, error?: unknown): void {
    const block = this.blockOf(index);
    // Plain: only this thread, the owner, changes it.
    const phase = this.words[block + PHASE];
    const activation = this.activations.of(index);
    const text = error === undefined ? '' : textOf(error);
    if (phase === Phase.terminating && reason === 'killed') {
      this.activations.drop(index);
      this.ended(index, block, reason, text, error);
      return;
    }
    if (phase !== Phase.running && phase !== Phase.starting) return;
    if (activation?.kind === 'init' && reason !== 'killed') {
      activation.exit ??= { reason, error };
      return;
    }
    if (activation === undefined && this.words[block + INSTANCE] === 0) {
      this.ended(index, block, reason, text, error);
      return;
    }
    const told = [text, this.cancelActivation(index, reason)];
    const after = (failed: string | undefined): void => {
      if (failed !== undefined) told.push(`terminate threw: ${failed}`);
      this.ended(index, block, reason, told.filter((part) => part !== '').join('; '), error);
    };
    const terminated = asTurn(this.thread, index, () => this.terminate(block, reason));
    if (!isThenable(terminated)) return after(terminated);
    this.words[block + SCHEDULED] = 1;
    Atomics.store(this.words, block + PHASE, Phase.terminating);
    if (this.words[block + RESTART_TYPE] !== 0)
      this.thread.mail.notices.report(index, Report.terminating);
    this.activations.hold(index, { kind: 'terminate' }, terminated, () => after(undefined),
      (failed) => after(textOf(failed)));
  }

  /** Ends an actor whose thread has died: nothing is left of it that could terminate. */
  abandon(index: number, reason: ExitReason, text: string): void {
    const block = this.blockOf(index);
    const { words, mail } = this.thread;
    const held = words[block + ACTIVATION];
    // Else it has ended already. The last of a series is not in hand while it is in the list.
    const isInHand = held > 0 && mail.isFor(words[block + ID_LOW], held) &&
      (held !== words[block + HEAD] || hasFollowers(mail, held));
    if (isInHand) this.failInHand(index, held, reason, new Error(text));
    if (held > 0) words[block + ACTIVATION] = ACTIVE;
    // SUCCESSION-8. While it starts, that is the exit before.
    const isTold = words[block + SCHEDULED] === EXITED && words[block + PHASE] !== Phase.starting;
    const told = isTold ? this.lastReason(block) : reason;
    this.ended(index, block, told, text, new Error(text), Report.exited | Report.death);
  }

  /** Ends an actor that was released (FINAL-ENDS-1), or whose thread died in the midst of that. */
  endForGood(index: number): void {
    this.finalEnd(index, this.lastReason(this.blockOf(index)), undefined);
    this.thread.mail.notices.wake(CONTROL_THREAD);
  }

  /** Nothing of the actor runs any more: its supervisor decides, or its block is free. */
  private ended(
    index: number,
    block: number,
    reason: ExitReason,
    told: string,
    error: unknown,
    report: number = Report.exited,
  ): void {
    const words = this.words;
    const text = reason === 'killed' && told === '' ? killText(this.thread, block) : told;
    this.thread.actorTimers.ended(index);
    this.thread.buffers.endOfActor(index);
    const isSupervised = words[block + RESTART_TYPE] !== 0;
    this.onExit(words[block + ID_LOW], reason, text, isSupervised);
    if (!isSupervised) {
      this.finalEnd(index, reason, error, this.exitOf(block, reason));
      return;
    }
    const exit = this.exitOf(block, reason);
    Atomics.store(words, block + EXIT_REASON, reasonNumber(reason));
    Atomics.store(words, block + SCHEDULED, EXITED);
    this.storeDetail(block, text);
    // RELATIONS-7: before the phase, so that a successor tells again what was not told yet.
    this.thread.relations.exits.exited(this.idOf(block), exit);
    Atomics.store(words, block + PHASE, Phase.down);
    this.forget(block);
    this.reportExit(index, report);
  }

  /** After the phase says that nothing runs: else a successor would let it go on. */
  forget(block: number): void {
    this.words[block + ACTIVATION] = 0;
    this.words[block + INSTANCE] = 0;
  }

  private exitOf(block: number, reason: ExitReason): number {
    const phase = this.words[block + PHASE];
    const ran = phase === Phase.running || phase === Phase.terminating;
    return exitEvent(reason, ran, this.words[block + INCARNATION]);
  }

  private idOf(block: number): IdWords {
    return { low: this.words[block + ID_LOW], high: this.words[block + ID_HIGH] };
  }

  /** Fails the ask in hand of a message whose handler threw, and gives the slot back. */
  failInHand(index: number, slot: number, reason: ExitReason, error: unknown): void {
    const code = this.failureCode(this.blockOf(index), reason);
    refuseRequest(this.thread, slot, code, failureText(reason, error), 'inHand');
  }

  /**
   * Ends every isolate-state actor of the worker, and whoever is in a generator; resolves when each
   * has terminated (LIVES-5).
   */
  async endAll(reason: ExitReason): Promise<void> {
    for (const self of this.instances.all()) this.end(indexOfId(self.low), reason);
    for (const index of this.activations.starting()) this.end(index, reason);
    for (const index of this.activations.stepping()) this.end(index, reason);
    await this.activations.ended();
  }

  private blockOf(index: number): number {
    return this.blocks + index * BLOCK_WORDS;
  }

  private failureCode(block: number, reason: ExitReason): 'ACTORS_RESTARTED' | 'ACTORS_EXITED' {
    const type = this.words[block + RESTART_TYPE];
    const gentle = reason === 'normal' || reason === 'shutdown';
    if (this.thread.stopping) return 'ACTORS_EXITED';
    const ends = type === 0 || type === TEMPORARY || (type === TRANSIENT && gentle);
    return ends ? 'ACTORS_EXITED' : 'ACTORS_RESTARTED';
  }

  private lastReason(block: number): ExitReason {
    return reasonOf(Atomics.load(this.words, block + EXIT_REASON)) ?? 'shutdown';
  }

  /** Returns the text of what the handler threw when it was closed. */
  private cancelActivation(index: number, reason: ExitReason): string {
    const activation = this.activations.of(index);
    if (activation === undefined) return '';
    this.activations.drop(index);
    if (activation.kind !== 'terminate') activation.self.end();
    if (activation.kind !== 'handler') return '';
    const closed = activation.steps?.close.bind(activation.steps, reason !== 'killed');
    const text = closed === undefined ? '' : asTurn(this.thread, index, closed);
    this.retire(index, activation.self, activation.view);
    this.failInHand(index, activation.slot, reason, undefined);
    this.activations.clear(index);
    return text;
  }

  /** What a handler has left running reaches neither its message nor a shared state any more. */
  private retire(index: number, self: ActorSelf, view: FieldsViewObject): void {
    const { thread } = this;
    view.at = thread.payloadWord(0);
    const program = thread.programs[this.words[this.blockOf(index) + BEHAVIOUR]];
    if (program?.stateLayout === undefined) return;
    self.end();
    (self.state as FieldsViewObject).at = thread.memory.region.plan.sections.scratch.word;
  }

  /** Forgets the instance and runs terminate. Returns its promise, or the text of what it threw. */
  private terminate(block: number, reason: ExitReason): PromiseLike<unknown> | string | undefined {
    const self = this.instances.drop(block);
    if (self === undefined) return undefined;
    self.end();
    const terminate = this.thread.programs[this.words[block + BEHAVIOUR]]?.code.terminate;
    if (terminate === undefined || reason === 'killed') return undefined;
    try {
      const result: unknown = terminate(self, reason);
      return isThenable(result) ? result : undefined;
    } catch (error) {
      return textOf(error);
    }
  }

  private storeDetail(block: number, text: string): void {
    freeDetail(this.thread, block);
    if (text === '') return;
    try {
      const encoded = new TextEncoder().encode(text).slice(0, DETAIL_BYTES_MAX);
      Atomics.store(this.words, block + EXIT_DETAIL, this.thread.heap.store(encoded));
    } catch (error) {
      // ACTORS-O5: the reason word travels without room; only the text is lost.
      if (!(error instanceof ActorsError)) throw error;
    }
  }
}
