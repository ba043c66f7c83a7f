import { createAllocator, createHostArena } from '@ganglion/memory';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import type { Program } from '../contract.js';
import type { NativeDevice, NativeDriver } from '../contract/device.js';
import { fakeDriver } from '../fixtures/native-driver.js';
import { sourceKernel } from '../tensor-cores/source-kernel.js';
import { input, output } from '../testing/operations.js';
import { cuda, cudaDevice } from './cuda.js';
import { nativeDevice } from './native-device.js';

/** What all drivers of the addon have in common, on the fake of CUDA. */

const found = await fakeDriver('cuda');
const driver = found as NativeDriver; // nothing runs where it is a reason
beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));

it('closes a device whose first use fails', () => {
  let opened: NativeDevice | undefined;
  const open = nativeDevice({
    backend: 'tested', driver, device: 0,
    writerFor: (native) => {
      opened = native;
      throw Object.assign(new Error('in a trial'), { code: 'DEVICE_OUT_OF_MEMORY' });
    },
  });
  expect(open).toThrow(expect.objectContaining({ code: 'GPU_OUT_OF_MEMORY' }));
  expect(() => opened?.synchronize()).toThrow('the device is closed');
});

it('runs a program whose launches have more words than the addon takes at once', () => {
  // A launch of 15 words for each shard of each sum.
  const [shards, sums] = [1_024, 69];
  const edges = Array.from({ length: shards + 1 }, (_, at) => at);
  const outs = Array.from({ length: sums }, (_, at) => at + 1);
  const program: Program = {
    values: [input(shards, 1), ...outs.map(() => output(shards, 1))],
    ops: outs.map((out) => ({ kind: 'shardColumnSum', a: 0, out, edges })),
  };
  const arena = createHostArena({ id: 34, sizeBytes: 65_536 });
  const backend = cuda({ driver })({ arenas: [arena], allocator: createAllocator({ arena }) });
  onTestFinished(() => backend.close());
  const slots = program.values.map(() => backend.allocate(4 * shards));
  const [given, last] = [Float32Array.from(edges.slice(1)), new Float32Array(shards)];
  backend.write(slots[0] ?? -1, new Uint8Array(given.buffer));
  backend.launch(backend.compile(program), slots);
  backend.read(slots[sums] ?? -1, new Uint8Array(last.buffer));
  expect(last).toEqual(given);
});

it('says how many launches it takes at once when it is given more', () => {
  const device = cudaDevice({ driver })();
  onTestFinished(() => device.close());
  const kernel =
    device.load({ name: 'nothing', workgroup: [1, 1, 1], memories: [], uniforms: [], body: [] });
  const launch = { kernel, groups: [0, 0, 0], buffers: [], uniforms: [] } as const;
  device.launch(Array.from({ length: 2 ** 18 }, () => launch));
  expect(() => device.launch(Array.from({ length: 2 ** 18 + 1 }, () => launch)))
    .toThrow(expect.objectContaining({
      code: 'GPU_LAUNCH_INVALID',
      message: '262145 launches at once, of which this device takes 262144',
    }));
});

it('refuses a kernel that wants more shared memory than a workgroup can have', () => {
  const device = cudaDevice({ driver })();
  onTestFinished(() => device.close());
  const kernel = sourceKernel({
    name: 'greedy', threads: 32, sharedBytes: 2 ** 20, buffers: { out: 'float' }, uniforms: {},
    tensorMaps: 0, declarations: '', body: '',
  });
  expect(() => device.load(kernel)).toThrow(expect.objectContaining({
    code: 'GPU_KERNEL_REFUSED',
    message: expect.stringContaining('a workgroup cannot have 1048576 bytes of shared memory'),
  }));
});
