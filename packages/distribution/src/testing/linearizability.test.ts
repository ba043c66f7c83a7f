import { describe, expect, test } from 'vitest';

import { historyRecorder } from './history.js';
import type { Operation } from './history.js';
import { checkLinearizable } from './linearizability.js';
import { keyValueModel, registerModel } from './model.js';
import type { KeyValueInput, Model, RegisterInput, RegisterOutput } from './model.js';

type Input = RegisterInput<number>;
type Output = RegisterOutput<number>;

const read: Input = { kind: 'read' };
const remove: Input = { kind: 'delete' };
const write = (value: number): Input => ({ kind: 'write', value });
const swap = (expected: number | undefined, value: number): Input => (
  { kind: 'compareAndSet', expected, value }
);

const of = (key: string, input: Input): KeyValueInput<number> => ({ ...input, key });

/** An operation that lasted from one time to another. */
function done<I>(client: string, from: number, to: number, input: I, output?: Output) {
  const outcome = { kind: 'returned', at: to, output } as const;
  return { client, input, calledAt: from, outcome };
}

function lost<I>(client: string, from: number, input: I): Operation<I, Output> {
  return { client, input, calledAt: from, outcome: { kind: 'unknown' } };
}

function failed<I>(client: string, from: number, input: I): Operation<I, Output> {
  return { client, input, calledAt: from, outcome: { kind: 'failed' } };
}

type History = readonly Operation<Input, Output>[];

const good: readonly [string, History][] = [
  ['nothing happened', []],
  ['a read during a write sees the value before it', [
    done('a', 0, 3, write(1)), done('b', 1, 2, read, undefined),
  ]],
  ['a read during a write sees its value', [
    done('a', 0, 3, write(1)), done('b', 1, 2, read, 1),
  ]],
  ['the later of two overlapping writes takes effect first', [
    done('a', 0, 3, write(1)), done('b', 1, 2, write(2)), done('a', 4, 5, read, 1),
  ]],
  ['operations that touch at one instant overlap', [
    done('a', 0, 1, write(1)), done('b', 1, 2, read, undefined),
  ]],
  ['a history is not in the order of its calls', [
    done('b', 2, 3, read, 1), done('a', 0, 1, write(1)),
  ]],
  ['a write that never returned is never seen', [
    lost('a', 0, write(1)), done('b', 1, 2, read, undefined),
  ]],
  ['a write that never returned is seen', [
    lost('a', 0, write(1)), done('b', 1, 2, read, 1),
  ]],
  ['a write that never returned takes effect after others that came later', [
    lost('a', 0, write(1)), done('b', 1, 2, write(2)), done('b', 3, 4, read, 2),
    done('b', 5, 6, read, 1),
  ]],
  ['of two operations that never returned, the one that can come early does', [
    lost('a', 0, write(1)), lost('b', 0, swap(undefined, 1)), done('c', 1, 2, read, 1),
    done('c', 3, 4, write(5)), done('c', 5, 6, read, 1),
  ]],
  ['a write changes nothing at first, and is needed again later', [
    done('a', 0, 1, write(5)), done('a', 2, 9, write(5)), done('b', 2, 8, write(7)),
    done('a', 10, 11, read, 5),
  ]],
  ['a compare-and-set finds what a delete left', [
    done('a', 0, 1, write(1)), done('a', 2, 3, remove), done('b', 4, 5, swap(undefined, 2), true),
    done('a', 6, 7, read, 2),
  ]],
];

