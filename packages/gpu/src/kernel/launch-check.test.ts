import { describe, expect, it } from 'vitest';
import type { KernelLaunch } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import { defineKernel } from './define.js';
import {
  checkBufferSize, checkKernelLimits, checkLaunches, checkRange,
} from './launch-check.js';

const kernel: Kernel = {
  name: 'tested',
  workgroup: [4, 2, 1],
  memories: [
    { space: 'workgroup', name: 'tile', type: 'f32', length: 8 },
    { space: 'device', name: 'x', type: 'f32', access: 'read' },
    { space: 'device', name: 'out', type: 'i32', access: 'write' },
  ],
  uniforms: [
    { name: 'scale', type: 'f32' }, { name: 'n', type: 'u32' }, { name: 'by', type: 'i32' },
  ],
  body: [],
};

const limits = {
  bufferBytes: 64, buffers: 2, workgroupSize: 8, workgroupBytes: 32, groups: 10, vectorWidth: 1,
};

const tables = {
  limits,
  kernels: new Map([[5, { kernel }]]),
  buffers: new Map([[1, { sizeBytes: 16 }], [2, { sizeBytes: 4 }]]),
};

const x = { buffer: 1, first: 3 };
const out = { buffer: 2, first: 0 };

const launch: KernelLaunch = {
  kernel: 5,
  groups: [10, 1, 0],
  buffers: [x, out],
  uniforms: [0.1, 2 ** 32 - 1, -(2 ** 31)],
};

const wrong: readonly (readonly [Partial<KernelLaunch>, string])[] = [
  [{ groups: [1] as never }, '1 counts of workgroups, there is one for each of x, y and z'],
  [{ kernel: 6 }, 'kernel 6 was unloaded, or is another device\'s'],
  [{ groups: [11, 1, 1] }, '(11, 1, 1) workgroups, there are 0 to 10 along each axis'],
  [{ groups: [1, -1, 1] }, '(1, -1, 1) workgroups, there are 0 to 10 along each axis'],
  [{ groups: [1, 1, 0.5] }, '(1, 1, 0.5) workgroups, there are 0 to 10 along each axis'],
  [{ buffers: [x] }, '1 buffers, it takes 2'],
  [{ buffers: [x, out, out] }, '3 buffers, it takes 2'],
  [{ buffers: [x, { buffer: 3, first: 0 }] }, 'buffer 3 of out was freed, or is another device\'s'],
  [{ buffers: [x, { buffer: 2, first: 1 }] }, 'out begins at element 1 of a buffer of 1'],
  [{ buffers: [{ buffer: 1, first: -1 }, out] }, 'x begins at element -1 of a buffer of 4'],
  [{ buffers: [{ buffer: 1, first: 0.5 }, out] }, 'x begins at element 0.5 of a buffer of 4'],
  [{ buffers: [{ ...x, length: 2 }, out] }, 'x has 2 elements from 3 on, of a buffer of 4'],
  [{ buffers: [{ ...x, length: -1 }, out] }, 'x has -1 elements from 3 on, of a buffer of 4'],
  [{ uniforms: [1, 1] }, '2 uniforms, it takes 3'],
  [{ uniforms: [1, 2 ** 32, 1] }, 'n is 4294967296, no u32'],
  [{ uniforms: [1, -1, 1] }, 'n is -1, no u32'],
  [{ uniforms: [1, 1, 0.5] }, 'by is 0.5, no i32'],
  [{ uniforms: [1, 1, Number.NaN] }, 'by is NaN, no i32'],
];

describe('checkLaunches', () => {
  it.for(wrong)('KERNELS-K5: refuses %o', ([change, fault]) => {
    const name = change.kernel === undefined ? ' of kernel tested' : '';
    expect(() => checkLaunches([launch, { ...launch, ...change }], tables))
      .toThrow(new GpuError('GPU_LAUNCH_INVALID', `launch 1${name}: ${fault}`));
  });

  it('lets through what a device can run, with any f32', () => {
    for (const scale of [Number.NaN, -Infinity, 1e300]) {
      const launches = [launch, { ...launch, uniforms: [scale, 0, 0] }];
      expect(checkLaunches(launches, tables)).toBeUndefined();
    }
  });
});

describe('checkKernelLimits', () => {
  it('KERNELS-K5: refuses a kernel that is over a limit, and none at it', () => {
    checkKernelLimits(kernel, limits);
    const faults = [
      [{ buffers: 1 }, '2 device memories, the device has 1'],
      [{ workgroupSize: 7 }, '8 work-items in a workgroup, the device has 7'],
      [{ workgroupBytes: 31 }, '32 bytes of workgroup memory, the device has 31'],
    ] as const;
    for (const [less, fault] of faults) {
      expect(() => checkKernelLimits(kernel, { ...limits, ...less }))
        .toThrow(new GpuError('GPU_KERNEL_INVALID', `kernel tested: ${fault}`));
    }
  });

  it('PORTABLE-2: counts the memory that shuffles may take', () => {
    const shuffling = defineKernel({ name: 'tested', workgroup: [4], buffers: {} }, (k) =>
      k.shuffle(4, k.item(), 0));
    checkKernelLimits(shuffling, limits);
    expect(() => checkKernelLimits(shuffling, { ...limits, workgroupBytes: 31 }))
      .toThrow('32 bytes of workgroup memory, the device has 31');
  });
});

describe('buffers', () => {
  it('have a size that is a multiple of 4, above 0 and within the limit', () => {
    checkBufferSize(64, limits);
    for (const size of [0, -4, 6, 0.5, Number.NaN]) {
      expect(() => checkBufferSize(size, limits)).toThrow(new GpuError('GPU_SHAPE_MISMATCH',
        `a buffer of ${size} bytes, it has a multiple of 4 above 0`));
    }
    expect(() => checkBufferSize(68, limits)).toThrow(new GpuError('GPU_OUT_OF_MEMORY',
      'a buffer of 68 bytes, the device\'s largest has 64'));
  });

  it('are read and written where they have bytes', () => {
    checkRange(16, 0, 16);
    checkRange(16, 16, 0);
    for (const [offset, length] of [[1, 16], [-1, 4], [17, 0], [0.5, 1], [4, -4], [0, 0.5]]) {
      expect(() => checkRange(16, offset, length)).toThrow(new GpuError('GPU_SHAPE_MISMATCH',
        `${length} bytes from ${offset} on, of a buffer of 16`));
    }
  });
});
