import { setImmediate as turn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { OpenDevice } from './device.js';
import { absenceOf, openclAbsenceOf } from './fixtures/absence.js';
import { pages } from './fixtures/pages.js';
import { native, tryNative } from './index.js';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

const found = tryNative();
const absent = absenceOf(found) ?? openclAbsenceOf(found);
beforeEach(({ skip }) => skip(absent !== undefined, absent));

const LINE = [4, 1, 1] as const;
const ADD = `kernel void add(
    global const float* a, uint aFirst, global const float* b, uint bFirst,
    global float* out, uint outFirst, uint count) {
  uint i = get_global_id(0);
  if (i < count) out[outFirst + i] = a[aFirst + i] + b[bFirst + i];
}`;
const SCALE = `kernel void scale(global uint* data, uint first, uint factor) {
  data[first + get_global_id(0)] *= factor;
}`;

let device: OpenDevice;
beforeAll(() => {
  if (absent === undefined) device = native().opencl.open(0);
});
afterAll(() => device?.close());

function thrownBy(call: () => unknown): { name: string; code: unknown; message: string } {
  try {
    call();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { name: error.name, code: 'code' in error && error.code, message: error.message };
  }
  throw new Error('nothing was thrown');
}

const bytesOf = (numbers: Float32Array | Uint32Array | Int32Array): Uint8Array =>
  new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.byteLength);

function bufferOf(numbers: Float32Array | Uint32Array): number {
  const buffer = device.allocate(numbers.byteLength);
  device.write(buffer, 0, bytesOf(numbers));
  return buffer;
}

function wordsOf(buffer: number, count: number): number[] {
  const words = new Uint32Array(count);
  device.read(buffer, 0, bytesOf(words));
  return Array.from(words);
}

const run = (...words: number[]): void => device.run(Uint32Array.from(words), words.length);

const scaler = (): number =>
  device.build(SCALE, 'scale', { workgroup: LINE, buffers: 1, uniforms: 1 });

describe('devices', () => {
  test('have a name and the limits that kernels rely on', () => {
    for (const info of native().opencl.devices()) {
      expect(info.name).not.toBe('');
      expect(info.driver).toMatch(/^OpenCL \d/);
      expect(info.buffers).toBeGreaterThanOrEqual(8);
      expect(info.workgroupSize).toBeGreaterThanOrEqual(1);
      expect(info.bufferBytes % 4).toBe(0);
      expect(info.bufferBytes).toBeLessThanOrEqual(info.memoryBytes);
    }
    expect(device.info).toEqual(native().opencl.devices()[0]);
  });

  test('are none where the library is not there, or is another one', () => {
    for (const library of ['libabsent.so.1', 'libc.so.6']) {
      const { opencl } = native({ GANGLION_OPENCL_LIBRARY: library });
      expect(opencl.devices()).toEqual([]);
      expect(thrownBy(() => opencl.open(0))).toEqual({
        name: 'RangeError',
        code: 'NATIVE_OUT_OF_RANGE',
        message: 'OpenCL has no device 0, it has 0',
      });
    }
  });
});

