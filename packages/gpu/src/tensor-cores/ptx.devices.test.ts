import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import type { Kernel } from '../contract/kernel.js';
import { writeCuda } from '../kernel/cuda-text.js';
import { ATTENTION_KERNELS } from './attention-kernels.js';
import { MMA_LOOP } from './mma-loop.js';
import type { MainLoop } from './product-kernel.js';
import { productKernel } from './product-kernel.js';
import { WGMMA_LOOP } from './wgmma-loop.js';

/** What NVIDIA's compiler reports of every tuned kernel, and NVIDIA's layouts of the fakes'. */

const cwd = mkdtempSync(join(tmpdir(), 'tensor-cores-'));
afterAll(() => rmSync(cwd, { recursive: true }));

const kernelsWith = (loop: MainLoop): Kernel[] => [
  ...[false, true].flatMap((transposeA) =>
    [false, true].map((transposeB) => productKernel(loop, { transposeA, transposeB }))),
  ...Object.values(ATTENTION_KERNELS).flat(),
];

it.for(Object.entries({ sm_80: MMA_LOOP, sm_90a: WGMMA_LOOP }).flatMap(([target, loop]) =>
  kernelsWith(loop).map((kernel) => [kernel.name, target, kernel] as const),
))('%s for %s spills no register and serialises no wgmma', ([, target, kernel], { skip }) => {
  writeFileSync(join(cwd, 'kernel.cu'), writeCuda(kernel));
  const options = [`-arch=${target}`, '-cubin', '--fmad=false', '-Xptxas=-v', 'kernel.cu'];
  const { error, status, stderr } = spawnSync('nvcc', options, { cwd, encoding: 'utf8' });
  if (error !== undefined) return skip('no nvcc');
  expect(stderr).toMatch(/ 0 bytes stack frame, 0 bytes spill stores, 0 bytes spill loads/);
  // ptxas speaks of these where it has serialised them, or has put in a wait or a fence.
  expect(stderr).not.toMatch(/wgmma\.|warpgroup\.|Performance Loss/);
  expect(status).toBe(0);
});

it('the emulation has the layouts of CuTe', ({ skip }) => {
  const cutlass = process.env['CUTLASS_PATH'];
  if (cutlass === undefined) return skip('CUTLASS_PATH does not name a folder with include/cute');
  const source = new URL('../../../../native/core/testing/cuda/cute_check.cc', import.meta.url);
  const options = ['-std=c++17', '-w', `-I${cutlass}/include`, '-run', fileURLToPath(source)];
  const { error, status, stderr } = spawnSync('nvcc', options, { cwd, encoding: 'utf8' });
  if (error !== undefined) return skip('no nvcc');
  expect({ status, log: stderr }).toEqual({ status: 0, log: '0 of 50176 differ\n' });
});
