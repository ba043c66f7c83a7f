import type { NativeDevice } from '../contract/device.js';
import type { Kernel, KernelMemory } from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import { checkKernel, MAX_KERNEL_BUFFERS } from '../kernel/check.js';
import { InstructionWriter } from '../kernel/instruction-writer.js';
import { withInner } from '../kernel/instructions.js';

/**
 * llvmpipe gives a work-item 65,535 steps for all of its loops together, and from then on ends each
 * loop after one step without a word. So a kernel ends with a loop of two, and tells if that was
 * cut short: the next wait fails, in place of giving wrong numbers.
 */

/** Places in the watch's buffer; the steps lie there so that no compiler unrolls them. */
const STEPS = 0;
const IS_CUT = 1;

export class LoopWatch {
  /** The last one of every launch of a watched kernel. It ends with the device. */
  readonly buffer: number;
  readonly #native: NativeDevice;
  readonly #words = Uint32Array.of(2, 0);
  readonly #bytes = new Uint8Array(this.#words.buffer);

  constructor(native: NativeDevice) {
    this.#native = native;
    this.buffer = native.allocate(this.#bytes.length);
    native.write(this.buffer, 0, this.#bytes);
  }

  /**
   * Undefined for a kernel without loops, or without room for another buffer.
   * @throws GpuError GPU_KERNEL_INVALID
   */
  watched(kernel: Kernel): Kernel | undefined {
    const { workgroup, memories, uniforms, body } = kernel;
    const k = new InstructionWriter(workgroup, checkKernel(kernel).length);
    const isFull = memories.filter(({ space }) => space === 'device').length >= MAX_KERNEL_BUFFERS;
    if (isFull || !withInner(body).some(({ kind }) => kind === 'loop')) return undefined;
    const watch = { type: 'u32', memory: memories.length } as const;
    const [steps, taken] = [k.load(watch, STEPS), k.variable(k.constant('u32', 0))];
    k.loop({ to: steps }, () => k.set(taken, k.add(k.get(taken), 1)));
    k.when(k.less(k.get(taken), steps), () => k.atomic('maximum', watch, IS_CUT, 1));
    let name = 'watch';
    while ([...memories, ...uniforms].some((one) => one.name === name)) name += '_';
    const own: KernelMemory = { space: 'device', name, type: 'u32', access: 'readWrite' };
    return { ...kernel, memories: [...memories, own], body: [...body, ...k.body] };
  }

  /** Waits for what was launched. @throws GpuError GPU_DEVICE_FAILED once a loop has been cut */
  check(): void {
    this.#native.read(this.buffer, 0, this.#bytes);
    if (this.#words[IS_CUT] === 0) return;
    throw new GpuError('GPU_DEVICE_FAILED', `${this.#native.info.name} has ended the loops of a ` +
      'work-item after 65,535 steps, so results are wrong: sum over fewer elements at a time, or ' +
      'take another backend');
  }
}
