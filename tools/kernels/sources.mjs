/**
 * Finds the kernels that kits, benchmarks and training scripts give to a device of a target, each
 * `{ name, text }`, without one. The backend itself writes them, so they are what it asks for.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { native } from '../../native/dist/index.js';
import { programOf } from '../../packages/gpu/dist/binding/direct-products.js';
import { runKitCase } from '../../packages/gpu/dist/fixtures/kit-case.js';
import { cpu } from '../../packages/gpu/dist/index.js';
import {
  cudaDevice, deviceBackend, referenceDevice, rocmDevice,
} from '../../packages/gpu/dist/kernels.js';
import { backendConformance, deviceConformance } from '../../packages/gpu/dist/testing/index.js';
import { inRoot } from '../bootstrap/paths.mjs';
import { dryDriver } from './dry-run.mjs';

const DRY_RUN_LIMIT_MS = 600_000;

/** `object`, of whose `method` each first argument that it takes is added to `taken`. */
function watched(object, method, taken) {
  const call = object[method].bind(object);
  object[method] = (argument, ...rest) => {
    const result = call(argument, ...rest);
    taken.push(structuredClone(argument));
    return result;
  };
  return object;
}

/** The programs and kernels of both kits. Cases stop at a wrong result, so they run on the host. */
export function kitWork() {
  const [programs, products, kernels] = [[], [], []];
  const create = cpu({ kernels: native().kernels });
  const factory = (components) =>
    watched(watched(create(components), 'compile', programs), 'matmul', products);
  for (const one of backendConformance) runKitCase(factory, one, () => undefined);
  const device = watched(referenceDevice()(), 'load', kernels);
  for (const { requires, run } of deviceConformance) if (requires?.(device) !== false) run(device);
  return { programs: [...programs, ...products.map(programOf)], kernels };
}

export function kernelsOfWork({ programs, kernels = [] }, { platform, architecture }) {
  const found = [];
  const driver = dryDriver(architecture, (kernel) => found.push(kernel));
  const open = (platform === 'cuda' ? cudaDevice : rocmDevice)({ driver });
  for (const kernel of kernels) open().load(kernel);
  const backend = deviceBackend(platform, open)({ arenas: [] });
  for (const program of programs) backend.compile(program);
  backend.close();
  return found;
}

/** Of a dry run of one epoch. The number of workers decides the shapes that each computes on. */
export function kernelsOfScript({ script, workers, env }, { platform, architecture }) {
  const runs = mkdtempSync(join(tmpdir(), 'ganglion-dry-run-'));
  try {
    const folder = join(runs, 'kernels');
    mkdirSync(folder);
    const { status, stderr, error } = spawnSync(process.execPath, [
      inRoot('packages/app/dist/cli/bin.js'), 'train', script, '--epochs', '1', '--runs', runs,
      '--name', 'run', '--workers', String(workers), '--oversubscribe', '--device', platform,
      '--native', inRoot('tools/kernels/dry-run.mjs'),
    ], {
      env: { ...process.env, ...env, GANGLION_DRY_RUN: JSON.stringify({ architecture, folder }) },
      stdio: ['ignore', 'ignore', 'pipe'],
      timeout: DRY_RUN_LIMIT_MS,
    });
    if (status !== 0) throw new Error(`dry run of ${script}: ${error?.message ?? stderr}`);
    return readdirSync(folder).map((file) => JSON.parse(readFileSync(join(folder, file))));
  } finally {
    rmSync(runs, { recursive: true, force: true });
  }
}
