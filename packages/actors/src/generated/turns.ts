/**
 * Turns: one function for each behaviour on each worker. It runs the turn of an actor, and goes on
 * with the run queue for as long as that has actors of the same behaviour.
 *
 * Two things are for V8. `self` and the views are fields of `kept`, whose shape no other object
 * has: such a field is a constant until it is assigned, which is when a handler first keeps one
 * (TURN-2). And `constants` are read before the loops: what a loop takes from a closure is known
 * too late for its accesses to be folded.
 */
import { MESSAGE_MASK } from '../form.js';
import { Handoff } from '../handoffs.js';
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { Phase } from '../phases.js';
import { AHEAD_MAX } from '../run-queue.js';
import { compileIn } from './compile.js';
import { dispatchNames, dispatchOf, handleOf, messageNames } from './dispatch.js';
import type { DispatchedMessage, DispatchExits, DispatchScope, HeldHandler } from './dispatch.js';
import { HANDOFF_WORDS, openOf, Relayed, relayOf } from './handoffs.js';
import { frontAt, topAt } from './lists.js';
import {
  actor, blockOf, indexIn, own, SIGNALS, slotIn, slotWord, stamped, threadWord,
} from './places.js';
import { seriesOf } from './series.js';
import { EXPIRED } from './views.js';
import type { FieldsViewObject } from './views.js';

/** What turns need of a program. */
export interface TurnProgram {
  readonly code: { readonly returned?: unknown };
  readonly dispatched: readonly DispatchedMessage[];
  /** Of a behaviour with shared state. */
  readonly StateView: (new () => FieldsViewObject) | undefined;
}

/** What turns leave to their worker, whose `self` of handlers is an `S`. */
export interface TurnWorker<S> {
  /** Reductions of a turn (ACTORS-S3). */
  readonly reductions: number;
  /** By behaviour, from its first turn on this worker. */
  readonly compiled: readonly (Turns | undefined)[];
  /** By behaviour, from its first hand-off on this worker. */
  readonly relays: readonly (Relay | undefined)[];
  /** The `self` of an isolate-state actor. */
  instance(block: number): S;
  /** A `self` that shared-state actors have by turns. */
  sharedSelf(state: FieldsViewObject): S;
  /** The handler of the message in hand goes on after its turn, with the reductions left. */
  hold(index: number, self: S, held: HeldHandler, reductions: number): void;
  /** The handler has called `self.stop()`. */
  stop(index: number): void;
}

/** Handles hand-offs (`relayOf`). What a handler throws comes through. */
export type Relay = (isNested: boolean) => number;

/** See the file's header. */
export interface Turns {
  /**
   * Begins with the actor `ready` of the private block. Returns the behaviour of the next such,
   * NOBODY or HANDED. What a handler throws comes through: within a `try` its call took 12 ns more.
   */
  readonly run: (isNested: boolean) => number;
  /** Most behaviours never need theirs. */
  readonly compileRelay: () => Relay;
  /** Ends `self` and the views of a turn that threw (VIEW-1). */
  readonly abort: () => void;
}

/** Turns have taken no actor out of the run queue that has not had its turn. */
export const NOBODY = -1;
/** The present turn has made a hand-off, and is over but for its marks. */
export const HANDED = -2;

const { fromLow, fromHigh } = MessageSlot.plain;
const { plain, word } = ActorBlock;
const thread = ThreadBlock.word;

