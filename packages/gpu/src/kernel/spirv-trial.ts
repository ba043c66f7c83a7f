import type { NativeDevice } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { counterRandom } from '../counter-random.js';
import type { KernelBuilder, Value } from './builder.js';
import { functionName } from './c-text.js';
import { defineKernel } from './define.js';
import { binaryOf, fma, nearestF16, unaryOf } from './operators.js';
import type { SpirvDevice } from './spirv-writer.js';
import { writeSpirv } from './spirv-writer.js';

/** Vulkan has no question for what a device rounds correctly, so that it is tried. */

const ALL: SpirvDevice['exact'] = Object.freeze(['divide', 'squareRoot', 'fma', 'zero', 'f16']);

/** Devices that are off get a tenth of them wrong or more. */
const TRIALS = 1_024;
const WORKGROUP = 64;

type Real = Value<'f32'>;

type Exact = SpirvDevice['exact'][number];

interface Trial {
  readonly kind: Exact;
  build(k: KernelBuilder, x: Real, y: Real, z: Real): Real;
  expected(x: number, y: number, z: number): number;
}

const trials: readonly Trial[] = Object.freeze([
  { kind: 'divide', build: (k, x, y) => k.divide(x, y), expected: binaryOf('divide', 'f32') },
  { kind: 'squareRoot', build: (k, x) => k.squareRoot(x), expected: unaryOf('squareRoot', 'f32') },
  { kind: 'fma', build: (k, x, y, z) => k.fma(x, y, z), expected: fma },
  {
    kind: 'zero',
    // 1 / (−0 + 0)
    build: (k, x) => k.divide(1, k.add(k.multiply(x, k.constant('f32', -0)), 0)),
    expected: () => Infinity,
  },
  { kind: 'f16', build: inHalves, expected: halvesExpected },
  {
    kind: 'subnormal',
    build: (k, x, y) => k.multiply(k.multiply(k.multiply(x, 2 ** -70), k.multiply(y, 2 ** -70)),
      2 ** 70),
    expected: (x, y) => Math.fround(x * y * 2 ** -140) * 2 ** 70,
  },
]);

/** What makes f16 that are subnormal of the numbers that are tried. */
const TINY = 2 ** -16;

/** All that rounds to f16: √((x · y + z) / x), and a subnormal difference in digits behind that. */
function inHalves(k: KernelBuilder, ...numbers: readonly [Real, Real, Real]): Real {
  const [x, y, z] = numbers.map((number) => k.convert('f16', number)) as
    [Value<'f16'>, Value<'f16'>, Value<'f16'>]; // of three
  const root = k.squareRoot(k.divide(k.add(k.multiply(x, y), z), x));
  const tiny = k.subtract(k.multiply(x, TINY), k.multiply(y, TINY));
  return k.add(k.convert('f32', root), k.multiply(k.convert('f32', tiny), 2 ** 10));
}

function halvesExpected(...numbers: readonly [number, number, number]): number {
  const half = nearestF16;
  const [x = 0, y = 0, z = 0] = numbers.map(half);
  const root = half(Math.sqrt(half(half(half(x * y) + z) / x)));
  return root + half(half(x * TINY) - half(y * TINY)) * 2 ** 10;
}

/** What the device does as it should. */
export function exactOn(native: NativeDevice): SpirvDevice['exact'] {
  const numbers = Float32Array.from({ length: 3 * TRIALS }, (_, at) =>
    1 + counterRandom(0, at) / 2 ** 31);
  const buffer = native.allocate(4 * 4 * TRIALS);
  native.write(buffer, 0, new Uint8Array(numbers.buffer));
  const exact = trials.filter((trial) =>
    runOn(native, buffer, trial).every((result, at) => {
      const [x = 0, y = 0, z = 0] = numbers.subarray(3 * at, 3 * at + 3);
      return result === Math.fround(trial.expected(x, y, z));
    }));
  native.free(buffer);
  return exact.map(({ kind }) => kind);
}

/** The results of an instruction as the device has it; they lie after the numbers. */
function runOn(native: NativeDevice, buffer: number, trial: Trial): Float32Array {
  const kernel = kernelOf(trial);
  const code = writeSpirv(kernel, { features: native.info.features, exact: ALL });
  const shape = { workgroup: kernel.workgroup, buffers: 2, uniforms: 0 };
  const built = native.build(code, functionName(kernel.name), shape);
  const groups = TRIALS / WORKGROUP;
  const launch = Uint32Array.of(built, groups, 1, 1, buffer, 0, buffer, 3 * TRIALS);
  native.run(launch, launch.length);
  const results = new Float32Array(TRIALS);
  native.read(buffer, 4 * 3 * TRIALS, new Uint8Array(results.buffer));
  native.release(built);
  return results;
}

function kernelOf({ kind, build }: Trial): Kernel {
  return defineKernel({
    name: kind,
    workgroup: [WORKGROUP],
    buffers: { numbers: { type: 'f32' }, results: { type: 'f32', access: 'write' } },
  }, (k, { buffers: { numbers, results } }) => {
    const first = k.multiply(k.place(), 3);
    const number = (at: number): Real => k.load(numbers, k.add(first, at));
    k.store(results, k.place(), build(k, number(0), number(1), number(2)));
  });
}
