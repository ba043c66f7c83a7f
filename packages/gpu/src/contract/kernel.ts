/**
 * What a kernel is: the work of one work-item of many, as plain data (KERNELS-K2, -K3, -K5). The
 * functions of `defineKernel` build it, emitters write it in the language of a device.
 *
 * Work-items run in workgroups. Those of one group share workgroup memory and meet at barriers;
 * groups run in any order. Every f32 instruction rounds once to the nearest f32 and is joined with
 * no other; division and square root are correctly rounded, and subnormal numbers are kept.
 *
 * Where one work-item writes an element that another one reads or writes in the same launch, both
 * are of one group and a barrier stands between them; or both change it by `atomic`.
 */

/**
 * What f16 instructions give is rounded to the nearest f16, of two the even one; subnormal numbers
 * are kept. Devices without f16 compute in f32 and round after each, which gives the same bits.
 */
export type ScalarType = 'f32' | 'f16' | 'i32' | 'u32' | 'bool';

export type NumberType = Exclude<ScalarType, 'bool'>;

/** Several f32 numbers together; what is done to them is done to each. */
export type VectorType = `f32x${VectorWidth}`;

export type VectorWidth = 2 | 4 | 8 | 16;

export type ValueType = ScalarType | VectorType;

/**
 * Work-items that exchange numbers: so many that follow each other in a workgroup, along x first,
 * then y, then z. A workgroup is whole clusters.
 */
export type ClusterSize = 2 | 4 | 8 | 16 | 32;

/** Types that memory has. A bool is stored as a number, an f16 as its `bits`. */
export type ElementType = Exclude<NumberType, 'f16'>;

/** Device memory that is bound at launch, or memory of each workgroup, which begins undefined. */
export type KernelMemory =
  | {
      readonly space: 'device';
      readonly name: string;
      readonly type: ElementType;
      readonly access: 'read' | 'write' | 'readWrite';
    }
  | {
      readonly space: 'workgroup';
      readonly name: string;
      readonly type: ElementType;
      readonly length: number;
    };

/**
 * Of two numbers of one type, which gives the same type. Integers wrap; the first four are of
 * vectors too.
 */
export type BinaryOperator =
  | 'add'
  | 'subtract'
  | 'multiply'
  /** Of integers towards 0; by 0 it is any number, and −2^31 / −1 wraps. */
  | 'divide'
  /** Of integers alone; the sign is the left one's, by 0 it is any number. */
  | 'remainder'
  /** Of integers and bools alone. */
  | 'and'
  | 'or'
  | 'xor'
  /** Of integers alone, by 0 to 31 bits; to the right an i32 keeps its sign. */
  | 'shiftLeft'
  | 'shiftRight'
  /** Of u32 alone: the upper half of the product's 64 bits. */
  | 'multiplyHigh';

/** Of two numbers of one type, which gives a bool; with a NaN only `notEqual` is true. */
export type Comparison = 'equal' | 'notEqual' | 'less' | 'lessOrEqual';

/** Of one f32 or f16, or `not` of a bool. `floor` gives the same type. */
export type UnaryOperator = 'squareRoot' | 'floor' | 'absolute' | 'negate' | 'not';

/** Of u32. */
export type AtomicOperator = 'add' | 'minimum' | 'maximum';

/** Number of a value: each instruction that has a `result` makes the next, from 0. */
export type KernelValue = number;

