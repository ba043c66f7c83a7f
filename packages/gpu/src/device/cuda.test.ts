import type { Cache } from '@ganglion/runtime/contract';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Backend, BackendFactory } from '../contract.js';
import type { NativeDriver } from '../contract/device.js';
import { cpu } from '../cpu/cpu.js';
import { fakeDriver } from '../fixtures/native-driver.js';
import { cpuDevice } from '../kernel/cpu-device.js';
import { backends } from '../selection.js';
import { createTape } from '../tape.js';
import type { DriverOptions } from './driver-options.js';
import { cuda, cudaDevice, rocm, rocmDevice } from './cuda.js';

/** What programs see of CUDA and ROCm beyond the kits, on fakes that fail when they are told to. */

const arena = createHostArena({ id: 31, sizeBytes: 65_536 });
const parts = { arenas: [arena], allocator: createAllocator({ arena }) };

/** Of 1 and −2. */
function relu(backend: Backend): number[] {
  const tape = createTape();
  tape.output(tape.relu(tape.input([2])));
  const executable = backend.compile(tape.program());
  const [x, y] = [backend.allocate(8), backend.allocate(8)];
  backend.write(x, new Uint8Array(Float32Array.of(1, -2).buffer));
  backend.launch(executable, [x, y]);
  const found = new Float32Array(2);
  backend.read(y, new Uint8Array(found.buffer));
  return [...found];
}

type Make = (options: DriverOptions) => BackendFactory;

describe.each<readonly ['cuda' | 'rocm', Make, NativeDriver | string]>([
  ['cuda', cuda, await fakeDriver('cuda')],
  ['rocm', rocm, await fakeDriver('rocm')],
])('%s', (name, make, found) => {
  const driver = found as NativeDriver; // nothing runs where it is a reason
  beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));
  afterEach(() => {
    delete process.env['GANGLION_FAKE_CUDA'];
  });

  it('does not compile what is in its cache', () => {
    const kept = new Map<string, Uint8Array>();
    const cache: Cache = {
      read: (key) => kept.get(key), write: (key, bytes) => void kept.set(key, bytes),
    };
    const [first, second] = [make({ driver, cache })(parts), make({ driver, cache })(parts)];
    expect(relu(first)).toEqual([1, 0]);
    process.env['GANGLION_FAKE_CUDA'] = 'compile=1';
    expect(relu(second)).toEqual([1, 0]);
    kept.clear();
    const third = make({ driver, cache })(parts);
    expect(() => relu(third)).toThrow(expect.objectContaining({ code: 'GPU_KERNEL_REFUSED' }));
    for (const backend of [first, second, third]) backend.close();
  });

  it.each([
    ['allocate=2', 'GPU_OUT_OF_MEMORY', /^8 bytes asked of the \w+ backend, whose device has/],
    ['launch=700', 'GPU_DEVICE_FAILED', /: fake GPU 1, .*: launching a kernel: .* \(700\): open/],
    ['copyToHost=214', 'GPU_DEVICE_LOST', /: fake GPU 1, .*: reset the device$/],
    ['load=222', 'GPU_KERNEL_REFUSED', /the driver is older than the compiler \(222\)/],
  ])('%s is %s, and a new backend is as before', (words, code, message) => {
    const create = make({ driver, device: 1 });
    const failing = create(parts);
    process.env['GANGLION_FAKE_CUDA'] = words;
    expect(() => relu(failing)).toThrow(expect.objectContaining({
      code, message: expect.stringMatching(message),
    }));
    delete process.env['GANGLION_FAKE_CUDA'];
    failing.close();
    const next = create(parts);
    expect(relu(next)).toEqual([1, 0]);
    next.close();
  });

  it('is passed over by auto where it has no device, and says why', () => {
    const [withDevice, without] = [0, 1].map(() => backends(make({ driver }), cpu())(parts));
    expect(withDevice?.selectBackend('auto').name).toBe(name);
    withDevice?.close();
    process.env['GANGLION_FAKE_CUDA'] = 'initialize=35';
    expect(without?.selectBackend('auto').name).toBe('cpu');
    expect(() => make({ driver })(parts)).toThrow(expect.objectContaining({
      code: 'GPU_NOT_SUPPORTED',
      message: expect.stringMatching(
        /^this machine has no device for \w+, or no driver of it: .*: install a newer driver$/),
    }));
  });

  it('copies from a peer, and refuses what is none and bytes that are not there', () => {
    const open = name === 'cuda' ? cudaDevice : rocmDevice;
    const [device, peer] = [open({ driver })(), open({ driver, device: 1, peers: [0] })()];
    const [target, source] = [device.allocate(4), peer.allocate(8)];
    const copy = { source, sourceOffsetBytes: 4, target, targetOffsetBytes: 0, sizeBytes: 4 };
    peer.write(source, 4, Uint8Array.of(1, 2, 3, 4));
    device.copyFromPeer?.(peer, copy);
    const bytes = new Uint8Array(4);
    device.read(target, 0, bytes);
    expect([...bytes]).toEqual([1, 2, 3, 4]);
    for (const [code, call] of [
      ['GPU_NOT_SUPPORTED', () => device.copyFromPeer?.(cpuDevice()(), copy)],
      ['GPU_NOT_SUPPORTED', open({ driver, peers: [2] })],
      ['GPU_SHAPE_MISMATCH', () => device.copyFromPeer?.(peer, { ...copy, sourceOffsetBytes: 5 })],
      ['GPU_STALE_SLOT', () => device.copyFromPeer?.(peer, { ...copy, target: 99 })],
    ] as const) expect(call).toThrow(expect.objectContaining({ code }));
    device.close();
    peer.close();
  });

  it('refuses an option that it has not', () => {
    const message = `${name} has no option queue; its options are driver, device, cache, ` +
      'graphs, peers';
    expect(() => make({ driver, queue: 1 } as DriverOptions)).toThrow(message);
  });
});