const bad: readonly [string, History][] = [
  ['a read after a completed write sees the value before it', [
    done('a', 0, 1, write(1)), done('b', 2, 3, read, undefined),
  ]],
  ['two clients see two writes in opposite orders', [
    done('a', 0, 9, write(1)), done('b', 0, 9, write(2)),
    done('c', 1, 2, read, 1), done('c', 5, 6, read, 2),
    done('d', 3, 4, read, 2), done('d', 7, 8, read, 1),
  ]],
  ['an update is lost: two compare-and-sets find the same value', [
    done('a', 0, 1, write(1)), done('a', 2, 4, swap(1, 2), true), done('b', 3, 5, swap(1, 3), true),
  ]],
  ['a compare-and-set misses a value that was there all the time', [
    done('a', 0, 1, write(1)), done('b', 2, 3, swap(1, 2), false),
  ]],
  ['a read sees a value before it is written', [
    done('b', 0, 1, read, 1), done('a', 2, 3, write(1)),
  ]],
  ['a read sees a write that never returned before it is called', [
    done('b', 0, 1, read, 1), lost('a', 2, write(1)),
  ]],
  ['a write that never returned is seen and then unseen', [
    lost('a', 0, write(1)), done('b', 1, 2, read, 1), done('b', 3, 4, read, undefined),
  ]],
  ['a write that never returned takes effect twice', [
    lost('a', 0, write(1)), done('b', 1, 2, read, 1), done('b', 3, 4, write(2)),
    done('b', 5, 6, read, 1),
  ]],
  ['a compare-and-set that never returned is seen, but could not find its value', [
    lost('a', 0, swap(7, 1)), done('b', 1, 2, read, 1),
  ]],
  ['a write that failed is seen', [
    failed('a', 0, write(1)), done('b', 1, 2, read, 1),
  ]],
  ['a deleted value is read', [
    done('a', 0, 1, write(1)), done('a', 2, 3, remove), done('b', 4, 5, read, 1),
  ]],
];

describe('a register', () => {
  test.for(good)('is linearizable: %s', ([, history]) => {
    expect(checkLinearizable(registerModel<number>(), history).linearizable).toBe(true);
  });

  test.for(bad)('is not linearizable: %s', ([, history]) => {
    expect(checkLinearizable(registerModel<number>(), history).linearizable).toBe(false);
  });

  test('the order has an operation that never returned only if others saw it', () => {
    const seen = lost('a', 0, write(1));
    const reads = done('b', 2, 3, read, 1);
    const history = [seen, lost('c', 1, write(2)), reads, failed('d', 4, write(3))];
    expect(checkLinearizable(registerModel<number>(), history)).toEqual({
      linearizable: true, order: [seen, reads],
    });
  });

  test('the account says how far an order goes and what does not fit', () => {
    const first = done('a', 0, 1, write(1));
    const second = lost('b', 2, write(2));
    const third = done('c', 3, 4, read, 2);
    const stale = done('a', 5, 7, read, 1);
    const wrong = done('c', 6, 8, swap(2, 3), false);
    const history = [first, second, third, stale, wrong, done('a', 9, 10, read, 2)];
    const verdict = checkLinearizable(registerModel<number>(), history);
    expect(verdict).toEqual({
      linearizable: false,
      order: [first, second, third],
      misfits: [{ operation: stale, expected: 2 }, { operation: wrong, expected: true }],
      account: [
        'not linearizable: the longest order has 3 operations',
        "  a: { kind: 'write', value: 1 } returned undefined",
        "  b: { kind: 'write', value: 2 } never returned",
        "  c: { kind: 'read' } returned 2",
        'after it the state is 2, and none of these fits',
        "  a: { kind: 'read' } returned 1, must return 2",
        "  c: { kind: 'compareAndSet', expected: 2, value: 3 } returned false, must return true",
      ].join('\n'),
    });
  });
});

describe('a key-value store', () => {
  test('is linearizable where each key is, in an order that keeps real time between keys', () => {
    const x1 = done('a', 0, 1, of('x', write(1)));
    const y1 = done('b', 2, 3, of('y', write(1)));
    const y2 = done('b', 4, 5, of('y', read), 1);
    const x2 = done('a', 6, 7, of('x', read), 1);
    expect(checkLinearizable(keyValueModel<number>(), [x1, x2, y1, y2])).toEqual({
      linearizable: true, order: [x1, y1, y2, x2],
    });
  });

  test('is not linearizable where one key is not', () => {
    const verdict = checkLinearizable(keyValueModel<number>(), [
      done('a', 0, 1, of('x', write(1))), done('b', 2, 3, of('y', write(1))),
      done('a', 4, 5, of('x', read), 1), done('b', 6, 7, of('y', read), undefined),
    ]);
    expect(verdict.linearizable).toBe(false);
  });
});