export type Instruction =
  | {
      readonly kind: 'constant';
      readonly result: KernelValue;
      readonly type: ScalarType;
      /** Finite; a bool is 0 or 1. What is not finite comes of its bits. */
      readonly value: number;
    }
  /** A number that the launch gives. */
  | { readonly kind: 'uniform'; readonly result: KernelValue; readonly index: number }
  /** Where the work-item stands in its workgroup, or the workgroup among all; u32. */
  | {
      readonly kind: 'place';
      readonly result: KernelValue;
      readonly of: 'item' | 'group';
      readonly axis: 0 | 1 | 2;
    }
  | {
      readonly kind: BinaryOperator | Comparison;
      readonly result: KernelValue;
      readonly of: readonly [KernelValue, KernelValue];
    }
  | {
      readonly kind: UnaryOperator;
      readonly result: KernelValue;
      readonly of: readonly [KernelValue];
    }
  /** of₀ · of₁ + of₂ of f32 or vectors, rounded once. */
  | {
      readonly kind: 'fma';
      readonly result: KernelValue;
      readonly of: readonly [KernelValue, KernelValue, KernelValue];
    }
  /** of₀, a bool, ? of₁ : of₂. */
  | {
      readonly kind: 'select';
      readonly result: KernelValue;
      readonly of: readonly [KernelValue, KernelValue, KernelValue];
    }
  /**
   * The same number in another type, the nearest f32 or f16, or towards 0: one that the integer
   * type does not have gives any number. Between i32 and u32 the bits stay.
   */
  | {
      readonly kind: 'convert';
      readonly result: KernelValue;
      readonly type: NumberType;
      readonly of: readonly [KernelValue];
    }
  /** The same bits in another type. Those of an f16 are the lower 16 of a u32, and 0 above. */
  | {
      readonly kind: 'bits';
      readonly result: KernelValue;
      readonly type: NumberType;
      readonly of: readonly [KernelValue];
    }
  /** A vector of the same f32 everywhere. */
  | {
      readonly kind: 'splat';
      readonly result: KernelValue;
      readonly width: VectorWidth;
      readonly of: readonly [KernelValue];
    }
  /** Number `index` of a vector. */
  | {
      readonly kind: 'element';
      readonly result: KernelValue;
      readonly index: number;
      readonly of: readonly [KernelValue];
    }
  /** An element of memory, or with `width` a vector of f32 from there on; the index is u32. */
  | {
      readonly kind: 'load';
      readonly result: KernelValue;
      readonly memory: number;
      readonly index: KernelValue;
      readonly width?: VectorWidth;
    }
  /** Writes an element, or all of a vector from there on. */
  | {
      readonly kind: 'store';
      readonly memory: number;
      readonly index: KernelValue;
      readonly value: KernelValue;
    }
  /**
   * Joins `value` to an element of u32 memory that is read and written, in one step whatever others
   * do so there, and gives what the element was before.
   */
  | {
      readonly kind: 'atomic';
      readonly result: KernelValue;
      readonly operator: AtomicOperator;
      readonly memory: number;
      readonly index: KernelValue;
      readonly value: KernelValue;
    }
  /** Makes variable `result`, which is no value: `get` reads it, `set` changes it. */
  | { readonly kind: 'variable'; readonly result: KernelValue; readonly initial: KernelValue }
  | { readonly kind: 'get'; readonly result: KernelValue; readonly variable: KernelValue }
  | { readonly kind: 'set'; readonly variable: KernelValue; readonly value: KernelValue }
  | {
      readonly kind: 'if';
      readonly condition: KernelValue;
      readonly then: readonly Instruction[];
      readonly otherwise: readonly Instruction[];
    }
  /**
   * `result` is from, from + step … while it is less than to; all are u32, step is above 0, and no
   * sum passes the last u32.
   */
  | {
      readonly kind: 'loop';
      readonly result: KernelValue;
      readonly from: KernelValue;
      readonly to: KernelValue;
      readonly step: KernelValue;
      readonly body: readonly Instruction[];
    }
  /**
   * Every work-item of the group comes here before one goes on, and sees what the others have
   * stored. So all of them must come: it stands in uniform control flow alone.
   */
  | { readonly kind: 'barrier' }
  /**
   * What of₀, an f32, i32 or u32, is for the work-item at lane of₁ % size of the same cluster. It
   * stands where a barrier may, and says nothing of memory.
   */
  | {
      readonly kind: 'shuffle';
      readonly result: KernelValue;
      readonly size: ClusterSize;
      readonly of: readonly [x: KernelValue, lane: KernelValue];
    };

/** A kernel; `checkKernel` says what is wrong with one that came as data. */
export interface Kernel {
  /** A letter and then letters, digits and underscores. */
  readonly name: string;
  /** Work-items of a workgroup along each axis. */
  readonly workgroup: readonly [number, number, number];
  readonly memories: readonly KernelMemory[];
  readonly uniforms: readonly { readonly name: string; readonly type: ElementType }[];
  readonly body: readonly Instruction[];
  /** Stands in place of `body`, which is empty. Devices of other languages refuse the kernel. */
  readonly source?: KernelSource;
}

/** A kernel that is written by hand in CUDA C++. Nothing checks what it does. */
export interface KernelSource {
  /** Defines `<name>_kernel` with the parameters of `NativeDevice.build`; includes no header. */
  readonly text: string;
  /** Dynamic shared memory of a workgroup, which may be more than `limits.workgroupBytes`. */
  readonly sharedBytes: number;
  /**
   * So many of the first buffers are also given as tensor maps, after the uniforms. Buffer i is a
   * matrix of bf16 whose rows and columns are uniforms 2i and 2i + 1; its boxes are 64 × 64, with
   * the 128-byte swizzle and zeros beyond the edges.
   */
  readonly tensorMaps: number;
}
