import { expect, onTestFinished, test, vi } from 'vitest';
import { openBarrier, passBarrier } from './barrier.js';

const wordOf = (value = 0): Int32Array => new Int32Array(new SharedArrayBuffer(4)).fill(value);

/** What other threads do while this one waits. */
function meanwhile(act: () => void, outcome: 'ok' | 'timed-out'): void {
  const wait = vi.spyOn(Atomics, 'wait').mockImplementation(() => {
    act();
    return outcome;
  });
  onTestFinished(() => wait.mockRestore());
}

test.each([
  [0, 'ok'], [2 ** 31 - 1, 'ok'], [-1, 'timed-out'],
] as const)('BARRIER-1: after the word %i the last wakes all, and they pass: %s', (word, how) => {
  const words = wordOf(word);
  const round = openBarrier(words, 3);
  const notify = vi.spyOn(Atomics, 'notify');
  onTestFinished(() => notify.mockRestore());
  const passed: boolean[] = [];
  const come = (): void => void passed.push(passBarrier(words, round));
  meanwhile(come, how);
  come();
  expect(passed).toEqual([true, true, true]);
  expect(notify).toHaveBeenCalledOnce();
  expect(passBarrier(words, round)).toBe(false);
});

test('BARRIER-1: who comes to an earlier round does not count', () => {
  const words = wordOf();
  const earlier = openBarrier(words, 2);
  const round = openBarrier(words, 2);
  meanwhile(() => expect(passBarrier(words, earlier)).toBe(false), 'timed-out');
  expect(passBarrier(words, round)).toBe(false);
});

test('BARRIER-2: who comes after another has given up does not pass', () => {
  const words = wordOf();
  const round = openBarrier(words, 2);
  expect([passBarrier(words, round), passBarrier(words, round)]).toEqual([false, false]);
  expect(passBarrier(words, openBarrier(words, 1))).toBe(true);
});

test.each([0, 1.5, 2_048, Number.NaN])('refuses %d parties', (parties) => {
  expect(() => openBarrier(wordOf(), parties)).toThrow('it must have 1 to 2047');
});
