import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { DeviceDriver, OpenDevice } from './device.js';
import { driverIn, fakeFolder, withFakes } from './fixtures/fake-cuda.js';

/** CUDA and ROCm on fakes of their libraries: memory, order and what fails. */

const SCALE = `extern "C" __global__ void scale(
    unsigned int* data, const unsigned int first, const unsigned int factor) {
  data[first + threadIdx.x] *= factor;
}`;
const SHAPE = { workgroup: [4, 1, 1], buffers: 1, uniforms: 1 } as const;
const NO_MEMORY =
  'out of memory (2): use a smaller batch or model, or end what else uses the device';

const bytesOf = (words: Uint32Array): Uint8Array => new Uint8Array(words.buffer);

function bufferOf(device: OpenDevice, ...words: number[]): number {
  const buffer = device.allocate(4 * words.length);
  device.write(buffer, 0, bytesOf(Uint32Array.from(words)));
  return buffer;
}

/** The first four. */
function wordsOf(device: OpenDevice, buffer: number): number[] {
  const words = new Uint32Array(4);
  device.read(buffer, 0, bytesOf(words));
  return Array.from(words);
}

/** `scaled` on a device of its own. */
function scaledBy(driver: DeviceDriver): number[] {
  const device = driver.open(0);
  try {
    return scaled(device);
  } finally {
    device.close();
  }
}

/** 1, 2, 3, 4, times 5. */
function scaled(device: OpenDevice): number[] {
  const kernel = device.build(SCALE, 'scale', SHAPE);
  const data = bufferOf(device, 1, 2, 3, 4);
  device.run(Uint32Array.of(kernel, 1, 1, 1, data, 0, 5), 7);
  const words = wordsOf(device, data);
  device.release(kernel);
  device.free(data);
  return words;
}

