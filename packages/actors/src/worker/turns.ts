/**
 * The turns of a worker: takes actors from the run queue to the turns of their behaviours
 * (generated/turns.ts), and does for those what is rare.
 *
 * `run` is a closure: V8 takes what it encloses, the shared memory first, for constants of its
 * code. Imported names are no constants to it, so those are read once, up here.
 */
import type { HeldHandler } from '../generated/dispatch.js';
import { Relayed } from '../generated/handoffs.js';
import { compileTurns, HANDED, NOBODY } from '../generated/turns.js';
import type { Relay, Turns, TurnWorker } from '../generated/turns.js';
import type { FieldsViewObject } from '../generated/views.js';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import { PrivateBlock } from '../private-block.js';
import { SIGNAL_BITS_MASK } from '../notices.js';
import { Phase } from '../phases.js';
import { UnknownBehaviours } from '../unknown-behaviours.js';
import { isFenced } from './fence.js';
import type { Lives } from './lives.js';
import { ActorSelf } from './self.js';
import type { WorkerHome } from './self.js';
import type { Stealing } from './stealing.js';
import { asTurn } from './turn-mark.js';

const { running: RUNNING } = Phase;
const BLOCK_WORDS = ActorBlock.size / 4;
const INDEX_MASK = 2 ** 20 - 1;
const { idLow: ID_LOW, idHigh: ID_HIGH, owner: OWNER, phase: PHASE } = ActorBlock.word;
const { activation: ACTIVATION, behaviour: BEHAVIOUR, epoch: EPOCH } = ActorBlock.plain;
const { isNew: IS_NEW, mailboxTail: MAILBOX_TAIL } = ActorBlock.plain;
const { remoteStack: REMOTE_STACK, signals: SIGNALS } = ActorBlock.word;
const SIGNALLED = SIGNAL_BITS_MASK;
const { handoffLow, inHand, isLookDue, stealRequest, turnActor, turnSequence } = ThreadBlock.word;
const { budget: BUDGET, handled: HANDLED, ready: READY, turns: TURNS } = PrivateBlock.plain;
const { relaysLeft: RELAYS_LEFT } = PrivateBlock.plain;
const BUDGET_MAX = 2 ** 30;

/** See the file's header. */
export class WorkerTurns implements TurnWorker<ActorSelf> {
  reductions: number;
  readonly compiled: (Turns | undefined)[] = [];
  readonly relays: (Relay | undefined)[] = [];
  /**
   * Runs at most `count` turns, while actors are runnable and fewer than `budget` messages are
   * handled. Returns how many, or `count` if a look at the clock is due (PACE-2). Stale entries of
   * the queue do nothing (SCHEDULER-1).
   */
  readonly run: (count: number, budget: number) => number;
  private readonly home: WorkerHome;
  private readonly lives: Lives;

  constructor(home: WorkerHome, lives: Lives, stealing: Stealing) {
    this.home = home;
    this.lives = lives;
    this.reductions = home.reductions;
    const { words, index: me, mail } = home.thread;
    const { own, blocks, runQueue, threadBlock } = mail;
    const { compiled } = this;
    const makeReady = (index: number): number => {
      const block = blocks + (index & INDEX_MASK) * BLOCK_WORDS;
      // Plain loads: of its own actors only this thread changes these words (MAILBOX-4).
      if (words[block + OWNER] !== me || words[block + PHASE] !== RUNNING) return NOBODY;
      const isUsual = (words[block + EPOCH] | words[block + ACTIVATION]) === 0;
      if (!isUsual && this.preempts(index, block)) return NOBODY;
      if (words[block + REMOTE_STACK] !== 0) mail.refill(block);
      const isSignalled = (words[block + SIGNALS] & SIGNALLED) !== 0;
      if (isSignalled && !this.outlivesSignals(index, block)) return NOBODY;
      own[READY] = index;
      return words[block + BEHAVIOUR];
    };
    this.run = (count, budget) => {
      own[BUDGET] = budget < BUDGET_MAX ? budget : BUDGET_MAX;
      for (own[TURNS] = count; own[TURNS] > 0 && own[HANDLED] < budget; own[TURNS] -= 1) {
        const index = runQueue.pop();
        if (index === 0) break;
        let behaviour = makeReady(index);
        try {
          while (behaviour >= 0) {
            const turns = compiled[behaviour];
            behaviour = turns === undefined ? this.compile(behaviour) : turns.run(false);
          }
          if (behaviour === HANDED) this.handOver();
        } catch (error) {
          this.failed(error);
        }
        if (words[threadBlock + stealRequest] !== 0) stealing.answer();
        if (words[threadBlock + isLookDue] === 0) continue;
        words[threadBlock + isLookDue] = 0;
        return count;
      }
      return count - own[TURNS];
    };
  }

  instance(block: number): ActorSelf {
    return this.lives.instance(block);
  }

  sharedSelf(state: FieldsViewObject): ActorSelf {
    return new ActorSelf(this.home, 0, 0, state);
  }

