/** Ahead-of-time code from the dry run to its launch, on fake drivers that have no compiler. */
import { spawnSync } from 'node:child_process';
import {
  existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { native } from '../../native/dist/index.js';
import { createTape, cuda, rocm } from '../../packages/gpu/dist/index.js';
import { inRoot, root } from '../bootstrap/paths.mjs';
import { packBundle } from '../bundle/pack.mjs';
import { dryDriver } from './dry-run.mjs';
import { kernelsOfScript, kernelsOfWork } from './sources.mjs';
import { updateStore } from './store.mjs';
import { TARGETS } from './targets.mjs';

const FAKES = inRoot('native/build/fakes');
const WITH_COMPILER = {
  GANGLION_CUDA_LIBRARIES: join(FAKES, 'cuda'), GANGLION_ROCM_LIBRARIES: join(FAKES, 'rocm'),
};
/** A library that has none of a compiler's functions hides those of the machine. */
const LINKS = {
  'cuda/libcuda.so.1': ['libcuda.so.1', 'libnvrtc.so'],
  'rocm/libamdhip64.so': ['libamdhip64.so', 'libhiprtc.so'],
};
/** Of a device for which the fake NVRTC compiles to that kind of target. */
const CAPABILITY = { sm_80: 80, sm_90a: 90, compute_80: 89, gfx90a: 90 };

let folder, store, bare;
beforeEach(({ skip }) => {
  skip(!existsSync(FAKES), 'no fakes: build the addon on Linux');
  folder = mkdtempSync(join(tmpdir(), 'precompiled-'));
  store = join(folder, 'kernels');
  mkdirSync(store);
  for (const [file, links] of Object.entries(LINKS))
    for (const link of links) symlinkSync(join(FAKES, file), join(folder, link));
  bare = { GANGLION_CUDA_LIBRARIES: folder, GANGLION_ROCM_LIBRARIES: folder };
  return () => rmSync(folder, { recursive: true });
});
afterEach(() => vi.unstubAllEnvs());

const pretend = (capability) => vi.stubEnv('GANGLION_FAKE_CUDA', `architecture=${capability}`);

/** In place of nvcc and clang, whose code no fake runs. Its modules have one kernel. */
const fakeCompiler = ({ name, platform }) => ({
  recipe: name,
  compile(source) {
    pretend(CAPABILITY[name]);
    const [, space, symbol] = /^namespace (of_(\w+))/.exec(source);
    const device = native(WITH_COMPILER)[platform].open(0);
    const shape = { workgroup: [1, 1, 1], buffers: 0, uniforms: 0 };
    const kernel = device.build(`${source}using namespace ${space};`, symbol, shape);
    const binary = device.binaryOf(kernel);
    device.close();
    vi.unstubAllEnvs();
    return { code: binary.subarray(binary.indexOf(0) + 1), spills: new Map([[symbol, 0]]) };
  },
});

function programOf(operation) {
  const tape = createTape();
  tape.output(operation(tape, tape.input([2])));
  return tape.program();
}
const RELU = programOf((tape, x) => tape.relu(x));
const TWICE = programOf((tape, x) => tape.add(x, x));
const of = (...programs) => (target) => kernelsOfWork({ programs }, target);

function compile(name, find, changes = {}) {
  const target = TARGETS.find((one) => one.name === name);
  const compiler = { ...fakeCompiler(target), ...changes };
  return updateStore(store, { target, compiler, kernels: find(target), batch: 1 });
}

/** Of 1 and −2. */
function run(platform, program, libraries = bare) {
  const driver = native({ ...libraries, GANGLION_KERNELS: store })[platform];
  const backend = { cuda, rocm }[platform]({ driver })({ arenas: [] });
  try {
    const [numbers, x, y] = [Float32Array.of(1, -2), backend.allocate(8), backend.allocate(8)];
    backend.write(x, new Uint8Array(numbers.buffer));
    backend.launch(backend.compile(program), [x, y]);
    backend.read(y, new Uint8Array(numbers.buffer));
    return [...numbers];
  } finally {
    backend.close();
  }
}

const refusal = (message, code = 'GPU_KERNEL_REFUSED') =>
  expect.objectContaining({ code, message: expect.stringMatching(message) });

describe.each([['cuda', 'sm_90a'], ['rocm', 'gfx90a']])('%s', (platform, target) => {
  test('is a device once it has code, and says how to get a kernel that is missing', async () => {
    expect(() => run(platform, RELU)).toThrow(refusal(/there is no \w+RTC/, 'GPU_NOT_SUPPORTED'));
    await compile(target, of(RELU));
    expect(run(platform, RELU)).toEqual([1, 0]);
    expect(() => run(platform, TWICE)).toThrow(
      refusal(/^kernel map: .*fake GPU 0, .*not compiled ahead of time .*bundle -- --script FILE/));
    expect(run(platform, TWICE, WITH_COMPILER)).toEqual([2, -4]);
  });

  test.each(['module', 'index'])('half of the %s is refused, and compiled again', async (part) => {
    const { entries: [{ module }] } = await compile(target, of(RELU));
    truncateSync(join(store, platform, target, part === 'index' ? 'index.json' : module), 100);
    expect(() => run(platform, RELU)).toThrow(refusal(/is missing or damaged: unpack/));
    await compile(target, of(RELU));
    expect(run(platform, RELU)).toEqual([1, 0]);
  });

  test.each(['null', '{"kernels":{}}', '{"rounding":[]}'])('%s is no index', async (text) => {
    await compile(target, of(RELU));
    writeFileSync(join(store, platform, target, 'index.json'), text);
    expect(() => run(platform, RELU)).toThrow(refusal(/is missing or damaged: unpack/));
    await compile(target, of(RELU));
    expect(run(platform, RELU)).toEqual([1, 0]);
  });
});

test('a device gets code that it runs, and a later one PTX', async () => {
  const on = (capability) => {
    pretend(capability);
    return run('cuda', RELU);
  };
  for (const target of ['sm_80', 'sm_90a']) await compile(target, of(RELU));
  expect([on(80), on(90)]).toEqual([[1, 0], [1, 0]]);
  expect(() => on(120)).toThrow(refusal(/not compiled ahead of time for sm_120/));
  await compile('compute_80', of(RELU));
  expect(on(120)).toEqual([1, 0]);
  expect(() => on(75)).toThrow(refusal(/not compiled ahead of time for sm_75/));
});

test('of two compilers, that of the driver\'s major version is taken', () => {
  symlinkSync(join(FAKES, 'cuda/libcuda.so.1'), join(folder, 'libnvrtc.so.13'));
  symlinkSync(join(FAKES, 'cuda/libnvrtc.so'), join(folder, 'libnvrtc.so.12'));
  expect(native(bare).cuda.devices()).toHaveLength(2);
});

test('a dry run has the limits and features of the driver\'s own device', () => {
  const driver = native(WITH_COMPILER).cuda;
  const [own] = driver.devices();
  const { name, driver: version, busId, memoryBytes, bufferBytes } = own;
  const [dry] = dryDriver('sm_90').devices();
  expect({ ...dry, name, driver: version, busId, memoryBytes, bufferBytes }).toEqual(own);
});

const count = async (...given) => (await compile('sm_80', ...given)).compiled;

test('only what has changed is compiled, and what is not wanted goes', async () => {
  expect([await count(of(RELU)), await count(of(RELU, TWICE)), await count(of(TWICE))])
    .toEqual([1, 1, 0]);
  expect(readdirSync(join(store, 'cuda', 'sm_80'))).toHaveLength(2);
  expect(await count(of(TWICE), { recipe: 'a later version' })).toBe(1);
});

test('a bundle trains a script with a driver alone, to the weights of the cpu', async () => {
  const script = 'examples/quickstart/dist/mnist.js';
  await compile('sm_90a', (target) =>
    kernelsOfScript({ script: inRoot(script), workers: 1 }, target));
  packBundle(root, { name: 'bundle', file: join(folder, 'bundle.tar'), kernels: store });
  spawnSync('tar', ['-xf', 'bundle.tar'], { cwd: folder });
  const ganglion = join(folder, 'bundle', 'ganglion');
  const [found, expected] = ['cuda', 'cpu'].map((device) => {
    const flags = ['--epochs', '1', '--workers', '1', '--device', device, '--name', device];
    const { status, stderr } = spawnSync(ganglion, ['train', `bundle/${script}`, ...flags],
      { cwd: folder, env: { ...bare, PATH: '' }, encoding: 'utf8' });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    return JSON.parse(readFileSync(join(folder, 'runs', device, 'summary.json'))).weightsHash;
  });
  expect(found).toMatch(/^[\da-f]{16,}$/);
  expect(found).toBe(expected);
  const env = { ...bare, PATH: '', GANGLION_FAKE_CUDA: 'devices=0' };
  expect(spawnSync(ganglion, ['results'], { cwd: folder, env, encoding: 'utf8' }))
    .toMatchObject({ status: 1, stderr: expect.stringMatching(/^nothing is measured/) });
}, 240_000);
