/** @module-tag long */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { nodeThreads } from '@ganglion/runtime';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import type { Device, DeviceBuffer } from '../contract/device.js';
import { randomKernel, runRandom } from '../fixtures/random-kernel.js';
import { webgpu, webgpuAbsence } from '../fixtures/webgpu.js';
import { defineKernel } from '../kernel/define.js';
import { referenceDevice } from '../kernel/reference.js';
import { Draws } from '../testing/draws.js';
import { deviceConformance } from '../testing/index.js';
import { DawnCommands } from './commands.js';
import { dawnDevice } from './dawn.js';
import { openGpu } from './opening.js';

const threads = nodeThreads();
const open = dawnDevice({ backend: 'vulkan', webgpu, threads });

beforeEach(({ skip }) => skip(webgpuAbsence !== undefined, webgpuAbsence));

/** Opened by the first test that needs it: none does where there is no Dawn. */
let opened: Device | undefined;
function device(): Device {
  opened ??= open();
  return opened;
}
afterAll(() => opened?.close());

function numbersIn(buffer: DeviceBuffer, length: number): readonly number[] {
  const numbers = new Float32Array(length);
  device().read(buffer, 0, new Uint8Array(numbers.buffer));
  return [...numbers];
}

describe('a device on Dawn passes the kit of devices', () => {
  it.for(deviceConformance)('$name', ({ requires, run }, { skip }) => {
    skip(requires?.(device()) === false, 'the device lacks it');
    expect(() => run(device())).not.toThrow();
  });
});

it('KERNEL-2, KERNELS-K6: accepted kernels compile, and give the reference\'s bits', () => {
  const reference = referenceDevice()();
  for (let seed = 1; seed <= 40; seed += 1) {
    const kernel = randomKernel(new Draws(seed));
    const [found, expected] = [device(), reference].map((on) =>
      runRandom(on, kernel, seed % 2 === 0));
    expect(found, `seed ${seed}`).toEqual(expected);
  }
});

describe('what WGSL promises of f32 instead', () => {
  it('KERNELS-K5: quotients, roots and fma are near the nearest f32', () => {
    const [x, y, z] = [1.7, 0.3, -0.51].map(Math.fround) as [number, number, number]; // three
    const kernel = defineKernel({
      name: 'near', workgroup: [1], buffers: { out: { type: 'f32', access: 'write' } },
      uniforms: { x: 'f32', y: 'f32', z: 'f32' },
    }, (k, { buffers: { out }, uniforms }) => {
      k.store(out, 0, k.divide(uniforms.x, uniforms.y));
      k.store(out, 1, k.squareRoot(uniforms.x));
      k.store(out, 2, k.fma(uniforms.x, uniforms.y, uniforms.z));
    });
    const out = device().allocate(12);
    const buffers = [{ buffer: out, first: 0 }];
    const loaded = device().load(kernel);
    device().launch([{ kernel: loaded, groups: [1, 1, 1], buffers, uniforms: [x, y, z] }]);
    const found = numbersIn(out, 3);
    // In units of the last place of numbers from 4 to 8, from 1 to 2; and one of the product's.
    expect(Math.abs((found[0] ?? 0) - x / y)).toBeLessThanOrEqual(2.5 * 2 ** -21);
    expect(Math.abs((found[1] ?? 0) - Math.sqrt(x))).toBeLessThanOrEqual(5 * 2 ** -23);
    expect(Math.abs((found[2] ?? 0) - (x * y + z))).toBeLessThanOrEqual(2 ** -24);
  });
});

describe('buffers that memories share', () => {
  it('KERNEL-2: a barrier may depend on what is read from a buffer that is written', () => {
    const kernel = defineKernel({
      name: 'turned', workgroup: [4],
      buffers: {
        out: { type: 'f32', access: 'write' }, x: { type: 'f32' }, count: { type: 'u32' },
      },
      shared: { tile: { type: 'f32', length: 4 } },
    }, (k, { buffers: { out, x, count }, shared: { tile } }) => {
      k.loop({ to: k.load(count, 0) }, (turn) => {
        k.store(tile, k.item(), k.load(x, k.item()));
        k.barrier();
        k.store(out, k.item(), k.load(tile, k.and(k.add(k.item(), turn), 3)));
        k.barrier();
      });
    });
    const buffer = device().allocate(36);
    device().write(buffer, 16, new Uint8Array(Float32Array.of(1, 2, 3, 4).buffer));
    device().write(buffer, 32, new Uint8Array(Uint32Array.of(3).buffer));
    const buffers = [0, 4, 8].map((first) => ({ buffer, first }));
    const loaded = device().load(kernel);
    device().launch([{ kernel: loaded, groups: [1, 1, 1], buffers, uniforms: [] }]);
    expect(numbersIn(buffer, 8)).toEqual([3, 4, 1, 2, 1, 2, 3, 4]);
  });
});