  hold(index: number, self: ActorSelf, held: HeldHandler, reductions: number): void {
    const { words, mail } = this.home.thread;
    mail.handoffs.close();
    this.lives.activate(index, words[mail.threadBlock + inHand], self, held, reductions);
  }

  stop(index: number): void {
    this.home.thread.mail.handoffs.close();
    this.lives.stop(index);
  }

  /** Handles the hand-off of the present turn and those that follow, and ends the last turn. */
  private handOver(): void {
    const { words, mail } = this.home.thread;
    const { own, handoffs, stamp, threadBlock } = mail;
    const block = mail.blocks + (words[threadBlock + handoffLow] & INDEX_MASK) * BLOCK_WORDS;
    const most = Math.min(own[TURNS] - 1, own[BUDGET] - own[HANDLED], stamp.untilCarry);
    const isUsual = most > 0 && (words[block + SIGNALS] & SIGNALLED) === 0 &&
      (words[block + EPOCH] | words[block + IS_NEW] | words[threadBlock + isLookDue]) === 0;
    const isEntered = isUsual && handoffs.enter();
    if (isEntered && this.relay(words[block + BEHAVIOUR], most) !== Relayed.left) {
      handoffs.leave();
      const index = words[threadBlock + turnActor];
      mail.reschedule(index, mail.blocks + index * BLOCK_WORDS);
    }
    handoffs.close();
    this.endTurn();
  }

  /** Returns how it ended: a `Relayed`, or with a behaviour that has had no turn here. */
  private relay(first: number, most: number): number {
    const { own } = this.home.thread.mail;
    own[RELAYS_LEFT] = most;
    let next = first;
    try {
      while (next >= 0 && this.compiled[next] !== undefined)
        next = (this.relays[next] ??= (this.compiled[next] as Turns).compileRelay())(false);
    } finally {
      own[TURNS] -= most - own[RELAYS_LEFT];
      own[HANDLED] += most - own[RELAYS_LEFT];
    }
    return next;
  }

  private endTurn(): void {
    const { words, mail } = this.home.thread;
    mail.stamp.setFrom(0, 0);
    words[mail.threadBlock + turnSequence] += 1;
  }

  /** Returns the behaviour; NOBODY if the ready actor has to wait until that is imported. */
  private compile(behaviour: number): number {
    const { thread } = this.home;
    const program = thread.programs[behaviour];
    if (program === undefined) {
      this.lives.starts.park(thread.mail.own[READY], [behaviour]);
      return NOBODY;
    }
    this.compiled[behaviour] = compileTurns(thread, this, behaviour, program);
    return behaviour;
  }

  /** True if a lease or an activation has taken the place of the turn. */
  private preempts(index: number, block: number): boolean {
    const { thread } = this.home;
    if (thread.words[block + EPOCH] !== 0 && isFenced(thread, block))
      this.lives.end(index, 'killed');
    else if (thread.words[block + ACTIVATION] !== 0) this.resume(index, block);
    else return false;
    return true;
  }

  /** SCHEDULER-3, also of the mail that comes in while signals are handled (RING-4). */
  private outlivesSignals(index: number, block: number): boolean {
    const { thread } = this.home;
    const [low, high] = [thread.words[block + ID_LOW], thread.words[block + ID_HIGH]];
    for (let newest = -1; newest !== thread.words[block + MAILBOX_TAIL];) {
      newest = thread.words[block + MAILBOX_TAIL];
      this.lives.signals(index, block);
      if (!thread.isRunning(low, high)) return false;
    }
    return true;
  }

  /** Lets a generator handler go on (STEPS-1). */
  private resume(index: number, block: number): void {
    const steps = this.lives.stepsOf(index);
    if (steps === undefined) return;
    const { thread } = this.home;
    thread.mail.own[HANDLED] += 1;
    thread.mail.stamp.setFrom(thread.words[block + ID_LOW], thread.words[block + ID_HIGH]);
    asTurn(thread, index, () => steps.run(this.reductions));
    thread.mail.stamp.setFrom(0, 0);
  }

  /** Ends the turn that threw. What was thrown between two turns is no actor's fault. */
  private failed(error: unknown): void {
    const { thread } = this.home;
    const { words, mail } = thread;
    if ((words[mail.threadBlock + turnSequence] & 1) === 0) throw error;
    mail.handoffs.close();
    mail.handoffs.fill();
    const index = words[mail.threadBlock + turnActor];
    const slot = words[mail.threadBlock + inHand];
    this.compiled[words[thread.blockOf(index) + BEHAVIOUR]]?.abort();
    if (error instanceof UnknownBehaviours) {
      mail.putBack(thread.blockOf(index), slot);
      this.lives.starts.park(index, error.indices);
    } else {
      this.lives.failInHand(index, slot, 'crashed', error);
      this.lives.end(index, 'crashed', error);
    }
    this.endTurn();
  }
}
