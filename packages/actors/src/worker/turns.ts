/**
 * The turns of a worker: everything that is the same for all behaviours. What is rare is left to
 * the scheduler.
 *
 * A closure, made once for each worker: V8 takes what it encloses, the shared memory first, for
 * constants of its code. Imported names are no constants to it, so the few words of other files
 * are read once, up here.
 */
import { Turned } from '../generated/turns.js';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import { Phase } from '../phases.js';
import type { Program } from '../program.js';
import type { ActorThread } from '../thread.js';
import type { ActorSelf } from './self.js';

const { running: RUNNING } = Phase;
const { done: DONE, stopped: STOPPED } = Turned;
const BLOCK_WORDS = ActorBlock.size / 4;
const INDEX_MASK = 2 ** 20 - 1;
const { owner: OWNER, phase: PHASE, remoteStack: REMOTE_STACK } = ActorBlock.word;
const { idLow: ID_LOW, idHigh: ID_HIGH } = ActorBlock.word;
const {
  activation: ACTIVATION, behaviour: BEHAVIOUR, epoch: EPOCH, scheduled: SCHEDULED,
} = ActorBlock.plain;
const { mailboxHead: HEAD, mailboxTail: TAIL, localDebt: LOCAL_DEBT } = ActorBlock.plain;
const {
  inHand: IN_HAND, stealRequest: STEAL_REQUEST, turnActor: TURN_ACTOR, turnSequence: TURN_SEQUENCE,
} = ThreadBlock.word;

/** Where a turn goes that is not the usual one, and what stands between turns. */
export interface TurnOwner {
  /** Reductions of a turn (ACTORS-S3). */
  readonly reductions: number;
  /** True if a lease or an activation has taken the place of the turn. */
  preempts(index: number, block: number): boolean;
  /** Lets the actor wait until its behaviour is imported. */
  park(index: number, behaviour: number): void;
  /** The `self` of an isolate-state actor. */
  instance(block: number): ActorSelf;
  /** The `self` that a behaviour's shared-state actors have by turns, from now on. */
  selfOf(program: Program, behaviour: number): ActorSelf;
  /** The turn ended with `Turned.held` or `Turned.stopped`. */
  left(turned: number, program: Program, self: ActorSelf, index: number): void;
  /** Hands actors to the worker that has asked for some. */
  answerThief(): void;
  /** A handler threw. */
  failed(error: unknown, self: ActorSelf, index: number): void;
}

/**
 * Runs at most `count` turns, while actors are runnable and fewer than `budget` messages are
 * handled. Returns how many. Stale entries of the queue do nothing (SCHEDULER-1).
 */
export type RunTurns = (count: number, budget: number) => number;

/** One function with the loop in it: a call for each turn would be a tenth of a short one. */
export function createTurns(
  thread: ActorThread,
  selves: readonly (ActorSelf | undefined)[],
  scheduler: TurnOwner,
): RunTurns {
  const { words, mail, programs, index: me } = thread;
  const { blocks, runQueue, threadBlock } = mail;
  const { handled } = thread.turns;

  return function runTurns(count, budget) {
    for (let ran = 0; ; ran++) {
      if (words[threadBlock + STEAL_REQUEST] !== 0 && ran > 0) scheduler.answerThief();
      if (ran >= count || handled[0] >= budget) return ran;
      const index = runQueue.pop() & INDEX_MASK;
      if (index === 0) return ran;
      const block = blocks + index * BLOCK_WORDS;
      // Plain loads: of its own actors only this thread changes these words (MAILBOX-4).
      if (words[block + OWNER] !== me || words[block + PHASE] !== RUNNING) continue;
      const isUsual = (words[block + EPOCH] | words[block + ACTIVATION]) === 0;
      if (!isUsual && scheduler.preempts(index, block)) continue;
      const behaviour = words[block + BEHAVIOUR];
      const program = programs[behaviour];
      if (program === undefined) {
        scheduler.park(index, behaviour);
        continue;
      }
      const low = words[block + ID_LOW];
      const high = words[block + ID_HIGH];
      let self: ActorSelf;
      if (program.stateLayout === undefined) self = scheduler.instance(block);
      else {
        self = selves[behaviour] ?? scheduler.selfOf(program, behaviour);
        self.low = low;
        self.high = high;
      }
      words[threadBlock + IN_HAND] = 0;
      words[threadBlock + TURN_ACTOR] = index;
      words[threadBlock + TURN_SEQUENCE] += 1;
      mail.stamp.setFrom(low, high);
      let turned: number = DONE;
      try {
        if (words[block + REMOTE_STACK] !== 0) mail.refill(block);
        turned = program.turn(self, index, words[block + TAIL], scheduler.reductions);
        if (turned !== DONE) scheduler.left(turned, program, self, index);
      } catch (error) {
        turned = STOPPED;
        scheduler.failed(error, self, index);
      }
      // A call, and V8 ends a worker that was told to end at calls and loops: so a turn that was
      // too long, in native code to its end, does not count as ended (ACTORS-W3).
      mail.stamp.setFrom(0, 0);
      words[threadBlock + TURN_SEQUENCE] += 1;
      if (turned !== DONE) continue;
      if (words[block + LOCAL_DEBT] < 0) mail.returnCredits(block);
      // What came to the remote stack during the turn is announced (NOTICE-1).
      if (words[block + HEAD] !== 0) mail.schedule(index, block);
      else words[block + SCHEDULED] = 0;
    }
  };
}
