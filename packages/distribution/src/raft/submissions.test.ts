import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { decode } from '../binary.js';
import { commandForm } from './forms.js';
import { Submissions } from './submissions.js';

const OPTIONS = { tickMs: 50, leaseMs: 10_000, leaseWaitersMax: 1 };

it('a batch holds what is proposed until it is due, up to the size of one command', () => {
  const { clock } = virtualTime();
  const submissions =
    new Submissions({ ...OPTIONS, clock, commandBytesMax: 16, pendingMax: 9 });
  submissions.begin({ node: 'a', boot: 1 });
  const results: unknown[] = [];
  const caller = { resolve: (index: number) => results.push(index), reject: results.push };
  for (let n = 0; n < 5; n += 1) submissions.propose(new Uint8Array(6), caller);
  const counts = submissions.due('b').map((bytes) => {
    const command = decode(commandForm, bytes);
    return command.kind === 'commands' ? command.data.count : command.kind;
  });
  expect(counts).toEqual([2, 2, 1]);
  submissions.settleDone(2, 9);
  expect(results).toEqual([8, 9]);
  submissions.propose(new Uint8Array(6), caller);
  expect(submissions.due('b')).toHaveLength(1);
  expect(submissions.due('c')).toHaveLength(3);
});

it.each([['slow', 0], ['lost', 2]])('SUBMISSIONS-1: of a %s backlog, %i go again', (how, n) => {
  const { clock } = virtualTime();
  const submissions =
    new Submissions({ ...OPTIONS, clock, commandBytesMax: 50_000, pendingMax: 9 });
  const propose = (): void =>
    submissions.propose(new Uint8Array(50_000), { resolve: () => 0, reject: () => 0 });
  submissions.begin({ node: 'a', boot: 1 });
  propose();
  propose();
  expect(submissions.due('b')).toHaveLength(2);
  for (let round = 0; round < 3; round += 1) {
    for (let tick = 0; tick < 100; tick += 1) submissions.tick();
    expect(submissions.due('b').map((bytes) => decode(commandForm, bytes)))
      .toMatchObject([{ kind: 'renew', ticket: 3 }]);
  }
  expect(submissions.concernsLeases).toBe(false);
  propose();
  expect(submissions.due('b')).toHaveLength(1);
  for (const ticket of how === 'slow' ? [1, 2, 3] : [1, 3]) submissions.done(ticket);
  expect(submissions.due('b')).toHaveLength(n);
});

it('CONSENSUS-6: a claim that is taken back gets no lease, and leaves its room', () => {
  const { clock } = virtualTime();
  const submissions =
    new Submissions({ ...OPTIONS, clock, commandBytesMax: 9, pendingMax: 1 });
  const caller = { resolve: () => 0, reject: () => 0 };
  submissions.begin({ node: 'a', boot: 1 });
  for (const claim of [1, 3]) {
    submissions.add({ kind: 'acquire', name: 'x', leaseMs: 1, waitersMax: 1 }, caller);
    expect(submissions.cancel('x', caller)).toBe(true);
    expect([submissions.grant(claim, 1), submissions.hasClaims]).toEqual([false, false]);
    submissions.settleDone(claim + 1, 0);
  }
});

function withBacklog(commands: number) {
  const { clock } = virtualTime();
  const submissions =
    new Submissions({ ...OPTIONS, clock, commandBytesMax: 2 ** 20, pendingMax: 9_999 });
  const caller = { resolve: () => 0, reject: () => 0 };
  submissions.begin({ node: 'a', boot: 1 });
  for (let n = 0; n < commands; n += 1) submissions.propose(new Uint8Array(2 ** 20), caller);
  const due = (leader: string): unknown[] => submissions.due(leader).map((bytes) =>
    decode(commandForm, bytes)).map((command) => 'ticket' in command && command.ticket);
  return { submissions, caller, due };
}

it('WINDOW-1: 8 MiB are on their way, to a new leader too, and a renewal does not wait', () => {
  const { submissions, caller, due } = withBacklog(12);
  expect([due('b'), due('b'), submissions.isDue]).toEqual([[1, 2, 3, 4, 5, 6, 7, 8], [], false]);
  submissions.done(1);
  expect([submissions.isDue, due('b')]).toEqual([true, [9]]);
  submissions.add({ kind: 'renew' }, caller);
  expect([due('b'), due('c')]).toEqual([[13], [2, 3, 4, 5, 6, 7, 8, 9, 13]]);
});

it('WINDOW-1: of small ones 1,024; one that is taken back leaves its room', () => {
  const { submissions, caller, due } = withBacklog(0);
  for (let n = 0; n < 2_000; n += 1) {
    submissions.add({ kind: 'acquire', name: `${n}`, leaseMs: 1, waitersMax: 1 }, caller);
  }
  expect(due('b')).toHaveLength(1_024);
  for (const name of ['0', '1024']) submissions.cancel(name, caller);
  expect(due('b')).toEqual([1_026]);
});

it('SUBMISSIONS-1: what waited for room while the renewal went is not taken for lost', () => {
  const { submissions, due } = withBacklog(10);
  due('b');
  for (let tick = 0; tick < 40; tick += 1) submissions.tick();
  expect(due('b')).toEqual([11]);
  for (let ticket = 1; ticket <= 8; ticket += 1) submissions.done(ticket);
  expect(due('b')).toEqual([9, 10]);
  submissions.done(11);
  expect(due('b')).toEqual([]);
});

it('WINDOW-1: a withdrawal does not wait, and a renewal that goes again takes no more room', () => {
  const { submissions, caller, due } = withBacklog(10);
  submissions.add({ kind: 'withdraw', kept: [] }, caller);
  expect(due('b').slice(-2)).toEqual([8, 11]);
  for (let tick = 0; tick < 200 * 40; tick += 1) {
    submissions.tick();
    due('b');
  }
  submissions.done(1);
  expect(due('b')).toEqual([9]);
});

it.each([[10, 40], [50, 40], [100, 20]])('with ticks of %i ms a renewal goes again after %i', (
  tickMs, ticks,
) => {
  const { clock } = virtualTime();
  const submissions = new Submissions({
    ...OPTIONS, tickMs, clock, commandBytesMax: 16, pendingMax: 9,
  });
  submissions.begin({ node: 'a', boot: 1 });
  submissions.add({ kind: 'renew' }, { resolve: () => undefined, reject: () => undefined });
  submissions.due('b');
  const passed = Array.from({ length: ticks }, () => {
    submissions.tick();
    return submissions.due('b').length;
  });
  expect(passed.indexOf(1)).toBe(ticks - 1);
});

it('SOURCE-4: tells in ticks how long the oldest waits that has not taken effect', () => {
  const { clock, advance } = virtualTime();
  const submissions = new Submissions({ ...OPTIONS, clock, commandBytesMax: 9, pendingMax: 9 });
  submissions.begin({ node: 'a', boot: 1 });
  for (const ms of [500, 100]) {
    submissions.add({ kind: 'renew' }, { resolve: () => 0, reject: () => 0 });
    advance(ms);
  }
  const ticks = [0, 1, 2].map((ticket) => {
    submissions.done(ticket);
    return submissions.awaitedTicks;
  });
  expect(ticks).toEqual([12, 2, 0]);
});
