/** Ahead-of-time code for several targets, as `npm run kernels` and `npm run bundle` make it. */
import { existsSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { addonFile, inRoot } from '../bootstrap/paths.mjs';
import { compilerOf } from './compilers.mjs';
import { TARGETS } from './targets.mjs';

export const KERNELS_FOLDER = inRoot('.bootstrap', 'kernels');

export const SCRIPT_OPTIONS = Object.freeze({
  script: { type: 'string', multiple: true },
  workers: { type: 'string', default: '1' },
});
export const SCRIPT_USAGE = `\
  --script FILE   also the kernels of this training script; may be repeated
  --workers N     with which it will be trained (default: 1)`;

const MATRIX_OR_ATTENTION = /matmul|product|attention|flash/i;

/** The target's compiler, or why nothing is compiled for it here. */
export function toolchainOf(target) {
  return existsSync(inRoot(addonFile)) ? compilerOf(target) : 'no native addon: npm run doctor';
}

/** Prints a line a target. Resolves to one for each matrix or attention kernel that spills. */
export async function buildKernels({ script: scripts = [], workers }, targets = TARGETS) {
  // Imported late: they load every package, which `toolchainOf` and --help do not need.
  const { ownKernels } = await import('./own-kernels.mjs');
  const { kernelsOfScript } = await import('./sources.mjs');
  const { updateStore } = await import('./store.mjs');
  const byArchitecture = {};
  const spills = [];
  for (const target of targets) {
    const say = (text) => process.stdout.write(`${target.name}: ${text}\n`);
    const compiler = toolchainOf(target);
    if (typeof compiler === 'string') {
      rmSync(join(KERNELS_FOLDER, target.platform), { recursive: true, force: true });
      say(`skipped, ${compiler}`);
      continue;
    }
    const kernels = (byArchitecture[target.architecture] ??= [
      ...scripts.flatMap((file) => kernelsOfScript({ script: resolve(file), workers }, target)),
      ...ownKernels(target),
    ]);
    const { entries, compiled } = await updateStore(KERNELS_FOLDER, { target, compiler, kernels });
    const watched = entries.filter(({ symbol }) => MATRIX_OR_ATTENTION.test(symbol));
    const spilling = watched.filter(({ spillBytes }) => spillBytes > 0);
    say(`${entries.length} kernels, ${compiled} compiled now by ${compiler.version}; ` +
      `${spilling.length} of ${watched.length} matrix and attention kernels spill`);
    spills.push(...spilling.map(({ symbol, spillBytes }) =>
      `${target.name}: ${symbol} spills ${spillBytes} bytes`));
  }
  return spills;
}