describe('what ends a process that gives it to Dawn', () => {
  it('DAWN-4: shared memory is written to a device and read into', () => {
    const shared = new Uint8Array(new SharedArrayBuffer(5_000_001));
    shared.forEach((_, at) => {
      shared[at] = at % 251;
    });
    const buffer = device().allocate(5_000_004);
    device().write(buffer, 1, shared);
    const back = new Uint8Array(new SharedArrayBuffer(shared.length));
    device().read(buffer, 1, back);
    device().free(buffer);
    expect(Buffer.compare(back, shared)).toBe(0);
  });

  it('DAWN-3: nothing that Dawn needs is collected', () => {
    const program = fileURLToPath(new URL('../../dist/fixtures/collected-gpu.js', import.meta.url));
    const { status, signal, stdout } = spawnSync(process.execPath, [program], { encoding: 'utf8' });
    expect({ status, signal, stdout }).toEqual({ status: 0, signal: null, stdout: 'read 1 2 3 4' });
  });
});

describe('errors', () => {
  it('GPU_OUT_OF_MEMORY: for a buffer that the driver has no memory for', () => {
    // SwiftShader's limit is a little more than it has.
    const { limits } = device();
    expect(() => device().allocate(limits.bufferBytes)).toThrow(
      expect.objectContaining({ code: 'GPU_OUT_OF_MEMORY' }));
  });

  it('GPU_KERNEL_REFUSED: with the words of WebGPU', () => {
    const kernel = defineKernel({ name: 'deep', workgroup: [1, 1, 128], buffers: {} }, () => {});
    expect(() => device().load(kernel)).toThrow(expect.objectContaining({
      code: 'GPU_KERNEL_REFUSED', message: expect.stringContaining('128') as string,
    }));
  });

  it('GPU_KERNEL_REFUSED: with the line of the text', async () => {
    const commands = new DawnCommands((await openGpu(webgpu, 'vulkan')).device);
    const refused = commands.run({
      kind: 'load', kernel: 1, code: 'fn a() {}\nfn b( {}', entryPoint: 'a', bindings: [],
      wordBinding: 0, wordBytes: 16,
    });
    await expect(refused).rejects.toMatchObject({
      code: 'GPU_KERNEL_REFUSED',
      message: expect.stringMatching(/:2:7 error: .*\nfn b\( \{\}/) as string,
    });
    await commands.run({ kind: 'close' });
  });

  it('GPU_DEVICE_FAILED: for whatever is asked of a lost device', async () => {
    const gpu = await openGpu(webgpu, 'vulkan');
    const commands = new DawnCommands(gpu.device);
    await commands.run({ kind: 'allocate', buffer: 1, sizeBytes: 4 });
    gpu.device.destroy();
    const lost = { code: 'GPU_DEVICE_FAILED', message: 'Dawn: device was destroyed' };
    for (const command of [
      { kind: 'read', buffer: 1, offsetBytes: 0, length: 4 },
      { kind: 'synchronize' },
      { kind: 'allocate', buffer: 2, sizeBytes: 4 },
    ] as const) await expect(commands.run(command)).rejects.toMatchObject(lost);
  });

  it.each([
    ['without the package', { webgpu: 'file:///absent.js' }, /^Dawn does not start: .*absent\.js/],
    ['without a driver', { backend: 'metal' }, /^Dawn finds no device for metal$/],
  ] as const)('GPU_NOT_SUPPORTED: %s', (_, options, message) => {
    const factory = dawnDevice({ backend: 'vulkan', webgpu, threads, ...options });
    expect(factory).toThrow(expect.objectContaining({
      code: 'GPU_NOT_SUPPORTED', message: expect.stringMatching(message) as string,
    }));
  });

  it('GPU_STALE_SLOT: for a closed device, which closes twice', () => {
    const closed = open();
    closed.close();
    closed.close();
    expect(() => closed.allocate(4)).toThrow(expect.objectContaining({ code: 'GPU_STALE_SLOT' }));
  });
});
