/** The kernels of kits, benchmarks and quickstart, kept until a built file changes. */
import {
  existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { hashOf } from '../../native/dist/precompiled.js';
import { rankSumKernel } from '../../packages/gpu/dist/collectives/rank-sum.js';
import { findLabel } from '../../packages/gpu/dist/device/label-check.js';
import { suites } from '../bench/dist/suites/suites.js';
import { workspaceFolders } from '../bootstrap/build.mjs';
import { inRoot, root } from '../bootstrap/paths.mjs';
import { kernelsOfScript, kernelsOfWork, kitWork } from './sources.mjs';

/** Four and eight workers use no kernel that these do not. */
const QUICKSTART = [1, 2, 3].map((workers) =>
  ({ script: inRoot('examples/quickstart/dist/mnist.js'), workers }));

/** Of groups whose sums are compiled: the GPUs of one host. */
const WORLD_SIZES = [1, 2, 3, 4, 5, 6, 7, 8];

export function ownKernels(target) {
  const file = inRoot('.bootstrap', `kernels-${target.architecture}.json`);
  const build = hashOfBuild();
  const kept = existsSync(file) ? JSON.parse(readFileSync(file)) : undefined;
  if (kept?.build === build) return kept.kernels;
  const kernels = find(target);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.part`, JSON.stringify({ build, kernels }));
  renameSync(`${file}.part`, file);
  return kernels;
}

function find(target) {
  const cases = suites.flatMap((suite) => suite.cases);
  const programs = cases.flatMap((one) => one.gpuPrograms?.() ?? []);
  const kernels = [findLabel(), ...WORLD_SIZES.map(rankSumKernel)]; // which no program has
  return [
    ...kernelsOfWork(kitWork(), target),
    ...kernelsOfWork({ programs, kernels }, target),
    ...QUICKSTART.flatMap((training) => kernelsOfScript(training, target)),
  ];
}

function hashOfBuild() {
  const folders = workspaceFolders(root).map((folder) => inRoot(folder, 'dist')).filter(existsSync);
  const files = [...folders, inRoot('tools/kernels')].flatMap((folder) =>
    readdirSync(folder, { recursive: true }).map((name) => join(folder, name)));
  const scripts = files.filter((file) => /\.m?js$/.test(file)).toSorted();
  return hashOf(scripts.map((file) => hashOf(readFileSync(file))).join());
}
