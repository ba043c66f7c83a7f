import type { DType, Program, Shape, ValueId } from '../contract.js';
import type { Kernel } from '../contract/kernel.js';
import type { StepBuilder } from '../contract/tuning.js';
import { GpuError } from '../errors.js';
import type { KernelBuilder, Value } from '../kernel/builder.js';
import { elementCount } from '../shape.js';

/** What an operation becomes: launches of kernels over a program's values, and checks of labels. */

/** A value, or memory between steps: ids go on after the program's. */
export type StepValue = ValueId;

export interface KernelStep {
  readonly kind: 'kernel';
  readonly kernel: Kernel;
  readonly groups: Groups;
  /** One for each device memory of the kernel. */
  readonly values: readonly StepValue[];
  readonly uniforms: readonly number[];
}

/**
 * Labels (i32) that lie outside [0, count) and are not `ignored` end the launch with
 * GPU_LABEL_OUT_OF_RANGE, before a later step runs.
 */
export interface LabelStep {
  readonly kind: 'labels';
  readonly labels: ValueId;
  readonly rows: number;
  readonly count: number;
  readonly ignored: number | undefined;
  /** What the message begins with. */
  readonly what: string;
}

export type Step = KernelStep | LabelStep;

export type Groups = readonly [x: number, y: number, z: number];

/** A program as steps in order, and the memory between them. */
export interface Lowered {
  readonly steps: readonly Step[];
  /** Byte offsets of what has the ids after the program's values. */
  readonly scratch: readonly number[];
  readonly scratchBytes: number;
}

const ALIGNMENT = 64;

/** What of a device decides how operations are divided among work-items. */
export interface Schedule {
  /** That of the device's limits. */
  readonly vectorWidth: number;
}

/** What lowering one program needs to know, and what it adds to. */
export class Lowering implements StepBuilder {
  readonly program: Program;
  readonly schedule: Schedule;
  readonly #steps: Step[] = [];
  readonly #scratch: number[] = [];
  readonly #scratchShapes = new Map<StepValue, Shape>();
  /** Bytes that the operation has taken. */
  #taken = 0;
  #scratchBytes = 0;

  constructor(program: Program, schedule: Schedule) {
    this.program = program;
    this.schedule = schedule;
  }

  get lowered(): Lowered {
    return { steps: this.#steps, scratch: this.#scratch, scratchBytes: this.#scratchBytes };
  }

  /** Begins an operation, whose scratch may lie where that of those before was. */
  begin(): void {
    this.#taken = 0;
  }

  shapeOf(id: ValueId): Shape {
    return this.program.values[id]?.shape ?? this.#scratchShapes.get(id) ?? [];
  }

  dtypeOf(id: ValueId): DType {
    return this.program.values[id]?.dtype ?? 'f32';
  }

  countOf(id: ValueId): number {
    return elementCount(this.shapeOf(id));
  }

  scratch(count: number): StepValue {
    const offset = this.#taken;
    this.#taken = Math.ceil((offset + 4 * Math.max(count, 1)) / ALIGNMENT) * ALIGNMENT;
    this.#scratchBytes = Math.max(this.#scratchBytes, this.#taken);
    return this.program.values.length + this.#scratch.push(offset) - 1;
  }

  /** Scratch that can stand for a value of f32 in an operation. */
  scratchOf(shape: Shape): StepValue {
    const id = this.scratch(elementCount(shape));
    this.#scratchShapes.set(id, shape);
    return id;
  }

  run(
    kernel: Kernel,
    groups: Groups,
    values: Readonly<Record<string, StepValue>>,
    uniforms: Readonly<Record<string, number>> = {},
  ): void {
    if (groups.includes(0)) return;
    this.#steps.push({
      kind: 'kernel',
      kernel,
      groups,
      values: kernel.memories.filter(({ space }) => space === 'device').map(({ name }) =>
        named(values, name, kernel)),
      uniforms: kernel.uniforms.map(({ name }) => named(uniforms, name, kernel)),
    });
  }

  checkLabels(step: Omit<LabelStep, 'kind'>): void {
    if (step.rows > 0) this.#steps.push({ kind: 'labels', ...step });
  }
}

function named(
  of: Readonly<Record<string, number>>,
  name: string,
  { name: kernel }: Kernel,
): number {
  const found = of[name];
  if (found !== undefined) return found;
  throw new GpuError('GPU_LAUNCH_INVALID', `kernel ${kernel} is not given ${name}`);
}

/** Work-items of a workgroup where each has an element of its own. */
export const ITEMS = 64;
/** Workgroups along x, so that more than an axis may have go on along y (KERNELS-K5). */
const ACROSS = 2 ** 15;

/** Groups for `count` units of which a group takes `perGroup`. */
export function groupsFor(count: number, perGroup: number = ITEMS): Groups {
  const groups = Math.ceil(count / perGroup);
  return [Math.min(groups, ACROSS), Math.ceil(groups / ACROSS), 1];
}

/** Number of the workgroup among those of `groupsFor`, which may start more than it was asked. */
export function groupIndex(k: KernelBuilder): Value<'u32'> {
  return k.add(k.multiply(k.group(1), ACROSS), k.group(0));
}

/** Number of the work-item among those of `groupsFor(count)`. */
export function elementIndex(k: KernelBuilder): Value<'u32'> {
  return k.add(k.multiply(groupIndex(k), ITEMS), k.item());
}

/** Calls `body` with the number of the workgroup, where it is one of `count`. */
export function inGroups(
  k: KernelBuilder,
  count: Value<'u32'>,
  body: (group: Value<'u32'>) => void,
): void {
  const group = groupIndex(k);
  k.when(k.less(group, count), () => body(group));
}
