import { expect, test } from 'vitest';
import { Ledger } from './chaos/ledger.mjs';
import { chaosAbsence, runChaos } from './chaos/run.mjs';

test('CLUSTER-C6, CLUSTER-C7, DETOUR-1: three processes, every fault once', async ({ skip }) => {
  skip(chaosAbsence !== undefined, chaosAbsence);
  const lines = [];
  const say = (line) => lines.push(line);
  const { violations, counts } =
    await runChaos({ nodes: 3, seconds: 0, seed: 1, transport: 'tcp', say });
  expect(violations.length === 0 ? [] : [...lines, ...violations]).toEqual([]);
  expect(counts.holders).toBeGreaterThan(1);
  expect(counts.calls).toBeGreaterThan(100);
  expect(lines).toContainEqual(expect.stringMatching(/stopped: .*EFBIG/));
}, 300_000);

const entry = (kind) => (index, command) => ({ kind, index, command });
const [acknowledged, read] = [entry('acknowledged'), entry('read')];
const turn = (epoch, atMs) => ({ kind: 'turn', epoch, atMs });
const call = (epoch, round) => ({ kind: 'call', key: 'k', from: 'c', epoch, round });

test.each([
  ['b has lost the acknowledged command 1', [acknowledged(1, 'x')], [read(2, 'y')]],
  ['b has y at 1, and others have not', [acknowledged(1, 'x')], [read(1, 'y')]],
  ['b has x at 2, and others have not', [acknowledged(1, 'x')], [read(1, 'x'), read(2, 'x')]],
  ['b and a held epoch 1', [turn(1, 10)], [turn(1, 20)]],
  ['a had a turn of epoch 1 after a later one began', [turn(1, 10), turn(1, 30)], [turn(2, 20)]],
  ['k had from c the call 4 after 4', [call(1, 4), call(1, 4)], []],
  ['k had from c the call 4 after 5', [call(1, 5), call(1, 4)], []],
  ['k had from c the call 5 in epoch 2, out of order', [call(2, 5)], [call(1, 4), call(1, 5)]],
  ['b and a held k in epoch 1', [call(1, 4)], [call(1, 5)]],
])('the ledger finds that %s', (sentence, ofA, ofB) => {
  const ledger = new Ledger();
  for (const report of ofA) ledger.take('a', report);
  for (const report of ofB) ledger.take('b', report);
  expect(ledger.violations()).toEqual([sentence]);
});