/** The turns of the behaviour with this index. */
export function compileTurns<S>(
  scope: DispatchScope,
  worker: TurnWorker<S>,
  behaviour: number,
  { code, dispatched, StateView }: TurnProgram,
): Turns {
  const { words, mail, references: { isChecked } } = scope;
  const self = StateView === undefined ? ISOLATE_SELF : sharedSelf(isChecked);
  const views = (statement: (n: number) => string): string =>
    dispatched.map(({ isValue }, n) => (isValue ? '' : statement(n))).join(' ');
  const held = `${self.renew} worker.hold(index, self, { result, view }, reductions);`;
  const stopped = `self.stopRequested = false; ${self.leave} worker.stop(index);`;
  const kept: object = Object.create({});
  const { compiled, relays } = worker;
  const constants = { words, kept, worker, compiled, relays, ...dispatchNames(scope) };
  const names = { constants, kept, worker, StateView, ...messageNames(dispatched) };
  const prologue = `const { ${Object.keys(constants).join(', ')} } = constants;`;
  // By message, from its first series. Each returns the reductions left; -1 if it ended the turn.
  const series: unknown[] = dispatched.map(() => undefined);
  const compileSeries = (n: number): unknown => (series[n] = compileIn(
    scope,
    names,
    `return function runSeries(given, index, slot, left) {
      ${prologue}
      const self = ${StateView === undefined ? 'given' : 'kept.self'};
      ${seriesBodyOf(scope, dispatched[n], n, { held, stopped })}
    };`,
  ));
  const allowSeries = `${own.seriesMask} = ${code.returned === undefined ? -1 : 0};`;
  const compileRelay = (): Relay => {
    const handle = relayedOf(scope, dispatched, self);
    const body = relayOf(mail, { behaviour, arrive: allowSeries, ...self, handle });
    return compileIn(scope, names, `return function relay(isNested) { ${prologue} ${body} };`);
  };
  return compileIn(
    scope,
    { ...names, series, compileSeries, compileRelay },
    `${self.renew} ${views((n) => `kept.view${n} = new View${n}();`)}
    function runTurns(isNested) {
      ${prologue}
      let index = ${indexIn(mail, own.ready)};
      for (;;) {
        const block = ${blockOf(mail, 'index')};
        ${beginOf(mail)}
        ${allowSeries}
        ${openOf(mail)}
        ${self.enter}
        turn: {
          ${dispatchOf(scope, dispatched, { held, stopped })}
          ${self.leave}
          ${REQUEUE}
        }
        ${endOf(mail)}
        { ${nextOf(mail, behaviour)} }
      }
    }
    function checkpoint() {}
    function abort() {
      ${self.abort} ${isChecked ? views((n) => `kept.view${n}.at = ${EXPIRED};`) : ''}
    }
    return { run: runTurns, compileRelay, abort };`,
  );
}

/** Statements that handle the series of message `n` in `slot`, with `left` reductions. */
function seriesBodyOf(
  scope: DispatchScope,
  message: DispatchedMessage,
  n: number,
  { held, stopped }: DispatchExits,
): string {
  const { mail } = scope;
  // Only values by reference make series (REFERENCE-6). `position` has gone on to the next.
  const readValue = 'view.value = values[position - 1];';
  return `const block = ${blockOf(mail, 'index')};
    const at = ${slotWord(mail, slotIn(mail, 'slot'))};
    let reductions = left | 0;
    ${message.isValue ? 'const values = references.series[slot];' : ''}
    ${seriesOf(mail, {
      stride: message.stride,
      handle: handleOf(scope, message, n, `${held} return -1;`, readValue),
      after: `if (self.stopRequested === true) { ${stopped} return -1; }`,
    })}`;
}

/** Statements that run the handler for the `form` of a hand-off. */
function relayedOf(
  scope: DispatchScope,
  messages: readonly DispatchedMessage[],
  self: SelfStatements,
): string {
  const index = indexIn(scope.mail, 'low');
  const held = `${self.renew} view.at = mail.handoffs.fill();
    worker.hold(${index}, self, { result, view }, worker.reductions - 1);
    return ${Relayed.left};`;
  const cases = messages.map((message, n) =>
    message.isValue || message.isReply || message.stride > HANDOFF_WORDS
      ? ''
      : `case ${n}: { ${handleOf(scope, message, n, held)} break; }`);
  return `switch (form & ${MESSAGE_MASK}) { ${cases.join('\n')} }
    if (self.stopRequested === true) {
      self.stopRequested = false;
      ${self.leave}
      mail.handoffs.leave();
      worker.stop(${index});
      return ${Relayed.left};
    }`;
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
  const leave = isChecked ? `kept.state.at = ${EXPIRED}; kept.self.low = 0;` : '';
  return {
    renew: 'kept.state = new StateView(); kept.self = worker.sharedSelf(kept.state);',
    enter: `const self = kept.self;
      self.low = low;
      self.high = high;
      kept.state.at = words[block + ${plain.heapWord}];`,
    leave,
    abort: `kept.self.stopRequested = false; ${leave}`,
  };
}