describe('run', () => {
  test('adds vectors from an element on, and leaves what lies around', () => {
    const add = device.build(ADD, 'add', { workgroup: LINE, buffers: 3, uniforms: 1 });
    const a = bufferOf(Float32Array.of(9, 1, 2, 3, 4, 5));
    const b = bufferOf(Float32Array.of(10, 20, 30, 40, 50));
    const out = bufferOf(new Float32Array(8));
    run(add, 2, 1, 1, a, 1, b, 0, out, 2, 5);
    const sums = new Float32Array(8);
    device.read(out, 0, bytesOf(sums));
    expect(Array.from(sums)).toEqual([0, 0, 11, 22, 33, 44, 55, 0]);
  });

  test('CONTEXT-1: each launch sees what those before it have written', () => {
    const kernel = device.build(
      'kernel void digits(global uint* d, uint f, uint n) { d[f] = d[f] * 10 + n; }',
      'digits',
      { workgroup: [1, 1, 1], buffers: 1, uniforms: 1 },
    );
    const data = bufferOf(new Uint32Array(1));
    run(...[1, 2, 3, 4, 5].flatMap((digit) => [kernel, 1, 1, 1, data, 0, digit]));
    run(kernel, 1, 1, 1, data, 0, 6);
    expect(wordsOf(data, 1)).toEqual([123_456]);
    device.write(data, 0, bytesOf(Uint32Array.of(7)));
    run(kernel, 1, 1, 1, data, 0, 8);
    expect(wordsOf(data, 1)).toEqual([78]);
  });

  test('gives uniforms of each type their bits', () => {
    const kernel = device.build(
      `kernel void bits(global uint* d, uint f, float x, int i, uint u) {
        d[f] = as_uint(x * 2.0f); d[f + 1] = as_uint(i >> 1); d[f + 2] = u >> 1;
      }`,
      'bits',
      { workgroup: [1, 1, 1], buffers: 1, uniforms: 3 },
    );
    const data = bufferOf(new Uint32Array(3));
    const [half = 0, one = 0] = new Uint32Array(Float32Array.of(0.5, 1).buffer);
    run(kernel, 1, 1, 1, data, 0, half, 0xffff_fffc, 0xffff_fffc);
    expect(wordsOf(data, 3)).toEqual([one, 0xffff_fffe, 0x7fff_fffe]);
  });

  test('sums in workgroup memory, with barriers, over three axes', () => {
    const kernel = device.build(
      `kernel void sum(global const uint* from, uint a, global uint* to, uint b) {
        local uint part[64];
        uint item = get_local_id(0) + 16 * get_local_id(1);
        uint group = get_group_id(0) + 2 * (get_group_id(1) + 3 * get_group_id(2));
        part[item] = from[a + 64 * group + item];
        for (uint step = 32; step > 0; step /= 2) {
          barrier(CLK_LOCAL_MEM_FENCE);
          if (item < step) part[item] += part[item + step];
        }
        if (item == 0) to[b + group] = part[0];
      }`,
      'sum',
      { workgroup: [16, 4, 1], buffers: 2, uniforms: 0 },
    );
    const from = Uint32Array.from({ length: 64 * 12 }, (_, index) => index);
    const to = bufferOf(new Uint32Array(12));
    run(kernel, 2, 3, 2, bufferOf(from), 0, to, 0);
    const sums = Array.from({ length: 12 }, (_, group) => 64 * 64 * group + 2016);
    expect(wordsOf(to, 12)).toEqual(sums);
  });

  test('rounds products, quotients and roots on their own, subnormal numbers too', () => {
    const kernel = device.build(
      `kernel void rounded(global float* d, uint f) {
        uint i = f + 4 * get_global_id(0);
        float x = d[i], y = d[i + 1];
        d[i] = x * y + 1.0f; d[i + 1] = x / y; d[i + 2] = sqrt(y); d[i + 3] *= 0.5f;
      }`,
      'rounded',
      { workgroup: LINE, buffers: 1, uniforms: 0 },
    );
    const numbers = new Float32Array(4 * 1024);
    const expected = numbers.map((_, index) => {
      const [x, y] = [Math.fround(Math.sin(index | 3)), Math.fround(2 + Math.cos(index | 3))];
      numbers.set([x, y, 0, 1e-40 * ((index | 3) + 1)], index & ~3);
      const product = Math.fround(x * y) + 1;
      return [product, x / y, Math.sqrt(y), (numbers[index | 3] ?? 0) / 2][index & 3] ?? 0;
    });
    const data = bufferOf(numbers);
    run(kernel, 256, 1, 1, data, 0);
    expect(wordsOf(data, numbers.length)).toEqual(Array.from(new Uint32Array(expected.buffer)));
  });

  test('DEVICE-1: checks every word before the first launch', () => {
    const [kernel, data] = [scaler(), bufferOf(Uint32Array.of(1, 1, 1, 1))];
    const good = [kernel, 1, 1, 1, data, 0, 5];
    const refused: Record<string, number[]> = {
      'there is no kernel 0': [0, 1, 1, 1, data, 0, 5],
      'there is no buffer 4294967295': [kernel, 1, 1, 1, 0xffff_ffff, 0, 5],
      [`element 4 of buffer ${data}, which has 4`]: [kernel, 1, 1, 1, data, 4, 5],
      '65536 groups along one axis, the limit is 65535': [kernel, 1, 65_536, 1, data, 0, 5],
      'a launch of 3 words, it has 4 at least': [kernel, 1, 1],
      '2 words for 1 buffers and 1 uniforms': [kernel, 1, 1, 1, data, 0],
    };
    for (const [message, words] of Object.entries(refused)) {
      const error = { name: 'RangeError', code: 'NATIVE_OUT_OF_RANGE', message };
      expect(thrownBy(() => run(...good, ...words))).toEqual(error);
    }
    expect(thrownBy(() => device.run(Uint32Array.from(good), 8)).message).toBe(
      '8 words of an array of 7',
    );
    expect(wordsOf(data, 4)).toEqual([1, 1, 1, 1]);
    run(...good);
    expect(wordsOf(data, 4)).toEqual([5, 5, 5, 5]);
  });

  test('runs nothing without a group, or without words', () => {
    const [kernel, data] = [scaler(), bufferOf(Uint32Array.of(1, 1, 1, 1))];
    run();
    run(kernel, 0, 1, 1, data, 0, 5, kernel, 1, 1, 0, data, 0, 5);
    expect(wordsOf(data, 4)).toEqual([1, 1, 1, 1]);
  });

  test('a launch that the driver refuses is DEVICE_FAILED with its number', () => {
    const code = `__attribute__((reqd_work_group_size(8, 1, 1))) ${SCALE}`;
    const kernel = device.build(code, 'scale', { workgroup: LINE, buffers: 1, uniforms: 1 });
    const data = bufferOf(new Uint32Array(8));
    const error = thrownBy(() => run(kernel, 1, 1, 1, data, 0, 5));
    expect(error.code).toBe('DEVICE_FAILED');
    expect(error.message).toBe(
      `${device.info.name}: clEnqueueNDRangeKernel: CL_INVALID_WORK_GROUP_SIZE (-54)`,
    );
  });
});

