import { describe, expect, it } from 'vitest';
import type { BackendFactory } from '../contract.js';
import { runKitCase } from '../fixtures/kit-case.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { backendConformance } from '../testing/index.js';
import { cpu } from './cpu.js';

/** A factory, or why there is none; each subject is a group of tests. */
type Subject = readonly [name: string, factory: BackendFactory | string];

/** One subject for every level that this machine runs. */
async function nativeSubjects(): Promise<readonly Subject[]> {
  const kernels = await nativeKernels();
  if (typeof kernels === 'string') return [['cpu on native kernels', kernels]];
  const subject = (level: string, amx: boolean): Subject => [
    `cpu on native kernels, ${level}${amx ? ' and AMX' : ''}`,
    Object.assign(
      (components: Parameters<BackendFactory>[0]) => {
        kernels.forceLevel(level);
        return cpu({ kernels, amx })(components);
      },
      { backendName: 'cpu' },
    ),
  ];
  const levels = kernels.levels.map((level) => subject(level, false));
  return kernels.runsAmx?.() === true ? [...levels, subject(kernels.level, true)] : levels;
}

const subjects: readonly Subject[] = [
  ['cpu without the addon', cpu()],
  ['cpu in WebAssembly', cpu({ wasm: 'always' })],
  ['cpu in plain TypeScript', cpu({ wasm: false })],
  ...(await nativeSubjects()),
];

describe.each(subjects)('%s', (_name, factory) => {
  it.for(backendConformance)('$name', (one, { skip }) => {
    expect(runKitCase(factory, one, skip)).toBe(undefined);
  });
});