/** Marks the turn for the watchdog and for a successor. */
function beginOf({ threadBlock }: Mailboxes): string {
  return `const low = words[block + ${word.idLow}];
    const high = words[block + ${word.idHigh}];
    words[${threadBlock + thread.inHand}] = 0;
    words[${threadBlock + thread.turnActor}] = index;
    words[${threadBlock + thread.turnSequence}] += 1;
    ${stamped(fromLow)} = low;
    ${stamped(fromHigh)} = high;`;
}

/** What came to the remote stack during the turn is announced (NOTICE-1). */
const REQUEUE = `if (words[block + ${plain.localDebt}] < 0) mail.returnCredits(block);
  if (words[block + ${plain.mailboxHead}] !== 0) mail.schedule(index, block);
  else {
    words[block + ${plain.scheduled}] = 0;
    if (${own.handoff} === ${Handoff.made}) return ${HANDED};
  }`;

/**
 * With a call: V8 ends a worker that was told to end at calls and loops. So a turn that was too
 * long, in native code to its end, does not count as ended (ACTORS-W3).
 */
function endOf({ threadBlock }: Mailboxes): string {
  return `checkpoint();
    ${stamped(fromLow)} = ${stamped(fromHigh)} = ${own.seriesMask} = ${own.seriesLow} = 0;
    ${own.handoff} = ${Handoff.closed};
    words[${threadBlock + thread.turnSequence}] += 1;`;
}

/**
 * Takes `index` from the front or the top (RUN-QUEUE-2, -3), if its turn is a usual one and the
 * worker has nothing else to do. Turns of another behaviour are called from here, one call deep: a
 * dialogue of two then costs one direct call a round. A refill may push to the top (RING-4), so an
 * actor there that needs one is left to the worker.
 */
function nextOf(mail: Mailboxes, behaviour: number): string {
  const isLookDue = threadWord(mail, 'isLookDue');
  const stealRequest = threadWord(mail, 'stealRequest');
  return `const position = ${own.frontHead};
    const turns = (${own.turns} - 1) | 0;
    if (turns <= 0 || ${own.handled} >= ${own.budget} || (${stealRequest} | ${isLookDue}) !== 0)
      return ${NOBODY};
    let top = -1;
    if (position !== ${own.frontTail} && ${own.frontLimit} !== 0)
      index = ${indexIn(mail, frontAt('position'))};
    else {
      top = (${own.topCount} - 1) | 0;
      if (top < 0 || ${own.due} !== 0 || ${own.inRow} === ${AHEAD_MAX - 1}) return ${NOBODY};
      index = ${indexIn(mail, topAt('top'))};
    }
    const block = ${blockOf(mail, 'index')};
    if (${actor.owner} !== ${mail.thread} || ${actor.phase} !== ${Phase.running} ||
      (${actor.epoch} | ${actor.activation}) !== 0) return ${NOBODY};
    if (${actor.remoteStack} !== 0) {
      if (top >= 0) return ${NOBODY};
      mail.refill(block);
    }
    if (${SIGNALS} !== 0) return ${NOBODY};
    const behaviour = ${actor.behaviour};
    if (top < 0) ${own.frontHead} = position + 1;
    else {
      ${own.topCount} = top;
      ${own.inRow} += 1;
    }
    ${own.turns} = turns;
    if (behaviour !== ${behaviour}) {
      ${own.ready} = index;
      const other = compiled[behaviour];
      if (isNested === true || other === undefined) return behaviour;
      const next = other.run(true);
      if (next !== ${behaviour}) return next;
      index = ${indexIn(mail, own.ready)};
    }`;
}
