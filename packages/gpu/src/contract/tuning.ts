import type { Kernel } from './kernel.js';
import type { DType, Op, Program, Shape, ValueId } from './program.js';

/** Kernels that a device brings for some operations, in place of the portable ones. */
export interface Tuning {
  /** Names how they round. It becomes part of the backend's numeric profile (NUMERICS-N6). */
  readonly profile: string;
  /**
   * Adds the launches of a validated operation; or adds nothing and returns false, which leaves it
   * to the portable kernels. The same operands must give the same bits every time.
   */
  lower(to: StepBuilder, op: Op): boolean;
}

/** What lowering an operation knows of its program, and adds launches to. */
export interface StepBuilder {
  readonly program: Program;
  /** `vectorWidth` is that of the device's limits. */
  readonly schedule: { readonly vectorWidth: number };
  shapeOf(id: ValueId): Shape;
  dtypeOf(id: ValueId): DType;
  /** Elements of a value. */
  countOf(id: ValueId): number;
  /** Memory of `count` elements of 4 bytes, or of one, for steps of this operation. */
  scratch(count: number): ValueId;
  /** Values and uniforms are named as the kernel names them. Without groups nothing is added. */
  run(
    kernel: Kernel,
    groups: readonly [x: number, y: number, z: number],
    values: Readonly<Record<string, ValueId>>,
    uniforms?: Readonly<Record<string, number>>,
  ): void;
}