test('a model can be any object: a queue gives each job once, in order', () => {
  const queue: Model<readonly string[], string | undefined, string | undefined> = {
    initial: [],
    step: (jobs, job) => (
      job === undefined
        ? { state: jobs.slice(1), output: jobs[0] }
        : { state: [...jobs, job], output: undefined }
    ),
    key: (jobs) => jobs.join(),
  };
  const check = (...jobs: string[]): boolean | undefined => {
    const recorder = historyRecorder<string | undefined, string | undefined>();
    const puts = [recorder.call('a', 'x'), recorder.call('b', 'y')];
    for (const put of puts) put.return(undefined);
    for (const job of jobs) recorder.call('c', undefined).return(job);
    return checkLinearizable(queue, recorder.history()).linearizable;
  };
  expect([check('x', 'y'), check('y', 'x'), check('x', 'x')]).toEqual([true, true, false]);
});

describe('limits', () => {
  // Each is decided by one of the two searches only.
  test.each([
    ['first and returned last', 0, 50],
    ['last and returned first', 29, 35],
  ])('a write that was called %s does not use up the steps', (_name, winner, returnedAt) => {
    const history = Array.from({ length: 30 }, (_, n) => ({
      client: `writer ${n}`,
      input: { kind: 'write', value: n },
      calledAt: n,
      outcome: { kind: 'returned', at: n === winner ? returnedAt : 40, output: undefined },
    } as const));
    const last = {
      client: 'reader', input: { kind: 'read' }, calledAt: 60,
      outcome: { kind: 'returned', at: 61, output: winner },
    } as const;
    const verdict = checkLinearizable(registerModel<number>(), [...history, last], {
      stepsMax: 10_000,
    });
    expect(verdict.linearizable && verdict.order.slice(-2)).toEqual([history[winner], last]);
  });

  test('a check that runs out of steps is undecided', () => {
    const history = [
      done('a', 0, 1, write(1)), done('b', 2, 3, write(2)), done('b', 4, 5, read, 2),
    ];
    expect(checkLinearizable(registerModel<number>(), history, { stepsMax: 2 })).toEqual({
      linearizable: undefined,
      account: 'undecided after two searches of 2 steps, the last with 1 of 3 operations ordered',
    });
  });

  test('LINEARIZATION-2: many writes that never returned do not multiply the orders', () => {
    const writes = Array.from({ length: 40 }, (_, value) => lost(`w${value}`, 0, write(value)));
    const reads = Array.from({ length: 10 }, (_, index) => (
      done('r', 2 * index + 1, 2 * index + 2, read, index)
    ));
    const history = [...writes, ...reads, done('r', 30, 31, read, 0)];
    const verdict = checkLinearizable(registerModel<number>(), history, { stepsMax: 100_000 });
    expect(verdict.linearizable).toBe(false);
  });

  test('LINEARIZATION-3: reads that overlap do not multiply the orders', () => {
    const reads = Array.from({ length: 40 }, (_, index) => done(`r${index}`, 0, 1, read));
    const history = [...reads, done('r', 2, 3, read, 1)];
    const verdict = checkLinearizable(registerModel<number>(), history, { stepsMax: 10_000 });
    expect(verdict.linearizable).toBe(false);
  });

  test('impossible times and options are refused', () => {
    const refused: readonly [string, History, object][] = [
      ['a called at 1 and returned at 0', [done('a', 1, 0, read)], {}],
      ['a called at NaN, must be a finite time', [done('a', NaN, 0, read)], {}],
      ['stepsMax is 0', [], { stepsMax: 0 }],
      ['unknown option steps', [], { steps: 1 }],
    ];
    for (const [message, history, options] of refused) {
      expect(() => checkLinearizable(registerModel<number>(), history, options)).toThrow(message);
    }
  });
});
