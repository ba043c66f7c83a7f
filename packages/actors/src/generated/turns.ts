/**
 * Turns: one function for each behaviour on each worker. It runs the turn of an actor, and goes on
 * with the run queue for as long as that has actors of the same behaviour.
 *
 * Two things are for V8. `self` and the views are fields of `own`, whose shape no other object has:
 * such a field is a constant until it is assigned, which is when a handler first keeps one
 * (TURN-2). And `constants` are read before the loops: what a loop takes from a closure is known
 * too late for its accesses to be folded.
 */
import { ActorBlock, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { Phase } from '../phases.js';
import { compileIn } from './compile.js';
import { dispatchNames, dispatchOf, messageNames } from './dispatch.js';
import type { DispatchedMessage, DispatchScope, HeldHandler } from './dispatch.js';
import { blockOf, indexIn } from './places.js';
import { EXPIRED } from './views.js';
import type { FieldsViewObject } from './views.js';

/** What turns need of a program. */
export interface TurnProgram {
  readonly dispatched: readonly DispatchedMessage[];
  /** Of a behaviour with shared state. */
  readonly StateView: (new () => FieldsViewObject) | undefined;
}

/** What turns leave to their worker, whose `self` of handlers is an `S`. */
export interface TurnWorker<S> {
  /** Reductions of a turn (ACTORS-S3). */
  readonly reductions: number;
  /** Counts the messages that were handled. Of an own buffer, so that its place is a constant. */
  readonly handled: Int32Array;
  /** What stands between two turns. Returns the next entry of the run queue, or 0 to stop. */
  readonly next: () => number;
  /** The `self` of an isolate-state actor. */
  instance(block: number): S;
  /** A `self` that shared-state actors have by turns. */
  sharedSelf(state: FieldsViewObject): S;
  /** The handler of the message in hand goes on after its turn, with the reductions left. */
  hold(index: number, self: S, held: HeldHandler, reductions: number): void;
  /** The handler has called `self.stop()`. */
  stop(index: number): void;
}

/** See the file's header. */
export interface Turns {
  /**
   * Begins with an actor that is ready for a turn. Returns the first result of `next` that it does
   * not run. What a handler throws comes through: within a `try` its call took 12 ns more.
   */
  readonly run: (index: number) => number;
  /** Ends `self` and the views of a turn that threw (VIEW-1). */
  readonly abort: () => void;
}

const { plain, word } = ActorBlock;
const thread = ThreadBlock.word;

/** The turns of the behaviour with this index. */
export function compileTurns<S>(
  scope: DispatchScope,
  worker: TurnWorker<S>,
  behaviour: number,
  { dispatched, StateView }: TurnProgram,
): Turns {
  const { words, mail, references: { isChecked } } = scope;
  const self = StateView === undefined ? ISOLATE_SELF : sharedSelf(isChecked);
  const views = (statement: (n: number) => string): string =>
    dispatched.map((_, n) => statement(n)).join(' ');
  const held = `${self.renew} worker.hold(index, self, { result, view }, reductions); break turn;`;
  const stopped = `self.stopRequested = false; ${self.leave} worker.stop(index); break turn;`;
  const own: object = Object.create({});
  const constants = { words, own, worker, handled: worker.handled, ...dispatchNames(scope) };
  return compileIn(
    scope,
    { constants, own, worker, StateView, ...messageNames(dispatched) },
    `${self.renew} ${views((n) => `own.view${n} = new View${n}();`)}
    function runTurns(first) {
      const { ${Object.keys(constants).join(', ')} } = constants;
      let index = ${indexIn(mail, 'first')};
      do {
        const block = ${blockOf(mail, 'index')};
        ${beginOf(mail)}
        ${self.enter}
        turn: {
          ${dispatchOf(scope, dispatched, { held, stopped })}
          ${self.leave}
          ${REQUEUE}
        }
        ${endOf(mail)}
        index = ${indexIn(mail, 'worker.next()')};
      } while (${isReady(mail, behaviour)});
      return index;
    }
    function abort() {
      ${self.abort} ${isChecked ? views((n) => `own.view${n}.at = ${EXPIRED};`) : ''}
    }
    return { run: runTurns, abort };`,
  );
}

/** Statements for the `self` of a turn. */
interface SelfStatements {
  /** Makes the one for the turns to come. */
  readonly renew: string;
  /** Declares `self` for the actor `low`, `high` at `block`. */
  readonly enter: string;
  readonly leave: string;
  readonly abort: string;
}

const ISOLATE_SELF: SelfStatements =
  { renew: '', enter: 'const self = worker.instance(block);', leave: '', abort: '' };

function sharedSelf(isChecked: boolean): SelfStatements {
  const leave = isChecked ? `own.state.at = ${EXPIRED}; own.self.low = 0;` : '';
  return {
    renew: 'own.state = new StateView(); own.self = worker.sharedSelf(own.state);',
    enter: `const self = own.self;
      self.low = low;
      self.high = high;
      own.state.at = words[block + ${plain.heapWord}];`,
    leave,
    abort: `own.self.stopRequested = false; ${leave}`,
  };
}

/** Marks the turn for the watchdog and for a successor, and takes in the mail of other threads. */
function beginOf({ threadBlock }: Mailboxes): string {
  return `const low = words[block + ${word.idLow}];
    const high = words[block + ${word.idHigh}];
    words[${threadBlock + thread.inHand}] = 0;
    words[${threadBlock + thread.turnActor}] = index;
    words[${threadBlock + thread.turnSequence}] += 1;
    mail.stamp.setFrom(low, high);
    if (words[block + ${word.remoteStack}] !== 0) mail.refill(block);`;
}

/** What came to the remote stack during the turn is announced (NOTICE-1). */
const REQUEUE = `if (words[block + ${plain.localDebt}] < 0) mail.returnCredits(block);
  if (words[block + ${plain.mailboxHead}] !== 0) mail.schedule(index, block);
  else words[block + ${plain.scheduled}] = 0;`;

/**
 * With a call: V8 ends a worker that was told to end at calls and loops. So a turn that was too
 * long, in native code to its end, does not count as ended (ACTORS-W3).
 */
function endOf({ threadBlock }: Mailboxes): string {
  return `mail.stamp.setFrom(0, 0); words[${threadBlock + thread.turnSequence}] += 1;`;
}

/** Whether actor `index` has the behaviour and a usual turn here. Block 0 is nobody's. */
function isReady(mail: Mailboxes, behaviour: number): string {
  const of = (field: number): string => `words[${blockOf(mail, 'index')} + ${field}]`;
  return `${of(word.owner)} === ${mail.thread} && ${of(plain.behaviour)} === ${behaviour} &&
    ${of(word.phase)} === ${Phase.running} && (${of(plain.epoch)} | ${of(plain.activation)}) === 0`;
}
