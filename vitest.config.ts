import { defineConfig } from 'vitest/config';

const EXCLUDE = ['**/dist/**', '**/node_modules/**', 'native/build*/**'];
const SOURCE = { resolve: { conditions: ['@ganglion/source', 'node', 'import', 'default'] } };

/** Of projects whose files compute on one thread and wait for little. */
const COMPUTING = {
  maxWorkers: 2,
  // Or each use of `assert` goes through a proxy, which is half of a simulation's time.
  deps: { interopDefault: false },
};

/** What is polled for may need a new thread or process, on a busy machine. */
const PATIENT = { expect: { poll: { timeout: 10_000 } } };

const UNIT = {
  include: ['{packages/*,examples/*}/src/**/*.test.ts', 'tools/**/*.test.{ts,mjs}'],
  exclude: [
    ...EXCLUDE,
    '**/*.{threads,explore,sim,devices,e2e}.test.{ts,mjs}',
    'packages/gpu/src/**/*.conformance.test.ts',
    'examples/custom-backend/src/*.conformance.test.ts',
  ],
  ...COMPUTING,
  ...PATIENT,
  // A limit for what hangs, not for a busy machine.
  testTimeout: 30_000,
};

/** Unit tests that change or measure their process: addon, environment, globals, memory. */
const ISOLATED = [
  'native/src/**/*.test.ts',
  '{packages/app,examples/custom-kernel}/src/**/*.test.ts',
  'packages/gpu/src/{cpu,device,collectives,dawn}/*.test.ts',
  'packages/gpu/src/{views-in-place,lowering/attention}.test.ts',
  'packages/actors/src/devices/*.test.ts',
  'packages/actors/src/continuations.test.ts',
  'packages/memory/src/word-atomics.test.ts',
  // Several times slower in a process that others have used.
  'packages/memory/src/slot-pool.test.ts',
  'packages/runtime/src/**/*.test.ts',
  'tools/**/*.test.{ts,mjs}',
];

/**
 * One project a suite; budgets are in tools/test/suites.mjs. `unit`, `kits` and `simulation`
 * resolve the workspace's packages to their sources; explorations of interleavings are simulations
 * of threads (`*.explore.test.ts`). `threads` and `processes` resolve packages to `dist`, because
 * Node 20 starts no worker thread from TypeScript: a thread test imports its own package by its
 * published name, and the build has run before (tools/bootstrap.mjs).
 */
export default defineConfig({
  test: {
    tags: [{ name: 'long', description: 'Left out of `npm test`; `npm run verify` runs them.' }],
    projects: [
      {
        ssr: SOURCE,
        // A process and its imports take longer than most of these files.
        test: { ...UNIT, name: 'unit', exclude: [...UNIT.exclude, ...ISOLATED], isolate: false },
      },
      { ssr: SOURCE, test: { ...UNIT, name: 'isolated', include: ISOLATED } },
      {
        test: {
          name: 'threads',
          include: ['{packages/*,native,examples/*}/src/**/*.threads.test.ts'],
          exclude: EXCLUDE,
          pool: 'forks',
          fileParallelism: false,
          ...PATIENT,
          testTimeout: 30_000,
          hookTimeout: 30_000,
        },
      },
      {
        ssr: SOURCE,
        test: {
          name: 'simulation',
          include: ['packages/*/src/**/*.{explore,sim}.test.ts'],
          exclude: EXCLUDE,
          ...COMPUTING,
          // What a schedule makes is garbage after it.
          execArgv: ['--min-semi-space-size=64'],
          testTimeout: 60_000,
        },
      },
      {
        ssr: SOURCE,
        test: {
          name: 'kits',
          include: ['packages/gpu/src/**/*.conformance.test.ts'],
          exclude: EXCLUDE,
          ...COMPUTING,
          testTimeout: 60_000,
        },
      },
      {
        ssr: SOURCE,
        test: {
          // The whole kits on every device: part of `npm run verify` alone.
          name: 'devices',
          include: [
            'packages/gpu/src/**/*.devices.test.ts',
            'tools/**/*.devices.test.{ts,mjs}',
            'examples/custom-backend/src/*.conformance.test.ts',
          ],
          exclude: EXCLUDE,
          testTimeout: 60_000,
        },
      },
      {
        test: {
          name: 'processes',
          include: ['{tools,examples}/**/*.e2e.test.{ts,mjs}'],
          exclude: EXCLUDE,
          pool: 'forks',
          maxWorkers: 2,
          ...PATIENT,
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
    ],
  },
});
