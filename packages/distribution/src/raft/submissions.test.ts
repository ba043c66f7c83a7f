import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { decode } from '../binary.js';
import { commandForm } from './forms.js';
import { Submissions } from './submissions.js';

it('a batch holds what is proposed until it is due, up to the size of one command', () => {
  const { clock } = virtualTime();
  const submissions =
    new Submissions({ clock, commandBytesMax: 16, pendingMax: 9, leaseWaitersMax: 1 });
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
    new Submissions({ clock, commandBytesMax: 50_000, pendingMax: 9, leaseWaitersMax: 1 });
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
    new Submissions({ clock, commandBytesMax: 9, pendingMax: 1, leaseWaitersMax: 1 });
  const caller = { resolve: () => 0, reject: () => 0 };
  submissions.begin({ node: 'a', boot: 1 });
  for (const claim of [1, 3]) {
    submissions.add({ kind: 'acquire', name: 'x', leaseMs: 1, waitersMax: 1 }, caller);
    expect(submissions.cancel('x', caller)).toBe(true);
    expect([submissions.grant(claim, 1), submissions.hasClaims]).toEqual([false, false]);
    submissions.settleDone(claim + 1, 0);
  }
});
