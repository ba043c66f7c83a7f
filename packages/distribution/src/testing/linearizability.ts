/**
 * Whether a history could have come from an object that does one operation at a time, each between
 * its call and its return (Herlihy and Wing, 1990).
 */
import assert from 'node:assert/strict';
import { inspect } from 'node:util';

import { refuseUnknownKeys, requireInteger } from '../options.js';
import type { Operation } from './history.js';
import { linearize } from './linearization.js';
import type { Linearization, Preference } from './linearization.js';
import type { Model } from './model.js';

/** How far a check goes. */
export interface LinearizabilityOptions {
  /**
   * Steps before a search gives up: of the model, and comparisons with orders tried before. Then
   * a second has as many, which guesses otherwise: one bad guess early on can cost them all.
   * @default 1000000
   */
  readonly stepsMax?: number;
}

/** Defaults of `LinearizabilityOptions`. */
export const linearizabilityDefaults: Required<LinearizabilityOptions> = Object.freeze({
  stepsMax: 1_000_000,
});

/** An operation that cannot come next, with what it would have to return. */
export interface Misfit<Input, Output> {
  readonly operation: Operation<Input, Output>;
  readonly expected: Output;
}

/** What a check found. Only a proof makes `linearizable` true or false. */
export type LinearizabilityVerdict<Input, Output> =
  | {
    readonly linearizable: true;
    /** Every returned operation, and the unknown ones that took effect in this order. */
    readonly order: readonly Operation<Input, Output>[];
  }
  | {
    readonly linearizable: false;
    /** The longest order found; of one part, if the model has parts. */
    readonly order: readonly Operation<Input, Output>[];
    /** The returned operations of which one would have to come next. */
    readonly misfits: readonly Misfit<Input, Output>[];
    /** The same in words. */
    readonly account: string;
  }
  | {
    /** Undecided: the steps ran out. */
    readonly linearizable: undefined;
    readonly account: string;
  };

/** How many operations `account` quotes from the end of the longest order. */
const QUOTED_MAX = 5;

function words(value: unknown): string {
  return inspect(value, { breakLength: Infinity, maxStringLength: 100, maxArrayLength: 10 });
}

function lineOf({ client, input, outcome }: Operation<unknown, unknown>): string {
  const end = outcome.kind === 'returned' ? `returned ${words(outcome.output)}` : 'never returned';
  return `  ${client}: ${words(input)} ${end}`;
}

function requireTimes({ client, calledAt, outcome }: Operation<unknown, unknown>): void {
  assert(Number.isFinite(calledAt), `${client} called at ${calledAt}, must be a finite time`);
  if (outcome.kind !== 'returned') return;
  assert(outcome.at >= calledAt, `${client} called at ${calledAt} and returned at ${outcome.at}`);
}

function misfitsOf<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  { order, state }: Linearization<State, Input, Output>,
): Misfit<Input, Output>[] {
  const ordered = new Set(order);
  const left = operations.filter((operation) => !ordered.has(operation));
  const returns = left.map(({ outcome }) => (outcome.kind === 'returned' ? outcome.at : Infinity));
  const returnedAtMin = returns.reduce((a, b) => Math.min(a, b));
  return left
    .filter(({ calledAt, outcome }) => outcome.kind === 'returned' && calledAt <= returnedAtMin)
    .map((operation) => ({ operation, expected: model.step(state, operation.input).output }));
}

function accountOf<State, Input, Output>(
  { order, state }: Linearization<State, Input, Output>, misfits: readonly Misfit<Input, Output>[],
): string {
  return [
    `not linearizable: the longest order has ${order.length} operations`,
    ...(order.length > QUOTED_MAX ? ['  …'] : []),
    ...order.slice(-QUOTED_MAX).map(lineOf),
    `after it the state is ${words(state)}, and none of these fits`,
    ...misfits.map(({ operation, expected }) => (
      `${lineOf(operation)}, must return ${words(expected)}`
    )),
  ].join('\n');
}

/** Operations that may have taken effect, by the part of the object that they concern. */
function partsOf<State, Input, Output>(
  model: Model<State, Input, Output>, history: readonly Operation<Input, Output>[],
): Iterable<readonly Operation<Input, Output>[]> {
  const parts = new Map<unknown, Operation<Input, Output>[]>();
  for (const operation of history) {
    if (operation.outcome.kind === 'failed') continue;
    const part = model.part?.(operation.input);
    const operations = parts.get(part);
    if (operations === undefined) parts.set(part, [operation]);
    else operations.push(operation);
  }
  return parts.values();
}

/**
 * Operations of parts that do not affect each other, in one order: each part's own, and as the
 * clock has it between parts.
 */
function merge<Input, Output>(
  orders: readonly (readonly Operation<Input, Output>[])[],
): Operation<Input, Output>[] {
  const placed = orders.flatMap((order) => {
    let at = -Infinity;
    return order.map((operation) => {
      at = Math.max(at, operation.calledAt);
      return { at, operation };
    });
  });
  return placed.toSorted((a, b) => a.at - b.at).map(({ operation }) => operation);
}

function search<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  stepsMax: number,
  preference: Preference,
): LinearizabilityVerdict<Input, Output> {
  const orders: (readonly Operation<Input, Output>[])[] = [];
  let stepsLeft = stepsMax;
  for (const operations of partsOf(model, history)) {
    const found = linearize(model, operations, stepsLeft, preference);
    const { order, steps } = found;
    if (found.end === 'undecided') {
      const account = `undecided after two searches of ${stepsMax} steps, the last with `
        + `${order.length} of ${operations.length} operations ordered`;
      return { linearizable: undefined, account };
    }
    if (found.end === 'stuck') {
      const misfits = misfitsOf(model, operations, found);
      return { linearizable: false, order, misfits, account: accountOf(found, misfits) };
    }
    orders.push(order);
    stepsLeft -= steps;
  }
  return { linearizable: true, order: merge(orders) };
}

/**
 * Checks a history, given in any order. Failed operations took no effect and are left out.
 * @throws AssertionError for a time that is not finite, or a return before its call.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 */
export function checkLinearizable<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  options: LinearizabilityOptions = {},
): LinearizabilityVerdict<Input, Output> {
  refuseUnknownKeys('checkLinearizable', options, Object.keys(linearizabilityDefaults));
  const { stepsMax } = { ...linearizabilityDefaults, ...options };
  requireInteger('stepsMax', stepsMax, { min: 1, max: 2 ** 30 });
  history.forEach(requireTimes);
  const verdict = search(model, history, stepsMax, 'call');
  return verdict.linearizable === undefined ? search(model, history, stepsMax, 'return') : verdict;
}
