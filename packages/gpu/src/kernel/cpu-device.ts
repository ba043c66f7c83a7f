import type { DeviceFactory } from '../contract/device.js';
import type { AtomicOperator, ScalarType } from '../contract/kernel.js';
import { multiplyHigh } from '../counter-random.js';
import { numbersIn, numbersOf } from './bound-memory.js';
import type { Numbers } from './bound-memory.js';
import { checkKernel, itemsOf } from './check.js';
import { HostDevice, resolveHostOptions } from './host-device.js';
import type { HostDeviceOptions, HostKernel, HostLaunch } from './host-device.js';
import { writeJs } from './js-text.js';
import { checkKernelLimits } from './launch-check.js';
import { fma } from './operators.js';
import { portable } from './portable.js';

/**
 * Kernels on the processor, on any machine: to the bits of the reference device, some ten times as
 * fast, and without its checks. An index out of range reads any number and writes nothing.
 */

/** @throws GpuError GPU_OPTION_INVALID */
export function cpuDevice(options: HostDeviceOptions = {}): DeviceFactory {
  const { memoryBytes } = resolveHostOptions('cpu', options);
  return () => new HostDevice({
    backend: 'cpu',
    driver: 'JavaScript',
    memoryBytes,
    load(kernel, limits) {
      const scalar = portable(kernel, { hasVectors: false, hasHalves: false, shuffles: 1 });
      const types = checkKernel(scalar) as readonly ScalarType[]; // without vectors
      checkKernelLimits(kernel, limits);
      return new JsKernel(scalar, types);
    },
  });
}

type Run = (...given: readonly (Numbers | number)[]) => void;

class JsKernel implements HostKernel {
  readonly kernel: HostKernel['kernel'];
  readonly #run: Run;

  constructor(kernel: HostKernel['kernel'], types: readonly ScalarType[]) {
    this.kernel = kernel;
    const { text, arrays } = writeJs(kernel, types);
    const kept: Record<string, unknown> =
      { fround: Math.fround, fma, multiplyHigh, join: JOIN, bitsOf, realOf };
    for (const value of arrays)
      kept[`a${value}`] = numbersOf(types[value] as ScalarType, itemsOf(kernel)); // checked
    const given: string[] = [];
    kernel.memories.forEach((memory, at) => {
      if (memory.space === 'device') given.push(`m${at}`);
      else kept[`m${at}`] = numbersOf(memory.type, memory.length);
    });
    given.push(...kernel.uniforms.map((_, at) => `u${at}`), 'groupsx', 'groupsy', 'groupsz');
    // Its names are numbers of a checked kernel, and its words those of js-text.ts.
    const make = new Function(...Object.keys(kept),
      `'use strict'; return (${given.join(', ')}) => {\n${text}\n};`);
    this.#run = make(...Object.values(kept)) as Run;
  }

  run({ groups, uniforms, buffers }: HostLaunch): void {
    const memories = this.kernel.memories.filter(({ space }) => space === 'device');
    const bound = buffers.map((part, at) =>
      numbersIn(part.bytes, memories[at]?.type ?? 'u32', part));
    const numbers = uniforms.map((number, at) =>
      this.kernel.uniforms[at]?.type === 'f32' ? Math.fround(number) : number + 0); // no −0
    this.#run(...bound, ...numbers, ...groups);
  }
}

type Join = (memory: Numbers, index: number, value: number) => number;

/** What the element was. */
function joining(joined: (x: number, y: number) => number): Join {
  return (memory, index, value) => {
    const before = memory[index] ?? 0;
    memory[index] = joined(before, value);
    return before;
  };
}

const JOIN: Readonly<Record<AtomicOperator, Join>> = Object.freeze({
  add: joining((x, y) => x + y), minimum: joining(Math.min), maximum: joining(Math.max),
});

const word = new Uint32Array(1);
const real = new Float32Array(word.buffer);

function bitsOf(x: number): number {
  real[0] = x;
  return word[0] as number; // it has one
}

function realOf(bits: number): number {
  word[0] = bits;
  return real[0] as number; // it has one
}
