/** The steps of `npm run verify` after `npm test`. Each is one command that must end with 0. */
import { npmCommand, root } from '../bootstrap/paths.mjs';
import { toolchainOf } from '../kernels/build.mjs';
import { TARGETS } from '../kernels/targets.mjs';
import { PROJECTS_WITH_LONG } from '../test/suites.mjs';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

const node = (...args) => [process.execPath, ...args];
const tool = (name, ...args) => node(`node_modules/.bin/${name}`, ...args);
const runs = (command) => spawnSync(command, ['--version'], { stdio: 'ignore' }).status === 0;

/** Why Dawn cannot be tested here, if so. */
function absenceOfDawn() {
  const code = `import { webgpuAbsence } from './packages/gpu/dist/fixtures/webgpu.js';
    process.stdout.write(webgpuAbsence ?? '');`;
  const [command, ...args] = node('--input-type=module', '--eval', code);
  return spawnSync(command, args, { cwd: root, encoding: 'utf8' }).stdout || undefined;
}

/** What is written by commands, which compare it. */
const GENERATED = ['layouts', 'operations', 'devices', 'speed', 'rules'].map((name) => ({
  name,
  command: node(`tools/gen-${name}.mjs`, '--check'),
  fix: `node tools/gen-${name}.mjs`,
}));

/** Real threads and processes that are killed for a while. */
const UNDER_FAULTS = [
  {
    name: 'account of actors, 60 s',
    command: node('packages/actors/dist/fixtures/account-program.js', '60'),
    fix: 'ACTORS-W4: a message came twice, out of order, or never',
    limitMs: 300_000,
  },
  {
    name: 'chaos of five processes, 2 min',
    command: node('tools/chaos.mjs', '--minutes', '2'),
    fix: 'CLUSTER-C6 to -C8: what did not hold is named above, after the faults',
    skip: () => (runs('prlimit') ? undefined : 'apt-get install util-linux'),
    limitMs: 600_000,
  },
];

const COVERAGE = {
  name: 'coverage of the CUDA and HIP driver',
  command: node('tools/verify/coverage.mjs'),
  fix: 'test the lines that are named above, in native/src/cuda.test.ts',
  skip: () => (runs('gcov') && existsSync(join(root, 'native/build/fakes'))
    ? undefined
    : 'build the addon on Linux, with g++'),
  echo: true,
};

const withoutCompiler = () =>
  (runs('g++') && runs('cmake') ? undefined : 'apt-get install g++ cmake');

/** The builds of the native core. */
const CORES = [
  { build: 'release', title: 'native core', skip: withoutCompiler },
  { build: 'sanitized', title: 'native core with sanitizers', skip: withoutCompiler },
  {
    build: 'arm64',
    title: 'native core on NEON, emulated',
    skip: () => (['cmake', 'aarch64-linux-gnu-g++', 'qemu-aarch64'].every(runs)
      ? undefined
      : 'apt-get install cmake g++-aarch64-linux-gnu qemu-user'),
  },
];

/** Builds each core, and runs the tests that the options of ctest choose. */
const coreSteps = (suffix, ...options) => CORES.map(({ build, title, skip }) => ({
  name: `${title}${suffix}`,
  command:
    [...npmCommand(), 'run', '--silent', `test:core:${build}`, '-w', 'native', '--', ...options],
  fix: 'native/README.md says how to run the tests of the core alone',
  skip,
}));

/** KERNELS-K6. The bundle takes what these have compiled. */
const COMPILE_MATRIX = TARGETS.map((target) => ({
  name: `kernels for ${target.name}`,
  command: node('tools/kernels.mjs', '--target', target.name, '--check'),
  fix: 'every kernel must compile, those of matrices and attention without a spill',
  echo: true,
  skip() {
    const found = toolchainOf(target);
    return typeof found === 'string' ? found : undefined;
  },
}));

/** The first step: others need what it writes. */
export const BUILD = {
  name: 'types and declarations',
  command: [...npmCommand(), 'run', '--silent', 'build:all'],
  fix: 'correct the types',
};

/**
 * `fix` says what to do when the step fails; `skip` gives a reason when this machine cannot run
 * it. `limitMs` ends a step that hangs. With `echo` its output is shown also when it passes.
 */
export const steps = (published) => [
  {
    name: 'lint',
    command: tool('oxlint', '--deny-warnings'),
    fix: 'follow each message, or give a reason beside an exception',
  },
  { name: 'tidy', command: node('tools/tidy.mjs'), fix: 'docs/STYLE.md has the reasons' },
  {
    name: 'dead exports',
    command: tool('knip', '--no-progress', '--no-config-hints'),
    fix: 'delete what nothing uses',
  },
  ...published.map((folder) => ({
    name: `publint ${folder}`,
    command: tool('publint', 'run', folder, '--strict', '--pack', 'npm'),
    fix: `correct ${folder}/package.json`,
  })),
  ...GENERATED,
  {
    name: 'documents',
    command: node('tools/readme-check.mjs'),
    fix: 'node tools/readme-check.mjs --write',
  },
  {
    name: 'packed packages',
    command: node('tools/verify/packed-check.mjs'),
    fix: 'declare what is imported, ship what is exported',
  },
  ...PROJECTS_WITH_LONG.map((project) => ({
    name: `long tests of ${project}`,
    command: tool('vitest', 'run', '--project', project, '--tagsFilter=long', '--reporter=dot'),
    fix: `npx vitest run --project ${project} -t NAME runs one`,
    limitMs: 1_200_000,
  })),
  {
    name: 'kits on devices',
    command: tool('vitest', 'run', '--project', 'devices', '--reporter=dot'),
    fix: 'npx vitest run --project devices -t NAME runs one case',
    limitMs: 1_200_000,
  },
  {
    // A process of its own: Dawn's driver is that of the whole process.
    name: 'kit on Dawn',
    command: node('packages/gpu/dist/fixtures/kit-program.js', 'metal'),
    fix: 'the cases that failed are named above',
    skip: () => absenceOfDawn(),
    limitMs: 600_000,
  },
  ...UNDER_FAULTS,
  COVERAGE,
];

/** Steps that only compute, and do not mind when. */
export const patientSteps = [
  ...COMPILE_MATRIX,
  {
    name: 'bundle',
    command: node('tools/bundle.mjs', '--out', '.bootstrap/bundle.tar.gz'),
    fix: 'BUNDLE-2: find what has grown, with tar -tvf .bootstrap/bundle.tar.gz',
    skip: () => (`${process.platform}-${process.arch}` === 'linux-x64' ? undefined : 'linux-x64'),
  },
  ...coreSteps('', '--label-exclude', 'timed'),
];

/** When all others are done: these tests measure times. */
export const lastSteps = coreSteps(': timed tests', '--label-regex', 'timed', '--no-tests=error');