describe('build', () => {
  const shape = { workgroup: LINE, buffers: 1, uniforms: 1 };

  test("code that does not compile is refused with the compiler's log", () => {
    const code = SCALE.replace('*= factor', '*= facto');
    const error = thrownBy(() => device.build(code, 'scale', shape));
    expect(error.code).toBe('DEVICE_CODE_REFUSED');
    expect(error.message).toContain(device.info.name);
    expect(error.message).toMatch(/:2:\d+: .*undeclared identifier 'facto'/);
  });

  test('so is a kernel that is not there, of another shape, or over the limits', () => {
    const large = 'kernel void large(global uint* d, uint f, uint n) { local uint x[1 << 28];' +
      ' x[n] = n; barrier(CLK_LOCAL_MEM_FENCE); d[f] = x[f]; }';
    const codes = [
      thrownBy(() => device.build(SCALE, 'absent', shape)).code,
      thrownBy(() => device.build(SCALE, 'scale', { ...shape, uniforms: 2 })).code,
      thrownBy(() => device.build(large, 'large', shape)).code,
    ];
    expect(codes).toEqual(['DEVICE_CODE_REFUSED', 'DEVICE_CODE_REFUSED', 'DEVICE_CODE_REFUSED']);
  });

  test('takes the binary of a kernel, without its code', () => {
    const binary = device.binaryOf(scaler());
    const other = native().opencl.open(0);
    const kernel = other.build(binary, 'scale', shape);
    const data = other.allocate(16);
    other.write(data, 0, bytesOf(Uint32Array.of(1, 2, 3, 4)));
    other.run(Uint32Array.of(kernel, 1, 1, 1, data, 0, 5), 7);
    const words = new Uint32Array(4);
    other.read(data, 0, bytesOf(words));
    other.close();
    expect(Array.from(words)).toEqual([5, 10, 15, 20]);
    expect(thrownBy(() => device.build(binary, 'absent', shape)).code).toBe('DEVICE_CODE_REFUSED');
  });

  test('refuses bytes that are no binary, or one that was built otherwise', () => {
    const binary = device.binaryOf(scaler());
    const at = binary.indexOf(0) - 1; // the last letter of the options
    const changed = Uint8Array.from(binary, (byte, index) => (index === at ? byte + 1 : byte));
    const start = binary.subarray(0, at + 2);
    for (const bytes of [new Uint8Array(0), Uint8Array.of(1, 2, 3), changed, start]) {
      expect(thrownBy(() => device.build(bytes, 'scale', shape)).code).toBe('DEVICE_CODE_REFUSED');
    }
    expect(thrownBy(() => device.binaryOf(4_000)).code).toBe('NATIVE_OUT_OF_RANGE');
  });

  test.each([
    { ...shape, workgroup: [0, 1, 1] as const },
    { ...shape, workgroup: [65_536, 65_536, 65_536] as const },
    { ...shape, buffers: 10_000 },
    { ...shape, uniforms: 2 ** 40 },
  ])('a shape beyond the limits is out of range: %j', (wrong) => {
    const error = thrownBy(() => device.build(SCALE, 'scale', wrong));
    expect(error.code).toBe('NATIVE_OUT_OF_RANGE');
  });
});

