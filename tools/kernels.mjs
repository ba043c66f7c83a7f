/** Compiles kernels ahead of time, for GPU hosts that have a driver and no compiler. */
import { fail, readOptions } from './command/options.mjs';
import { buildKernels, SCRIPT_OPTIONS, SCRIPT_USAGE } from './kernels/build.mjs';
import { TARGETS } from './kernels/targets.mjs';

const NAMES = TARGETS.map(({ name }) => name);
const USAGE = `npm run kernels -- [--target NAME] [--script FILE] [--workers N] [--check]

Compiles the kernels of kits, benchmarks and quickstart into .bootstrap/kernels, with nvcc for
NVIDIA and clang for AMD. GANGLION_KERNELS names that folder where they are to run.
  --target NAME   one of ${NAMES.join(', ')} (default: all)
${SCRIPT_USAGE}
  --check         fail where a matrix or attention kernel spills registers`;

const options = { ...SCRIPT_OPTIONS, target: { type: 'string' }, check: { type: 'boolean' } };
const values = readOptions(USAGE, options, ({ target = NAMES[0] }) =>
  NAMES.includes(target) ? undefined : `--target ${target}: known are ${NAMES.join(', ')}`);

try {
  const targets = TARGETS.filter(({ name }) => name === (values.target ?? name));
  const spills = await buildKernels(values, targets);
  if (values.check && spills.length > 0) fail(spills.join('\n'), 1);
} catch (error) {
  fail(`no kernels: ${error.message}`, 1);
}
