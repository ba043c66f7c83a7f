import { expect, test } from 'vitest';
import { GOALS, resultsTable } from './results-table.mjs';

const line = (subject, value, more) => ({
  subject, value, unit: 'u', intended: 100, completed: 100, samples: 3, note: 'v1; more',
  check: 'weights ab', ...more,
});
const verdicts = (run) => resultsTable(run).trim().split('\n').slice(2)
  .map((row) => row.split(' | ').slice(2, 4));

test('a goal is met by completed work alone', () => {
  const lines = {
    'gemm/bf16-4096': [line('ganglion', 96), line('cublaslt', 100)],
    'gemm/bf16-8192': [line('ganglion', 94), line('cublaslt', 100)],
    'attention/bf16': [line('ganglion', 2, { completed: 0 }), line('pytorch', 1)],
    'train/gpt2-124m': [line('ganglion', 5), { subject: 'pytorch', skipped: 'install it' }],
    'dispatch/launch-cuda': [line('ganglion', 20_500), line('ganglion', 1)],
  };
  expect(verdicts({ kit: { status: 1, passed: 9, failed: 1, skipped: 0 }, lines })).toEqual([
    ['9 passed, 1 failed, 0 skipped', 'no'],
    ['0.960: 96 against 100 u (v1)', 'yes'],
    ['0.940: 94 against 100 u (v1)', 'no'],
    ['ganglion failed', 'no'],
    ['not measured (install it); ours 5 u', ''],
    ['20.5 µs', 'no'],
    ['4 runs of 100 steps: weights ab', 'yes'],
  ]);
});

test('equal weights of runs that were meant to be short are no verdict', () => {
  const short = [line('ganglion', 5, { intended: 12, completed: 12 })];
  const lines = Object.fromEntries(GOALS.map(({ bench }) => [bench, short]));
  expect(verdicts({ kit: {}, lines }).at(-1)).toEqual(['4 runs of 12 steps: weights ab', '']);
});

test('without a run nothing is measured', () => {
  expect(verdicts()).toEqual(Array.from({ length: 7 }, () => ['not measured', '']));
});
