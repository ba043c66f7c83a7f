import { defineConfig } from 'vitest/config';
import type { TestProjectInlineConfiguration } from 'vitest/config';
import { builtCode } from './tools/test/built-code.mjs';

type Options = NonNullable<TestProjectInlineConfiguration['test']>;

const EXCLUDE = ['**/dist/**', '**/node_modules/**', 'native/build*/**'];

const project = ({ exclude = [], ...options }: Options): TestProjectInlineConfiguration => ({
  plugins: [builtCode],
  test: {
    exclude: [...EXCLUDE, ...exclude],
    server: { deps: { external: [/\/dist\//] } },
    // Or each use of `assert` goes through a proxy.
    deps: { interopDefault: false },
    // Tests stay on loopback, and every process of Node would first read these, for 0.17 s.
    env: { NODE_EXTRA_CA_CERTS: '' },
    maxWorkers: 2,
    // A limit for what hangs, not for a busy machine.
    testTimeout: 60_000,
    // What is polled for may need a new thread or process.
    expect: { poll: { timeout: 10_000 } },
    ...options,
  },
});

/** What other projects than `unit` and `isolated` have. */
const OTHERS = [
  '**/*.{threads,explore,sim,devices,e2e}.test.{ts,mjs}',
  'packages/gpu/src/**/*.conformance.test.ts',
  'examples/custom-backend/src/*.conformance.test.ts',
];

/** Unit tests that change or measure their process: addon, environment, globals, memory. */
const ISOLATED = [
  'native/src/**/*.test.ts',
  '{packages/app,examples/custom-kernel}/src/**/*.test.ts',
  'packages/gpu/src/{cpu,device,collectives,dawn}/*.test.ts',
  'packages/gpu/src/{gradient-sums,not-finite,pooling,small-shapes}.test.ts',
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
 * One project a suite; budgets are in tools/test/suites.mjs. Explorations of interleavings are
 * simulations of threads (`*.explore.test.ts`).
 */
export default defineConfig({
  test: {
    globalSetup: 'tools/test/built-code.mjs',
    tags: [{
      name: 'long',
      description: 'Left out of `npm test`; `npm run verify` runs them.',
      // For what hangs: they run beside compilers, and some take half a minute alone.
      timeout: 180_000,
    }],
    projects: [
      project({
        name: 'unit',
        include: ['{packages/*,examples/*}/src/**/*.test.ts'],
        exclude: [...OTHERS, ...ISOLATED],
        testTimeout: 30_000,
        // A process and its imports take longer than most of these files.
        isolate: false,
      }),
      project({ name: 'isolated', include: ISOLATED, exclude: OTHERS, testTimeout: 30_000 }),
      project({
        name: 'threads',
        include: ['{packages/*,native,examples/*}/src/**/*.threads.test.ts'],
        fileParallelism: false,
        testTimeout: 30_000,
        hookTimeout: 30_000,
      }),
      project({
        name: 'simulation',
        include: ['packages/*/src/**/*.{explore,sim}.test.ts'],
        // What a schedule makes is garbage after it.
        execArgv: ['--min-semi-space-size=64'],
      }),
      project({ name: 'kits', include: ['packages/gpu/src/**/*.conformance.test.ts'] }),
      project({
        // The whole kits on every device: part of `npm run verify` alone.
        name: 'devices',
        include: [
          'packages/gpu/src/**/*.devices.test.ts',
          'tools/**/*.devices.test.{ts,mjs}',
          'examples/custom-backend/src/*.conformance.test.ts',
        ],
      }),
      project({
        name: 'processes',
        include: ['{tools,examples}/**/*.e2e.test.{ts,mjs}'],
        hookTimeout: 60_000,
      }),
    ],
  },
});
