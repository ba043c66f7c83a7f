/** The real compilers. No fake runs their code: what it computes is for a GPU to say. */
import { existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { native } from '../../native/dist/index.js';
import { operationCases } from '../../packages/gpu/dist/testing/index.js';
import { suites } from '../bench/dist/suites/suites.js';
import { inRoot } from '../bootstrap/paths.mjs';
import { compilerOf } from './compilers.mjs';
import { kernelsOfWork } from './sources.mjs';
import { updateStore } from './store.mjs';
import { TARGETS } from './targets.mjs';

let folder;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'compilers-'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

/** A kernel that holds so many numbers at once. */
function holding(count) {
  const each = (line) => Array.from({ length: count }, (_, i) => line(i)).join('\n');
  const text = `extern "C" __global__ void __launch_bounds__(1024) hold(volatile float* x) {
    x += threadIdx.x;
    ${each((i) => `const float v${i} = x[${i}];`)}
    ${each((i) => `x[${i}] = v${i};`)}
  }`;
  return { name: 'hold', text };
}

test.for(TARGETS)('KERNELS-K6: $name tells kernels of a module apart', async (target, { skip }) => {
  const compiler = compilerOf(target);
  skip(typeof compiler === 'string', compiler);
  const kernels = [holding(4), holding(300)];
  const { entries: [few, many] } = await updateStore(folder, { target, compiler, kernels });
  expect(few.module).toBe(many.module);
  expect([few.spillBytes, many.spillBytes > 0]).toEqual([0, target.name !== 'compute_80']);
  await expect(compiler.compile('nonsense')).rejects.toThrow(/kernels\.cu.*error/);
});

function builderFor(capability) {
  vi.stubEnv('GANGLION_FAKE_CUDA', `architecture=${capability}`);
  const device = native({ GANGLION_CUDA_LIBRARIES: folder }).cuda.open(0);
  onTestFinished(() => device.close());
  const shape = { workgroup: [1, 1, 1], buffers: 0, uniforms: 0 };
  return ({ name, text }) => device.build(text, name, shape);
}

describe('NVRTC, under the fake driver', () => {
  const toolkit = process.env.GANGLION_CUDA_LIBRARIES ?? '/usr/local/cuda/lib64';
  const fake = inRoot('native/build/fakes/cuda/libcuda.so.1');
  /** The fake's answer to code for a real GPU, which it is given only if that has compiled. */
  const COMPILED = /: loading a kernel: .* \(200\)/;

  beforeEach(({ skip }) => {
    const files = existsSync(toolkit) ? readdirSync(toolkit) : [];
    skip(!files.some((file) => /^libnvrtc\.so\.\d/.test(file)),
      'no NVRTC: name its folder in GANGLION_CUDA_LIBRARIES');
    skip(!existsSync(fake), 'no fakes: build the addon on Linux');
    for (const file of files.filter((name) => name.startsWith('libnvrtc')))
      symlinkSync(join(toolkit, file), join(folder, file));
    symlinkSync(fake, join(folder, 'libcuda.so.1'));
  });

  // NVRTC knows no sm_990, which gets PTX.
  test.each([80, 90, 990])('KERNELS-K6: compiles every kind of kernel for sm_%i', (capability) => {
    const programs = [
      ...operationCases.map(({ program }) => program),
      ...suites.flatMap(({ cases }) => cases.flatMap((one) => one.gpuPrograms?.() ?? [])),
    ];
    const all = kernelsOfWork({ programs }, { platform: 'cuda', architecture: `sm_${capability}` });
    const kinds = new Map(all.map((kernel) => [kernel.name, kernel]));
    expect(kinds.size).toBeGreaterThan(50);
    const build = builderFor(capability);
    for (const [name, kernel] of kinds) expect(() => build(kernel), `${name}`).toThrow(COMPILED);
  }, 180_000);

  test('takes the instructions of sm_90a on sm_90 alone', () => {
    const text = 'extern "C" __global__ void f() { asm volatile("wgmma.fence.sync.aligned;"); }';
    expect(() => builderFor(90)({ name: 'f', text })).toThrow(COMPILED);
    expect(() => builderFor(80)({ name: 'f', text })).toThrow(/for sm_80 failed .*wgmma/s);
  });

  test('gives its log, and refuses a device that it has dropped', () => {
    const kernel = { name: 'f', text: '__global__ void f() {\n  missing();\n}' };
    expect(() => builderFor(80)(kernel)).toThrow(/kernel\.cu\(2\): error: identifier "missing"/);
    expect(() => builderFor(30)(kernel)).toThrow('NVRTC does not compile for sm_30 any more');
  });
});