describe('handles and memory', () => {
  test('CONTEXT-2, DEVICE-2: a freed buffer is refused, launches before that used it', () => {
    const [kernel, data] = [scaler(), bufferOf(Uint32Array.of(1, 2, 3, 4))];
    for (let i = 0; i < 100; i++) run(kernel, 1, 1, 1, data, 0, 3);
    device.free(data);
    device.release(kernel);
    const next = bufferOf(new Uint32Array(4));
    expect(next).not.toBe(data);
    const message = `there is no buffer ${data}`;
    const calls = [
      () => device.free(data),
      () => device.write(data, 0, new Uint8Array(4)),
      () => wordsOf(data, 1),
      () => run(scaler(), 1, 1, 1, data, 0, 3),
    ];
    for (const call of calls) expect(thrownBy(call).message).toBe(message);
    expect(thrownBy(() => device.release(kernel)).message).toBe(`there is no kernel ${kernel}`);
    expect(wordsOf(next, 4)).toEqual([0, 0, 0, 0]);
  });

  test('a buffer beyond the limit is DEVICE_OUT_OF_MEMORY, an odd size out of range', () => {
    const { bufferBytes, name } = device.info;
    expect(thrownBy(() => device.allocate(bufferBytes + 4))).toEqual({
      name: 'Error',
      code: 'DEVICE_OUT_OF_MEMORY',
      message: `${name}: a buffer of ${bufferBytes + 4} bytes, the limit is ${bufferBytes}`,
    });
    for (const size of [0, 6, -4, 1.5, Number.NaN, 2 ** 60]) {
      expect(thrownBy(() => device.allocate(size)).code).toBe('NATIVE_OUT_OF_RANGE');
    }
  });

  test('bytes are read and written from an offset on, and never beyond the end', () => {
    const data = bufferOf(Uint32Array.of(1, 2));
    device.write(data, 3, Uint8Array.of(0x80, 0xff));
    expect(wordsOf(data, 2)).toEqual([0x8000_0001, 0xff]);
    device.read(data, 8, new Uint8Array(0));
    const message = `2 bytes from 7 on of buffer ${data}, which has 8`;
    expect(thrownBy(() => device.read(data, 7, new Uint8Array(2))).message).toBe(message);
    expect(thrownBy(() => device.write(data, 7, new Uint8Array(2))).message).toBe(message);
  });

  test('arguments of another type are a TypeError', () => {
    type Untyped = Record<string, (...values: unknown[]) => void>;
    const anyone = device as unknown as Untyped; // wrong types are what is tested
    const calls = [
      () => anyone['allocate']?.('4'),
      () => anyone['free']?.(),
      () => anyone['write']?.(1, 0, new Float32Array(1)),
      () => anyone['run']?.(new Int32Array(1), 1),
      () => anyone['build']?.(SCALE, 'scale', { workgroup: 4, buffers: 1, uniforms: 1 }),
      () => anyone['build']?.(SCALE, 'scale'),
      () => device.synchronize.call({} as OpenDevice),
    ];
    for (const call of calls) {
      expect(thrownBy(call)).toMatchObject({ name: 'TypeError', code: 'NATIVE_ARGUMENT_INVALID' });
    }
  });
});