describe.each([
  { platform: 'cuda', title: 'CUDA 12.4', architecture: 'sm_90' },
  { platform: 'rocm', title: 'HIP 6.3', architecture: 'gfx90a:sramecc+:xnack-' },
] as const)('$platform', ({ platform, title, architecture }) => {
  const folder = fakeFolder(platform) ?? '';
  beforeEach(({ skip }) => skip(folder === '', 'no fakes: build the addon on Linux'));
  const name = `fake GPU 0, ${title}`;
  const open = (): OpenDevice => driverIn(platform, folder).open(0);

  test('devices have a name, a driver, an architecture and limits', () => {
    const [first, second] = driverIn(platform, folder).devices();
    expect(first).toEqual({
      name: 'fake GPU 0', driver: title, memoryBytes: 2 ** 31, bufferBytes: 2 ** 31, buffers: 128,
      workgroupSize: 1_024, workgroupBytes: platform === 'cuda' ? 49_152 : 65_536, groups: 65_535,
      vectorWidth: 1, subgroupSize: 1, sharesMemory: false, features: [architecture],
      busId: '0000:FA:00.0',
    });
    expect(second?.name).toBe('fake GPU 1');
  });

  test('several devices of a thread keep their memory apart', () => {
    const driver = driverIn(platform, folder);
    const [first, second] = [driver.open(0), driver.open(1)];
    const kept = first.allocate(16);
    expect([first, second].map(scaled)).toEqual([[5, 10, 15, 20], [5, 10, 15, 20]]);
    first.free(kept);
    second.close();
    expect(scaled(first)).toEqual([5, 10, 15, 20]);
    first.close();
  });

  test('CONTEXT-1, STREAM-1: copies larger than pinned memory keep their order', () => {
    const device = open();
    const words = Uint32Array.from({ length: 5 * 2 ** 20 + 3 }, (_, at) => at);
    const data = device.allocate(words.byteLength);
    device.write(data, 0, bytesOf(words));
    device.write(data, 8, bytesOf(words).subarray(0, -8));
    const found = new Uint32Array(words.length);
    device.read(data, 0, bytesOf(found));
    words.copyWithin(2, 0);
    expect(Buffer.compare(bytesOf(found), bytesOf(words))).toBe(0);
    device.close();
  });

  test('NUMERICS-N2: a product and a sum are rounded each by itself', () => {
    const device = open();
    const kernel = device.build(
      `extern "C" __global__ void joined(float* x, const unsigned int first) {
        x[first] = x[first] * x[first] - 1.0f;
      }`,
      'joined',
      { workgroup: [1, 1, 1], buffers: 1, uniforms: 0 },
    );
    const x = Float32Array.of(1 + 2 ** -12);
    const data = device.allocate(4);
    device.write(data, 0, new Uint8Array(x.buffer));
    device.run(Uint32Array.of(kernel, 1, 1, 1, data, 0), 6);
    device.read(data, 0, new Uint8Array(x.buffer));
    expect(x[0]).toBe(2 ** -11); // and 2^-24 more, were they joined
    device.close();
  });

  test('memory comes from the device where it has no pool, and from launches that end', () => {
    for (const words of ['pools=0', 'pools=1']) {
      withFakes(words, () => {
        const device = open();
        for (let turn = 0; turn < 4; turn += 1) device.free(device.allocate(2 ** 30 + 4));
        expect(scaled(device)).toEqual([5, 10, 15, 20]);
        device.close();
      });
    }
  });

  test('takes the binary of a kernel, and no other bytes', () => {
    const [device, other] = [open(), open()];
    const binary = device.binaryOf(device.build(SCALE, 'scale', SHAPE));
    const refusal = expect.objectContaining({ code: 'DEVICE_CODE_REFUSED' });
    withFakes('compile=1', () => {
      expect(() => other.build(SCALE, 'scale', SHAPE)).toThrow(refusal);
      expect(other.build(binary, 'scale', SHAPE)).toBe(1);
    });
    const changed = Uint8Array.from(binary, (byte, index) => (index === 3 ? byte + 1 : byte));
    expect(() => other.build(changed, 'scale', SHAPE)).toThrow(refusal);
    expect(() => other.build(binary.subarray(0, 9), 'scale', SHAPE)).toThrow(refusal);
    device.close();
    other.close();
  });

  test('code that does not compile is refused with the compiler\'s log', () => {
    const device = open();
    const code = SCALE.replace('*= factor', '*= facto');
    expect(() => device.build(code, 'scale', SHAPE)).toThrow(expect.objectContaining({
      code: 'DEVICE_CODE_REFUSED',
      message: expect.stringMatching(/kernel.cu:3:\d+: error: 'facto' was not declared/),
    }));
    const missing = `${name}: finding other: no such function (500)`;
    expect(() => device.build(SCALE, 'other', SHAPE)).toThrow(missing);
    const bound = SCALE.replace('void', 'void __launch_bounds__(2)');
    expect(() => device.build(bound, 'scale', SHAPE))
      .toThrow(`${name}: scale runs in workgroups of at most 2 work-items`);
    device.close();
  });

  test('a device whose compiler lacks functions is none, and says what to do', () => {
    const own = mkdtempSync(join(tmpdir(), 'libraries-'));
    const [library, compiler] = platform === 'cuda'
      ? ['libcuda.so.1', 'libnvrtc.so.13'] : ['libamdhip64.so', 'libhiprtc.so.7'];
    for (const link of [library, compiler]) symlinkSync(join(folder, library), join(own, link));
    const driver = driverIn(platform, own);
    expect(driver.devices()).toEqual([]);
    expect(() => driver.open(0)).toThrow(expect.objectContaining({
      code: 'DEVICE_FAILED',
      message: `${name}: there is no ${platform === 'cuda' ? 'NVRTC' : 'hipRTC'} to compile ` +
        'kernels, or it is too old: install it, or name its folder in ' +
        `GANGLION_${platform.toUpperCase()}_LIBRARIES`,
    }));
    rmSync(own, { recursive: true });
  });

  test.each([
    ['open=2', 'DEVICE_OUT_OF_MEMORY', `opening the device: ${NO_MEMORY}`],
    ['allocateHost=2', 'DEVICE_OUT_OF_MEMORY', `pinning host memory: ${NO_MEMORY}`],
    ['allocate=2', 'DEVICE_OUT_OF_MEMORY', `allocating: ${NO_MEMORY}`],
    ['load=222', 'DEVICE_CODE_REFUSED', 'loading a kernel: the driver is older than the compiler ' +
      '(222): install a newer driver, or name the folder of an older compiler'],
    ['launch=701', 'DEVICE_FAILED',
      'launching a kernel: a kernel needs more registers or memory than the device has (701)'],
    ['copyToHost=214', 'DEVICE_LOST', 'copying from the device: a memory error that could not be ' +
      'corrected (214): reset the device'],
    ['copyToDevice=46', 'DEVICE_LOST',
      'copying to the device: the device is in use by others, or unavailable (46)'],
    ['launch=12345', 'DEVICE_FAILED', 'launching a kernel: an error (12345)'],
  ])('%s is %s', (words, code, message) => {
    const driver = driverIn(platform, folder);
    expect(() => withFakes(words, () => scaledBy(driver)))
      .toThrow(expect.objectContaining({ code, message: `${name}: ${message}` }));
    expect(scaledBy(driver)).toEqual([5, 10, 15, 20]);
  });

  test('a kernel that fails takes its device with it, and a new one is as before', () => {
    const device = open();
    const message = `${name}: launching a kernel: a kernel used memory that is not there (700)`;
    expect(() => withFakes('launch=700', () => scaled(device))).toThrow(message);
    expect(() => device.allocate(4)).toThrow(expect.objectContaining({ code: 'DEVICE_FAILED' }));
    device.close();
    const next = open();
    expect(scaled(next)).toEqual([5, 10, 15, 20]);
    next.close();
  });

  test.each([
    ['beginCapture', 'beginning a capture'], ['launch@2', 'launching a kernel'],
    ['endCapture', 'ending a capture'], ['instantiateGraph', 'instantiating a graph'],
    ['launchGraph', 'launching a graph'],
  ])('GRAPH-1: where %s fails nothing has run, and the next graph does', (call, doing) => {
    const device = open();
    const data = bufferOf(device, 1, 2, 3, 4);
    const launch = [device.build(SCALE, 'scale', SHAPE), 1, 1, 1, data, 0, 2];
    const replay = (): void =>
      device.replay(device.capture(Uint32Array.of(...launch, ...launch), 14));
    expect(() => withFakes(`${call}=2`, replay)).toThrow(`${name}: ${doing}: ${NO_MEMORY}`);
    replay();
    expect(wordsOf(device, data)).toEqual([4, 8, 12, 16]);
    replay(); // and closing waits for it
    device.close();
  });

  function openBoth(): readonly [OpenDevice, OpenDevice] {
    const devices = [open(), driverIn(platform, folder).open(1)] as const;
    onTestFinished(() => devices.forEach((device) => device.close()));
    return devices;
  }

  test.each([
    ['pools=1', 'source'], ['pools=1', 'target'], ['pools=0', 'source'],
  ])('with %s a peer copy is in the order of both devices; the %s runs first', (words, first) => {
    withFakes(words, () => {
      const [device, peer] = openBoth();
      const [target, source] = [bufferOf(device, 0, 0, 0, 0), bufferOf(peer, 1, 2, 3, 4)];
      const copy = { source, sourceOffsetBytes: 8, target, targetOffsetBytes: 4, sizeBytes: 8 };
      device.enablePeer(peer);
      device.enablePeer(peer);
      device.copyFromPeer(peer, copy);
      peer.write(source, 0, new Uint8Array(16));
      (first === 'source' ? peer : device).synchronize();
      expect(wordsOf(device, target)).toEqual([0, 3, 4, 0]);
      expect(() => device.copyFromPeer(peer, { ...copy, sizeBytes: 12 })).toThrow(RangeError);
      expect(() => device.copyFromPeer(device, copy)).toThrow(RangeError);
      expect(() => device.copyFromPeer({ ...peer }, copy)).toThrow(TypeError);
    });
  });

  test.each([
    ['linked=0', 'no access to each other .217.: copy through the host'],
    ['enablePeer=711', 'as many peers as it can have .711.: copy through the host'],
    ['architecture1=80', 'of two kinds, .* and .*: choose devices of one kind'],
  ])('with %s there is no peer access, and both devices go on', (words, cause) => {
    withFakes(words, () => {
      const [device, peer] = openBoth();
      expect(() => device.enablePeer(peer)).toThrow(expect.objectContaining({
        code: 'DEVICE_NOT_SUPPORTED',
        message: expect.stringMatching(`^${name}: enabling access to fake GPU 1, .*${cause}`),
      }));
      for (const one of [device, peer]) {
        expect(wordsOf(one, bufferOf(one, 1, 2, 3, 4))).toEqual([1, 2, 3, 4]);
      }
    });
  });

  test('a device of the other platform is no peer', () => {
    const other = platform === 'cuda' ? 'rocm' : 'cuda';
    const [device, peer] = [open(), driverIn(other, fakeFolder(other) ?? '').open(1)];
    expect(() => device.enablePeer(peer)).toThrow(`${name}: its peer is a device of another`);
    device.close();
    peer.close();
  });

  test('a driver before the oldest version lists no device, and says which is needed', () => {
    const [oldest, found, needed] = platform === 'cuda'
      ? [11_040, 'CUDA 11.3', 'CUDA 11.4'] : [50_200_000, 'HIP 5.1', 'HIP 5.2'];
    const driver = driverIn(platform, folder);
    withFakes(`version=${oldest - 1}`, () => {
      expect(driver.devices()).toEqual([]);
      expect(() => driver.open(0)).toThrow(expect.objectContaining({
        code: 'DEVICE_NOT_SUPPORTED',
        message: `fake GPU 0, ${found}: the driver is too old: install one for ${needed} or later`,
      }));
    });
  });

  test('a machine without a device has none, and neither has one whose driver is too old', () => {
    const driver = driverIn(platform, folder);
    for (const words of ['devices=0', 'initialize=101']) {
      withFakes(words, () => {
        expect(driver.devices()).toEqual([]);
        expect(() => driver.open(0)).toThrow(expect.objectContaining({
          code: 'NATIVE_OUT_OF_RANGE',
          message: `${platform === 'cuda' ? 'CUDA' : 'HIP'} has no device 0, it has 0`,
        }));
      });
    }
    withFakes('initialize=35', () => {
      expect(driver.devices()).toEqual([]);
      expect(() => driver.open(0)).toThrow(expect.objectContaining({
        code: 'DEVICE_FAILED',
        message: `${title}: starting: the driver is too old for its library (35): ` +
          'install a newer driver',
      }));
    });
  });

  test('a device that its compiler does not know is refused, and the compiler not asked', () => {
    const [words, message] = platform === 'cuda'
      ? ['architecture=70', 'NVRTC does not compile for sm_70 any more: install an older one']
      : ['architecture=95', 'its hipRTC is not known to compile for gfx950: install a newer ROCm'];
    const driver = driverIn(platform, folder);
    expect(() => withFakes(words, () => scaledBy(driver))).toThrow(`${name}: ${message}`);
  });
});

