import type { Runner } from '../binding/runner.js';
import type { Scratch } from '../binding/scratch.js';
import type { Program, ValueId } from '../contract.js';
import type { BufferPart, Device, KernelLaunch } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { lowerProgram } from '../lowering/lower.js';
import type { KernelStep, LabelStep, Lowered, Step } from '../lowering/step.js';
import { byteLength } from '../shape.js';
import { extentOf } from '../strided-value.js';
import type { DeviceMemory } from './device-memory.js';
import type { LabelCheck } from './label-check.js';
import { checkHostLabels, hoistLabelChecks } from './label-check.js';
import { LaunchList } from './launch-list.js';
import type { LoadedKernels } from './loaded-kernels.js';

/**
 * A program on a device: lowered and loaded when it is compiled; running checks the labels that it
 * is given and hands over all launches at once. Only labels that it computes, and `LAUNCHES_MAX`,
 * split them.
 */

/** Handed over at once: the addon takes 2^20 words, and a launch has up to 148. */
const LAUNCHES_MAX = 4_096;

/** What all programs of a backend share. */
export interface DeviceParts {
  readonly device: Device;
  readonly kernels: LoadedKernels;
  readonly scratch: Scratch<DeviceMemory>;
  readonly labels: LabelCheck;
}

/** Launches up to the next check of labels, and the check. */
interface Run {
  readonly launches: LaunchList;
  readonly check: LabelStep | undefined;
}

/** A value that is copied from arena memory and back. */
interface Copied {
  readonly memory: DeviceMemory;
  readonly bytes: Uint8Array;
}

type Mutable<T> = { -readonly [P in keyof T]: T[P] };

export class DeviceRunner implements Runner<DeviceMemory> {
  readonly fork: Runner<DeviceMemory>['fork'];
  readonly #program: Program;
  readonly #parts: DeviceParts;
  readonly #runs: Run[] = [];
  /** Where each value is given to a launch. */
  readonly #places: Mutable<BufferPart>[];
  readonly #scratchOffsets: readonly number[];
  readonly #kernels: Kernel[] = [];
  /** Values that are copied, by id; parts are with their wholes. */
  readonly #copied = new Map<ValueId, Copied>();
  /** Values that kernels use in arena memory. */
  readonly #imported = new Set<ValueId>();
  /** Whole numbers that are given in arena memory, where the host can check them as labels. */
  readonly #hostLabels = new Map<ValueId, Int32Array>();
  #scratch: DeviceMemory | undefined;
  /** Whether anything was placed since the last run. */
  #hasMoved = false;

  /** @param program validated. */
  constructor(
    program: Program,
    parts: DeviceParts,
    lowered: Lowered = lowerProgram(program, parts.device.limits, parts.device.tuning),
  ) {
    this.#program = program;
    this.#parts = parts;
    const { steps, scratch, scratchBytes } = lowered;
    if (parts.device.capture !== undefined) {
      this.fork = () => new DeviceRunner(program, parts, lowered);
    }
    this.#scratchOffsets = scratch;
    this.#places = [...program.values, ...scratch].map(() => ({ buffer: 0, first: 0 }));
    if (scratchBytes > 0) parts.scratch.reserve(scratchBytes);
    try {
      this.#load(hoistLabelChecks(program, steps));
    } catch (error) {
      this.release();
      throw error;
    }
  }

  place(id: ValueId, memory: DeviceMemory, first: number): void {
    const [value, place] = [this.#program.values[id], this.#places[id]];
    if (value === undefined || place === undefined) return;
    const sizeBytes = byteLength([extentOf(value)], value.dtype);
    const firstByte = memory.start + first;
    this.#hasMoved = true;
    place.buffer = memory.buffer;
    place.first = Math.floor(firstByte / 4);
    place.length = Math.ceil((firstByte + sizeBytes) / 4) - place.first;
    // What has no elements may lie where its buffer ends, and no launch begins there.
    if (place.length === 0) place.first = 0;
    if (value.dtype === 'i32' && !this.#isWritten(id)) this.#placeLabels(id, memory, first);
    this.#copied.delete(id);
    this.#imported.delete(id);
    if (memory.host === undefined || value.part !== undefined) return;
    if (memory.isImported === true) this.#imported.add(id);
    else this.#copied.set(id, { memory, bytes: memory.host.subarray(0, sizeBytes) });
  }

  run(): void {
    this.#placeScratch();
    if (this.#hasMoved) for (const { launches } of this.#runs) launches.reset();
    this.#hasMoved = false;
    const { device } = this.#parts;
    for (const [id, { memory, bytes }] of this.#copied) {
      if (!this.#isWritten(id)) device.write(memory.buffer, memory.start, bytes);
    }
    try {
      this.#launch();
    } finally {
      // Arena memory is the caller's again, whatever has failed.
      if (this.#imported.size > 0) device.synchronize();
    }
    for (const [id, { memory, bytes }] of this.#copied) {
      if (this.#isWritten(id)) device.read(memory.buffer, memory.start, bytes);
    }
  }

  release(): void {
    for (const { launches } of this.#runs) launches.reset();
    for (const kernel of this.#kernels) this.#parts.kernels.release(kernel);
  }

  #launch(): void {
    for (const { launches, check } of this.#runs) {
      launches.launch();
      if (check === undefined) continue;
      const host = this.#hostLabels.get(check.labels);
      if (host !== undefined) checkHostLabels(check, host);
      else this.#parts.labels.run(check, this.#places[check.labels] as BufferPart); // it is placed
    }
  }

  #placeLabels(id: ValueId, { host }: DeviceMemory, first: number): void {
    if (host === undefined) this.#hostLabels.delete(id);
    else this.#hostLabels.set(id, new Int32Array(host.buffer, host.byteOffset + first));
  }

  #isWritten(id: ValueId): boolean {
    return this.#program.values[id]?.role === 'output';
  }

  #load(steps: readonly Step[]): void {
    let launches: KernelLaunch[] = [];
    const endRun = (check: LabelStep | undefined): void => {
      this.#runs.push({ launches: new LaunchList(this.#parts.device, launches), check });
      launches = [];
    };
    for (const step of steps) {
      if (step.kind === 'labels') endRun(step);
      else launches.push(this.#launchOf(step));
      if (launches.length === LAUNCHES_MAX) endRun(undefined);
    }
    endRun(undefined);
  }

  #launchOf({ kernel, groups, values, uniforms }: KernelStep): KernelLaunch {
    const loaded = this.#parts.kernels.use(kernel);
    this.#kernels.push(kernel);
    return {
      kernel: loaded,
      groups,
      buffers: values.map((id) => this.#places[id] as BufferPart), // ids of the program or scratch
      uniforms,
    };
  }

  /** Another program may have made it grow, into another buffer. */
  #placeScratch(): void {
    const { memory } = this.#parts.scratch;
    if (memory === undefined || memory === this.#scratch) return;
    this.#scratch = memory;
    this.#hasMoved ||= this.#scratchOffsets.length > 0;
    this.#scratchOffsets.forEach((offset, index) => {
      const id = this.#program.values.length + index;
      const place = this.#places[id] as Mutable<BufferPart>; // made for each
      place.buffer = memory.buffer;
      place.first = (memory.start + offset) / 4;
    });
  }
}