/** Writes `value` to the first word after some 100 ms. */
function writeLate(on: OpenDevice, buffer: number, value: number): void {
  const code = `kernel void late(global uint* d, uint f, uint value) {
    uint x = value;
    for (uint i = 0; i < 100000000; i++) x = x * 1664525u + 1013904223u;
    d[f] = x == 1 ? 0 : value;
  }`;
  const kernel = on.build(code, 'late', { workgroup: [1, 1, 1], buffers: 1, uniforms: 1 });
  on.run(Uint32Array.of(kernel, 1, 1, 1, buffer, 0, value), 7);
}

describe('importMemory', () => {
  beforeEach(({ skip }) => skip(device?.info.sharesMemory === false, 'the device has its own'));

  test('CONTEXT-4, DEVICE-4: what has used memory has ended when it is the host\'s again', () => {
    const other = native().opencl.open(0);
    const memory = pages();
    const buffer = other.importMemory(memory);
    // A stall of this thread can outlast the kernel.
    const early = Array.from({ length: 3 }, () => {
      memory[0] = 0;
      writeLate(other, buffer, 1);
      const seen = memory[0];
      other.synchronize();
      expect(memory[0]).toBe(1);
      return seen;
    });
    expect(early).toContain(0);
    writeLate(other, buffer, 2);
    other.free(buffer);
    expect(memory[0]).toBe(2);
    writeLate(other, other.importMemory(memory), 3);
    other.close();
    expect(memory[0]).toBe(3);
  });

  test('DEVICES-2, gc-pressure: memory lives as long as its buffer', async () => {
    const imported = [1, 2].map(() => {
      const memory = pages();
      return { memory: new WeakRef(memory), buffer: device.importMemory(memory) };
    });
    device.free(imported[0]?.buffer ?? 0);
    for (let turns = 0; turns < 100 && imported[0]?.memory.deref() !== undefined; turns++) {
      await turn();
      collect();
    }
    expect(imported.map(({ memory }) => memory.deref()?.length)).toEqual([undefined, 65_536]);
    device.free(imported[1]?.buffer ?? 0);
  });

  test('takes whole pages of shared memory', () => {
    const memory = pages();
    const size = 'its size is a multiple of 4096 and above 0';
    const wrong: Record<string, Uint8Array> = {
      'imported memory is shared: another buffer could be detached in use': new Uint8Array(4096),
      'imported memory begins with a page of 4096 bytes': memory.subarray(4, 4100),
      [`a buffer of 4100 bytes: ${size}`]: memory.subarray(0, 4100),
      [`a buffer of 0 bytes: ${size}`]: memory.subarray(0, 0),
    };
    for (const [message, bytes] of Object.entries(wrong)) {
      const error = { name: 'RangeError', code: 'NATIVE_OUT_OF_RANGE', message };
      expect(thrownBy(() => device.importMemory(bytes))).toEqual(error);
    }
  });
});

test('DEVICES-1: a device is closed once, and refuses everything after it', () => {
  const { opencl, usage } = native();
  const before = usage().devices;
  const other = opencl.open(0);
  const buffer = other.allocate(4);
  expect(usage().devices).toBe(before + 1);
  other.close();
  other.close();
  expect(usage().devices).toBe(before);
  for (const call of [() => other.allocate(4), () => other.free(buffer), other.synchronize]) {
    expect(thrownBy(() => call.call(other))).toEqual({
      name: 'Error',
      code: 'NATIVE_DEVICE_CLOSED',
      message: 'the device is closed',
    });
  }
});

test('DEVICES-1, gc-pressure: a device that nobody holds is closed', async () => {
  const { opencl, usage } = native();
  const before = usage().devices;
  for (let i = 0; i < 4; i++) opencl.open(0).allocate(4);
  expect(usage().devices).toBe(before + 4);
  for (let turns = 0; turns < 100 && usage().devices > before; turns++) {
    collect();
    await turn();
  }
  expect(usage().devices).toBe(before);
});