test('a device that is newer than NVRTC has its kernels from PTX', ({ skip }) => {
  const folder = fakeFolder('cuda');
  if (folder === undefined) return skip('no fakes: build the addon on Linux');
  const driver = driverIn('cuda', folder);
  expect(withFakes('architecture=120', () => scaledBy(driver))).toEqual([5, 10, 15, 20]);
});

test('an NVRTC before 12, which knows no sm_90a, compiles for sm_90', ({ skip }) => {
  const folder = fakeFolder('cuda');
  if (folder === undefined) return skip('no fakes: build the addon on Linux');
  const driver = driverIn('cuda', folder);
  expect(withFakes('architecture=90 nvrtc=11', () => scaledBy(driver))).toEqual([5, 10, 15, 20]);
});

test('an NVRTC before 12 is told the language of the kernels for tensor cores', ({ skip }) => {
  const folder = fakeFolder('cuda');
  if (folder === undefined) return skip('no fakes: build the addon on Linux');
  const device = driverIn('cuda', folder).open(0);
  onTestFinished(() => device.close());
  const text = `constexpr int kOne = 1;\n${SCALE}`;
  expect(() => withFakes('nvrtc=11', () => device.build(text, 'scale', SHAPE))).not.toThrow();
});

test('CUDA refuses a workgroup that is too deep at its build, not at a launch', ({ skip }) => {
  const folder = fakeFolder('cuda');
  if (folder === undefined) return skip('no fakes: build the addon on Linux');
  const device = driverIn('cuda', folder).open(0);
  onTestFinished(() => device.close());
  const build = (depth: number): number =>
    device.build(SCALE, 'scale', { ...SHAPE, workgroup: [1, 1, depth] });
  build(64);
  expect(() => build(65)).toThrow(expect.objectContaining({
    code: 'DEVICE_CODE_REFUSED', message: expect.stringContaining('at most 64 work-items along z'),
  }));
});
